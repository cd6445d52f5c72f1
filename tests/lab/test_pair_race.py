# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair without a delay in cluster.conf: the idle node fences first, and is the one survivor of a split."""
import os
import signal
import time

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager")
W = "service:w"
ROUNDS = int(os.environ.get("HAWSER_VM_ROUNDS", "0"))
SPLITS = max(ROUNDS, 2)
LONG = pytest.mark.skipif(not ROUNDS, reason="release tier: HAWSER_VM_ROUNDS is the number of splits")


@pytest.mark.parametrize("agent", [pytest.param("fence_ipmilan", id="own"),
                                   pytest.param("/usr/sbin/fence_ipmilan", id="distribution", marks=LONG)])
def test_the_idle_node_survives_a_split(agent):
    devices = {"bmc-n%d" % k: lab_conf.device("bmc-n%d" % k, k, agent=agent) for k in (1, 2)}
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', token=500, post_join_delay=60,
                                 devices=devices, rm=lab_conf.script_service("w", "/etc/cluster/witness-w"))
    cluster = lab_cluster.make(2, conf, scripts=["w"], boot_delay=1)
    with cluster.lab:
        cluster.start()
        for _ in range(SPLITS):
            cluster.recover([W])
            busy = cluster.owner(W)
            idle = next(n for n in cluster.lab.nodes if n is not busy)
            first = "fences first  %d" % idle.number
            wait_for(lambda n=idle, line=first: line in cluster.said(n, "fence_tool", "ls"), first)
            when = time.time()
            cluster.lab.partition([busy], [idle])
            cluster.wait_service(W, owner=idle.name, node=idle)
            cluster.lab.heal()
            assert busy.bmc.offs(when) and not idle.bmc.offs(when)
        assert sum(len(n.bmc.offs()) for n in cluster.lab.nodes) == SPLITS
        lab_witness.check_never_twice(cluster.lab, "w")


def test_a_standby_without_a_link_to_the_clients_loses():
    rm = '<service name="w"><ip address="10.77.0.200/24"/><ip address="10.77.3.200" monitor_link="0"/></service>'
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', token=1000, post_join_delay=60,
                                 rm=rm)
    cluster = lab_cluster.make(2, conf.replace("<fence_daemon", '<fence_daemon two_node_delay="4"'), boot_delay=60)
    with cluster.lab as lab:
        cluster.start()
        busy = lab.node(cluster.wait_service(W).owner)
        idle = lab.node(3 - busy.number)
        wait_for(lambda: "fences first  %d" % idle.number in cluster.said(idle, "fence_tool", "ls"),
                 "the standby to be first")
        busy.cut(3)  # tells nothing, and neither does that link of the standby
        idle.cut(0)
        idle.run("ip", "address", "flush", "dev", "eth0", check=True)  # as a network manager does
        idle.cut(1)
        wait_for(lambda: busy.bmc.offs() or idle.bmc.offs(), "a fencing", timeout=60)
        assert not busy.bmc.offs() and "fdom.uplink" not in busy.log("fenced.log")


def test_fence_node_does_not_cross_the_fencing_of_the_peer():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', token=1000, post_join_delay=60)
    cluster = lab_cluster.make(2, conf, boot_delay=1)
    with cluster.lab as lab:
        n1, n2 = lab.nodes
        cluster.start()
        wait_for(lambda: "fences first  1" in cluster.said(n2, "fence_tool", "ls"), "n1 to be first")
        n1.kill("fenced", signal.SIGSTOP)
        lab.partition([n1], [n2])
        wait_for(lambda: "that node fences first" in cluster.said(n2, "fence_tool", "ls"), "n2 to miss n1")
        n2.run("sh", "-c", "fence_node n1 >/run/said 2>&1 &", check=True)
        wait_for(lambda: "for its turn" in n2.read("/run/said"), "fence_node to wait")
        n2.kill("fenced", signal.SIGKILL)
        wait_for(lambda: "fence n1 failed" in n2.read("/run/said"), "fence_node to give up")
        assert n2.run("fence_node", "n1", timeout=30).code == 1
        assert not n1.bmc.offs()


@LONG
def test_a_node_whose_corosync_stalled_loses():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', token=1000, post_join_delay=60)
    cluster = lab_cluster.make(2, conf, boot_delay=60)
    with cluster.lab as lab:
        n1, n2 = lab.nodes
        cluster.start()
        wait_for(lambda: "fences first  1" in cluster.said(n2, "fence_tool", "ls"), "n1 to be first")
        n1.kill("corosync", signal.SIGSTOP)
        wait_for(lambda: "that node fences first" in cluster.said(n2, "fence_tool", "ls"), "n2 to miss n1")
        lab.partition([n1], [n2])  # a node that returns with nothing running is spared
        n1.kill("corosync", signal.SIGCONT)
        wait_for(lambda: n1.bmc.offs() or n2.bmc.offs(), "a fencing", timeout=60)
        assert not n2.bmc.offs()


def test_a_drained_node_loses_and_waits_after_its_boot():
    """It comes back with an edit that was never sent, while a firewall still drops corosync's packets."""
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1" wait_for_all="0"/>', token=1000,
                                 post_join_delay=1, rm=lab_conf.script_service("w", "/etc/cluster/witness-w"))
    cluster = lab_cluster.make(2, conf, scripts=["w"], boot_delay=0)
    with cluster.lab as lab:
        n1, n2 = lab.nodes
        cluster.start()
        cluster.wait_service(W)
        n2.run("clusvcadm", "--drain", "n1", "--wait", timeout=60, check=True)
        wait_for(lambda: "fences first  2" in cluster.said(n1, "fence_tool", "ls"), "n2 to be first")
        assert [n.run("fence_tool", "fitness").code for n in (n1, n2)] == [1, 0]
        n1.write(lab_conf.CLUSTER_CONF, lab_conf.raise_version(conf), 0o640)
        # Without its mark the edit is like one made on a stopped node, which counts at a cold start.
        wait_for(lambda: n1.read("/var/lib/hawser/ccsd.unsent"), "ccsd to mark the edit")
        n1.run("rm", "/var/lib/hawser/ccsd.unsent", check=True)
        lab.switch.nft("table bridge lab {\n chain forward {\n type filter hook forward priority 0\n"
                       " udp dport 5405 drop\n }\n}\n")
        wait_for(lambda: n1.is_up() and "not fenced while n2 answers" in cluster.said(n1, "fence_tool", "ls"),
                 lambda: cluster.report(n1), timeout=60)
        lab.heal()
        cluster.wait_members()
        wait_for(lambda: n1.read(lab_conf.CLUSTER_CONF) == conf, "n1 to take the cluster's file")
        assert n1.bmc.offs() and not n2.bmc.offs() and n2.read(lab_conf.CLUSTER_CONF) == conf
        assert lab_witness.current(lab, "w") == ["n2"]
