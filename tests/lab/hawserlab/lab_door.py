# SPDX-License-Identifier: GPL-2.0-or-later
"""Empty nodes under systemd, for the command hawser. With HAWSER_DEBS=FOLDER, each installs those packages itself."""
import contextlib
import glob
import os
import pty
import select
import shutil
import subprocess
from collections.abc import Iterator

from . import lab_systemd
from .lab_bmc import PASSWORD, USER
from .lab_cluster import STAGE
from .lab_lab import Lab
from .lab_node import Node
from .lab_state import wait_for

DEBS = os.environ.get("HAWSER_DEBS")
BMC_OPTIONS = "cipher=3 power_wait=0"
BMC = f"login={USER} passwd@=/etc/bmc {BMC_OPTIONS}"
# As Debian's package has it.
IDLE_COROSYNC = """totem {\nversion: 2\ncluster_name: debian\n}\nquorum {\nprovider: corosync_votequorum\n}
nodelist {\nnode {\nnodeid: 1\nring0_addr: 127.0.0.1\n#ring1_addr: 192.168.1.1\n}\n}\n"""


@contextlib.contextmanager
def empty_nodes(count: int) -> Iterator[Lab]:
    """They are still off."""
    with Lab(count, stage=None if DEBS else STAGE, systemd=True) as lab:
        lab.add_client()
        for node in lab.nodes:
            node.write("/etc/bmc", PASSWORD + "\n", 0o600)
            node.write("/var/www/html/index.html", node.name)
            node.write("/etc/corosync/corosync.conf", IDLE_COROSYNC)
            lab_systemd.enable(node, "nginx.service")
            for folder in ("/usr", "/work-usr") if DEBS else ():
                os.makedirs(node.disk + folder)
        yield lab


def boot(lab: Lab) -> None:
    """Afterwards the nodes are as apt leaves them."""
    lab.boot()
    for node in lab.nodes:
        lab_systemd.enable(node, "corosync.service")
        node.run("systemctl", "start", "nginx", timeout=60, check=True)
        if DEBS:
            for package in glob.glob(DEBS + "/*.deb"):
                shutil.copy(package, node.path("/tmp"))
            node.run("sh", "-c", "dpkg --no-triggers -i /tmp/hawser_*.deb /tmp/libccs3_*.deb", timeout=300, check=True)


def on_terminal(node: Node, command: str, *dialog: tuple[str, str]) -> tuple[int, str]:
    """Types each answer once its question has appeared. The exit code, and what the terminal has shown."""
    ours, theirs = pty.openpty()
    shown = ""

    def screen() -> str:
        nonlocal shown
        while select.select([ours], [], [], 0)[0]:
            shown += os.read(ours, 4096).decode()
        return shown

    with subprocess.Popen(node.command(command.split()), stdin=theirs, stdout=theirs, stderr=theirs) as child:
        try:
            seen = 0
            for question, answer in dialog:
                wait_for(lambda: question in screen()[seen:] and shown.endswith(" ") or child.poll() is not None,
                         lambda: f"{question} in:\n{shown}", timeout=60, every=0.1)
                seen = len(shown)
                os.write(ours, answer.encode() + b"\n")
            wait_for(lambda: screen() and child.poll() is not None, screen, timeout=240, every=0.1)
            return child.returncode, screen()
        finally:
            child.kill()
            os.close(ours)
            os.close(theirs)
