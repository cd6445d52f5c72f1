# SPDX-License-Identifier: GPL-2.0-or-later
"""Gives each story a site. A lab takes longer to set up than most stories take, so it serves while it is sound."""
import contextlib
import os
import re
import subprocess
from collections.abc import Callable, Sequence

from hawserlab.lab_state import read_file

from . import peers_run
from .peers_site import Site
from .peers_store import Record
from .peers_stories import Sites, Story
from .peers_verdict import Result, describe


def machine() -> str:
    model = re.search(r"^model name\s*: (.*)", read_file("/proc/cpuinfo"), re.M)
    return "%d cores of %s" % (len(os.sched_getaffinity(0)), model[1] if model else os.uname().machine)


def missing_packages(stories: Sequence[Story], sides: Sequence[str]) -> list[str]:
    needed = {"systemd"}.union(*(getattr(story.sites, side).packages for story in stories for side in sides))
    said = subprocess.run(["dpkg-query", "-Wf", "${Package} ${db:Status-Status}\n", *needed], capture_output=True,
                          text=True, timeout=60, check=False).stdout.splitlines()
    return sorted(package for package in needed if package + " installed" not in said)


class Labs:
    """The labs of one side, one at a time."""

    def __init__(self, side: str, logs: str | None) -> None:
        self.side, self.logs = side, logs
        self.cleanup = contextlib.ExitStack()
        self.reusable: Sites | None = None
        self.site: Site
        self.version = ""

    def close(self) -> None:
        self.cleanup.close()

    def run(self, story: Story, echo: Callable[[str], None]) -> Result:
        fresh, self.reusable = self.reusable != story.sites, None
        if fresh:
            self.close()
            self.site = getattr(story.sites, self.side)(story.sites.nodes, self.cleanup)
        try:
            if fresh:
                echo("setting up a lab")
                self.site.start()
                self.version = "%s %s" % (self.site.manager, self.site.version())
            result = peers_run.measure(self.site, story.play, story.harmless, echo)
        finally:
            if self.logs and hasattr(self.site, "lab"):
                self.site.lab.collect(os.path.join(self.logs, story.name, self.side))
        if not (story.alters_site or result.unrecovered or result.risks_data()):
            self.reusable = story.sites
        return result

    def record(self, story: Story, count: int, echo: Callable[[str], None]) -> Record:
        runs, load = [], 0.0
        for _ in range(count):
            runs.append(self.run(story, echo))
            load = max(load, round(os.getloadavg()[0], 1))
            echo(describe(runs[-1]))
        return Record(self.version, machine(), load, runs)
