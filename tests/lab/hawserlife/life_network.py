# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults of the network that last: a cable stays out when its node boots again. Several may overlap."""
import itertools
import threading
from typing import Any, Iterable

from hawserlab.lab_net import PRIVATE, PUBLIC

Cable = tuple[str, int]  # node, network
Path = tuple[str, str]  # from node, to node


class Network:
    def __init__(self, lab: Any, links: int) -> None:
        self.lab = lab
        self.rings = (PUBLIC, PRIVATE)[:links]
        self.cables: list[Cable] = []
        self.paths: list[Path] = []
        self.lock = threading.Lock()

    def fail(self, cables: Iterable[Cable], paths: Iterable[Path]) -> None:
        with self.lock:
            self.cables = self.cables + list(cables)
            self.paths = self.paths + list(paths)
            self._apply()

    def repair(self, cables: Iterable[Cable], paths: Iterable[Path]) -> None:
        with self.lock:
            self.cables, self.paths = without(self.cables, cables), without(self.paths, paths)
            self._apply()

    def _apply(self) -> None:
        self.lab.switch.drop(self.paths)
        for node in self.lab.nodes:
            node.unplug({network for name, network in self.cables if name == node.name})

    def is_broken(self, one: str, other: str) -> bool:
        """corosync has no link between the two nodes that works in both directions."""
        return ((one, other) in self.paths or (other, one) in self.paths
                or all((one, ring) in self.cables or (other, ring) in self.cables for ring in self.rings))

    def broken(self, names: Iterable[str]) -> list[Path]:
        return [pair for pair in itertools.combinations(names, 2) if self.is_broken(*pair)]


def without(items: list[Any], removed: Iterable[Any]) -> list[Any]:
    """An item that two faults have added stays until both are repaired."""
    rest = list(items)
    for item in removed:
        rest.remove(item)
    return rest
