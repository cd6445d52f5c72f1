# SPDX-License-Identifier: GPL-2.0-or-later
"""Installations of earlier releases, built from git into HAWSER_RELEASES."""
import os
import subprocess

import pytest

from .lab_lab import TOP

BUILD = """git -C "$0" archive "$1" | tar x && autoreconf -fi && mkdir -p build && cd build &&
../configure --prefix="$PWD/stage" --sysconfdir=/etc --localstatedir=/var --runstatedir=/run && make -j2 install"""


def stage_of(commit: str) -> str:
    tree = os.path.join(os.environ.get("HAWSER_RELEASES", TOP + "/build/releases"), commit)
    if not os.path.exists(tree + "/build/stage/sbin/rgmanager"):
        if subprocess.run(["git", "-C", TOP, "cat-file", "-e", commit], check=False).returncode:
            pytest.skip("the git history lacks " + commit)
        os.makedirs(tree, exist_ok=True)
        subprocess.run(["sh", "-c", BUILD, TOP, commit], cwd=tree, check=True, timeout=1800, stdout=subprocess.DEVNULL)
    return os.path.realpath(tree + "/build/stage")
