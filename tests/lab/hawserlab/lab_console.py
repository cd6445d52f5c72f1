# SPDX-License-Identifier: GPL-2.0-or-later
"""The web console on a lab node, with accounts, and a port on this machine's loopback that leads to it.

The accounts are real ones on the node's own /etc. The port is served by a process in the node's network namespace
and cgroup, so it ends with the node.
"""
import contextlib
import os
import socket
import subprocess
import sys

from .lab_cluster import STAGE
from .lab_lab import Lab
from .lab_node import Node
from .lab_state import LabError, in_cgroup, read_file, wait_for

HERE = os.path.dirname(os.path.abspath(__file__))
PAM_FILE = os.path.join(HERE, "../../../debian/hawser-console.pam")
PASSWORD = "lab-console-password"
ACCOUNTS = {"viewer": "hawser-viewer", "operator": "hawser-operator", "admin": "haclient"}
LOG = "/var/log/cluster/console.out"
UNITS = STAGE + "/lib/systemd/system"
# The lab has no systemd. This stands in for the commands with which the console starts and stops a node.
# As with systemd, a stop ends with 0 also when a unit refuses it.
SYSTEMCTL = f"""#!/bin/sh
units="/usr/bin/python3 -B {HERE}/../unit_runner.py {UNITS}"
[ "$1" != list-jobs ] || {{ cat /run/units.jobs 2>/dev/null; exit 0; }}
case $* in
"enable --now --no-block hawser.target" | "start --no-block hawser.target")
    echo "1 hawser.target start waiting" >/run/units.jobs
    setsid -f sh -c "$units start && touch /run/units.active; rm /run/units.jobs" ;;
"stop hawser.target") rm -f /run/units.active; $units stop || true ;;
"is-active --quiet hawser.target") test -e /run/units.active ;;
*) exit 1 ;;
esac >>/var/log/cluster/units.log 2>&1
"""

# $1: password; then USER:GROUP of each account.
MAKE_ACCOUNTS = """
password=$1; shift
id hawser-console || useradd --system --no-log-init --user-group hawser-console
for account; do
    groupadd -f --system "${account#*:}"
    id "${account%:*}" || useradd --no-log-init -M -g "${account#*:}" "${account%:*}"
    usermod -g "${account#*:}" "${account%:*}"
    echo "${account%:*}:$password" | chpasswd -c SHA256
done
"""


class Console:
    def __init__(self, node: Node, page: str | None, password: str) -> None:
        self.node = node
        node.run("sh", "-ec", MAKE_ACCOUNTS, "sh", password, *(f"{u}:{g}" for u, g in ACCOUNTS.items()), check=True)
        node.write("/etc/pam.d/hawser-console", read_file(PAM_FILE))
        node.write(LOG, "")
        node.run("sh", "-c", f'setsid hawser-console "$@" >>{LOG} 2>&1 &', "sh", *(["--page", page] if page else []),
                 check=True)
        wait_for(lambda: node.read(LOG).endswith("\n"), f"the console of {node.name} to start")
        if "fingerprint" not in node.read(LOG):
            raise LabError(f"{node.name}: {node.read(LOG)}")
        with socket.create_server(("127.0.0.1", 0), backlog=512) as listener:
            self.port = listener.getsockname()[1]
            argv = ["nsenter", "-t", str(node.pid()), "-n", sys.executable, "-B", HERE + "/lab_relay.py", "3636"]
            self.relay = subprocess.Popen(in_cgroup(node.cgroup, argv), stdin=listener.fileno(), start_new_session=True,
                                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.url = f"https://127.0.0.1:{self.port}"

    def at_normal_priority(self) -> "Console":
        """The console yields to every other process, and so misses its deadlines beside other labs."""
        for pid in self.node.pids_of("hawser-console"):
            with contextlib.suppress(ProcessLookupError):
                os.setpriority(os.PRIO_PROCESS, pid, 0)
        return self

    def close(self) -> None:
        self.relay.kill()
        self.relay.wait()
        self.node.kill("hawser-console")
        wait_for(lambda: not self.node.pids_of("hawser-console"), "the console to end")


def start(node: Node, page: str | None = None, password: str = PASSWORD) -> Console:
    """PAGE: a folder that is served instead of the built-in page."""
    return Console(node, page, password)


def on_empty_nodes(lab: Lab, page: str | None = None) -> list[Console]:
    """Boots the nodes as they are after the installation of the packages, and starts a console on each."""
    for node in lab.nodes:
        node.write("/etc/rc.local", "#!/bin/sh\n", 0o755)
        node.write("/etc/hawser-lab/systemctl", SYSTEMCTL, 0o755)
    lab.boot()
    for node in lab.nodes:
        node.run("mount", "-n", "--bind", "/etc/hawser-lab/systemctl", "/bin/systemctl", check=True)
    return [start(node, page) for node in lab.nodes]
