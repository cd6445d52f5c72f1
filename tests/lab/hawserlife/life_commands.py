# SPDX-License-Identifier: GPL-2.0-or-later
"""Steps with clusvcadm. Each command has a dry run first, and its effect is looked up in the kernel."""
import functools
import time
from typing import Any, Callable

from . import life_file, life_kernel
from .life_admin import Admin, Skipped, step, within

# A check of an address is due within this time.
NOTICE_SECONDS = 7
RUNS_ALREADY = -10  # with this result, a command and its dry run exit with 0


def parts(admin: Admin, workload: str) -> set[str]:
    """What a command for the workload's service acts on. A mistake may have left that service only some of it."""
    conf, needed = admin.site.conf, life_file.things_for(workload)
    service = life_file.service_of(conf, workload)
    for other in conf.findall("rm/service"):
        if other is not service:
            needed -= life_file.things_of(other)  # the kernel does not show for which service a node holds it
    if service is None or life_file.asks_for(conf, workload):
        return needed
    return needed & life_file.things_of(service) - {"server " + workload}


def nodes_with(admin: Admin, workload: str) -> set[str]:
    """The nodes that hold any part of it."""
    seen = admin.judge.look()
    return {name for thing in parts(admin, workload) for name in life_kernel.holders(seen, thing)}


def runs_on(admin: Admin, workload: str) -> str | None:
    wanted = parts(admin, workload)
    return next((name for name, found in admin.judge.look().items() if wanted and wanted <= set(found.things)), None)


def check_dry_run(admin: Admin, typed: str, predicted: Any, code: int, before: dict[str, str | None]) -> None:
    admin.expect((0 if predicted["code"] == RUNS_ALREADY else predicted["code"] % 256) == code, "wrong dry run",
                 "the dry run of %s predicted exit %s (%s), and it was %s"
                 % (typed, predicted["code"], predicted["why"], code))
    moves = {move["service"]: move["to"] if move["state"] == "started" else None for move in predicted["moves"]}
    for workload, node in before.items():
        wanted, now = moves.get("service:" + admin.service(workload), node), runs_on(admin, workload)
        admin.expect(wanted == now, "wrong dry run",
                     "by the dry run of %s, %s runs on %s, but it runs on %s" % (typed, workload, wanted, now))


def copies_are_in_sync(admin: Admin, node: Any) -> bool:
    services = (admin.ask_json(node, "clustat") or {}).get("services", ())
    return all(s["replica"]["in_sync"] for s in services if "replica" in s and s["state_name"] == "started")


def clusvcadm(admin: Admin, words: list[str], effect: Callable[[], object]) -> None:
    """EFFECT must hold after a success without a warning."""
    admin.rest()
    node, typed = admin.terminal(), "clusvcadm " + " ".join(words)
    # A copy that catches up between the dry run and the command changes the answer.
    if admin.quiet and admin.site.shape.replicated:
        within(10, lambda: copies_are_in_sync(admin, node))
    before = {w: runs_on(admin, w) for w in admin.site.workloads
              if life_file.asks_for(admin.site.conf, w) and parts(admin, w)}
    predicted = admin.ask_json(node, "clusvcadm", *(w for w in words if w != "--wait"), "--dry-run")
    result = admin.type(node, "clusvcadm", *words)
    if result.code == 0 and not result.err and "Warning" not in result.out:
        admin.expect(effect(), "success without effect", "%s reported success without its effect" % typed)
    admin.rest(time.time() - 1)
    # Only a start shows whether a program can do without its disk.
    if predicted and admin.quiet and all(life_file.ties_to_its_disk(admin.site.conf, w) for w in admin.site.workloads):
        # The dry run does not wait, and so has no exit code for a service that stays.
        check_dry_run(admin, typed, predicted, 0 if "--wait" in words and result.code == 241 else result.code, before)


def services(admin: Admin, workloads: tuple[str, ...]) -> list[str]:
    if not all(parts(admin, workload) for workload in workloads):
        raise Skipped("the kernel shows nothing of such a service")
    return list(dict.fromkeys(admin.service(workload) for workload in workloads))


@step
def relocate(admin: Admin, workload: str, role: str | None = None) -> None:
    admin.rest()
    source, target = runs_on(admin, workload), role and admin.member(role).name

    def has_moved() -> bool:
        now = runs_on(admin, workload)
        return nodes_with(admin, workload) == {now} and (now == target if target else now != source)

    clusvcadm(admin, ["-r", *services(admin, (workload,))] + (["-m", target] if target else []), has_moved)


@step
def restart(admin: Admin, workload: str) -> None:
    admin.rest()
    begun = time.time()

    def has_restarted() -> bool:
        # A router may be back between two samples.
        server = "server " + workload
        return bool(runs_on(admin, workload)) and (
            server not in parts(admin, workload) or within(2, lambda: server in admin.judge.changed_since(begun)))

    clusvcadm(admin, ["-R", *services(admin, (workload,))], has_restarted)


def enable(admin: Admin, workload: str) -> None:
    if not runs_on(admin, workload):
        clusvcadm(admin, ["-e", *services(admin, (workload,))], lambda: runs_on(admin, workload))


def take_down(admin: Admin, option: str, workloads: tuple[str, ...]) -> None:
    for workload in workloads:
        admin.later(functools.partial(enable, admin, workload))
    clusvcadm(admin, [option, *services(admin, workloads)], lambda: not any(nodes_with(admin, w) for w in workloads))


@step
def disable(admin: Admin, *workloads: str) -> None:
    take_down(admin, "-d", workloads)


@step
def stop(admin: Admin, *workloads: str) -> None:
    take_down(admin, "-s", workloads)


def is_left_alone(admin: Admin, workloads: tuple[str, ...]) -> bool:
    """Work by hand: an address is taken off for a while. The cluster must not act on that."""
    holders = {life_file.WORKLOADS[w].address: admin.member("@" + w) for w in workloads if runs_on(admin, w)}
    begun = time.time()
    for address, node in holders.items():
        admin.type(node, "ip", "address", "del", address + "/24", "dev", "eth0")
    within(NOTICE_SECONDS, lambda: any(runs_on(admin, w) for w in workloads))
    with_address = {"server " + w for w in workloads if w not in life_file.DISKS}  # see life_kernel
    untouched = admin.judge.changed_since(begun) <= {"address " + a for a in holders} | with_address
    return untouched and not any(runs_on(admin, w) for w in workloads)


@step
def freeze(admin: Admin, *workloads: str) -> None:
    def unfreeze() -> None:
        for name in services(admin, workloads):
            admin.type(admin.terminal(), "clusvcadm", "-U", name)

    admin.rest()
    admin.later(unfreeze)
    words = ["clusvcadm", "-Z", *services(admin, workloads)]
    result = admin.type(admin.terminal(), *words)
    if result.code != 0 or result.err:
        raise Skipped("it is not frozen")
    # A router takes its address back by itself.
    by_hand = tuple(w for w in workloads if w != "lvs")
    if admin.quiet and by_hand:
        admin.expect(is_left_alone(admin, by_hand), "success without effect",
                     "%s reported success, but the cluster acted on work by hand" % " ".join(words))
        admin.quiet = False  # the next steps find a service without its address


def drain_node(admin: Admin, node: Any) -> None:
    def is_empty() -> bool:
        found = admin.judge.look().get(node.name)
        if found and not found.things:
            admin.drained.add(node.name)
        return node.name in admin.drained

    clusvcadm(admin, ["--drain", node.name, "--wait"], is_empty)


def undrain_node(admin: Admin, node: Any) -> None:
    admin.drained.discard(node.name)
    clusvcadm(admin, ["--undrain", node.name], lambda: True)


@step
def drain(admin: Admin, role: str) -> None:
    node = admin.member(role)
    admin.later(lambda: undrain_node(admin, node))
    drain_node(admin, node)
