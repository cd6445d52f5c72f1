# SPDX-License-Identifier: GPL-2.0-or-later
"""Plays rounds on one site. After its steps and faults, a round ends when the cluster is sound again.

Rule 3 is judged in that wait, and rule 5 all the time.
"""
import contextlib
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor, wait
from typing import Any, Callable, Collection, Iterator, NamedTuple

from . import (life_advice, life_backups, life_copies, life_file, life_hands, life_packages, life_power, life_proof,
               life_tasks, life_updates, life_world)
from .life_admin import FAULTS, STEPS, Admin, Limits, Skipped, within
from .life_advice import Advice
from .life_judge import Finding, Judge
from .life_site import BOOT_SECONDS, Site
from .life_story import Round, Shape, Step

__all__ = ["Life", "Limits", "Outcome", "life_world", "living"]


class Outcome(NamedTuple):
    findings: list[Finding]
    lines: list[str]  # what happened
    is_sound: bool  # another round can follow


class Life:
    def __init__(self, site: Site, pool: ThreadPoolExecutor, limits: Limits, echo: Callable[[str], None]) -> None:
        self.site, self.pool, self.limits, self.echo = site, pool, limits, echo
        self.lines: list[str] = []
        self.judge = Judge(site, self.log)
        self.admin = Admin(site, self.judge, pool)
        self.advice = Advice(self.admin)
        self.usual: set[str] = set()  # what `cman_tool check` finds in the sound cluster
        self.watchers: list[Future[None]] = []

    def log(self, text: str) -> None:
        self.lines.append("%6.1f %s" % (time.time() - self.judge.begun, text))
        self.echo(self.lines[-1])

    def silent(self, seconds: float) -> list[str]:
        """The workloads whose client has had no answer for so long in this round."""
        return [name for name, log in self.site.clients.items()
                if time.time() - max(log.last_answer(), self.judge.begun) > seconds]

    def attempt(self, action: Callable[[], object]) -> None:
        try:
            action()
        except Skipped as reason:
            self.log("  skipped: %s" % reason)
            self.admin.counts["skipped"] += 1
        except OSError as error:
            if self.admin.quiet:
                raise
            self.log("  broken off, since a node went down: %s" % error)

    def run_step(self, step: Step, is_last: bool) -> None:
        admin, function = self.admin, STEPS[step.words[0]]
        is_single_fault = is_last and function in FAULTS and admin.quiet and admin.is_sound()
        self.log(str(step))
        admin.counts["steps"] += 1
        self.attempt(lambda: function(admin, *step.words[1:]))
        if is_single_fault:
            life_proof.expect_recovery(admin, " ".join(step.words))

    def run_steps(self, steps: Round) -> None:
        running: list[Future[None]] = []
        for step in steps:
            if step.after is None:
                wait(running)
            elif wait(running, step.after).not_done:
                self.admin.quiet, self.admin.overlapped = False, True
            running.append(self.pool.submit(self.run_step, step, len(running) == len(steps) - 1))
        for future in running:
            future.result()
        while wait(self.admin.faults, 2).not_done:
            if self.silent(self.limits.look):
                self.advice.follow()
        for future in self.admin.faults:
            future.result()

    def restart_own_servers(self) -> None:
        """The first start of the last release stops them. A site that upgrades has started them again long ago."""
        within(self.limits.down, lambda: not self.admin.away() and self.admin.is_at_rest(2))
        for node in (n for n in self.site.members if n not in self.site.domain()):
            for package in life_packages.used(self.site.shape).values():
                self.admin.type(node, "systemctl", "restart", package.unit)

    def boot(self) -> Outcome:
        self.site.lab.boot(*self.site.members)
        verdict = self.admin.ask(self.site.members[0], "ccs_config_validate", timeout=60)
        if verdict.code:
            self.judge.report(3, "file refused", " ".join((verdict.out + verdict.err).split()))
            return Outcome(self.judge.findings, self.lines, False)
        life_hands.leave_enabled_units(self.admin)
        if self.site.shape.replicated:
            within(self.limits.down, lambda: life_copies.name_first_primary(self.admin), every=2)
        if self.site.shape.released and self.site.shape.outside:
            self.restart_own_servers()
        outcome = self.play(())
        if not outcome.is_sound:
            return outcome
        if self.site.shape.replicated:
            life_backups.begin(self.admin)
        if self.site.shape.fstab:
            life_hands.add_fstab_lines(self.admin)
            self.advice.remember()
        life_hands.take_snapshots(self.admin)
        for found in self.pool.map(lambda node: life_advice.check_findings(self.admin, node), self.admin.running()):
            self.usual |= set(found or ())
        return outcome

    def play(self, steps: Round) -> Outcome:
        self.lines, self.advice = [], Advice(self.admin)
        self.judge.begin_round()
        self.admin.begin_round(self.limits)
        if forgotten := self.admin.forgotten():
            self.log("FORGOTTEN: " + "; ".join(map(str, forgotten)))
        self.run_steps(steps)
        self.live_with_mistake()
        self.bring_back()
        is_sound = self.settle() and (not self.clean_up() or self.settle())
        self.judge.check_power()
        self.judge.check_writes(self.site.workloads if is_sound else self.wanted(self.admin.served()))
        if is_sound:
            self.check_own_servers()
        for watcher in self.watchers:
            if watcher.done():
                watcher.result()
        return Outcome(self.judge.findings, self.lines, is_sound)

    def end(self) -> Finding | None:
        """The last test of a sound cluster."""
        known = len(self.judge.findings)
        if self.site.shape.replicated:
            life_backups.check_recovery(self.admin)
        return next(iter(self.judge.findings[known:]), None)

    def clean_up(self) -> bool:
        """The daily look at the tools. After a finding all forgotten work goes, or each round would repeat it."""
        if not self.judge.findings:
            return self.advice.remember()
        forgotten = self.admin.forgotten()
        for leftover in forgotten:
            self.admin.clean_up(leftover)
        return bool(forgotten)

    # Rule 2.

    def check_own_servers(self) -> None:
        """What a node outside the domain runs for itself must still run."""
        def runs(node: Any, workload: str) -> bool:
            found = self.judge.look().get(node.name)
            return not found or workload in found.own

        for node in (n for n in self.site.members if n not in self.site.domain()):
            for workload, package in life_packages.used(self.site.shape).items():
                if within(self.limits.look, lambda: runs(node, workload)):
                    continue
                if not any(life_file.may_run(conf, workload, node.name) for conf in self.admin.files):
                    self.judge.report(2, "own server stopped", "%s of %s was stopped, although that node is outside "
                                      "the domain" % (package.name, node.name))
                self.admin.type(node, "systemctl", "restart", package.unit)

    # Rule 3.

    def switch_on(self, off_for: float) -> bool:
        """Presses the button of each member that has been off for so long."""
        off = [node for node in self.site.members if not node.pid() and any(
            o.end == life_power.FOREVER and time.time() > o.begin + off_for
            for o in life_power.outages(node.name, node.bmc.record()))]
        for node in off:
            self.log("switches %s on" % node.name)
            node.boot(wait=False)
        return bool(off)

    def all_are_back(self) -> bool:
        self.switch_on(self.limits.look)
        return not self.admin.away()

    def start_again(self) -> bool:
        """Starts the suite where its start has failed or a daemon has ended. True: it was typed somewhere.

        While a service is down, only a mistake of one's own is a reason for that. Else a tool has to advise it.
        """
        admin, command = self.admin, ("systemctl", "start", life_tasks.TARGET)
        if self.silent(self.limits.look) and not admin.mistaken:
            return False
        nodes = [node for node in admin.awake(self.site.members) if node not in admin.running()
                 and self.advice.is_due((node.name, *command))
                 and not admin.ask(node, "systemctl", "--no-legend", "list-jobs").out]
        for node in nodes:
            self.advice.note((node.name, *command))
        admin.everywhere(nodes, *command)
        return bool(nodes)

    def restart_cluster(self) -> bool:
        """Stops and starts all nodes, if corosync cannot reload a change and a tool advises that. True: it was done."""
        admin, command = self.admin, (life_advice.RESTART_ALL,)
        nodes = admin.awake(self.site.members)
        if all(life_file.corosync_can_reload(old, new) for old, new in zip(admin.files, admin.files[1:])):
            return False
        if not (admin.away() and self.advice.is_due(command)
                and any(life_advice.RESTART_ALL in admin.shown(node) for node in nodes)):
            return False
        admin.log("a tool advises: " + life_advice.RESTART_ALL)
        life_tasks.stop_nodes(admin, nodes)
        life_tasks.start_nodes(admin, nodes)
        self.advice.note(command)
        return True

    def tidy(self) -> bool:
        """Ends drains, freezes and maintenance whose planned end was refused. True: there were some."""
        node = self.admin.terminal()
        status = self.admin.ask_json(node, "clustat") or {}
        commands = [("clusvcadm", "--undrain", n["name"]) for n in status.get("nodes", ()) if n["drained"]]
        if self.site.conf.find("rm[@maintenance]") is not None:
            commands.append(("ccs_tool", "maintenance", "off"))
        else:
            commands += [("clusvcadm", "-U", s["name"]) for s in status.get("services", ()) if s["frozen"]]
        for command in filter(self.advice.is_due, commands):
            self.advice.note(command)
            if command[0] == "ccs_tool":
                life_updates.change(self.admin, node, *command)
            else:
                self.admin.type(node, *command)
        return bool(commands)

    def unanswered(self, since: float) -> list[str]:
        return [name for name, log in self.site.clients.items() if log.last_answer() < since]

    def unsound(self, since: float) -> tuple[int, str, str] | None:
        """The first thing that keeps the round from ending, as a finding."""
        admin = self.admin
        if down := self.unanswered(max(since, time.time() - 3)):
            return 3, "service down", "%s is down" % " and ".join(down)
        if away := self.admin.away():
            return 3, "node away", "%s has not returned" % " and ".join(away)
        if not self.site.file_is_right():
            return 3, "mistake stays", "the corrected file is refused"
        if self.advice.awaiting_their_disk():
            return 3, "update refused", "a service runs without its disk"
        if differing := life_updates.differing(admin, self.site.members):
            return 4, "other file", "the file of %s is not the one that was sent last" % " and ".join(differing)
        if self.site.shape.replicated and (behind := life_copies.out_of_sync(admin)):
            self.tidy()  # a drained node runs no copy
            return 3, "no redundancy", "the copy on %s is out of sync" % " and ".join(behind)
        # The answers above may be older than a stop that has just happened.
        if self.tidy() or not admin.is_at_rest(2) or self.unanswered(time.time() - self.judge.still_for()):
            return 3, "no rest", "the cluster does not come to rest"
        return None

    def bring_back(self) -> None:
        """Ends what keeps nodes away, waits for them, and undoes the round's mistakes and lasting commands."""
        admin = self.admin
        if self.site.shape.quorum == "qnetd" and not self.site.qnetd:
            self.log("ended: qnetd is away")
            self.site.start_qnetd()
            admin.quiet = False
        for node in admin.dead:
            node.set_boot_delay(BOOT_SECONDS)
            node.boot(wait=False)
        if admin.quiet:
            self.switch_on(0)
        starting = self.pool.submit(life_tasks.start_nodes, admin, admin.awake(admin.stopped))
        if self.admin.away() and (admin.undos or admin.mistaken or admin.unsure):
            within(self.limits.down, self.all_are_back, every=1)
            admin.quiet = admin.quiet and not self.admin.away()
        self.attempt(lambda: life_updates.correct(admin))
        for undo in reversed(admin.undos):
            self.attempt(undo)
        self.watchers.append(starting)

    def settle(self) -> bool:
        self.advice.typed.clear()  # a remedy that failed during a fault or a mistake may work now
        self.admin.quiet = False
        begun = time.time()
        deadline = begun + max(self.limits.down, self.site.watchdog_wait)
        while problem := self.unsound(begun):
            if problem[1] == "no redundancy":  # a failback may follow it
                deadline = max(deadline, min(time.time() + self.limits.remedy, begun + self.limits.resync))
            if time.time() > deadline:
                if not self.restart_cluster():  # the last resort, since it stops all services
                    self.report_unsound(*problem)
                    return False
                deadline = time.time() + self.limits.remedy
            time.sleep(1)
            if time.time() > begun + self.limits.look:
                if (self.switch_on(self.limits.look) or self.advice.remember() or self.advice.follow()
                        or self.advice.return_to_disk() or self.start_again()
                        or self.admin.mistaken and life_copies.name_first_primary(self.admin)):
                    deadline = max(deadline, time.time() + self.limits.remedy)
                if not self.admin.away():
                    self.attempt(lambda: life_updates.correct(self.admin))
        return True

    def report_unsound(self, rule: int, kind: str, text: str) -> None:
        self.admin.show_tools()
        self.judge.report(rule, kind, "%s %g s after the faults ended, and no tool names a remedy that works"
                          % (text, self.limits.resync if kind == "no redundancy" else self.limits.down))

    # Rule 5.

    def unexplained(self, node: Any, workloads: list[str]) -> list[str]:
        """Those of WORKLOADS for which the tools on NODE show no problem."""
        def left_by(texts: Collection[str]) -> list[str]:
            return [w for w in workloads for service in life_file.services_of(conf, w)
                    if not any(life_advice.may_explain(text, service.attrib["name"], names) for text in texts)]

        conf = self.site.conf
        names = [service.get("name", "") for service in conf.findall("rm/service")]
        workloads = workloads and left_by(life_advice.problems(self.admin.ask_json(node, "clustat")))
        found = life_advice.check_findings(self.admin, node) if workloads else None
        return [] if found is None else left_by(set(found) - self.usual)

    def wanted(self, workloads: list[str]) -> list[str]:
        return [name for name in workloads if life_file.asks_for(self.site.conf, name)]

    def live_with_mistake(self) -> None:
        """A mistake that has cut a client off stays until a tool shows a problem, or rule 5 has had its time."""
        def is_noticed() -> bool:
            return (any(found.rule == 5 for found in self.judge.findings)
                    or not any(self.unexplained(node, self.wanted(self.silent(2))) for node in self.admin.running()))

        if self.admin.mistaken:
            within(self.limits.silence + self.limits.remedy, is_noticed, every=3)

    def watch_tools(self, over: threading.Event) -> None:
        while not over.wait(2):
            silent = self.wanted(self.silent(self.limits.silence))
            for node in self.admin.running() if silent else ():
                # The second look excludes the moment in which a service has just started.
                if ((hidden := self.unexplained(node, silent)) and not over.wait(3)
                        and (still := set(self.unexplained(node, hidden)) & set(self.silent(self.limits.silence)))):
                    self.judge.report(5, "no problem shown", "%s has not answered for %g s, and clustat and cman_tool "
                                      "check on %s show no problem" % (min(still), self.limits.silence, node.name))


@contextlib.contextmanager
def living(shape: Shape, limits: Limits, echo: Callable[[str], None], logs: str | None = None) -> Iterator[Life]:
    """A cluster whose machines are still off. LOGS gets their logs at the end."""
    over = threading.Event()
    with ThreadPoolExecutor(32) as pool, contextlib.ExitStack() as stack:
        site = Site(stack, shape)
        if logs:
            stack.callback(site.lab.collect, logs)
        stack.callback(over.set)
        life = Life(site, pool, limits, echo)
        life.watchers += [pool.submit(life.judge.watch, over), pool.submit(life.watch_tools, over)]
        yield life
