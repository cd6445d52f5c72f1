# SPDX-License-Identifier: GPL-2.0-or-later
"""What a client has suffered, and which side wins a row."""
import statistics
from collections.abc import Iterable, Sequence
from typing import NamedTuple

SHORTEST_PAUSE_S = 0.5
# An outage is clearly longer if it exceeds both margins.
MARGIN_FACTOR = 1.5
MARGIN_S = 2.0


class Result(NamedTuple):
    outage_s: float = 0.0
    lost_writes: int = 0
    nodes_off: int = 0
    steps_by_hand: int = 0
    mounted_twice: bool = False
    needless_restart: bool = False
    unrecovered: bool = False

    def risks_data(self) -> bool:
        return self.lost_writes > 0 or self.mounted_twice


class Verdict(NamedTuple):
    word: str  # for Hawser: won, even, lost, safer or not compared
    reasons: list[str]

    def __str__(self) -> str:
        return self.word + (": " + ", ".join(self.reasons) if self.reasons else "")


DATA_HARMS = {"lost_writes": "lost writes", "mounted_twice": "disk mounted twice"}
OTHER_HARMS = {"nodes_off": "nodes off", "steps_by_hand": "steps by hand", "needless_restart": "needless restart",
               "unrecovered": "no recovery"}
# These are faults of Hawser whatever the peer does.
INEXCUSABLE = DATA_HARMS | {"unrecovered": OTHER_HARMS["unrecovered"]}


def outage(answers: Iterable[float], begin: float, end: float) -> float:
    """The sum of all pauses between BEGIN and END, given the times of the good ANSWERS."""
    times = [begin, *sorted(t for t in answers if begin < t < end), end]
    pauses = (later - earlier for earlier, later in zip(times, times[1:]))
    return round(sum((pause for pause in pauses if pause > SHORTEST_PAUSE_S), 0.0), 1)


def summary(runs: Sequence[Result]) -> Result:
    """The median outage, and the worst value of each other column."""
    worst = [max(column) for column in zip(*runs)]
    return Result(*worst)._replace(outage_s=statistics.median(run.outage_s for run in runs))


def describe(result: Result) -> str:
    harms = ((text, getattr(result, field)) for field, text in (DATA_HARMS | OTHER_HARMS).items())
    return ", ".join(["outage %.1f s" % result.outage_s,
                      *(text if value is True else "%s %d" % (text, value) for text, value in harms if value)])


def exceeds(one: Result, other: Result, harms: dict[str, str]) -> list[str]:
    return [text for field, text in harms.items() if getattr(one, field) > getattr(other, field)]


def clearly_worse(one: Result, other: Result) -> list[str]:
    longer = one.outage_s > max(other.outage_s * MARGIN_FACTOR, other.outage_s + MARGIN_S)
    return exceeds(one, other, DATA_HARMS) + (["outage"] if longer else []) + exceeds(one, other, OTHER_HARMS)


def verdict(hawser: Result | None, peer: Result | None) -> Verdict:
    """An inexcusable harm loses the row. So does one clearly worse column, unless the peer risks data."""
    faults = exceeds(hawser, Result(), INEXCUSABLE) if hawser else []
    if not hawser or not peer:
        return Verdict("lost" if faults else "not compared", faults)
    worse, better = clearly_worse(hawser, peer), clearly_worse(peer, hawser)
    if faults:
        return Verdict("lost", list(dict.fromkeys(faults + worse)))
    if worse and peer.risks_data():
        return Verdict("safer", exceeds(peer, hawser, DATA_HARMS))
    if worse:
        return Verdict("lost", worse)
    return Verdict("won" if better else "even", better)
