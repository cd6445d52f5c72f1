# SPDX-License-Identifier: GPL-2.0-or-later
"""fence_node against the missing node of a pair, which boots just then."""
import pytest
from hawserlab import lab_cluster, lab_conf, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager")
W = "service:w"
FAILS = """#!/bin/sh
grep -q action=off || exit 1
touch /run/tried
until [ -e /run/give-up ]; do sleep 0.1; done
exit 1
"""
# The test switches the power, and gives the result.
SLOW = """#!/bin/sh
grep -q action=off || exit 0
echo off >>/run/switched
until [ -s /run/result ]; do sleep 0.1; done
exit $(cat /run/result)
"""


@pytest.fixture(name="cluster")
def peer_boots_during_its_fencing():
    devices = {name: '<fencedevice name="%s" agent="/etc/cluster/%s" ipaddr="%s" port="2"/>' % (name, agent, name)
               for name, agent in (("dead", "fence_wti"), ("pdu", "fence_apc"))}
    conf = lab_conf.cluster_conf(2, methods={2: ["dead", "pdu"]}, devices=devices, post_join_delay=600,
                                 cman='<cman two_node="1" expected_votes="1"/>',
                                 rm=lab_conf.script_service("w", "/etc/cluster/witness-w"))
    cluster = lab_cluster.make(2, conf, scripts=["w"])
    with cluster.lab as lab:
        n1, n2 = lab.nodes
        for node in lab.nodes:
            node.write("/etc/cluster/fence_apc", SLOW, 0o755)
            node.write("/etc/cluster/fence_wti", FAILS, 0o755)
        lab.boot(n1)
        wait_for(lambda: cluster.fence_ls(n1).get("victim count") == "1", "n1 to wait for n2")
        n1.run("sh", "-c", "(fence_node n2; echo $? >/run/ended) >/dev/null 2>&1 &", check=True)
        wait_for(lambda: n1.run("test", "-e", "/run/tried").code == 0, "the first method")
        lab.boot(n2)
        wait_for(lambda: cluster.fence_ls(n1).get("victim count") == "0", "n2's return")
        n1.run("touch", "/run/give-up", check=True)
        wait_for(lambda: n1.run("test", "-e", "/run/switched").code == 0, "the second method")
        done = n2.run("fence_tool", "join", "-w", "1", timeout=60)
        assert done.code == 3 and "fence_node runs against this node" in done.err, done
        assert cluster.fence_ls(n1)["members"] == "1"
        yield cluster


def test_it_joins_after_a_failed_fencing(cluster):
    cluster.lab.nodes[0].run("sh", "-c", "echo 1 >/run/result", check=True)
    cluster.wait_members()
    cluster.wait_service(W)


def test_it_is_not_fenced_a_second_time(cluster):
    n1, n2 = cluster.lab.nodes
    n2.crash()
    n1.run("sh", "-c", "echo 0 >/run/result", check=True)
    cluster.wait_service(W, owner="n1", node=n1)
    wait_for(lambda: n1.run("cat", "/run/ended").out == "0\n", "fence_node to succeed")
    wait_for(lambda: "n2" not in n1.run("corosync-quorumtool", "-l").out, "n2's loss")
    assert n1.run("cat", "/run/switched").out == "off\n" and cluster.fence_ls(n1)["victim count"] == "0"
    assert "fenced outside of the domain" in n1.log("fenced.log")
