# SPDX-License-Identifier: GPL-2.0-or-later
"""Steps that are faults. Each tells the judge which nodes it concerns, and ends after its SECONDS."""
import functools
import time
from typing import Any, Callable

from hawserlab import lab_net

from . import life_commands, life_file, life_kernel, life_power
from .life_admin import Admin, Skipped, fault, step, within
from .life_network import Cable, Path
from .life_site import BOOT_SECONDS

NETWORKS = {"public": lab_net.PUBLIC, "private": lab_net.PRIVATE, "management": lab_net.MANAGEMENT,
            "inside": lab_net.INSIDE}


def concern_the_split(admin: Admin) -> None:
    """A node that does not hear the others may be fenced. With a single fault, a drained half must be the loser."""
    votes = admin.site.votes()
    unfit = admin.drained if len(admin.faults) == 1 else set()
    sides = life_power.losing_sides(votes, admin.site.network.broken(votes), unfit)
    admin.judge.splits.append(life_power.Concern(time.time(), sides))


def is_brief(admin: Admin, seconds: float) -> bool:
    """The round's first fault, and shorter than corosync's token. It excuses no fencing."""
    return not admin.faults and 1000 * seconds < admin.site.shape.token


def begin(admin: Admin, seconds: str, text: str, end: Callable[[], object]) -> None:
    def logged_end() -> None:
        end()
        admin.log("ended: " + text)

    admin.log("FAULT: " + text)
    brief = is_brief(admin, float(seconds))
    admin.after(float(seconds), logged_end)
    if not brief:
        concern_the_split(admin)


def fail_network(admin: Admin, seconds: str, text: str, cables: list[Cable], paths: list[Path]) -> None:
    admin.site.network.fail(cables, paths)
    begin(admin, seconds, text, lambda: admin.site.network.repair(cables, paths))


@fault
def crash(admin: Admin, role: str) -> None:
    node = admin.member(role)
    admin.log("FAULT: %s crashes" % node.name)
    admin.after(0, lambda: None)
    node.crash()


def lose(admin: Admin, node: Any) -> float:
    """The machine stays off until the end of the round. Returns the moment of its crash."""
    admin.log("FAULT: %s dies" % node.name)
    admin.quiet = False
    node.set_boot_delay(3600)
    admin.dead.add(node)
    return float(node.crash())


@fault
def dies(admin: Admin, role: str) -> None:
    """The next step begins when the others have taken over."""
    node, was_quiet, faults = admin.member(role), admin.quiet, len(admin.faults)
    running = [workload for workload in admin.site.workloads if life_commands.runs_on(admin, workload)]
    died, wait = lose(admin, node), admin.site.watchdog_wait

    def fence_agent_has_ended() -> bool:
        """It runs on after the power has gone, to verify that and to switch the node on."""
        domains = (admin.ask_json(other, "fence_tool", "ls") for other in admin.running()[:1])
        return not any(victim["state"] == "fencing" for domain in domains if domain for victim in domain["victims"])

    def has_recovered() -> bool:
        return (bool(node.bmc.offs(died) or wait and time.time() > died + wait + 14) and fence_agent_has_ended()
                and all(life_commands.runs_on(admin, workload) for workload in running) and admin.is_at_rest(2))

    admin.quiet = within(55 + wait, has_recovered) and was_quiet and len(admin.faults) == faults


def power_returns(node: Any) -> None:
    if not node.pid():
        node.boot(wait=False)


@fault
def blackout(admin: Admin, seconds: str) -> None:
    """All machines lose their power. It returns to one after the other, within SECONDS."""
    nodes = list(admin.site.members)
    admin.log("FAULT: all machines lose their power")
    list(admin.pool.map(lambda node: node.crash(), nodes))
    for k, node in enumerate(nodes):
        admin.after(BOOT_SECONDS + int(seconds) * k / (len(nodes) - 1), functools.partial(power_returns, node))


@fault
def stall(admin: Admin, role: str, seconds: str) -> None:
    node = admin.member(role)
    if not node.is_up():
        raise Skipped(node.name + " is off")
    if not is_brief(admin, float(seconds)):
        admin.judge.concern({node.name})
    node.pause()
    begin(admin, seconds, "%s stands still" % node.name, node.resume)


def networks_of(admin: Admin, network: str) -> tuple[int, ...]:
    """NETWORK is one of NETWORKS, or "cluster" for all that corosync uses."""
    return admin.site.network.rings if network == "cluster" else (NETWORKS[network],)


@fault
def cable(admin: Admin, role: str, network: str, seconds: str) -> None:
    name, networks = admin.member(role).name, networks_of(admin, network)
    fail_network(admin, seconds, "%s has no %s cable" % (name, network), [(name, n) for n in networks], [])


@fault
def switch_reboot(admin: Admin, seconds: str) -> None:
    fail_network(admin, seconds, "the switch is down",
                 [(node.name, network) for node in admin.site.lab.nodes for network in NETWORKS.values()], [])


@fault
def deaf(admin: Admin, role: str, seconds: str) -> None:
    node = admin.member(role)
    fail_network(admin, seconds, "%s hears nobody" % node.name, [],
                 [(other.name, node.name) for other in admin.site.lab.nodes if other is not node])


def separate(admin: Admin, seconds: str, one: set[str], other: set[str]) -> None:
    if not other or one & other:
        raise Skipped("there are no two sides")
    paths = [(a, b) for a in sorted(one) for b in sorted(other)]
    fail_network(admin, seconds, "%s and %s do not hear each other" % ("+".join(sorted(one)), "+".join(sorted(other))),
                 [], paths + [(b, a) for a, b in paths])


@fault
def split(admin: Admin, seconds: str, *roles: str) -> None:
    """The nodes ROLES are cut off from the others; all keep their carrier."""
    side = {admin.member(role).name for role in roles}
    separate(admin, seconds, side, {node.name for node in admin.site.members} - side)


@fault
def bad_path(admin: Admin, role: str, seconds: str) -> None:
    """One node and the next do not hear each other."""
    members, node = admin.site.members, admin.member(role)
    separate(admin, seconds, {node.name}, {members[(members.index(node) + 1) % len(members)].name})


@fault
def bmc_hangs(admin: Admin, role: str, seconds: str) -> None:
    node = admin.member(role)
    if not node.bmc.process:
        raise Skipped("its BMC has no power")
    node.bmc.hang()
    begin(admin, seconds, "the BMC of %s does not answer" % node.name, lambda: node.bmc.process and node.bmc.wake())


@fault
def kill(admin: Admin, role: str, program: str) -> None:
    node = admin.member(role)
    if program in life_kernel.DAEMONS - {"ccsd"}:
        admin.judge.concern({node.name})
    admin.log("FAULT: %s on %s is killed" % (program, node.name))
    admin.after(2, lambda: None)
    if not node.kill(program):
        raise Skipped("it does not run there")


@step
def busy(admin: Admin, workload: str, seconds: str) -> None:
    """A forgotten shell keeps the file system busy. Without force_unmount, that may cost the node."""
    if workload not in admin.site.devices:
        raise Skipped(workload + " has no file system")
    node = admin.member("@" + workload)
    if any(fs.get("device") == life_file.DEVICE % workload and fs.get("force_unmount") != "1"
           for fs in admin.site.conf.iter("fs")):
        admin.judge.concern({node.name})
    admin.ask(node, "setsid", "-f", "env", "-C", life_file.MOUNTPOINTS[workload], "sleep", seconds)
    begin(admin, seconds, "a shell on %s has the disk of %s in use" % (node.name, workload), lambda: None)
