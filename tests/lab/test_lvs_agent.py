# SPDX-License-Identifier: GPL-2.0-or-later
"""The resource agent lvs, run as rgmanager runs it."""
import os
import signal

import pytest
from hawserlab.lab_lvs import VIP, agent, conf, virtual
from hawserlab.lab_state import wait_for

pytestmark = pytest.mark.needs("lvsd")


def test_lost_link_ends_the_watched_process_and_fails_a_start(world):
    world.write(conf(virtual({1: 1})))
    me = {"name": "lvs", "file": world.conf}
    with open(agent(world, "start", **me).stdout.split("rgmanager-watch-pid: ")[1].strip(), encoding="ascii") as f:
        watched = int(f.read())
    world.ip("link", "set", "eth0", "down", space="client")
    wait_for(lambda: not os.path.exists("/proc/%d" % watched), "the watched process to end")
    assert "has no link" in agent(world, "status", **me).stderr
    world.ip("link", "set", "eth0", "up", space="client")
    assert agent(world, "status", **me).returncode == 0
    world.ip("link", "set", "eth0", "down", space="client")
    for action in ("recover", "start"):
        refused = agent(world, action, **me)
        assert refused.returncode == 1 and "has no link" in refused.stderr
        assert agent(world, "stop", **me).returncode == 0
    assert VIP not in world.addresses("eth0")


def test_agent_from_start_to_stop(world):
    world.write(conf(virtual({1: 1})))
    me = {"name": "lvs", "file": world.conf}
    assert agent(world, "status", **me).returncode == 7
    assert agent(world, "stop", **me).returncode == 0
    assert agent(world, "validate-all", **me).returncode == 0
    assert agent(world, "start", **me).returncode == 0
    assert world.ask(1) == {"web1": 1}
    pid = world.status()["pid"]
    assert agent(world, "start", **me).returncode == 0
    assert world.status()["pid"] == pid
    assert agent(world, "status", **me).returncode == 0
    world.write(conf(virtual({2: 1})))
    assert agent(world, "reconfig", **me).returncode == 0
    wait_for(lambda: world.ask(1) == {"web2": 1}, "the new configuration")
    world.ip("addr", "del", VIP + "/24", "dev", "eth0", space="dir")
    assert agent(world, "status", **me).returncode == 1
    assert agent(world, "recover", **me).returncode == 0
    assert agent(world, "status", **me).returncode == 0
    # Stop needs no configuration.
    os.unlink(world.conf)
    assert agent(world, "stop", **me).returncode == 0
    assert agent(world, "status", **me).returncode == 7
    assert VIP not in world.addresses("eth0")


def test_a_change_to_a_director_that_the_kernel_lacks_is_refused(world):
    world.write(conf(virtual({1: 1})))
    me = {"name": "lvs", "file": world.conf}
    assert agent(world, "start", **me).returncode == 0
    has_ipvs = world.status()["director"] == "ipvs"
    assert agent(world, "validate-all", director="nft", **me).returncode == 0
    done = agent(world, "validate-all", director="ipvs", **me)
    assert (done.returncode, "has no IPVS" in done.stderr) == ((0, False) if has_ipvs else (6, True))


def test_agent_start_after_a_crash_of_the_daemon_cleans_up(world):
    world.write(conf(virtual({1: 1})))
    me = {"name": "lvs", "file": world.conf}
    assert agent(world, "start", **me).returncode == 0
    os.kill(world.status()["pid"], signal.SIGKILL)
    world.write(conf(virtual({1: 1}, vip="10.50.0.101")))
    assert agent(world, "start", **me).returncode == 0
    assert "10.50.0.101/" in world.addresses("eth0") and VIP + "/" not in world.addresses("eth0")


def test_agent_refuses_what_cannot_work(world):
    world.write("virtual web {\n  active = 2\n}\n")
    faulty = agent(world, "start", name="lvs", file=world.conf)
    assert faulty.returncode == 1 and "lvs.cf:2: boolean expected" in faulty.stderr
    assert agent(world, "validate-all", name="lvs", file=world.conf).returncode == 6
    assert agent(world, "start", name="lvs", file="/no/such/file").returncode == 6
    assert agent(world, "start", file=world.conf).returncode == 2
    assert agent(world, "start", name="a b", file=world.conf).returncode == 2
    assert agent(world, "dance", name="lvs").returncode == 3
    assert "<resource-agent name=\"lvs\"" in agent(world, "meta-data").stdout


def test_agent_with_the_configuration_in_cluster_conf(world):
    text = conf(virtual({1: 1})).replace("\n", " ; ").replace("{ ;", "{")
    assert agent(world, "start", name="lvs", config=text).returncode == 0
    assert world.ask(1) == {"web1": 1}
    pid = world.status()["pid"]
    assert agent(world, "reconfig", name="lvs", config=text.replace("10.60.0.11", "10.60.0.12")).returncode == 0
    wait_for(lambda: world.ask(1) == {"web2": 1}, "the new configuration")
    assert world.status()["pid"] == pid
    faulty = agent(world, "reconfig", name="lvs", config="nonsense = 1")
    assert faulty.returncode == 6 and "unknown command" in faulty.stderr
    # From the attribute to a file: another path, so another daemon.
    world.write(conf(virtual({3: 1})))
    assert agent(world, "reconfig", name="lvs", file=world.conf).returncode == 0
    assert world.ask(1) == {"web3": 1}
    assert world.status()["pid"] != pid
    assert agent(world, "stop", name="lvs", config=text).returncode == 0
