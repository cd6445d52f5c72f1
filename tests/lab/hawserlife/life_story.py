# SPDX-License-Identifier: GPL-2.0-or-later
"""A story is the shape of a cluster and rounds of steps. Its text can be read, edited and replayed:

    cluster nodes=2 quorum=two_node fencing=bmc
    round
      then drain @idle
      +1.5 crash n1

"then" begins when the steps before it have ended. "+1.5" begins 1.5 s after the previous step began.
"""
import dataclasses
import re
import shlex
from typing import Callable, Iterator, NamedTuple, Sequence

SPELLINGS = ("native", "systemd", "ocf", "script")
CHOICES: dict[str, Sequence[object]] = {
    "quorum": ("two_node", "qnetd", "majority"), "fencing": ("bmc", "watchdog"), "nodes": range(2, 6), "links": (1, 2),
    "db": SPELLINGS, "web": ("none", *SPELLINGS), "proxy": ("none", *SPELLINGS[1:]), "disks": ("native", "ocf"),
    "addresses": ("native", "ocf"), "outside": range(4),
    **dict.fromkeys(("nested", "spread", "released", "replicated", "enabled", "override", "fstab"), (0, 1))}


class StoryError(Exception):
    """A story's text is not valid."""


@dataclasses.dataclass(frozen=True)
class Shape:
    nodes: int = 2
    quorum: str = "two_node"
    fencing: str = "bmc"
    off_delay: int = 0  # seconds that a BMC takes to cut the power
    links: int = 2  # 1: corosync has only the public network
    token: int = 3000
    join_delay: int = 60  # post_join_delay
    nested: int = 0  # 1: addresses and servers stand inside their <fs>, not beside it
    spread: int = 0  # 1: the application prefers another node than the database
    released: int = 0  # 1: the nodes begin with the last release
    replicated: int = 0  # 1: the database has a copy on each node, and no shared disk
    db: str = "native"  # how the file spells PostgreSQL
    web: str = "none"  # nginx
    proxy: str = "none"  # HAProxy
    disks: str = "native"
    addresses: str = "native"
    enabled: int = 0  # 1: the packages' units are enabled, as apt leaves them
    override: int = 0  # 1: an override.conf lets systemd restart them
    fstab: int = 0  # 1: fstab has the shared disks, with noauto
    outside: int = 0  # the last nodes may run no service, and use the packages for themselves

    def __post_init__(self) -> None:
        if self.quorum == "two_node" and self.nodes != 2:
            raise ValueError("quorum=two_node is for a pair; add quorum=majority")
        if self.nodes - self.outside < 2:
            raise ValueError("outside must leave two nodes for the services")
        if self.replicated and (self.db != "native" or self.outside):
            raise ValueError("replicated=1 needs db=native and outside=0")

    def is_outside(self, number: int) -> bool:
        """A node that is added later is outside too, if any is."""
        return bool(self.outside) and number > self.nodes - self.outside

    def __str__(self) -> str:
        return "cluster " + " ".join("%s=%s" % pair for pair in dataclasses.asdict(self).items())


class Step(NamedTuple):
    words: tuple[str, ...]
    after: float | None = None

    def __str__(self) -> str:
        return "%s %s" % ("then" if self.after is None else "+%g" % self.after, " ".join(map(quote, self.words)))


def quote(word: str) -> str:
    """As a shell would read it. An XPath has single quotes inside, so double ones are preferred."""
    return '"%s"' % word if "'" in word and not re.search(r'["\\]', word) else shlex.quote(word)


Round = tuple[Step, ...]


class Story(NamedTuple):
    shape: Shape
    rounds: tuple[Round, ...]

    def __str__(self) -> str:
        return "%s\n%s" % (self.shape, "".join("round\n" + "".join("  %s\n" % (step,) for step in steps)
                                               for steps in self.rounds))


def parse_shape(words: list[str]) -> Shape:
    values = dataclasses.asdict(Shape())
    for name, _, text in (word.partition("=") for word in words):
        if name not in values:
            raise ValueError("a cluster has no setting %r, only %s" % (name, ", ".join(values)))
        if isinstance(values[name], int) and not re.fullmatch("[0-9]{1,5}", text):
            raise ValueError("%s must be a number from 0 to 99999, and %r is not" % (name, text))
        values[name] = type(values[name])(text)
        if name in CHOICES and values[name] not in CHOICES[name]:
            raise ValueError("%s must be one of %s" % (name, ", ".join(map(str, CHOICES[name]))))
    return Shape(**values)


def parse(text: str, source: str, check: Callable[[tuple[str, ...]], None]) -> Story:
    """SOURCE names the text in errors. CHECK raises ValueError for the words of a step that does not exist."""
    shape = None
    rounds: list[Round] = []
    for number, line in enumerate(text.splitlines(), 1):
        try:
            first, *words = shlex.split(line, comments=True) or [""]
            if first == "cluster" and not shape:
                shape = parse_shape(words)
            elif first == "round" and shape and not words:
                rounds.append(())
            elif (first == "then" or re.fullmatch(r"\+\d{1,3}(\.\d+)?", first)) and rounds and words:
                check(tuple(words))
                rounds[-1] += (Step(tuple(words), None if first == "then" else float(first)),)
            elif first:
                raise ValueError('expected one line "cluster", then "round", "then STEP" or "+SECONDS STEP"')
        except ValueError as error:
            raise StoryError("%s:%d: %s" % (source, number, error)) from None
    if not shape:
        raise StoryError('%s:1: the line "cluster" is missing' % source)
    return Story(shape, tuple(rounds))


def shorter(story: Story) -> Iterator[Story]:
    """Stories with less in them, the boldest first. The last round is the one that failed, so it stays."""
    *earlier, last = story.rounds
    size = len(earlier)
    while size:
        for first in range(0, len(earlier), size):
            yield story._replace(rounds=(*earlier[:first], *earlier[first + size:], last))
        size //= 2
    for k, steps in reversed(list(enumerate(story.rounds))):
        for n in range(len(steps) if len(steps) > 1 else 0):
            yield story._replace(rounds=(*story.rounds[:k], steps[:n] + steps[n + 1:], *story.rounds[k + 1:]))


def shrink(story: Story, repeats: Callable[[Story], bool], has_time: Callable[[], bool]) -> Story | None:
    """The shortest story found that REPEATS the failure. None: not even STORY itself does."""
    found = None
    tried = set()
    candidates = shorter(story) if story.rounds else iter(())
    while has_time() and (candidate := next(candidates, None)):
        if candidate not in tried and repeats(candidate):
            found, candidates = candidate, shorter(candidate)
        tried.add(candidate)
    return found or (story if repeats(story) else None)
