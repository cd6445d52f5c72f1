# SPDX-License-Identifier: GPL-2.0-or-later
"""When each node was off, and whether the cluster caused that without a fault that concerned the node. No I/O."""
import itertools
from typing import Iterable, NamedTuple

FOREVER = float("inf")
# Lines of a node's power record with which it goes down, and what each means.
CAUSES = {"power off done": "was switched off by its BMC", "reset done": "was reset by its BMC",
          "watchdog expired": "was reset by its watchdog", "machine reset itself": "reset itself",
          "machine switched itself off": "switched itself off", "current lost": "", "button pressed": ""}
BY_ITSELF = (CAUSES["machine reset itself"], CAUSES["machine switched itself off"])
BY_WATCHDOG = CAUSES["watchdog expired"]


class Outage(NamedTuple):
    node: str
    begin: float
    end: float
    cause: str  # empty: a fault or the administrator took the power
    delay: float = 0  # from the command to the BMC until BEGIN


class Concern(NamedTuple):
    """From BEGIN on, the cluster may switch off the nodes of one of these SIDES."""
    begin: float
    sides: list[set[str]]


def outages(node: str, record: Iterable[tuple[float, str]]) -> list[Outage]:
    found: list[Outage] = []
    requested = None
    for when, text in record:
        is_off = bool(found) and found[-1].end == FOREVER
        if text == "power off requested":
            requested = when
        elif text in CAUSES and not is_off:
            delay = when - requested if requested and text == "power off done" else 0
            found.append(Outage(node, when, FOREVER, CAUSES[text], delay))
        elif text == "machine starts" and is_off:
            found[-1] = found[-1]._replace(end=when)
    return found


def losing_sides(votes: dict[str, int], broken: list[tuple[str, str]], unfit: set[str]) -> list[set[str]]:
    """The cheapest sets of nodes without which all others hear each other. In an even split an UNFIT side must lose."""
    sides = [set(side) for size in range(len(votes) + 1) for side in itertools.combinations(votes, size)
             if all(one in side or other in side for one, other in broken)]

    def cost(side: set[str]) -> tuple[int, bool]:
        lost = sum(votes[name] for name in side)
        return lost, 2 * lost == sum(votes.values()) and not side <= unfit

    cheapest = min(map(cost, sides))
    return [side for side in sides if cost(side) == cheapest]


def quorate(votes: dict[str, int], voting: set[str], broken: list[tuple[str, str]], wins_tie: set[str]) -> set[str]:
    """The VOTING nodes that hear most of all VOTES. Half of them is enough for a node of WINS_TIE."""
    def heard(name: str) -> int:
        return sum(votes[other] for other in voting if (name, other) not in broken and (other, name) not in broken)

    return {name for name in voting if 2 * heard(name) + (name in wins_tie) > sum(votes.values())}


def is_excused(outage: Outage, everything: list[Outage], concerns: list[Concern]) -> bool:
    """A fault concerned the node, and no node of another side has gone down since that fault began."""
    for concern in (c for c in concerns if c.begin <= outage.begin):
        down = {o.node for o in everything if concern.begin <= o.begin <= outage.begin and o.cause}
        if any(outage.node in side and down & set().union(*concern.sides) <= side for side in concern.sides):
            return True
    return False


def all_were_off(outage: Outage, everything: list[Outage], members: Iterable[str]) -> bool:
    """At some moment of OUTAGE no member had power. A power cut after the command to the BMC is not its result."""
    everything = [o for o in everything if o.cause or o.begin <= outage.begin - outage.delay]
    moments = [o.begin for o in everything if outage.begin <= o.begin < outage.end]
    names = set(members)
    return any({o.node for o in everything if o.begin <= moment < o.end} >= names for moment in moments)
