# SPDX-License-Identifier: GPL-2.0-or-later
"""A pulse pair with NAT on a network whose cables, switch ports and devices fail."""
import json
import os

import pytest
from hawserlab import lab_lvs_net, wait_for
from hawserlab.lab_lvs_net import GATEWAYS, address, block

pytestmark = pytest.mark.needs("lvsd", "pulse")
release_tier = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")

PRIVATE = "primary_private = 10.60.0.1\nbackup_private = 10.60.0.2\n"
SYNC = "syncdaemon = 1\nsyncd_iface = eth70\n"


@pytest.fixture(name="site")
def site_fixture(tmp_path):
    with lab_lvs_net.site(tmp_path) as made:
        yield made


def status(site, router):
    return site.run(router, "pulse", "--status", check=False).stdout


def says(site, router, text):
    wait_for(lambda: text in status(site, router), f"{router} to say {text!r}", timeout=60)


def serves(site, router, family=4):
    says(site, router, "state: active")
    wait_for(lambda: site.ask(address(family, 50, 100), timeout=0.5), f"{router} to serve a client", timeout=60)


def begin(site, keys="", family=4):
    site.conf.write_text(f"primary = {address(family, 50, 1)}\nbackup = {address(family, 50, 2)}\nbackup_active = 1\n"
                         "keepalive = 0.3\ndeadtime = 2\n" + GATEWAYS + keys +
                         block(family, 100, "timeout = 1;reentry = 3600"))
    for router in ("r1", "r2"):
        site.start_pulse(router)
        says(site, router, "reach: real servers 2, silent public networks 0" if router == "r2" else "role: primary")
    serves(site, "r1", family)
    says(site, "r2", "partner: active")


def test_pulled_cable_moves_the_gateway_too_and_the_returning_primary_stands_by(site):
    begin(site)
    site.ip("switch", "link set r1-50 down")
    serves(site, "r2")
    assert "failure: device eth50 has no link" in status(site, "r1")
    site.ip("switch", "link set r1-50 up")
    says(site, "r2", "partner: standby, healthy")
    assert "state: active" in status(site, "r2") and site.ask(address(4, 50, 100))


@pytest.mark.parametrize("keys, family, port", [
    ("", 6, "r1-50"),
    pytest.param(PRIVATE, 4, "r1-50", marks=release_tier),
    pytest.param("", 4, "r1-60", marks=release_tier),
    pytest.param("", 6, "r1-60", marks=release_tier)], ids=["public6", "public-with-private", "inside4", "inside6"])
def test_dead_switch_port(site, keys, family, port):
    for router in ("r1", "r2"):
        site.ip(router, "route add default via " + address(family, 50, 20))
    begin(site, keys, family)
    site.ip("switch", f"link set {port} nomaster")
    serves(site, "r2", family)
    says(site, "r1", "state: standby")


@release_tier
def test_servers_return_at_once_after_a_fault_of_both_routers(site):
    begin(site)
    site.ip("switch", "link set net60 down")
    says(site, "r1", "\nreach: real servers 0")
    wait_for(lambda: site.run("r1", "lvsd", "--status").stdout.count(" down ") == 2, "both servers to fail")
    site.ip("switch", "link set net60 up")
    serves(site, "r1")


@release_tier
def test_edited_file_moves_nothing_and_a_refused_reload_is_not_healthy(site):
    begin(site)
    good = site.conf.read_text()
    site.conf.write_text(good.replace("eth50", "eth51"))
    says(site, "r2", "failure: device eth51 has no link")
    assert site.run("r1", "lvsd", "--reload", check=False).returncode == 1
    says(site, "r1", "state: active\nhealth: degraded\nwarning: the last reload was refused")
    site.conf.write_text(good)
    site.run("r1", "lvsd", "--reload")
    says(site, "r1", "state: active\nhealth: healthy")


@release_tier
def test_plain_addresses_follow_the_fitness_program(site):
    def holder():
        return {site.ask(address(family, 50, 100), timeout=0.5) for family in (4, 6)}

    def answers(router):
        wait_for(lambda: holder() == {router + ":80"}, f"{router} to answer on both addresses", timeout=60)

    program = site.folder / "fit"
    program.write_text('#!/bin/sh\ntest ! -e "$HAWSER_RUN_DIR/unfit"\n')
    program.chmod(0o755)
    site.conf.write_text("primary = 10.50.0.1\nbackup = 10.50.0.2\nbackup_active = 1\nkeepalive = 0.3\ndeadtime = 2\n"
                         f"fitness_program = {program}\nfitness_interval = 1\n"
                         "floating_address = 10.50.0.100/24 eth50\nfloating_address = fd50::100 eth50\n")
    for router in ("r1", "r2"):
        site.listen(router)
        site.start_pulse(router)
        says(site, router, "role: ")
    answers("r1")
    (site.folder / "r1" / "unfit").touch()
    answers("r2")
    (site.folder / "r2" / "unfit").touch()
    says(site, "r2", "state: active\nhealth: degraded\nwarning: fitness_program fails")
    assert holder() == {"r2:80"}
    (site.folder / "r1" / "unfit").unlink()
    answers("r1")


def test_sync_begins_when_the_file_gets_it_and_follows_its_device(site):
    def sync():
        return json.loads(site.run("r1", "lvsd", "--status", "--json").stdout)["sync"]

    def standby_learns(weight):
        states = site.folder / "r2" / "lvsd-lvs.servers"
        site.run("r1", "lvsadm", "weight", "web1", str(weight))
        wait_for(lambda: states.exists() and " %d\n" % weight in states.read_text(), "the standby to get a weight")

    begin(site)
    site.conf.write_text(SYNC + site.conf.read_text())
    site.run("r1", "lvsd", "--reload")
    wait_for(lambda: "eth70: No such device" in sync()["why"], "the status to name the missing device")
    for weight in (41, 42):
        for number in (1, 2):
            if weight == 42:
                site.ip("switch", "link del r%d-70" % number)
            site.plug("r%d" % number, 70, number)
        standby_learns(weight)
    wait_for(lambda: sync()["ok"] and sync()["standby_at_ms"], "the status to say that sync works")


def test_standby_with_a_faulty_file_is_unable(site):
    begin(site)
    good = site.conf.read_text()
    for wrong in ("shceduler = rr", "scheduler = wlc"):
        site.conf.write_text(good.replace("scheduler = rr", wrong))
        says(site, "r2", f"health: unable\nfailure: {site.conf}:")
        says(site, "r1", f"state: active\nhealth: degraded\nwarning: {site.conf}:")
        site.conf.write_text(good)
        says(site, "r1", "partner: standby, healthy")


@release_tier
def test_old_modes_do_not_return_with_the_router(site):
    begin(site)
    site.run("r1", "lvsadm", "disable", "web1")
    for old, new in (("r1", "r2"), ("r2", "r1")):
        site.ip("switch", f"link set {old}-60 down")
        serves(site, new)
        site.ip("switch", f"link set {old}-60 up")
        says(site, new, "partner: standby, healthy")
    assert "disabled" not in site.run("r1", "lvsadm", "show").stdout
