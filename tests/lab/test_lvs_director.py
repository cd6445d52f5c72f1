# SPDX-License-Identifier: GPL-2.0-or-later
"""Where the nft director sends connections: weights, dead servers, persistence, marks, UDP and IPv6."""
import collections
import os
import signal
import subprocess
import sys

import pytest
from hawserlab.lab_lvs import HTTP, ROUTER, VIP, Echo, conf, hold_connection, lvsadm, say, virtual
from hawserlab.lab_state import wait_for

pytestmark = pytest.mark.needs("lvsd")


def test_first_request_is_answered_right_after_start(world):
    world.start(conf(virtual({1: 1, 2: 1, 3: 1})))
    assert world.ask(1)["failed"] == 0
    assert VIP in world.addresses("eth0") and ROUTER in world.addresses("eth1")


def test_weights_are_kept(world):
    world.start(conf(virtual({1: 3, 2: 2, 3: 1})))
    assert world.ask(60) == {"web1": 30, "web2": 20, "web3": 10}
    assert {s["name"]: s["connections"] for s in world.status()["virtuals"][0]["servers"]} == \
        {"web1": 30, "web2": 20, "web3": 10}


def test_dead_server_leaves_and_returns(world):
    world.start(conf(virtual({1: 1, 2: 1, 3: 1})))
    world.kill_web(2)
    wait_for(lambda: world.server("web2")["state"] == "down", "web2 to leave")
    wait_for(lambda: "Connection refused" in world.server("web2")["last_check"]["why"], "a check that says why")
    assert set(world.ask(20)) == {"web1", "web3"}
    world.serve(2)
    wait_for(lambda: world.server("web2")["state"] == "up", "web2 to return")
    assert world.ask(30) == {"web1": 10, "web2": 10, "web3": 10}


def test_all_dead_is_refused_not_timed_out(world):
    world.start(conf(virtual({1: 1}, more="")))
    world.kill_web(1)
    wait_for(lambda: world.server("web1")["state"] == "down", "web1 to leave")
    # The director's own programs are not reached through the virtual address either.
    with subprocess.Popen(world.within("dir", [sys.executable, HTTP, "serve", "director", "0.0.0.0", "80"])) as own:
        try:
            wait_for(lambda: world.connects("client", "10.50.0.1"), "a server on the director")
            assert world.ask(3) == {"failed": 3}
        finally:
            own.kill()


def test_sorry_server_on_the_router_and_marks_of_our_own(world):
    argv = [sys.executable, HTTP, "serve", "router", "0.0.0.0", "80"]
    world.web[9] = subprocess.Popen(world.within("dir", argv))  # pylint: disable=consider-using-with
    wait_for(lambda: world.connects("client", "10.50.0.1"), "a server on the router")
    world.start(conf(virtual({1: 1}, more="sorry_server = 127.0.0.1\nfwmark = 7\nmark_ports = 1000-2000")))
    assert world.ask(1) == {"web1": 1} and "dport 1000-2000" in world.rules()
    assert lvsadm(world, "disable", "web1").returncode == 0
    assert world.ask(1) == {"router": 1}
    world.lvsd("--stop")
    assert "hawser" not in world.rules()


def test_persistent_client_stays_with_its_server_until_that_dies(world):
    world.start(conf(virtual({1: 1, 2: 1, 3: 1}, more="persistent = 300")))
    first = world.ask(9)
    assert len(first) == 1 and list(first.values()) == [9]
    number = int(list(first)[0][3:])
    world.kill_web(number)
    wait_for(lambda: world.server("web%d" % number)["state"] == "down", "its server to leave")
    second = world.ask(9)
    assert len(second) == 1 and list(second)[0] not in ("failed", "web%d" % number)


def test_port_is_mapped_and_two_routers_stand_side_by_side(world):
    world.start(conf(virtual({1: 1}, port=8080)))
    second = str(world.folder / "second.cf")
    with open(second, "w", encoding="ascii") as out:
        out.write(conf(virtual({2: 1}, port=80)))
    world.lvsd("-c", second, "--name=second")
    try:
        assert world.ask(2, 8080) == {"web1": 2}
        assert world.ask(2, 80) == {"web2": 2}
    finally:
        world.lvsd("--stop", "--name=second")
    assert world.ask(1, 80) == {"failed": 1}


def test_connection_to_a_server_that_hangs_is_ended(world):
    for n in (1, 2, 3):
        world.kill_web(n)
    Echo(world, 1)
    text = virtual({1: 1}, more="sorry_server = 10.60.0.12").replace("    expect = \"HTTP\"\n", "    expect = \"*\"\n")
    world.start(conf(text.replace("GET / HTTP/1.0\\r\\n\\r\\n", "x\\n")))
    connection = hold_connection(world)
    try:
        assert say(connection, "one") == "web1 one"
        os.kill(world.web[1].pid, signal.SIGSTOP)
        wait_for(lambda: world.server("web1")["state"] == "down", "the hanging server to leave")
        # The next packet finds no binding: it meets the sorry server, which knows nothing of the connection.
        assert say(connection, "two") == "ConnectionResetError"
    finally:
        connection.kill()
        connection.wait()


UDP = """
virtual names {
    active = 1
    address = %s eth0:1
    vip_nmask = 255.255.255.0
    port = 5353
    protocol = udp
    scheduler = rr
    timeout = 1
    reentry = 1
    send = "x"
    expect = "web"
    server web1 {
        address = 10.60.0.11
        active = 1
    }
    server web2 {
        address = 10.60.0.12
        active = 1
    }
}
""" % VIP

UDP_SERVER = """
import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind((sys.argv[1], 5353))
print("ready", flush=True)
while True:
    data, peer = s.recvfrom(100)
    s.sendto(sys.argv[2].encode(), peer)
"""

UDP_CLIENT = """
import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.settimeout(2)
s.connect((sys.argv[1], 5353))
for line in sys.stdin:
    try:
        s.send(b"x")
        print(s.recv(100).decode(), flush=True)
    except OSError as error:
        print(type(error).__name__, flush=True)
"""


@pytest.fixture(name="names")
def udp_world(world):
    """The world with two UDP servers, and a client that keeps its port."""
    servers = {}
    for n in (1, 2):
        argv = [sys.executable, "-c", UDP_SERVER, "10.60.0.1%d" % n, "web%d" % n]
        # pylint: disable=consider-using-with
        servers["web%d" % n] = subprocess.Popen(world.within("web%d" % n, argv), stdout=subprocess.PIPE, text=True)
        assert servers["web%d" % n].stdout.readline() == "ready\n"
    # pylint: disable=consider-using-with
    client = subprocess.Popen(world.within("client", [sys.executable, "-c", UDP_CLIENT, VIP]), text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    try:
        yield world, servers, client
    finally:
        for process in list(servers.values()) + [client]:
            process.kill()
            process.wait()


def test_udp_client_with_one_port_leaves_a_dead_server(names):
    world, servers, client = names
    world.start(conf(UDP))
    first = say(client, "")
    assert first in servers and say(client, "") == first
    servers[first].kill()
    wait_for(lambda: world.server(first)["state"] == "down", "its server to leave")
    assert say(client, "") in set(servers) - {first}


def test_stop_leaves_no_binding_for_the_next_start(names):
    world, servers, client = names
    world.start(conf(UDP))
    first = say(client, "")
    assert first in servers
    world.lvsd("--stop")
    world.start(conf(UDP.replace("address = 10.60.0.1%s\n        active = 1" % first[3:],
                                 "address = 10.60.0.1%s\n        active = 0" % first[3:])))
    assert say(client, "") in set(servers) - {first}


def test_ports_of_one_mark_meet_one_server(world):
    subprocess.run(world.within("dir", ["nft", "-f", "-"]), check=True, text=True, input="""
table ip marks {
    chain pre {
        type filter hook prerouting priority mangle
        ip daddr %s tcp dport { 80, 8080 } meta mark set 7
    }
}
""" % VIP)
    for n in (1, 2, 3):
        # A second port of each real server.
        argv = [sys.executable, HTTP, "serve", "web%d" % n, "10.60.0.1%d" % n, "8080"]
        # pylint: disable=consider-using-with
        world.web[n + 10] = subprocess.Popen(world.within("web%d" % n, argv))
        wait_for(lambda n=n: world.connects("web%d" % n, "10.60.0.1%d" % n, 8080), "the second port of web%d" % n)
    text = virtual({1: 1, 2: 1, 3: 1}, more="persistent = 60\n    fwmark = 7")
    world.start(conf(text, text.replace("virtual web", "virtual alt").replace("port = 80\n    sched",
                                                                              "port = 8080\n    sched")))
    answers = world.ask(4, 80) + world.ask(4, 8080)
    assert len(answers) == 1 and list(answers.values()) == [8]
    # Its check on one port fails: it serves on neither.
    number = int(list(answers)[0][3:])
    world.kill_web(number)
    wait_for(lambda: world.server("web%d" % number)["state"] == "down", "its server to leave")
    assert "web%d" % number not in world.ask(4, 8080)


SIX_SERVER = """
import socket, sys
s = socket.socket(socket.AF_INET6)
s.bind((sys.argv[1], 80))
s.listen()
print("ready", flush=True)
while True:
    c, _ = s.accept()
    c.send(sys.argv[2].encode())
    c.close()
"""

SIX_CLIENT = """
import socket, sys
for _ in range(int(sys.argv[2])):
    with socket.create_connection((sys.argv[1], 80), 5) as s:
        print(s.recv(100).decode())
"""


def test_ipv6(world):
    world.ip("addr", "add", "fd50::20/64", "dev", "eth0", "nodad", space="client")
    world.ip("addr", "add", "fd50::1/64", "dev", "eth0", "nodad", space="dir")
    for n in (1, 2):
        world.kill_web(n)
        world.ip("addr", "add", "fd60::1%d/64" % n, "dev", "eth0", "nodad", space="web%d" % n)
        world.ip("route", "add", "default", "via", "fd60::fe", space="web%d" % n)
        argv = [sys.executable, "-c", SIX_SERVER, "fd60::1%d" % n, "web%d" % n]
        # pylint: disable=consider-using-with
        world.web[n] = subprocess.Popen(world.within("web%d" % n, argv), stdout=subprocess.PIPE, text=True)
        assert world.web[n].stdout.readline() == "ready\n"
    text = virtual({1: 1, 2: 1}, vip="fd50::100").replace("255.255.255.0", "64").replace("10.60.0.1", "fd60::1")
    text = text.replace("    expect = \"HTTP\"\n", "    expect = \"web\"\n").replace("eth0:1", "eth0")
    world.start("network = nat\nnat_router = fd60::fe eth1\nnat_nmask = 64\n" + text)
    asked = subprocess.run(world.within("client", [sys.executable, "-c", SIX_CLIENT, "fd50::100", "6"]), check=True,
                           text=True, stdout=subprocess.PIPE)
    assert collections.Counter(asked.stdout.split()) == {"web1": 3, "web2": 3}
    assert {s["state"] for s in world.status()["virtuals"][0]["servers"]} <= {"up", "trusted"}


def test_source_hash_keeps_a_client_at_its_server(world):
    world.start(conf(virtual({1: 1, 2: 1, 3: 1}, scheduler="sh")))
    answers = world.ask(6)
    assert len(answers) == 1 and "failed" not in answers
