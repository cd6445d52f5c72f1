# SPDX-License-Identifier: GPL-2.0-or-later
"""Steps for ordinary events of a machine room. A sound cluster must get over them without a person."""
import functools
import signal
import time
from typing import Any

from hawserlab.lab_traffic import INSIDE_ROUTER

from . import life_commands, life_faults, life_file, life_packages, life_proof
from .life_admin import Admin, Skipped, fault, step, within
from .life_site import BOOT_SECONDS, NO_ADDRESSES

ROUTER = {"address " + life_file.LVS.address, "address " + INSIDE_ROUTER}
BLIP_SECONDS = 1
LONGEST_BLIP = 2.5  # a busy machine is slow to put the cables back


def chosen(admin: Admin, roles: tuple[str, ...]) -> list[Any]:
    """No role means all members."""
    return list(dict.fromkeys(map(admin.member, roles))) or list(admin.site.members)


def expect_no_restart(admin: Admin, since: float, event: str) -> None:
    """A service that is down may be tried again."""
    def touched() -> list[str]:
        return sorted((admin.judge.changed_since(since) & admin.judge.held_at(since)) - ROUTER)

    if within(life_commands.NOTICE_SECONDS, touched) and admin.quiet:
        admin.judge.report(2, "needless restart", "the cluster stopped %s after %s" % (", ".join(touched()), event))


@fault
def blip(admin: Admin, network: str, *roles: str) -> None:
    """The links go down for a second. If corosync has no other link and a short token, that is a split."""
    admin.rest()
    names, cabling = [node.name for node in chosen(admin, roles)], admin.site.network
    networks = life_faults.networks_of(admin, network)
    cables = [(name, number) for name in names for number in networks]
    event, begun = "a blip of the %s link of %s" % (network, "+".join(names)), time.time()
    if set(cabling.rings) <= set(networks) and not life_faults.is_brief(admin, BLIP_SECONDS):
        life_faults.fail_network(admin, str(BLIP_SECONDS), event, cables, [])
        return
    admin.log("FAULT: " + event)
    cabling.fail(cables, [])
    if admin.faults:  # one of them may have taken the other link
        life_faults.concern_the_split(admin)
    time.sleep(max(0, begun + BLIP_SECONDS - time.time()))
    cabling.repair(cables, [])
    if time.time() < begun + LONGEST_BLIP:
        expect_no_restart(admin, begun, event)


@step
def late(admin: Admin, missing: str, seconds: str, *roles: str) -> None:
    """After a power cut the nodes boot SECONDS before they get their addresses, or the names of the other nodes."""
    def provide() -> None:
        for node in nodes:
            node.write(NO_ADDRESSES, "")
            node.write("/etc/hosts", hosts)

    nodes, hosts, was_sound = chosen(admin, roles), admin.site.lab.hosts(), admin.is_sound()
    event = "the %s of %s come late" % (missing, "+".join(node.name for node in nodes))
    list(admin.pool.map(lambda node: node.crash(), nodes))
    for node in nodes:
        if missing == "addresses":
            node.write(NO_ADDRESSES, "yes\n")
        else:
            node.write("/etc/hosts", "127.0.0.1 localhost\n%s %s\n" % (node.address(), node.name))
        admin.after(BOOT_SECONDS, functools.partial(life_faults.power_returns, node))
    life_faults.begin(admin, str(BOOT_SECONDS + int(seconds)), event, provide)
    if was_sound:
        life_proof.expect_recovery(admin, event, nodes)


@step
def dark_room(admin: Admin, seconds: str, role: str, *roles: str) -> None:
    """The nodes and their BMCs lose the power. With watchdogs and quorum, the other room must take over first."""
    def light() -> None:
        for node in nodes:
            if not node.bmc.process:
                node.bmc.start()
            life_faults.power_returns(node)

    site, nodes, was_sound = admin.site, chosen(admin, (role, *roles)), admin.is_sound()
    event = "the room of %s is dark" % "+".join(node.name for node in nodes)
    admin.log("FAULT: " + event)
    admin.quiet = False
    for node in nodes:
        node.bmc.stop()
        node.crash()
    has_heir = any(node.name in admin.judge.quorate(admin.judge.look()) for node in site.domain())
    if was_sound and has_heir and site.shape.fencing == "watchdog":
        life_proof.expect_recovery(admin, event)
    life_faults.begin(admin, seconds, event + " for %s s more" % seconds, light)


@step
def qnetd_away(admin: Admin) -> None:
    """It returns when the round's faults have ended."""
    def vote_is_gone() -> bool:
        return not any((admin.ask_json(node, "cman_tool", "status") or {}).get("device_alive")
                       for node in admin.running())

    if not admin.site.qnetd:
        raise Skipped("no qnetd runs")
    was_sound, begun = admin.is_sound(), time.time()
    admin.log("FAULT: qnetd is away")
    admin.site.stop_qnetd()
    admin.expect(within(admin.limits.down, vote_is_gone, every=2), "false vote",
                 "cman_tool status still shows the vote of a qnetd that has ended")
    if was_sound:
        expect_no_restart(admin, begun, "the loss of qnetd")


@step
def break_server(admin: Admin, workload: str) -> None:
    """The server dies, and a typo in its configuration keeps it from starting again on that node."""
    package = life_packages.used(admin.site.shape).get(workload)
    if not package or not admin.is_sound():
        raise Skipped("it has no package, or the cluster is not sound")
    node = admin.member("@" + workload)
    saved = node.read(package.config)
    node.write(package.config, saved + "a typo {\n")
    try:
        life_faults.kill(admin, node.name, life_file.WORKLOADS[workload].program)
        life_proof.expect_recovery(admin, "%s cannot start on %s any more" % (package.name, node.name))
    finally:
        node.write(package.config, saved)


@step
def hang_database(admin: Admin, seconds: str) -> None:
    """The database's processes stand still. A replicated one must fail over during a hang of over a minute."""
    was_sound, node, program = admin.is_sound(), admin.member("@db"), life_file.DB.program
    event = "the database on %s hangs" % node.name
    node.kill(program, signal.SIGSTOP)
    if was_sound and admin.site.shape.replicated and int(seconds) > admin.limits.down:
        life_proof.expect_recovery(admin, event)
        seconds = "0"
    life_faults.begin(admin, seconds, event, lambda: node.kill(program, signal.SIGCONT))


@fault
def drop_address(admin: Admin, workload: str) -> None:
    """Another program removes a floating address, as a restart of the network does."""
    node = admin.member("@" + workload)
    admin.log("FAULT: %s loses the address of %s" % (node.name, workload))
    admin.after(0, lambda: None)
    admin.must(node, "ip", "address", "flush", "to", life_file.WORKLOADS[workload].address)
