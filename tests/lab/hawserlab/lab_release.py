# SPDX-License-Identifier: GPL-2.0-or-later
"""Installations of earlier releases, built from git into HAWSER_RELEASES, and nodes that change their installation."""
import fcntl
import os
import subprocess
from typing import Any

from . import lab_systemd
from .lab_lab import TOP
from .lab_state import LabError

RELEASES = ("885a946", "cbf176f", "d35b0212", "cf405b79")  # oldest first
# The stage of a lab whose nodes are upgraded. On each node's disk it is a link to the installation in use.
INSTALLED = "/etc/hawser-installed"
# Without optimisation and without the simulator's programs, the build takes a third of the time.
BUILD = """git -C "$0" archive "$1" | tar x && autoreconf -fi && mkdir -p build && cd build &&
CONFIG_SHELL=/bin/dash /bin/dash ../configure -q --prefix="$PWD/stage" --sysconfdir=/etc --localstatedir=/var \
    --runstatedir=/run --disable-dependency-tracking CFLAGS=-O0 &&
_G_HAVE_XSI_OPS=yes make -s -j"$(nproc)" install noinst_PROGRAMS= && touch .staged"""


def is_in_history(commit: str) -> bool:
    return not subprocess.run(["git", "-C", TOP, "cat-file", "-e", commit], capture_output=True, check=False).returncode


def stage_of(commit: str) -> str:
    """The installation of a release. It is built if it is missing, by one process at a time."""
    tree = os.path.join(os.environ.get("HAWSER_RELEASES", TOP + "/build/releases"), commit)
    os.makedirs(tree, exist_ok=True)
    with open(tree + ".lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(tree + "/build/.staged"):
            if not is_in_history(commit):
                raise LabError("the release %s cannot be built: the git history lacks it; use a whole clone" % commit)
            done = subprocess.run(["sh", "-c", BUILD, TOP, commit], cwd=tree, timeout=3000, text=True, check=False,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            if done.returncode:
                raise LabError("the release %s does not build in %s:\n%s" % (commit, tree, done.stdout[-2000:]))
    return os.path.realpath(tree + "/build/stage")


def install(node: Any, stage: str) -> None:
    """Puts the files of STAGE on NODE. What runs there goes on as it is."""
    os.symlink(os.path.realpath(stage), node.path(INSTALLED + ".new"))
    os.replace(node.path(INSTALLED + ".new"), node.path(INSTALLED))
    if node.lab.systemd:
        lab_systemd.install_units(node, stage)
