# SPDX-License-Identifier: GPL-2.0-or-later
"""The disk of a node that boots under systemd: all units of the distribution and ours, but none of them enabled."""
import glob
import os
import shutil
import subprocess
import uuid
from typing import Any

from .lab_state import read_file, write_file

UNITS = "/lib/systemd/system"
LOCAL_UNITS = "/etc/systemd/system"
# The other units of an early boot act on the kernel and its devices, which belong to the machine.
EARLY_UNITS = ("systemd-journald.service", "systemd-journal-flush.service")
JOURNALD = "[Journal]\nStorage=persistent\nReadKMsg=no\nAudit=no\nForwardToSyslog=no\nSystemMaxFileSize=4M\n"
# The machine's own files lie below these mounts, so a shutdown must leave them alone.
KEPT_MOUNTS = ("var", "tmp", "lib-systemd-system", "usr-lib-systemd-system")


def make_opaque(folder: str) -> None:
    """An empty folder in the upper layer of an overlay, which hides the lower one."""
    os.makedirs(folder)
    os.setxattr(folder, "trusted.overlay.opaque", b"y")


def drop_in(node: Any, unit: str, name: str, text: str) -> None:
    node.write("%s/%s.d/%s.conf" % (LOCAL_UNITS, unit, name), text)


def enable(node: Any, unit: str, target: str = "multi-user.target") -> None:
    """As `systemctl enable`, also while the node is off."""
    folder = node.path("%s/%s.wants" % (LOCAL_UNITS, target))
    os.makedirs(folder, exist_ok=True)
    os.symlink(UNITS + "/" + unit, folder + "/" + unit)


def add_generator(node: Any, program: str) -> None:
    """A node runs no generator but these."""
    folder = node.path("/etc/systemd/system-generators")
    os.makedirs(folder, exist_ok=True)
    os.symlink(program, folder + "/" + os.path.basename(program))


def prepare(node: Any) -> None:
    """Adds what systemd needs to a new disk."""
    for folder in ("/work-units", "/dev", "/work-dev"):
        os.makedirs(node.disk + folder)
    for folder in ["/etc/systemd", "/var/log/journal"] + glob.glob(UNITS + "/*.wants"):
        make_opaque(node.disk + folder)
    node.write("/etc/machine-id", uuid.uuid4().hex + "\n")
    node.write("/etc/systemd/journald.conf", JOURNALD)
    for unit in EARLY_UNITS:
        enable(node, unit, "sysinit.target")
    for mount in KEPT_MOUNTS:
        drop_in(node, mount + ".mount", "lab", "[Unit]\nDefaultDependencies=no\n")


def install_units(node: Any, stage: str) -> None:
    """Copies the units of the installation STAGE to where a package has them."""
    shutil.copytree(stage + UNITS, node.path(UNITS), dirs_exist_ok=True, symlinks=True)
    for link in glob.glob(node.path(LOCAL_UNITS + "-generators/hawser-*")):
        os.unlink(link)
    for program in glob.glob(stage + UNITS + "-generators/*"):
        add_generator(node, program)
    if os.path.realpath(stage).startswith(("/home/", "/root/")):
        for unit in glob.glob(stage + UNITS + "/*.service"):
            if "\nProtectHome=yes" in read_file(unit):
                drop_in(node, os.path.basename(unit), "lab", "[Service]\nProtectHome=read-only\n")


def save_journal(node: Any, path: str) -> None:
    done = subprocess.run(["journalctl", "-o", "short-precise", "-D", node.disk + "/var/log/journal"],
                          capture_output=True, timeout=60, check=False)
    write_file(path, done.stdout + done.stderr)
