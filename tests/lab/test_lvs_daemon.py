# SPDX-License-Identifier: GPL-2.0-or-later
"""How lvsd starts and stops, and what it refuses to start with."""
import os
import signal
import subprocess
import sys

import pytest
from hawserlab.lab_lvs import LVSD, ROUTER, VIP, conf, virtual
from hawserlab.lab_state import wait_for

pytestmark = pytest.mark.needs("lvsd")


def test_stop_takes_everything_away_and_is_idempotent(world):
    world.start(conf(virtual({1: 1})))
    assert "hawser-lvs-lvs" in world.rules()
    world.lvsd("--stop")
    assert "hawser-lvs-lvs" not in world.rules()
    assert VIP not in world.addresses("eth0") and ROUTER not in world.addresses("eth1")
    world.lvsd("--stop")
    assert world.lvsd("--status", check=False).returncode == 3


def test_stop_cleans_up_after_a_killed_daemon(world):
    world.start(conf(virtual({1: 1})))
    os.kill(world.status()["pid"], signal.SIGKILL)
    wait_for(lambda: world.lvsd("--check", check=False).returncode == 3, "lvsd to be gone")
    assert VIP in world.addresses("eth0")
    world.lvsd("--stop")
    assert "hawser-lvs-lvs" not in world.rules()
    assert VIP not in world.addresses("eth0") and ROUTER not in world.addresses("eth1")


def test_stop_ends_a_stopped_daemon(world):
    world.start(conf(virtual({1: 1})))
    pid = world.status()["pid"]
    os.kill(pid, signal.SIGSTOP)
    # A client's call keeps its deadline.
    status = world.lvsd("--status", check=False)
    assert status.returncode == 1 and "does not answer" in status.stderr
    world.lvsd("--stop")
    assert VIP not in world.addresses("eth0")


def test_address_that_another_host_has_is_not_taken(world):
    world.ip("addr", "add", VIP + "/24", "dev", "eth0", space="client")
    world.write(conf(virtual({1: 1})))
    refused = world.lvsd("-c", world.conf, check=False)
    assert refused.returncode == 1 and VIP in refused.stderr
    assert VIP not in world.addresses("eth0")
    assert "hawser-lvs-lvs" not in world.rules()


def test_scheduler_that_nft_cannot_do_is_refused_with_a_remedy(world):
    world.write(conf(virtual({1: 1}, scheduler="wlc")))
    refused = world.lvsd("-c", world.conf, "--director=nft", check=False)
    assert refused.returncode == 1
    assert "scheduler wlc" in refused.stderr and "scheduler = wrr" in refused.stderr


def test_start_whose_caller_is_killed_can_be_stopped(world):
    world.write(conf(virtual({1: 1})))
    # pylint: disable=consider-using-with
    caller = subprocess.Popen(world.within("dir", [LVSD, "-c", world.conf]), env=world.env, stderr=subprocess.DEVNULL)
    pid = world.folder / "run" / "lvsd-lvs.pid"
    wait_for(lambda: pid.exists() and pid.stat().st_size, "the start to be under way", every=0.001)
    caller.kill()
    caller.wait()
    wait_for(lambda: world.lvsd("--check", check=False).returncode == 0, "the daemon to serve all the same")
    world.lvsd("--stop")
    assert VIP not in world.addresses("eth0")


def test_second_lvsd_of_the_same_name_is_refused(world):
    world.start(conf(virtual({1: 1})))
    refused = world.lvsd("-c", world.conf, check=False)
    assert refused.returncode == 1 and "runs already" in refused.stderr
    assert world.ask(1) == {"web1": 1}


def test_inline_configuration(world):
    text = conf(virtual({1: 1, 2: 1})).replace("\n", ";").replace("{;", "{")
    world.write(text)
    assert world.lvsd("-t", "-c", world.conf, check=False).returncode == 1
    world.lvsd("-c", world.conf, "--inline")
    assert world.ask(2) == {"web1": 1, "web2": 1}


SILENT = """
import signal, socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("10.60.0.13", 53))
print("ready", flush=True)
signal.pause()
"""


def test_host_name_without_an_address_holds_up_nothing(world):
    """The name server says nothing at all; later on, /etc/hosts has the name."""
    hosts, resolver = world.folder / "hosts", world.folder / "resolv.conf"
    hosts.write_text("127.0.0.1 localhost\n10.60.0.11 one.shop\n")
    resolver.write_text("nameserver 10.60.0.13\noptions timeout:1 attempts:1\n")
    world.names = [str(hosts), str(resolver)]
    text = conf(virtual({1: 1, 2: 1})).replace("10.60.0.11", "one.shop").replace("10.60.0.12", "two.shop")
    argv = world.within("web3", [sys.executable, "-c", SILENT])
    with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True) as silent:
        try:
            assert silent.stdout.readline() == "ready\n"
            world.start(text)
            assert world.ask(4) == {"web1": 4}
            assert world.server("web2")["state"] == "down" and world.server("web2")["address"] == "two.shop:80"
            world.lvsd("--reload")
            world.lvsd("--check")
            wait_for(lambda: world.server("web2")["last_check"]["why"] == "host name not found", "the reason")
            hosts.write_text("127.0.0.1 localhost\n10.60.0.11 one.shop\n10.60.0.12 two.shop\n")
            wait_for(lambda: world.server("web2")["state"] == "up", "web2 to be found")
            assert set(world.ask(4)) == {"web1", "web2"}
        finally:
            silent.kill()


def test_virtual_address_leaves_others_of_its_network(world):
    """The kernel takes the later addresses of a network away with the first one, unless it is told otherwise."""
    subprocess.run(world.within("dir", ["sh", "-c", "echo 0 >/proc/sys/net/ipv4/conf/all/promote_secondaries; "
                                        "echo 0 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries"]), check=True)
    world.ip("addr", "del", "10.50.0.1/24", "dev", "eth0", space="dir")
    world.start(conf(virtual({1: 1})))
    world.ip("addr", "add", "10.50.0.2/24", "dev", "eth0", space="dir")
    world.lvsd("--stop")
    assert VIP not in world.addresses("eth0") and "10.50.0.2/24" in world.addresses("eth0")
