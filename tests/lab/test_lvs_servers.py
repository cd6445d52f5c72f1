# SPDX-License-Identifier: GPL-2.0-or-later
"""Keys of single real servers, and sessions on a server of weight 0, with traffic. The VM tier runs them on ipvs."""
import contextlib
import json
import os
import socket

import pytest
from hawserlab import lab_lvs_net, wait_for
from hawserlab.lab_lvs_net import GATEWAYS, address, block

pytestmark = pytest.mark.needs("lvsd")
release_tier = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
DIRECTOR = os.environ.get("HAWSER_LVS_DIRECTOR", "nft")
BOTH, WEB1, WEB2 = {"web1:80", "web2:80"}, {"web1:80"}, {"web2:80"}


@pytest.fixture(name="site", scope="module")
def site_fixture(tmp_path_factory):
    with lab_lvs_net.site(tmp_path_factory.mktemp("lvs")) as made:
        yield made


@pytest.fixture(autouse=True)
def no_router_left(site):
    yield
    site.run("r1", "lvsd", "--stop")
    (site.folder / "r1" / "lvsd-lvs.servers").unlink(missing_ok=True)


def own(text, server, keys):
    return text.replace("server %s {\n" % server, "server %s {\n%s\n" % (server, keys.replace(";", "\n")))


def start(site, text):
    site.conf.write_text(GATEWAYS + text)
    site.run("r1", "lvsd", "--director=" + DIRECTOR, "-c", str(site.conf))


def answers(site, family=4, protocol="tcp"):
    return {site.ask(address(family, 50, 100), protocol=protocol, timeout=2) for _ in range(4)}


def served_by(site, servers):
    wait_for(lambda: answers(site) == servers, lambda: site.run("r1", "lvsd", "--status").stdout)


def test_backup_serves_while_the_own_check_of_a_server_fails_and_commands_tell_of_it(site, tmp_path):
    alive, told, tell = tmp_path / "alive", tmp_path / "told", tmp_path / "tell"
    tell.write_text('#!/bin/sh\necho "$@" >>%s\n' % told)
    tell.chmod(0o755)
    alive.touch()
    text = block(4, 100, f'timeout = 3600;interval = 1;rise = 1;up_cmd = "{tell} up %h %p";down_cmd = "{tell} no"')
    text = own(text, "web1", f'send_program = "test -e {alive}";expect = "";down_cmd = "{tell} down %h"')
    start(site, own(text, "web2", "backup = 1"))
    assert answers(site) == WEB1
    alive.unlink()
    served_by(site, WEB2)
    alive.touch()
    served_by(site, WEB1)
    wait_for(lambda: told.exists() and "up" in told.read_text(), "up_cmd")
    assert told.read_text() == "down 10.60.0.11\nup 10.60.0.11 80\n"


@pytest.mark.parametrize("family, marks", [(4, [0, 0, 7]), (6, [0, 0, 7]), (6, [0])])
def test_flows_of_a_dead_server_are_gone(site, tmp_path, family, marks):
    def ask(client):
        with contextlib.suppress(TimeoutError):
            client.send(b"x")
            return client.recv(99)

    alive = tmp_path / "alive"
    alive.touch()
    keys = "protocol = udp;check = http;interval = 1;fwmark = %d"
    text = "".join(block(family, host, keys % mark, 8080 if mark else 80) for host, mark in enumerate(marks, 100))
    start(site, own(own(text, "web2", "backup = 1"), "web1", f'send_program = "test -e {alive}";expect = ""'))
    with contextlib.ExitStack() as stack, site.inside("gateway"):
        kind = socket.AF_INET6 if family == 6 else socket.AF_INET
        clients = [stack.enter_context(socket.socket(kind, socket.SOCK_DGRAM)) for _ in marks]
        for host, one in enumerate(clients, 100):
            one.settimeout(1)
            one.connect((address(family, 50, host), 80))
        wait_for(lambda: {ask(one) for one in clients} <= {b"web1:80", b"web1:8080"}, "web1 to answer")
        alive.unlink()
        wait_for(lambda: {ask(one) for one in clients} <= {b"web2:80", b"web2:8080"}, "the clients to leave web1")


def test_server_changes_one_key_of_the_http_check(site):
    text = block(4, 100, "check = http;check_body = web2")
    start(site, text)
    served_by(site, WEB2)
    site.conf.write_text(GATEWAYS + own(text, "web1", "check_body = web1;rise = 1"))
    assert "change the settings of server web1" in site.run("r1", "lvsd", "--dry-run").stdout
    site.run("r1", "lvsd", "--reload")
    served_by(site, BOTH)


def test_server_at_its_limit_gets_no_further_connection(site):
    def full():
        return json.loads(site.run("r1", "lvsd", "--status", "--json").stdout)["virtuals"][0]["servers"][0].get("full")

    start(site, own(own(block(4, 100, ""), "web1", "max_connections = 2"), "web2", "backup = 1"))
    with site.inside("gateway"):
        held = [socket.create_connection((address(4, 50, 100), 80), 10)]
        assert not full()
        held.append(socket.create_connection((address(4, 50, 100), 80), 10))
    assert full() and answers(site) == WEB2
    for one in held:
        with one:
            one.send(b"x")
            assert one.recv(99) == b"web1:80"
    served_by(site, WEB1)


@pytest.mark.parametrize("keep, family, protocol", [(0, 4, "tcp"), (1, 4, "tcp"), (1, 6, "udp")])
def test_drain_and_weight_0_keep_a_session_if_asked_to(site, keep, family, protocol):
    keys = f"persistent = 600;check = http;protocol = {protocol}"
    start(site, f"keep_sessions = {keep}\n" + block(family, 100, keys))
    first = answers(site, family, protocol)
    assert first in (WEB1, WEB2)
    server = min(first)[:4]
    for command in (("weight", server, "0"), ("drain", server)):
        site.run("r1", "lvsadm", *command)
        assert answers(site, family, protocol) == (first if keep else BOTH - first)
    site.run("r1", "lvsadm", "disable", server)
    assert answers(site, family, protocol) == BOTH - first
    site.run("r1", "lvsd", "--check")
    assert "another program" not in (site.folder / "r1" / "lvsd.log").read_text()


@release_tier
@pytest.mark.skipif(DIRECTOR == "ipvs", reason="ip_vs keeps a session for minutes after its last connection")
def test_session_on_a_drained_server_ends_with_its_persistence(site):
    start(site, "keep_sessions = 1\n" + own(block(4, 100, "persistent = 1"), "web2", "backup = 1"))
    assert answers(site) == WEB1
    site.run("r1", "lvsadm", "drain", "web1")
    wait_for(lambda: "10.50.0.20" not in site.run("r1", "nft", "list", "ruleset").stdout, "the session to end")
    assert answers(site) == WEB2


@release_tier
def test_session_leaves_a_dead_server_that_would_be_quiesced(site, tmp_path):
    alive = tmp_path / "alive"
    alive.touch()
    text = own(block(4, 100, "persistent = 600;quiesce_server = 1;interval = 1"), "web2", "backup = 1")
    start(site, "keep_sessions = 1\n" + own(text, "web1", f'send_program = "test -e {alive}";expect = ""'))
    assert answers(site) == WEB1
    alive.unlink()
    served_by(site, WEB2)


def test_forwarding_is_restored(site):
    start(site, block(4, 100, ""))
    site.run("r1", "sh", "-c", "echo 0 >/proc/sys/net/ipv4/ip_forward")
    served_by(site, BOTH)


def test_check_warns_when_all_servers_are_down(site):
    start(site, block(4, 100, "", 81))
    wait_for(lambda: "no real server" in site.run("r1", "lvsd", "--check").stderr, "the warning")


def test_wrong_name_starts_no_second_router(site):
    start(site, block(4, 100, ""))
    for words, code in ((["--status"], 3), (["--director=" + DIRECTOR, "-c", str(site.conf)], 1)):
        done = site.run("r1", "lvsd", "--name=other", *words, check=False)
        assert done.returncode == code and "add --name=lvs" in done.stderr
    assert answers(site) == BOTH


@release_tier
def test_forward_chain_that_drops_all_is_reported_until_its_remedy(site):
    def blocked():
        site.ask(address(4, 50, 100), timeout=0.2)
        return "firewall" in json.loads(site.run("r1", "lvsd", "--status", "--json").stdout)

    start(site, block(4, 100, ""))
    assert answers(site) == BOTH and not blocked()
    site.run("r1", "nft", "add table inet wall;"
             "add chain inet wall rules { type filter hook forward priority 0; policy drop; }")
    try:
        wait_for(blocked, "the report", timeout=90)
        remedy = "ct status dnat" if DIRECTOR == "nft" else "ip saddr 10.60.0.0/24"
        site.run("r1", "nft", f"add rule inet wall rules {remedy} accept")
        wait_for(lambda: not blocked(), "the end of the report", timeout=90)
        assert answers(site) == BOTH
    finally:
        site.run("r1", "nft", "delete table inet wall")
