# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator: a terminal on each node, and a memory of what is to be undone. Steps are functions of an Admin."""
import collections
import inspect
import json
import re
import shlex
import shutil
import time
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, Callable, Iterable, NamedTuple

from hawserlab import LabError, lab_conf
from hawserlab.lab_node import Result

from . import life_edits, life_file, life_kernel
from .life_judge import Judge
from .life_site import Site

STEPS: dict[str, Callable[..., None]] = {}
FAULTS: set[Callable[..., None]] = set()
# A parameter of a step with one of these names must match.
PARAMETERS = {"role": r"n[1-6]|@(db|app|lvs|web|proxy|idle)", "workload": "db|app|lvs|web|proxy",
              "seconds": r"\d{1,3}", "disk": "db|app|spare", "kept": "disk|address", "spelling": "native|ocf",
              "missing": "addresses|names",
              "network": "public|private|management|inside|cluster", "verb": "reboot|poweroff",
              "order": "together|in-turn", "work": "none|stop-app|restart-app|restart-db"}
COMMAND_SECONDS = 120
READY_SECONDS = 20  # a node that was started can take services within this time
MOVING = ("starting", "stopping", "recovering", "recoverable", "migrating")


class Limits(NamedTuple):
    """In seconds."""
    down: float = 60  # rules 3 and 6
    silence: float = 30  # rule 5: longer than each check interval and token timeout
    look: float = 8  # an outage after which the administrator reads the tools
    remedy: float = 30  # what a typed remedy may take
    resync: float = 180  # a rewind or a new copy of the replicated database


class Leftover(NamedTuple):
    """Work by hand that the administrator has forgotten."""
    node: Any
    what: str
    names: str  # a regular expression: a tool that prints this beside the node's name is a reminder
    undo: Callable[[], object]
    boot: int | None = None  # it ends with this boot of the node

    def __str__(self) -> str:
        return "%s on %s" % (self.what, self.node.name)

    def is_named_in(self, text: str) -> bool:
        return bool(re.search(r"\b%s\b" % self.node.name, text) and re.search(self.names, text))


class Skipped(Exception):
    """The step does not apply to the cluster as it is now."""


def step(function: Callable[..., None]) -> Callable[..., None]:
    """Registers a step under its name, with "-" for "_". Its arguments are the words of a story."""
    STEPS[function.__name__.replace("_", "-")] = function
    return function


def fault(function: Callable[..., None]) -> Callable[..., None]:
    """Registers a step that a sound cluster must get over without a person, if no other step follows it."""
    FAULTS.add(function)
    return step(function)


def check_step(words: tuple[str, ...]) -> None:
    if words[0] not in STEPS:
        raise ValueError("there is no step %r, only %s" % (words[0], ", ".join(sorted(STEPS))))
    try:
        arguments = inspect.signature(STEPS[words[0]]).bind(None, *words[1:]).arguments
    except TypeError as error:
        raise ValueError("%s: %s" % (words[0], error)) from None
    life_edits.split(arguments.get("edits", ()))
    for name, given in arguments.items():
        pattern = PARAMETERS.get(name, PARAMETERS.get(name.removesuffix("s")))
        for word in given if isinstance(given, tuple) else [given]:
            if pattern and not re.fullmatch(pattern, word):
                raise ValueError("%s: %s must match %s, and %r does not" % (words[0], name, pattern, word))


def describe_steps() -> str:
    """Each step with its arguments, and the values that those take."""
    def word(parameter: inspect.Parameter) -> str:
        if parameter.kind == parameter.VAR_POSITIONAL:
            return "[%s...]" % parameter.name.removesuffix("s").upper()
        return ("%s" if parameter.default is parameter.empty else "[%s]") % parameter.name.upper()

    lines = []
    for name, function in sorted(STEPS.items()):
        lines.append(" ".join([name, *map(word, list(inspect.signature(function).parameters.values())[1:])]))
        lines += ["    " + line for line in (function.__doc__ or "").splitlines()[:1]]
    lines += ["", *("%-9s%s" % (name.upper(), pattern) for name, pattern in sorted(PARAMETERS.items()))]
    return "\n".join([*lines, "EDIT" + life_edits.USAGE])


def within(seconds: float, condition: Callable[[], object], every: float = 0.3) -> bool:
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(every)
    return True


class Admin:
    def __init__(self, site: Site, judge: Judge, pool: ThreadPoolExecutor) -> None:
        self.site, self.judge, self.pool, self.log = site, judge, pool, judge.log
        self.logins = 0
        self.last_start = 0.0  # of a node's daemons
        self.counts: "collections.Counter[str]" = collections.Counter()  # steps, skipped, losses
        self.leftovers: list[Leftover] = []
        self.right_conf = site.conf  # the last version that was no mistake
        self.before_edit: str | None = None  # the version to which a rollback goes
        self.begin_round(Limits())

    def begin_round(self, limits: Limits) -> None:
        self.limits = limits
        self.overlapped = False  # two steps have run at the same time
        self.hindered: set[str] = set()  # workloads that work by hand may block, and the tools are not read yet
        self.files = [self.site.conf]  # the versions of this round
        self.quiet = True  # no fault and no other step can explain a missing effect
        self.faults: list[Future[None]] = []
        self.undos: list[Callable[[], object]] = []
        self.stopped: set[Any] = set()
        self.dead: set[Any] = set()
        self.drained: set[str] = set()
        self.mistaken = False  # a wrong file may be in force
        self.drafter: Any = None  # the node whose file is a draft
        self.unsure = False  # an update may or may not have been committed

    def after(self, seconds: float, end: Callable[[], object]) -> None:
        """A fault has begun. END ends it."""
        def run() -> None:
            time.sleep(seconds)
            end()

        self.quiet = False
        self.faults.append(self.pool.submit(run))

    def later(self, undo: Callable[[], object]) -> None:
        """UNDO runs at the end of the round, when the nodes are back."""
        self.undos.append(undo)

    def forget(self, leftover: Leftover) -> None:
        self.leftovers.append(leftover)
        self.log("FORGOTTEN: %s" % (leftover,))

    def forgotten(self) -> list[Leftover]:
        return [left for left in self.leftovers
                if left.node in self.site.members and left.boot in (None, left.node.boots())]

    def clean_up(self, leftover: Leftover) -> None:
        self.leftovers.remove(leftover)
        leftover.undo()

    # Nodes.

    def awake(self, nodes: Iterable[Any]) -> list[Any]:
        return [node for node in nodes if node.is_up() and not life_kernel.is_stalled(node)]

    def running(self) -> list[Any]:
        seen = self.judge.look()
        return [n for n in self.awake(self.site.members) if n.name in seen and "rgmanager" in seen[n.name].daemons]

    def away(self) -> list[str]:
        """The members that are not in the cluster, or whose power is about to go."""
        running = self.running()
        status = running and self.ask_json(running[0], "clustat") or {}
        present = {n["name"] for n in status.get("nodes", ()) if n["rgmanager"]} & {node.name for node in running}
        if self.site.shape.fencing == "watchdog":  # it resets a node whose fenced has died
            present &= {name for name, found in self.judge.look().items() if "fenced" in found.daemons}
        return [node.name for node in self.site.members
                if node.name not in present or node.bmc.record()[-1][1] == "power off requested"]

    def served(self, since: float = 0) -> list[str]:
        """The workloads that run whole, and whose client has just had an answer that is newer than SINCE."""
        seen = self.judge.look()
        return [name for name, log in self.site.clients.items()
                if log.last_answer() > max(since, time.time() - 3) and life_kernel.node_of(seen, name)]

    def is_sound(self) -> bool:
        """Nothing is wrong or switched off so far, on purpose or not."""
        self.rest()
        lacks_qnetd = self.site.shape.quorum == "qnetd" and not self.site.qnetd
        return (self.quiet and not (self.mistaken or self.undos or lacks_qnetd or self.away())
                and len(self.served()) == len(self.site.workloads))

    def terminal(self, but: Any = None) -> Any:
        """A node of the running cluster; they take turns."""
        nodes = [node for node in self.running() if node is not but]
        if not nodes:
            raise Skipped("no node runs the cluster")
        self.logins += 1
        return nodes[self.logins % len(nodes)]

    def member(self, role: str) -> Any:
        """n2 is that node, @db the one that has the database's address, and @idle the standby that holds least."""
        seen = self.judge.look()
        if role == "@idle":
            standbys = [node for node in self.running() if node in self.site.domain()]
            found = sorted(reversed(standbys), key=lambda n: len(seen[n.name].things) if n.name in seen else 99)
        elif role.startswith("@"):
            names = life_kernel.holders(seen, "address " + life_file.WORKLOADS[role[1:]].address)
            found = [node for node in self.site.members if node.name in names]
        else:
            found = [node for node in self.site.members if node.name == role]
        if not found:
            raise Skipped("no member is " + role)
        return found[0]

    def serves(self, name: str) -> bool:
        """The node holds the address of a workload."""
        seen = self.judge.look()
        return any(name in life_kernel.holders(seen, "address " + w.address) for w in life_file.WORKLOADS.values())

    def service(self, workload: str) -> str:
        found = life_file.service_of(self.site.conf, workload)
        if found is None:
            raise Skipped("no service has " + workload)
        return found.attrib["name"]

    # The terminal.

    def ask(self, node: Any, *argv: str, text: str = "", timeout: float = 20) -> Result:
        """A command that changes nothing. Its code is None if it did not end, or if the node has no power."""
        try:
            result: Result = node.run(*argv, text=text, timeout=timeout)
        except LabError as error:
            return Result(None, "", str(error))
        return result

    def ask_json(self, node: Any, *argv: str) -> Any:
        """None: the tool printed no JSON."""
        try:
            return json.loads(self.ask(node, *argv, "--json").out)
        except ValueError:
            return None

    def type(self, node: Any, *argv: str, text: str = "") -> Result:
        self.log("%s# %s" % (node.name, shlex.join(argv)))
        result = self.ask(node, *argv, text=text, timeout=COMMAND_SECONDS)
        if result.code != 0 or result.err or "Warning" in result.out:
            self.log("  %s: exit %s: %s" % (argv[0], result.code, " ".join((result.out + result.err).split())[:400]))
        self.expect(result.code is not None or not node.is_up(), "no answer",
                    "%s did not end in %d s" % (shlex.join(argv), COMMAND_SECONDS))
        return result

    def must(self, node: Any, *argv: str) -> Result:
        """A command without which the rest of a task makes no sense."""
        result = self.type(node, *argv)
        if result.code != 0:
            raise Skipped("%s failed" % argv[0])
        return result

    def everywhere(self, nodes: Iterable[Any], *argv: str) -> list[Result]:
        return list(self.pool.map(lambda node: self.type(node, *argv), nodes))

    def shown(self, node: Any) -> str:
        results = [self.ask(node, *argv) for argv in (["clustat"], ["fence_tool", "ls"])]
        return "".join(result.out + result.err for result in results)

    def show_tools(self) -> None:
        """Logs what the tools show, for the reader of a finding."""
        seen: set[str] = set()
        for node in self.awake(self.site.members):
            lines = [" ".join(line.replace(", Local", "").split()) for line in self.shown(node).splitlines()]
            new = [line for line in lines if line.strip(" -") and line not in seen and "Cluster Status" not in line]
            if new:
                self.log("the tools on %s %s:\n         %s" % (node.name, "also show" if seen else "show",
                                                               "\n         ".join(new)))
            seen.update(lines)

    def copy(self, source: Any, target: Any, path: str) -> None:
        """As `scp -rp`, or by hand to a node that is off."""
        self.log("%s# scp -rp %s %s:" % (source.name, path, target.name))
        try:
            shutil.copytree(source.path(path), target.path(path), dirs_exist_ok=True)
        except OSError as error:
            raise Skipped("the copy failed: %s" % error) from None

    def read_conf(self, node: Any) -> None:
        """A tool has changed the file."""
        text = node.read(lab_conf.CLUSTER_CONF)
        if text:
            self.site.conf = life_file.parse(text)
            self.files.append(self.site.conf)
            if self.site.file_is_right():
                self.right_conf = self.site.conf

    # Rule 4.

    def is_at_rest(self, seconds: float) -> bool:
        nodes = self.running()
        status = self.ask_json(nodes[0], "clustat") if nodes and self.judge.still_for() > seconds else None
        if status is None:
            return False
        joining = {n["name"] for n in status.get("nodes", ()) if status["quorate"] and not n["rgmanager"]}
        # A node is listed before it is ready. A service that waits for it is about to start by itself.
        is_early = time.time() < self.last_start + READY_SECONDS
        return not (any(node.name in joining for node in nodes)
                    or any(s["state_name"] in MOVING or (is_early and s["state_name"] == "stopped" and s["waits_for"])
                           for s in status.get("services", ())))

    def rest(self, since: float = 0) -> None:
        """Waits until nothing has changed for 2 s, and not before SINCE. Effects are judged only from such a state."""
        def rests() -> bool:
            """Between the start of a copy and its promotion, no service moves for a moment."""
            looks = 1 + 2 * (self.site.conf.find("rm/service[@replication]") is not None)
            return time.time() > since + 2 and all(self.is_at_rest(2) for _ in range(looks))

        if self.quiet and not within(30, rests):
            self.log("  the cluster is still busy, so rule 4 is off for this round")
            self.quiet = False

    def expect(self, effect: object, kind: str, text: str) -> None:
        if self.quiet and not effect:
            self.judge.report(4, kind, text)
