# SPDX-License-Identifier: GPL-2.0-or-later
"""Shapes and rounds from a seed. No I/O."""
import dataclasses
import random
from typing import Callable, Collection
from xml.etree.ElementTree import Element

from . import life_file
from .life_edits import Editor
from .life_schema import Schema
from .life_story import SPELLINGS, Round, Shape, Step

Words = tuple[str, ...]
Table = list[tuple[float, Callable[[], Words]]]
# Nodes and quorum, with their weights.
CLUSTERS = {(2, "two_node"): 5, (2, "qnetd"): 1.5, (3, "majority"): 2.5, (5, "majority"): 1}


def draw_shape(dice: random.Random, only: Collection[str] = ()) -> Shape:
    """ONLY names kinds of quorum; none means all."""
    kinds = [kind for kind in CLUSTERS if not only or kind[1] in only]
    nodes, quorum = dice.choices(kinds, [CLUSTERS[kind] for kind in kinds])[0]

    def chance(share: float) -> int:
        return int(dice.random() < share)

    shape = Shape(nodes=nodes, quorum=quorum, fencing="watchdog" if quorum != "two_node" and chance(0.3) else "bmc",
                  off_delay=dice.choice([0, 2, 2, 5]), links=dice.choice([1, 2]), token=dice.choice([1000, 3000]),
                  join_delay=dice.choice([6, 60]), nested=chance(0.5), spread=chance(0.5), released=chance(0.15),
                  db=dice.choice(("native", *SPELLINGS)), web=dice.choice(("native", *SPELLINGS)),
                  proxy=dice.choice(SPELLINGS[1:]) if chance(0.5) else "none",
                  disks="ocf" if chance(0.3) else "native", addresses="ocf" if chance(0.2) else "native",
                  enabled=chance(0.5), override=chance(0.4), fstab=chance(0.4), outside=chance(0.5) * (nodes - 1) // 2)
    # No site can have begun so. Under the last release this database does not listen on such an address, a
    # watchdog beside a qdevice is refused, and a script starts before such a disk beside it.
    is_new = ((shape.db, shape.addresses) == ("native", "ocf") or (shape.quorum, shape.fencing) == ("qnetd", "watchdog")
              or (shape.disks, shape.nested) == ("ocf", 0))
    return dataclasses.replace(shape, released=0) if is_new else shape


class Drawing:
    """One round: a state that lasts, then changes and work by hand, then faults or a test. Most of its steps share
    one node and one workload, so that they meet."""

    def __init__(self, dice: random.Random, schema: Schema, conf: Element) -> None:
        self.dice, self.editor = dice, Editor(schema, dice, conf)
        self.nodes = [node.attrib["name"] for node in conf.iter("clusternode")]
        self.is_edited = conf.get("config_version") != "1"
        self.has_qnetd = conf.find("qdevice") is not None
        self.is_replicated = conf.find("rm/service[@replication]") is not None
        self.present = [name for name in life_file.WORKLOADS if life_file.services_of(conf, name)]
        self.focus = dice.choice(self.present + ["db"] * 4 * self.is_replicated)
        self.focus_role = dice.choice(["@" + self.focus, "@idle"])

    def one(self, *words: str) -> str:
        return self.dice.choice(words)

    def workload(self) -> str:
        return self.focus if self.dice.random() < 0.7 else self.one(*self.present)

    def workloads(self) -> Words:
        first = self.workload()
        return tuple(dict.fromkeys([first, *self.dice.sample(self.present, self.dice.randrange(2))]))

    def role(self) -> str:
        return self.focus_role if self.dice.random() < 0.7 else self.one("@" + self.workload(), *self.nodes)

    def among(self, *workloads: str) -> str:
        return self.focus if self.focus in workloads else self.one(*(w for w in workloads if w in self.present))

    def packaged(self) -> str:
        return self.among("db", "web", "proxy")

    def one_or_all(self) -> Words:
        return (self.role(),)[:self.dice.randrange(2)]

    def seconds(self) -> str:
        return self.one("2", "6", "12", "12", "25", "40")

    def edits(self) -> Words:
        return tuple(word for _ in range(self.dice.choice([1, 1, 1, 2, 3])) for word in self.editor.draw())

    def states(self) -> Table:
        return [(4, lambda: ("drain", self.role())), (2, lambda: ("stop-node", self.role())),
                (2, lambda: ("dies", self.role())), (1, lambda: ("shut-down", self.role(), "poweroff")),
                (2, lambda: (self.one("disable", "disable", "stop"), *self.workloads())),
                (1.5, lambda: ("freeze", *self.workloads())), (1, lambda: ("draft", self.role(), *self.edits())),
                (2.5, lambda: ("maintenance", self.one("none", "stop-app", "stop-app", "restart-app", "restart-db"))),
                (10 * self.is_replicated, lambda: ("archive-away", self.one("25", "40"))),
                (10 * self.has_qnetd, lambda: ("qnetd-away",)),
                (2, lambda: ("busy", "db" if self.focus == "db" else "app", self.one("40", "70")))]

    def changes(self) -> Table:
        return [(14, lambda: ("edit", *self.edits())), (2 * self.is_edited, lambda: ("rollback",)),
                (2, lambda: ("relocate", self.workload())), (2, lambda: ("relocate", self.workload(), self.role())),
                (1, lambda: ("restart", self.workload())), (1.5, lambda: ("shut-down", self.role(), "reboot")),
                (1, lambda: ("stop-cluster", self.one("together", "in-turn"))),
                (1.5 * (not self.has_qnetd), lambda: ("add-node",)),
                (1.5 * (len(self.nodes) > 2), lambda: ("remove-node", self.role())),
                (0.5, lambda: ("replace-device", self.role())),
                (1, lambda: ("change-key", *[self.role()][:self.dice.random() < 0.3])),
                (0.5, lambda: ("restore-node", self.role())), (0.7, lambda: ("restore-cluster", *self.edits())),
                (1, lambda: ("rotate-logs", self.role())), (0.5, lambda: ("drill", self.role())),
                (3 * self.is_replicated, lambda: ("back-up",)), (4 * self.is_replicated, lambda: ("relocate", "db")),
                (0.5, lambda: ("inspect", self.role()))]

    def by_hand(self) -> Table:
        return [(3, lambda: ("mount-disk", self.one("@idle", *self.nodes), self.one(self.among("db", "app"), "spare"))),
                (3, lambda: ("start-unit", "@idle", self.packaged())),
                (1.5, lambda: ("copy-service", self.among("db", "app"), "disk", self.one("native", "ocf"))),
                (1, lambda: ("copy-service", self.workload(), "address", self.one("native", "ocf"))),
                (1 + 4 * self.is_replicated, lambda: ("test-backup", self.role())),
                (0.5 + self.is_edited, lambda: ("restore-snapshot", self.role()))]

    def world(self) -> Table:
        return [(4, lambda: ("blip", self.one("public", "public", "public", "private", "inside"), *self.one_or_all())),
                (3, lambda: ("late", self.one("addresses", "names"), self.one("12", "25"), *self.one_or_all())),
                (2, lambda: ("dark-room", self.one("12", "40", "70"), self.role(),
                             *self.dice.sample(self.nodes, len(self.nodes) // 4))),
                (3, lambda: ("switch-reboot", self.seconds())), (3, lambda: ("break-server", self.packaged())),
                (1, lambda: ("drop-address", self.workload())),
                (2 * self.is_replicated, lambda: ("hang-database", self.one("12", "70")))]

    def late_harm(self) -> list[Step]:
        return [Step(("restart-daemons",)), Step(("move-services",))] if self.dice.random() < 0.15 else []

    def survival(self) -> list[Step]:
        return [Step(("test-survival", "@" + self.workload()))] if self.dice.random() < 0.6 else []

    def faults(self) -> Table:
        return [(3, lambda: ("crash", self.role())), (3, lambda: ("stall", self.role(), self.seconds())),
                (3, lambda: ("cable", self.role(), self.one("cluster", "cluster", "public", "private", "management",
                                                            "inside"), self.seconds())),
                (3, lambda: ("split", self.seconds(), self.role(),
                             *self.dice.sample(self.nodes, len(self.nodes) // 5))),
                (4 * self.is_replicated, lambda: ("cut-replication", self.role(), self.seconds())),
                (2 * self.is_replicated, lambda: ("lose-copy", self.role())),
                (2 * self.is_replicated, lambda: ("kill", self.role(), "postgres")),
                (1, lambda: ("deaf", self.role(), self.seconds())),
                (1, lambda: ("bad-path", self.role(), self.seconds())),
                (1, lambda: ("blackout", self.one("0", "2", "12"))),
                (0.5, lambda: ("bmc-hangs", self.role(), self.seconds())),
                (1, lambda: ("kill", *self.dice.choice([("@db", "postgres"), ("@app", "life-app"), ("@lvs", "lvsd"),
                                                        ("@web", "nginx"), ("@proxy", "haproxy")]))),
                (1, lambda: ("kill", self.role(), self.one("ccsd", "corosync", "fenced", "rgmanager")))]

    def steps(self, table: Table, counts: list[int]) -> list[Step]:
        """So many steps as one of COUNTS says; some begin while the step before them still runs."""
        found = []
        for _ in range(self.dice.choice(counts)):
            words = self.dice.choices([draw for _, draw in table], [weight for weight, _ in table])[0]()
            found.append(Step(words, round(self.dice.uniform(0, 2), 1) if self.dice.random() < 0.2 else None))
        return found


def draw_round(dice: random.Random, schema: Schema, conf: Element) -> Round:
    drawing = Drawing(dice, schema, conf)
    state = drawing.steps(drawing.states(), [0, 0, 1])
    tasks = drawing.steps(drawing.by_hand(), [0, 0, 1]) + drawing.steps(drawing.changes(), [0, 0, 1, 1, 1, 2])
    faults = drawing.steps(drawing.faults() + drawing.world(), [0, 0, 0, 1, 1, 1, 2])
    steps = state + tasks + (drawing.late_harm() if tasks else []) + (faults or drawing.survival())
    return (steps[0]._replace(after=None), *steps[1:]) if steps else draw_round(dice, schema, conf)


def upgrade_rounds(dice: random.Random, schema: Schema, shape: Shape) -> list[Round]:
    """One node in each round, and sometimes a fault while the versions are mixed."""
    rounds = []
    for number in dice.sample(range(1, shape.nodes + 1), shape.nodes):
        drawing = Drawing(dice, schema, life_file.first_version(shape, range(1, shape.nodes + 1)))
        faults = [step._replace(after=None) for step in drawing.steps(drawing.faults(), [0, 1])]
        rounds.append((Step(("upgrade", "n%d" % number)), *faults))
    return rounds
