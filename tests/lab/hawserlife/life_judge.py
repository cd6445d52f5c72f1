# SPDX-License-Identifier: GPL-2.0-or-later
"""The judge. It reads the kernel, the BMCs' records and the clients' logs, and collects what breaks a rule.

Rules 1 and 2 need nothing else, and stand here. Rules 3 to 6 compare with what the tools say: life_run.py and the
steps check those, and report here. Whatever a rule lets pass stands in the table of excuses in doc/life.md.
"""
import threading
import time
from typing import Callable, NamedTuple

from hawserlab.lab_net import MANAGEMENT
from hawserlab.lab_state import read_file

from . import life_file, life_kernel, life_power
from .life_kernel import Picture
from .life_power import Concern, Outage
from .life_site import Site

SAMPLE_SECONDS = 0.1
RESTART_SECONDS = 30
SERVED_SECONDS = 5  # a node served if it held something so shortly before it went down


class Finding(NamedTuple):
    rule: int
    kind: str  # the same when the failure repeats
    text: str

    def __str__(self) -> str:
        return "rule %d, %s: %s" % self


class Judge:
    def __init__(self, site: Site, log: Callable[[str], None]) -> None:
        self.site, self.log = site, log
        self.lock = threading.Lock()
        self.history: list[tuple[float, set[tuple[str, str, int]]]] = [(time.time(), set())]
        self.unverified: dict[str, int] = {"db": 0, "app": 0}  # from this answer on, no write was looked for yet
        self.must_exist: dict[str, set[str]] = {"db": set(), "app": set()}
        self.begin_round()

    def begin_round(self) -> None:
        self.begun = time.time()
        self.findings: list[Finding] = []
        self.concerns: list[Concern] = []
        self.shut_down: set[str] = set()  # these may go down by themselves, but are not to be fenced
        self.splits: list[Concern] = []
        self.lost_quorum: dict[str, float] = {}
        self.emptied: set[str] = set()  # these held nothing while they had no quorum
        self.outvoted: set[str] = set()  # these were cut off from a node that had quorum
        self.absent: set[str] = set()  # these were without fenced at some moment
        self.untied: dict[str, float] = {}  # since then the file lets a server run without its disk

    def report(self, rule: int, kind: str, text: str) -> None:
        """Only the first finding of a kind counts in a round, but each one of rule 1."""
        with self.lock:
            if all(found[:2] != (rule, kind) or rule == 1 and found.text != text for found in self.findings):
                self.findings.append(Finding(rule, kind, text))
                self.log("JUDGE: %s" % (self.findings[-1],))

    def concern(self, *sides: set[str]) -> None:
        self.concerns.append(Concern(time.time(), list(sides)))

    def look(self) -> Picture:
        return life_kernel.picture(self.site.lab.nodes, self.site.devices)

    def watch(self, over: threading.Event) -> None:
        before: Picture = {}
        while not over.wait(SAMPLE_SECONDS):
            seen = self.look()
            self.narrate(before, seen)
            before = seen
            places = life_kernel.places(seen)
            if places != self.history[-1][1]:
                self.history.append((time.time(), places))
            self.check_one_holder(seen)
            self.note_quorum(seen)

    def narrate(self, before: Picture, now: Picture) -> None:
        for name in sorted(before.keys() ^ now.keys()):
            self.log("SEEN: %s %s" % (name, "boots" if name in now else "is down"))
        for workload in self.site.workloads:
            was, node = life_kernel.node_of(before, workload), life_kernel.node_of(now, workload)
            if node != was:
                self.log("SEEN: %s runs %s" % (workload, "on " + node if node else "nowhere"))

    def still_for(self) -> float:
        """Seconds since anything has started, stopped or moved."""
        return time.time() - self.history[-1][0]

    def changed_since(self, when: float) -> set[str]:
        history = list(self.history)
        return {thing for (_, before), (moment, after) in zip(history, history[1:]) if moment >= when
                for thing, _, _ in before ^ after}

    def held_at(self, when: float) -> set[str]:
        history = list(self.history)
        return {thing for thing, _, _ in next((p for moment, p in reversed(history) if moment < when), history[0][1])}

    # Rule 1.

    def check_one_holder(self, seen: Picture) -> None:
        for thing in sorted({thing for found in seen.values() for thing in found.things}):
            nodes = life_kernel.users(seen, thing)
            # The nodes are not read at one instant, so a move may look like two holders once.
            if len(nodes) > 1 and len(set(nodes) & set(life_kernel.users(self.look(), thing))) > 1:
                self.report(1, "two holders", "%s is on %s" % (thing, " and ".join(nodes)))

    def check_writes(self, served: list[str]) -> None:
        """Only the data of a workload that is SERVED can be read."""
        for name, read_stored in (("db", self.site.database.stored), ("app", self.stored_by_app)):
            if name not in served:
                continue
            answers = self.site.clients[name].read()
            self.must_exist[name] |= {row for when, row in answers[self.unverified[name]:]
                                      if when < self.untied.get(name, life_power.FOREVER) - 2}
            self.unverified[name] = len(answers)
            stored = self.read_across_restart(name, read_stored)
            if stored is None:
                self.report(1, "unreadable data", "the rows of %s cannot be read although it answers" % name)
            elif lost := self.must_exist[name] - stored:
                self.report(1, "lost writes",
                            "%s has lost %d acknowledged writes, such as %s" % (name, len(lost), min(lost)))
                self.must_exist[name] -= lost

    def read_across_restart(self, workload: str, read: Callable[[], set[str] | None]) -> set[str] | None:
        """An update that meets a start restarts the server afterwards, when all may have seemed at rest.

        The read is repeated only if the kernel shows such a restart.
        """
        begun, stored = time.time(), read()
        while stored is None and time.time() < begun + RESTART_SECONDS:
            time.sleep(SERVED_SECONDS)
            if "server " + workload not in self.changed_since(begun - 1):
                break
            stored = read()
        return stored

    def stored_by_app(self) -> set[str] | None:
        for name in life_kernel.holders(self.look(), "disk app"):
            return set(read_file(self.site.lab.node(name).path(life_file.MOUNTPOINTS["app"] + "/rows")).split())
        return None

    # Rule 2.

    def quorate(self, seen: Picture) -> set[str]:
        """The nodes that can have quorum, by the cables and by what runs."""
        site, votes = self.site, self.site.votes()
        voting = {name for name in votes if name in seen and "corosync" in seen[name].daemons
                  and not life_kernel.is_stalled(site.lab.node(name))}
        wins_tie = {name for name in votes if site.conf.find("cman[@two_node='1']") is not None
                    or site.qnetd and (name, MANAGEMENT) not in site.network.cables}
        return life_power.quorate(votes, voting, site.network.broken(votes), wins_tie)

    def note_quorum(self, seen: Picture) -> None:
        with self.site.network.lock:
            quorate, names = self.quorate(seen), list(self.site.votes())
            self.outvoted |= {name for name in names for other in quorate - {name}
                              if self.site.network.is_broken(name, other)}
        for name in names:
            if name not in seen or "fenced" not in seen[name].daemons:
                self.absent.add(name)
            elif name not in quorate:
                self.lost_quorum.setdefault(name, time.time())
                if not seen[name].things:
                    self.emptied.add(name)

    def served(self, outage: Outage, everything: list[Outage]) -> bool:
        """What the node served before its last boot does not count."""
        since = max([outage.begin - SERVED_SECONDS]
                    + [o.end for o in everything if o.node == outage.node and o.end <= outage.begin])
        ends = [when for when, _ in self.history[1:]] + [life_power.FOREVER]
        return any(node == outage.node for (begin, places), end in zip(self.history, ends)
                   if begin <= outage.begin and end >= since for _, node, _ in places)

    def is_excused(self, outage: Outage, everything: list[Outage]) -> bool:
        # After a split in which nobody had quorum, a node that has stopped everything can simply rejoin.
        splits = [] if outage.node in self.emptied - self.outvoted else self.splits
        # A watchdog takes seconds, so a quorum that was lost in the last moment is not its reason.
        return life_power.is_excused(outage, everything, self.concerns + splits) or (
            outage.cause == life_power.BY_WATCHDOG
            and self.lost_quorum.get(outage.node, life_power.FOREVER) < outage.begin - 2)

    def was_unknown(self, outage: Outage, everything: list[Outage]) -> bool:
        """The node has booted in this round, or no member has run long enough to know that it left in order."""
        return (any(o.node == outage.node and self.begun <= o.end <= outage.begin for o in everything)
                or self.absent >= {node.name for node in self.site.members})

    def check_power(self) -> None:
        everything = [o for node in self.site.lab.nodes for o in life_power.outages(node.name, node.bmc.record())]
        everything = [o._replace(cause="") if o.node in self.shut_down and o.cause in life_power.BY_ITSELF else o
                      for o in everything]
        for outage in sorted((o for o in everything if o.cause and o.begin >= self.begun), key=lambda o: o.begin):
            if self.is_excused(outage, everything):
                continue
            if life_power.all_were_off(outage, everything, (node.name for node in self.site.members)):
                self.report(2, "all nodes off", "%s %s, and then no node had power" % (outage.node, outage.cause))
            elif self.served(outage, everything):
                self.report(2, "serving node off", "%s %s, although it served and no fault concerned it"
                            % (outage.node, outage.cause))
            elif not self.was_unknown(outage, everything):
                self.report(2, "healthy node off", "%s %s, although it held nothing and no quorate node had lost it"
                            % (outage.node, outage.cause))
