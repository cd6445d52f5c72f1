# SPDX-License-Identifier: GPL-2.0-or-later
"""Traffic for each combination of family, forwarding method, protocol, persistence, mark, port and check.

The director is nft. The VM tier runs this file on ipvs.
"""
import itertools
import json
import os
import pathlib
import selectors
import socket

import pytest
from hawserlab import lab_lvs_net, wait_for
from hawserlab.lab_lvs_net import GATEWAYS, address, block

pytestmark = pytest.mark.needs("lvsd")

DIRECTOR = os.environ.get("HAWSER_LVS_DIRECTOR", "nft")
OPTION = "--director=" + DIRECTOR
CHECKS = ('send = "x";expect = "web"', "check = http", "check_port = 8080", 'send_program = true;expect = ""',
          "check = dns;check_port = 53", "check = https;check_port = 443")
ROWS = list(itertools.product(("tcp", "udp"), (0, 600), (False, True), (80, 8080), CHECKS))
FIRST_HOST = 100


@pytest.fixture(name="site")
def site_fixture(tmp_path):
    with lab_lvs_net.site(tmp_path) as made:
        yield made


def write(site, family, rows, method="nat"):
    text = GATEWAYS
    for row in rows:
        protocol, persistent, marked, port, check = row
        host = FIRST_HOST + ROWS.index(row)
        text += block(family, host, f"protocol = {protocol};persistent = {persistent};fwmark = {host * marked};{check};"
                      f"network = {method};timeout = 30;sorry_server = {address(family, 60, 12)}", port)
    site.conf.write_text(text)


def vip_of(family, row):
    return address(family, 50, FIRST_HOST + ROWS.index(row))


def answer_directly(site, family, method):
    """The servers get the virtual addresses, and a way to the client that does not pass the router."""
    device = "lo" if method == "direct" else {4: "tunl0", 6: "ip6tnl0"}[family]
    for number, host in enumerate(("web1", "web2"), 11):
        site.plug(host, 50, number)
        site.run(host, "lvs_realserver", "start", *["--tunnel"] * (method == "tunnel"), vip_of(family, ROWS[0]))
        site.ip(host, *(f"addr add {vip_of(family, row)} dev {device}" for row in ROWS[1:]))
    # A UDP answer must come from the address that was asked.
    for key in list(site.sockets.get_map().values()):
        if key.fileobj.type == socket.SOCK_DGRAM and key.data[0].endswith(":80"):
            key.fileobj.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            with site.inside(key.data[0][:4]):
                pathlib.Path("/proc/sys/net/ipv6/ip_nonlocal_bind").write_text("1", encoding="ascii")
                for row in ROWS:
                    udp = socket.socket(socket.AF_INET6 if family == 6 else socket.AF_INET, socket.SOCK_DGRAM)
                    udp.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                    udp.bind((vip_of(family, row), 80))
                    site.sockets.register(udp, selectors.EVENT_READ, key.data)


def is_refused(method, row):
    """ip_vs cannot map the port of a persistent service by mark."""
    return DIRECTOR == "ipvs" and method == "nat" and row[1:4] == (600, True, 8080)


def refuses(site, family, rows, method, why):
    write(site, family, rows, method)
    done = site.run("r1", "lvsd", "--dry-run", check=False)
    return done.returncode == 1 and why in done.stderr


def states(site):
    status = json.loads(site.run("r1", "lvsd", "--status", "--json").stdout)
    return {server["state"] for virtual in status["virtuals"] for server in virtual["servers"]}


def answers(site, family, rows):
    def ask(row):
        answer = site.ask(vip_of(family, row), 80, row[0])
        assert answer, row
        return answer

    return {row: {ask(row) for _ in range(4)} for row in rows}


def wait_until_up(site):
    wait_for(lambda: states(site) == {"up"}, lambda: site.run("r1", "lvsd", "--status").stdout)


@pytest.mark.parametrize("method", ("nat", "direct", "tunnel") if DIRECTOR == "ipvs" else ("nat",))
@pytest.mark.parametrize("family", (4, 6))
def test_every_combination_carries_traffic(site, family, method):
    rows = [row for row in ROWS if not is_refused(method, row)]
    ports = {row: row[3] if method == "nat" else 80 for row in rows}
    site.serve_dns_and_https()
    if method != "nat":
        answer_directly(site, family, method)
    write(site, family, ROWS[:1], method)
    site.run("r1", "lvsd", OPTION, "-c", str(site.conf))
    inside = site.run("r1", "ip", "-o", "addr", "show", "eth60", "scope", "global").stdout
    assert inside.count("254/") == 2, "a gateway for each family"
    assert rows == ROWS or refuses(site, family, ROWS, method, "ip_vs keeps the port")
    assert DIRECTOR == "ipvs" or all(refuses(site, family, ROWS, other, "NAT only") for other in ("direct", "tunnel"))
    write(site, family, rows, method)
    site.run("r1", "lvsd", "--dry-run")
    site.run("r1", "lvsd", "--reload")
    wait_until_up(site)
    first = answers(site, family, rows)
    for row, got in first.items():
        assert got <= {"web1:%d" % ports[row], "web2:%d" % ports[row]} and len(got) == (1 if row[1] else 2), row

    # A new lvsd keeps the persistent clients where they are.
    site.run("r1", "sh", "-c", 'kill -KILL "$(cat $HAWSER_RUN_DIR/lvsd-lvs.pid)"')
    wait_for(lambda: not site.run("r1", "lvsd", OPTION, "-c", str(site.conf), check=False).returncode, "lvsd")
    wait_until_up(site)
    assert answers(site, family, rows) == first

    site.run("r1", "lvsadm", "disable", "web1")
    for row, got in answers(site, family, rows).items():
        assert got == {"web2:%d" % ports[row]}, row
    site.run("r1", "lvsadm", "disable", "web2")
    for row, got in answers(site, family, rows).items():
        assert got == {"web2:80"}, ("the sorry server", row)

    write(site, family, ROWS[:1], method)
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
    site.run("r1", "lvsd", OPTION, "-c", str(site.conf))
    site.run("r1", "lvsd", "--reload")
    site.run("r1", "lvsd", "--check")
    assert devices() == ["lo", "eth50"] and site.ask(vip)
    assert vip + "/" in site.run("r2", "lvsd", OPTION, "-c", str(site.conf), check=False).stderr, "in use"
    site.run("r1", "lvsd", "--stop")
    assert devices() == ["lo"]
