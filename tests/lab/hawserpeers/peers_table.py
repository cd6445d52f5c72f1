# SPDX-License-Identifier: GPL-2.0-or-later
"""The table of results, and its check against the list of known faults."""
import re
from collections.abc import Sequence
from typing import NamedTuple

from hawserlife.life_known import KnownFault

from .peers_store import SIDES, Records
from .peers_stories import Story
from .peers_verdict import Result, Verdict, clearly_worse, summary, verdict

COLUMNS = {"outage_s": "%.1f", "lost_writes": "%d", "nodes_off": "%d", "steps_by_hand": "%d"}
HEAD = ["story", "peer", "outage, s", "lost writes", "nodes off", "steps by hand", "verdict"]


class Row(NamedTuple):
    story: Story
    hawser: Result | None
    peer: Result | None

    def verdict(self) -> Verdict:
        return verdict(self.hawser, self.peer)

    def cell(self, field: str) -> str:
        if field == "lost_writes" and not self.story.sites.peer.stores_data:
            return "-"
        return " / ".join(COLUMNS[field] % getattr(side, field) if side else "?" for side in (self.hawser, self.peer))

    def cells(self) -> list[str]:
        shared = {"mounted_twice": "; both mount a disk twice", "unrecovered": "; neither recovers",
                  "needless_restart": "; both restart"}
        remarks = "".join(text for field, text in shared.items()
                          if all(side and getattr(side, field) for side in (self.hawser, self.peer)))
        return [self.story.name, self.story.sites.peer.manager, *map(self.cell, COLUMNS), str(self.verdict()) + remarks]


def rows_of(stories: Sequence[Story], records: Records) -> list[Row]:
    def result(story: Story, side: str) -> Result | None:
        record = records.get(story.name, {}).get(side)
        return summary(record.runs) if record else None
    return [Row(story, *(result(story, side) for side in SIDES)) for story in stories]


def table(rows: Sequence[Row]) -> str:
    """Markdown that also reads well in a terminal."""
    lines = [HEAD, *(row.cells() for row in rows)]
    widths = [max(map(len, column)) for column in zip(*lines)]
    lines.insert(1, ["-" * width for width in widths])
    return "".join("| %s |\n" % " | ".join(map(str.ljust, line, widths)) for line in lines)


def conditions(stories: Sequence[Story], records: Records) -> list[str]:
    """A line for each version and machine that the table draws on."""
    loads: dict[tuple[str, str], list[float]] = {}
    for story in stories:
        for record in records.get(story.name, {}).values():
            loads.setdefault((record.version, record.machine), []).append(record.load)
    return ["%s: %s, load average %.0f to %.0f" % (*key, min(seen), max(seen)) for key, seen in sorted(loads.items())]


def slow_runs(stories: Sequence[Story], records: Records) -> list[str]:
    """A line for each run whose outage is clearly longer than the median in the table."""
    return ["slow run: %s, %s: outage %.1f s" % (story.name, record.version, run.outage_s)
            for story in stories for record in records.get(story.name, {}).values()
            for run in record.runs if clearly_worse(run, summary(record.runs))]


def check(rows: Sequence[Row], known: Sequence[KnownFault]) -> tuple[list[str], bool]:
    """A line for each reason of a lost row, and whether all of them are known faults."""
    lines, all_known = [], True
    for row in rows:
        word, reasons = row.verdict()
        for reason in reasons if word == "lost" else []:
            finding = "peers: %s: %s" % (row.story.name, reason)
            fault = next((f for f in known if f.finding.startswith("peers: ") and re.match(f.finding, finding)), None)
            lines.append("known fault: %s (%s)" % (finding, fault.what) if fault else "NEW FAULT: " + finding)
            all_known = all_known and fault is not None
    return lines, all_known
