# SPDX-License-Identifier: GPL-2.0-or-later
"""One life from its boot to its first failure: drawn from a seed, or replayed from a story."""
import collections
import dataclasses
import itertools
import random
from typing import Callable, Iterable, Iterator, NamedTuple

from hawserlab import lab_cluster

from . import life_draw, life_run
from .life_judge import Finding
from .life_known import KnownFault
from .life_run import Life, Limits
from .life_schema import Schema
from .life_story import Round, Shape, Story


class Settings(NamedTuple):
    known: list[KnownFault]
    limits: Limits = Limits()
    echo: Callable[[str], None] = print  # gets each line of what happens
    logs: str | None = None  # a folder for the nodes' logs
    quorum: tuple[str, ...] = ()  # only clusters with these kinds of quorum are drawn; none: all
    replicated: bool = False  # the database of each drawn cluster is replicated


class Ending(NamedTuple):
    story: Story  # the rounds that were played
    failure: Finding | None
    lines: list[str]  # what happened in the last round
    passed_over: list[tuple[KnownFault, Finding, int]]  # each with the number of its round
    counts: "collections.Counter[str]"  # see Admin


def live(shape: Shape, rounds: Callable[[Life], Iterable[Round]], settings: Settings) -> Ending:
    """Ends with the rounds, at a finding that is not known, or when the cluster cannot go on after a known one."""
    played: list[Round] = []
    passed_over: list[tuple[KnownFault, Finding, int]] = []
    settings.echo(str(shape))
    with life_run.living(shape, settings.limits, settings.echo, settings.logs) as life:
        outcome = life.boot()
        upcoming = iter(rounds(life))
        while True:
            story = "\n".join([str(shape), "members=%d" % len(life.site.members), *outcome.lines])
            for finding in outcome.findings:
                before = "".join(story.partition("JUDGE: %s" % (finding,))[:2])
                fault = next((known for known in settings.known if known.explains(finding, before)), None)
                if not fault:
                    return Ending(Story(shape, tuple(played)), finding, outcome.lines, passed_over, life.admin.counts)
                settings.echo("known fault: " + fault.name)
                passed_over.append((fault, finding, len(played)))
            if not outcome.is_sound or (steps := next(upcoming, None)) is None:
                failure = life.end() if outcome.is_sound else None
                return Ending(Story(shape, tuple(played)), failure, outcome.lines, passed_over, life.admin.counts)
            played.append(steps)
            settings.echo("round %d" % len(played))
            outcome = life.play(steps)


def replay(story: Story, settings: Settings) -> Ending:
    return live(story.shape, lambda _: story.rounds, settings)


def draw(seed: int, number: int, most: int, has_time: Callable[[], bool], settings: Settings) -> Ending:
    """Life NUMBER of SEED, with MOST rounds at most."""
    dice = random.Random("%d/%d" % (seed, number))
    schema = Schema(lab_cluster.STAGE + "/share/hawser/cluster.rng")
    shape = life_draw.draw_shape(dice, settings.quorum)
    if settings.replicated:
        shape = dataclasses.replace(shape, replicated=1, released=0, db="native", outside=0)

    def rounds(life: Life) -> Iterator[Round]:
        if shape.released:
            yield from life_draw.upgrade_rounds(dice, schema, shape)
        while has_time():
            yield life_draw.draw_round(dice, schema, life.site.conf)

    return live(shape, lambda life: itertools.islice(rounds(life), most), settings)
