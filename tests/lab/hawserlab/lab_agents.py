# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls resource agents on one node without rgmanager, so without cgroups."""
import contextlib
import os
import signal
import subprocess
from typing import Any, Callable, Iterable, Mapping, Sequence

import pytest

from .lab_cluster import STAGE
from .lab_net import PUBLIC, address
from .lab_state import wait_for

AGENTS = STAGE + "/libexec/hawser/resource/hawser/"
SETUP = STAGE + "/libexec/hawser/resource-setup/"
OCF = "/usr/lib/ocf/resource.d/heartbeat/"
DISTRIBUTION = {"mdraid": "mdraid", "iscsi": "iscsi", "nfsclient": "exportfs", "nfsserver": "nfsserver"}
SLOW = 180
NOT_RUNNING = 7
# The second name begins like the first, and both differ only in what a file name cannot hold.
NAMES = {"a": "it's \"a\" $(b) */", "b": "it's \"a\" $(b) *-"}
IPS = {"a": address(PUBLIC, 201), "b": address(PUBLIC, 202)}


def cases(names: Iterable[str], in_every_check: Sequence[str]) -> list[Any]:
    """Parameters of a test. The others belong to the release tier."""
    release = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
    return [pytest.param(name, marks=() if name in in_every_check else release) for name in names]


class Resource:
    """An agent with its parameters. MORE are variables of the environment."""

    def __init__(self, node: Any, agent: str, name: str, params: Mapping[str, str], ip: str = "") -> None:
        self.node = node
        self.command = [SETUP + agent, OCF + DISTRIBUTION[agent]] if agent in DISTRIBUTION else [AGENTS + agent]
        self.env = {"OCF_RESKEY_" + key: value for key, value in dict(params, name=name, RGMANAGER_ip=ip).items()}
        self.env["OCF_RESOURCE_INSTANCE"] = agent + "-" + name.replace("/", "-")
        self.env["OCF_ROOT"] = "/usr/lib/ocf"

    def argv(self, action: str, **more: object) -> list[str]:
        return ["env", *("%s=%s" % pair for pair in (*self.env.items(), *more.items())), *self.command, action]

    def do(self, action: str, code: int = 0, says: str = "", **more: object) -> str:
        done = self.node.run(*self.argv(action, **more), timeout=SLOW)
        assert done.code == code and says in done.err, (action, done)
        return str(done.out)

    def stop_twice(self) -> None:
        self.do("stop")
        self.do("stop")
        self.do("monitor", NOT_RUNNING)

    def interrupt_start(self, begun: Callable[[], object]) -> None:
        """Ends the start as rgmanager does, as soon as BEGUN holds."""
        with subprocess.Popen(self.node.command(self.argv("start")), start_new_session=True, stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as agent:
            while not begun() and agent.poll() is None:
                pass
            with contextlib.suppress(ProcessLookupError):
                os.killpg(agent.pid, signal.SIGKILL)


def sh(node: Any, script: str) -> str:
    return str(node.run("sh", "-ec", script, timeout=SLOW / 2, check=True).out.strip())


def is_mounted(node: Any, folder: str) -> bool:
    """FOLDER is a word of the shell."""
    return bool(node.run("sh", "-c", "mountpoint " + folder).code == 0)


def fresh_node(lab: Any) -> Any:
    """The lab's node after a new boot, with both IPS."""
    node = lab.nodes[0]
    if node.is_up():
        node.crash()
        wait_for(lambda: not node.is_up(), "the node to go down")
    lab.boot()
    sh(node, "; ".join("ip address add %s/24 dev eth0" % ip for ip in IPS.values()))
    return node
