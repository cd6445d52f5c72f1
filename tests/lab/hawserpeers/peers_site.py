# SPDX-License-Identifier: GPL-2.0-or-later
"""A site is a lab with one manager and one workload. A story sees the same interface on both sides."""
import abc
import contextlib
from collections.abc import Callable
from typing import Any, NamedTuple

from hawserlab import Lab
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_state import run_checked

PACE_S = 0.1
SELF_TEST_S = 5
BMC_DELAY_S = 2
COMMAND_S = 120


class Answer(NamedTuple):
    begin: float
    end: float
    write: str  # what the server has acknowledged
    server: str = ""  # names the process, where the workload tells it


class Step(NamedTuple):
    """Something that an administrator does by hand."""
    what: str
    do: Callable[[], object]


Answers = Callable[[], list[Answer]]


def sh(node: Any, script: str, text: str = "") -> str:
    return str(node.run("sh", "-ec", script, text=text, timeout=COMMAND_S, check=True).out)


def typed(node: Any, command: str) -> Step:
    """The step is judged by its effect on the site, whatever its exit code."""
    return Step("%s# %s" % (node.name, command), lambda: node.run("sh", "-c", command, timeout=COMMAND_S))


def package_version(package: str) -> str:
    return str(run_checked(["dpkg-query", "-Wf", "${source:Upstream-Version}", package]))


class Site(abc.ABC):
    manager = "Hawser"
    packages: tuple[str, ...] = ()
    fences = True
    stores_data = True
    lab: Any
    nodes: list[Any]  # those that can serve

    def __init__(self, count: int, cleanup: contextlib.ExitStack) -> None:
        self.count = count
        self.cleanup = cleanup

    def make_lab(self, extra_nodes: int = 0, **options: Any) -> None:
        self.lab = self.cleanup.enter_context(Lab(self.count + extra_nodes, boot_delay=SELF_TEST_S, **options))
        self.lab.add_client()
        self.nodes = self.lab.nodes[:self.count]
        for node in self.nodes:
            node.set_off_delay(BMC_DELAY_S)

    def version(self) -> str:
        return str(run_checked([STAGE + "/sbin/rgmanager", "--version"]).splitlines()[0].split()[-1])

    @abc.abstractmethod
    def start(self) -> None:
        """Makes the lab, boots it and configures the workload."""

    @abc.abstractmethod
    def settled(self) -> Any:
        """The serving node, if all others stand by and the manager has nothing left to do. All nodes are up."""

    @abc.abstractmethod
    def client(self) -> contextlib.AbstractContextManager[Answers]:
        """Runs a client."""

    @abc.abstractmethod
    def remedies(self) -> list[Step]:
        """What an administrator tries, in this order, if the site does not recover."""

    def stored(self, active: Any) -> set[str]:
        """The writes that ACTIVE has, on a site that stores data."""
        raise NotImplementedError

    def mounted_twice(self) -> bool:
        return False
