# SPDX-License-Identifier: GPL-2.0-or-later
"""One run of a story: a client works from before the event until the site is redundant again."""
import concurrent.futures
import contextlib
import random
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from hawserlab import LabError
from hawserlife.life_power import CAUSES

from .peers_site import Answers, Site, Step
from .peers_verdict import Result, outage

SET_UP_S = 300
# How long the administrator leaves the site alone before each step by hand.
PATIENCE_S = 90
REST_S = (4, 9)  # a random time in this range, so that events meet the managers' checks at different moments


class Unrecovered(Exception):
    """No step by hand has helped."""


def within(seconds: float, condition: Callable[[], Any]) -> Any:
    end = time.monotonic() + seconds
    while not (found := condition()) and time.monotonic() < end:
        time.sleep(1.5)
    return found


def settled(site: Site) -> Any:
    try:
        return all(node.is_up() for node in site.nodes) and site.settled()
    except LabError:
        if all(node.is_up() for node in site.nodes):
            raise
        return None  # a node has lost its power during the question


class Run:
    """What a story works with. ACTIVE and STANDBY are the roles at its beginning."""

    def __init__(self, site: Any, active: Any, answers: Answers, echo: Callable[[str], None]) -> None:
        self.site, self.active, self.answers, self.echo = site, active, answers, echo
        self.standby = next(node for node in site.nodes if node is not active)
        self.begin = time.time()
        self.crashed: list[Any] = []
        self.steps: list[str] = []
        self.lost_files = 0  # of the administrator's own writes

    def wait_served(self, *remedies: Step) -> None:
        """Waits for an answer to a new request. REMEDIES come before those of the site."""
        now = time.time()
        self.insist(lambda: any(answer.begin > now for answer in self.answers()), remedies)

    def wait_settled(self) -> Any:
        return self.insist(lambda: settled(self.site), ())

    def insist(self, condition: Callable[[], Any], remedies: Sequence[Step]) -> Any:
        while not (found := within(PATIENCE_S, condition)):
            buttons = [Step("switch on " + node.name, node.boot) for node in self.site.nodes if not node.is_up()]
            steps = [*remedies, *(buttons or self.site.remedies())]
            step = next((step for step in steps if step.what not in self.steps), None)
            if not step:
                raise Unrecovered
            self.take(step)
        return found

    def take(self, step: Step) -> None:
        self.echo("by hand: " + step.what)
        self.steps.append(step.what)
        step.do()

    def nodes_off(self) -> int:
        """To fence a node that has crashed costs nothing."""
        return sum(any(when > self.begin and CAUSES.get(text) for when, text in node.bmc.record())
                   for node in self.site.nodes if node not in self.crashed)


@contextlib.contextmanager
def watching(condition: Callable[[], bool]) -> Iterator["concurrent.futures.Future[bool]"]:
    """After the block, the future tells whether CONDITION was seen to hold."""
    def watch() -> bool:
        while not over.wait(0.25):
            if condition():
                return True
        return condition()

    over = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        try:
            yield pool.submit(watch)
        finally:
            over.set()


def play_out(run: Run, play: Callable[[Run], None]) -> Any:
    """Returns the node that serves in the end, or None."""
    try:
        play(run)
        run.wait_served()
        active = run.wait_settled()
        run.wait_served()
        return active
    except Unrecovered:
        return None


def measure(site: Site, play: Callable[[Run], None], harmless: bool, echo: Callable[[str], None]) -> Result:
    with site.client() as answers:
        ready = within(SET_UP_S, lambda: answers() and settled(site))
        time.sleep(random.uniform(*REST_S))
        active = ready and within(SET_UP_S, lambda: settled(site))
        if not active:
            raise LabError("the site was not serving and redundant within %d s, before the story began" % SET_UP_S)
        run = Run(site, active, answers, echo)
        with watching(site.mounted_twice) as twice:
            active = play_out(run, play)
        end, seen = time.time(), answers()
    lost = {answer.write for answer in seen} - site.stored(active) if active and site.stores_data else ()
    servers = {answer.server for answer in seen if answer.end > run.begin - REST_S[0]}
    return Result(outage((answer.end for answer in seen), run.begin, end), len(lost) + run.lost_files, run.nodes_off(),
                  len(run.steps), mounted_twice=twice.result(),
                  needless_restart=harmless and len(servers) > 1, unrecovered=not active)
