# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair with corosync-qnetd as its third vote survives the loss of each of the three machines."""
import json
import os
import re
import time

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for
from hawserlab.lab_qnetd import QDEVICE, start_qnetd

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager")
W = "service:w"
LONG = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")), reason="release tier: HAWSER_VM_ROUNDS=1")
TWO_NODE = '<cman two_node="1" expected_votes="1"/>'


def wait_status(cluster, *lines):
    for node in cluster.lab.nodes:
        wait_for(lambda n=node: all(line in cluster.said(n, "cman_tool", "status") for line in lines),
                 "%s on %s" % (lines, node.name), timeout=60)


def update(cluster, old, new):
    n1 = cluster.lab.nodes[0]
    n1.write("/tmp/new.conf", lab_conf.raise_version(n1.read(lab_conf.CLUSTER_CONF)).replace(old, new))
    n1.run("ccs_tool", "update", "/tmp/new.conf", timeout=60, check=True)


@pytest.fixture(name="cluster", scope="module")
def pair_that_gets_a_third_vote():
    conf = lab_conf.cluster_conf(2, cman=TWO_NODE, post_join_delay=60,
                                 rm=lab_conf.script_service("w", "/etc/cluster/witness-w"))
    cluster = lab_cluster.make(2, conf, scripts=["w"], boot_delay=1)
    with cluster.lab:
        cluster.qnetd = start_qnetd(cluster.lab)
        cluster.start()
        update(cluster, TWO_NODE, QDEVICE)
        wait_status(cluster, "qnetd on 10.77.2.101 (ffsplit), voting", "Expected votes: 3", "Total votes: 3")
        yield cluster


def test_the_loss_of_qnetd_stops_nothing(cluster):
    owner, when = cluster.owner(W), time.time()
    cluster.qnetd.kill()
    cluster.qnetd.wait()
    wait_status(cluster, "not voting", "Total votes: 2")
    assert "Quorum Device: qnetd on 10.77.2.101, not voting" in cluster.said(owner, "clustat")
    cluster.wait_service(W, owner=owner.name)
    cluster.qnetd = start_qnetd(cluster.lab)
    wait_status(cluster, "Total votes: 3")
    assert json.loads(cluster.said(owner, "clustat", "--json"))["quorum_device"]["voting"]
    assert not any(node.bmc.offs(when) for node in cluster.lab.nodes)


def test_corosync_qdevice_is_started_again(cluster):
    n1 = cluster.lab.nodes[0]
    before = n1.pids_of("corosync-qdevice")
    n1.kill("corosync-qdevice")
    wait_for(lambda: set(n1.pids_of("corosync-qdevice")) - set(before), "a new corosync-qdevice")
    assert "ev=cman.qdevice" in n1.log("cmand.log")
    wait_status(cluster, "Total votes: 3")


@pytest.mark.parametrize("number", [1, pytest.param(2, marks=LONG)])
def test_the_loss_of_a_node(cluster, number):
    victim, other = cluster.lab.nodes[number - 1], cluster.lab.nodes[2 - number]
    other.run("clusvcadm", "-r", "w", "-m", victim.name, timeout=30)
    cluster.wait_service(W, owner=victim.name)
    victim.crash()
    cluster.wait_service(W, owner=other.name, node=other)
    cluster.recover([W])
    wait_status(cluster, "Total votes: 3")


@pytest.mark.parametrize("drained", [pytest.param(False, marks=LONG), True])
def test_one_side_of_a_split_fences(cluster, drained):
    """The tie breaker chooses n1, unless that is drained."""
    n1, n2 = cluster.lab.nodes
    winner, loser = (n2, n1) if drained else (n1, n2)
    if drained:
        n2.run("clusvcadm", "--drain", "n1", "--wait", timeout=60, check=True)
    wait_for(lambda: [n.run("fence_tool", "fitness").code for n in (n1, n2)] == [drained, 0], "the nodes' fitness",
             timeout=60, every=0.5)
    when = time.time()
    cluster.lab.partition([n1], [n2])
    wait_for(lambda: loser.bmc.offs(when), loser.name + " to be fenced", timeout=60)
    cluster.wait_service(W, owner=winner.name, node=winner)
    cluster.lab.heal()
    cluster.recover([W])
    wait_status(cluster, "Total votes: 3")
    if drained:
        n2.run("clusvcadm", "--undrain", "n1", timeout=60, check=True)
    assert not winner.bmc.offs(when)
    lab_witness.check_never_twice(cluster.lab, "w")


def test_a_booting_node_leaves_the_vote_with_an_unfit_one(cluster):
    """The tie breaker favours n1 too. A new corosync-qdevice runs its heuristic when fenced is surely up."""
    n1, n2 = cluster.lab.nodes
    n2.run("clusvcadm", "--drain", "n2", "--wait", timeout=60, check=True)
    logged = len(n2.log("rgmanager.log"))
    n1.crash()
    cluster.lab.partition([n1], [n2])
    wait_for(lambda: n1.is_up() and n1.run("fence_tool", "fitness").out, "fenced on the rebooted n1", timeout=90)
    before = wait_for(lambda: n1.pids_of("corosync-qdevice"), "corosync-qdevice")
    n1.kill("corosync-qdevice")
    wait_for(lambda: set(n1.pids_of("corosync-qdevice")) - set(before), "a new corosync-qdevice")
    vote = wait_for(lambda: re.search(r"Poll timer running:\s*Yes.*", n1.run("corosync-qdevice-tool", "-sv").out),
                    "the answer of corosync-qnetd", timeout=60)
    assert "cast vote" not in vote[0]
    cluster.lab.heal()
    wait_status(cluster, "Total votes: 3")
    n2.run("clusvcadm", "--undrain", "n2", timeout=60, check=True)
    cluster.recover([W])
    assert "-> inquorate" not in n2.log("rgmanager.log")[logged:]


def test_the_device_is_removed(cluster):
    update(cluster, QDEVICE, TWO_NODE)
    wait_status(cluster, "2node")
    for node in cluster.lab.nodes:
        wait_for(lambda n=node: not n.pids_of("corosync-qdevice"), "corosync-qdevice to end")
        assert "Quorum device" not in cluster.said(node, "cman_tool", "status")


def test_the_device_is_removed_while_a_node_is_away(cluster):
    n1, n2 = cluster.lab.nodes
    update(cluster, TWO_NODE, QDEVICE)
    wait_status(cluster, "Expected votes: 3", "Total votes: 3")
    lab_cluster.leave(n2)
    n2.power_off()
    wait_for(lambda: "Total votes: 2" in cluster.said(n1, "cman_tool", "status"), "the vote for n1", timeout=60)
    cluster.wait_service(W)
    logged = len(n1.log("rgmanager.log"))
    update(cluster, QDEVICE, TWO_NODE)
    wait_for(lambda: not n1.pids_of("corosync-qdevice"), "corosync-qdevice to end")
    assert "Quorum: 1  \n" in cluster.said(n1, "cman_tool", "status")
    assert "-> inquorate" not in n1.log("rgmanager.log")[logged:]
