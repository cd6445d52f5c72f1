# SPDX-License-Identifier: GPL-2.0-or-later
"""Steps that put a cluster to the test when it looks sound: rule 6, and the search for harm that comes late."""
import time
from concurrent.futures import wait
from typing import Any, Collection

from . import life_commands, life_faults, life_file, life_tasks
from .life_admin import Admin, Skipped, step, within

STEADY_SECONDS = 3  # a start that fails may answer for a moment


def left_down(admin: Admin, workloads: Collection[str], nodes: Collection[Any] = ()) -> list[str]:
    """Waits for WORKLOADS to serve and for NODES to run, and types nothing. Returns the names of those that do not."""
    begun = time.time()
    end = begun + admin.limits.down + admin.site.watchdog_wait
    last_down: dict[str, float] = {}
    while True:
        served, running, now = admin.served(begun), admin.running(), time.time()
        down = [w for w in workloads if w not in served] + [node.name for node in nodes if node not in running]
        last_down.update(dict.fromkeys(down, now))
        if down and now > end or now > max(last_down.values(), default=begun) + STEADY_SECONDS:
            return down
        time.sleep(0.5)


def expect_recovery(admin: Admin, event: str, nodes: Collection[Any] = ()) -> None:
    """Rule 3, for an EVENT that has hit a sound cluster alone: no remedy may be needed."""
    wait(admin.faults)
    workloads = [w for w in admin.site.workloads if life_file.recovers(admin.site.conf, w) and w not in admin.hindered]
    if not admin.overlapped and (down := left_down(admin, workloads, nodes)) and not admin.overlapped:
        admin.show_tools()
        admin.judge.report(3, "needs a person",
                           "%s did not return unaided after this: %s" % (" and ".join(down), event))


def promise(admin: Admin, node: Any) -> Any:
    """What `clustat --survival` on another node says of the loss of NODE. A check may still be under way."""
    def is_known() -> bool:
        admin.type(terminal, "fence_check")
        report = admin.ask_json(terminal, "clustat", "--survival") or {}
        answers.append(next((entry for entry in report.get("survival", ()) if entry["node"] == node.name), {}))
        return bool(report and answers[-1].get("survives") != "unknown")

    terminal = admin.terminal(but=node)
    answers: list[Any] = []
    within(admin.limits.remedy, is_known, every=5)
    return answers[-1]


@step
def test_survival(admin: Admin, role: str) -> None:
    """Rule 6. If the tools say that the node's loss would be survived, it is lost until the end of the round."""
    wait(admin.faults)
    if not within(admin.limits.remedy, lambda: admin.is_at_rest(2), every=1):
        raise Skipped("the cluster is not at rest")
    node, steps = admin.member(role), admin.counts["steps"]
    said = promise(admin, node)
    if said.get("survives") not in ("yes", "no") and admin.is_sound():
        admin.judge.report(6, "no verdict", "clustat --survival does not judge the loss of %s in a sound cluster: %s"
                           % (node.name, said.get("summary", "it is not listed")))
    if said.get("survives") != "yes":
        raise Skipped("the tools promise nothing: " + said.get("summary", node.name + " is not listed"))
    admin.log("the tools say of the loss of %s: %s" % (node.name, said["summary"]))
    given_up = {fate["service"] for fate in said["services"] or () if not fate["to"]}
    promised = [w for w in admin.served()
                if life_file.asks_for(admin.site.conf, w) and "service:" + admin.service(w) not in given_up]
    admin.counts["losses"] += 1
    life_faults.lose(admin, node)
    down = left_down(admin, promised)
    if down and admin.counts["steps"] == steps:
        admin.show_tools()
        admin.judge.report(6, "false green", "%s stayed down, although clustat --survival said that the loss of %s "
                           "would be survived" % (" and ".join(down), node.name))
    elif not down:
        admin.log("SEEN: the loss of %s is survived" % node.name)


@step
def restart_daemons(admin: Admin) -> None:
    """One node after the other, so that each daemon reads its files again."""
    was_sound = admin.is_sound()
    for node in list(admin.site.members):
        if not within(admin.limits.remedy * (not admin.stopped and not admin.dead), lambda: not admin.away(), every=1):
            raise Skipped("a node is away")
        admin.rest()
        life_tasks.stop_nodes(admin, [node])
        life_tasks.start_nodes(admin, [node])
    if was_sound:
        expect_recovery(admin, "the daemons were restarted, node by node", admin.site.members)


@step
def move_services(admin: Admin) -> None:
    served = [w for w in admin.served() if life_file.asks_for(admin.site.conf, w) and life_commands.parts(admin, w)]
    for workload in {admin.service(w): w for w in served}.values():
        life_commands.relocate(admin, workload)
