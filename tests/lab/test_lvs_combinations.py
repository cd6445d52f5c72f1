# SPDX-License-Identifier: GPL-2.0-or-later
"""The nft director with traffic, for each combination of family, protocol, persistence, mark, port and check."""
import itertools
import json

import pytest
from hawserlab import lab_lvs_net, wait_for
from hawserlab.lab_lvs_net import GATEWAYS, address, block

pytestmark = pytest.mark.needs("lvsd")

CHECKS = ('send = "x";expect = "web"', "check = http", "check_port = 8080", 'send_program = true;expect = ""')
ROWS = list(itertools.product(("tcp", "udp"), (0, 600), (False, True), (80, 8080), CHECKS))
FIRST_HOST = 100


@pytest.fixture(name="site")
def site_fixture(tmp_path):
    with lab_lvs_net.site(tmp_path) as made:
        yield made


def write(site, family, rows):
    text = GATEWAYS
    for host, (protocol, persistent, marked, port, check) in enumerate(rows, FIRST_HOST):
        text += block(family, host, f"protocol = {protocol};persistent = {persistent};fwmark = {host * marked};{check};"
                      f"timeout = 30;sorry_server = {address(family, 60, 12)}", port)
    site.conf.write_text(text)


def states(site):
    status = json.loads(site.run("r1", "lvsd", "--status", "--json").stdout)
    return {server["state"] for virtual in status["virtuals"] for server in virtual["servers"]}


def answers(site, family):
    return [{site.ask(address(family, 50, host), 80, row[0]) for _ in range(4)}
            for host, row in enumerate(ROWS, FIRST_HOST)]


@pytest.mark.parametrize("family", (4, 6))
def test_every_combination_carries_traffic(site, family):
    write(site, family, ROWS[:1])
    site.run("r1", "lvsd", "--director=nft", "-c", str(site.conf))
    assert site.run("r1", "ip", "-o", "addr", "show", "eth60").stdout.count("254/") == 2, "a gateway for each family"
    write(site, family, ROWS)
    site.run("r1", "lvsd", "--dry-run")
    site.run("r1", "lvsd", "--reload")
    wait_for(lambda: states(site) == {"up"}, "all checks to pass")
    first = answers(site, family)
    for row, got in zip(ROWS, first):
        assert got <= {"web1:%d" % row[3], "web2:%d" % row[3]} and len(got) == (1 if row[1] else 2), row

    # A new lvsd keeps the persistent clients where they are.
    site.run("r1", "sh", "-c", 'kill -KILL "$(cat $HAWSER_RUN_DIR/lvsd-lvs.pid)"')
    wait_for(lambda: not site.run("r1", "lvsd", "--director=nft", "-c", str(site.conf), check=False).returncode, "lvsd")
    wait_for(lambda: states(site) == {"up"}, "all checks to pass again")
    assert answers(site, family) == first

    site.run("r1", "lvsadm", "disable", "web1")
    for row, got in zip(ROWS, answers(site, family)):
        assert got == {"web2:%d" % row[3]}, row
    site.run("r1", "lvsadm", "disable", "web2")
    for row, got in zip(ROWS, answers(site, family)):
        assert got == {"web2:80"}, ("the sorry server", row)

    write(site, family, ROWS[:1])
    site.run("r1", "lvsd", "--reload")
    site.run("r1", "lvsd", "--check")


@pytest.mark.parametrize("family", (4, 6))
def test_router_may_have_the_virtual_address_on_lo_too(site, family):
    vip = address(family, 50, FIRST_HOST)

    def devices():
        return [line.split()[1] for line in site.run("r1", "ip", "-o", "addr", "show", "to", vip).stdout.splitlines()]

    write(site, family, ROWS[:1])
    for router in ("r1", "r2"):
        site.run(router, "lvs_realserver", "start", vip)
    site.run("r1", "lvsd", "--director=nft", "-c", str(site.conf))
    site.run("r1", "lvsd", "--reload")
    site.run("r1", "lvsd", "--check")
    assert devices() == ["lo", "eth50"] and site.ask(vip)
    assert vip + "/" in site.run("r2", "lvsd", "--director=nft", "-c", str(site.conf), check=False).stderr, "in use"
    site.run("r1", "lvsd", "--stop")
    assert devices() == ["lo"]
