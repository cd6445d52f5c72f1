# SPDX-License-Identifier: GPL-2.0-or-later
"""A change of corosync's key loses no member, whichever packets are lost."""
import json
import os

import pytest
from hawserlab import lab_ccsd, lab_cluster, lab_conf, lab_release, wait_for
from hawserlab.lab_state import read_file

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "cmand", "ccs_tool")
LONG = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
# Times with which the loss alone breaks neither a link nor the ring.
TOTEM = ('<totem token="6000" token_retransmits_before_loss_const="120"><interface ringnumber="0" '
         'knet_ping_interval="200" knet_ping_timeout="6000" knet_pong_count="1"/></totem>')


def conf(count, version):
    nodes = "".join('<clusternode name="n%d" nodeid="%d"/>' % (k, k) for k in range(1, count + 1))
    return ('<cluster name="lab" config_version="%d"><cman keyfile="/etc/cluster/keys/%d.key"%s/>%s'
            '<clusternodes>%s</clusternodes></cluster>\n'
            % (version, version, ' two_node="1" expected_votes="1"' if count == 2 else "", TOTEM, nodes))


def status(node):
    return json.loads(node.run("cman_tool", "status", "--json", timeout=30).out or "{}")


def wait_applied(nodes, version):
    wanted = {"nodes": len(nodes), "config_state": "applied", "config_version": version}
    for node in nodes:
        wait_for(lambda node=node: wanted.items() <= status(node).items(), lambda node=node: str(status(node)),
                 timeout=40, every=0.1)


def put_key(nodes, version):
    key = os.urandom(256)
    for node in nodes:
        node.write("/etc/cluster/keys/%d.key" % version, key, 0o600)


@pytest.mark.parametrize("count, percent, changes", [
    (3, 25, 3), pytest.param(2, 10, 30, marks=LONG), pytest.param(3, 10, 30, marks=LONG)])
def test_the_ring_stays_while_packets_are_lost(count, percent, changes):
    with lab_ccsd.make(count) as lab:
        nodes, last = lab.nodes, lab.nodes[-1]
        lab_cluster.Cluster(lab, conf(count, 1))
        put_key(nodes, 1)
        lab.boot()
        wait_applied(nodes, 1)
        rings = [status(node)["ring"] for node in nodes]
        lab.switch.lose(percent)
        assert " 0% packet loss" not in last.run("ping", "-qc", "100", "-i", "0.002", "-W", "0.1", "n1").out
        for version in range(2, 2 + changes):
            put_key(nodes, version)
            sender = nodes[version % count]
            sender.write("/etc/cluster/new.conf", conf(count, version))
            sender.run("ccs_tool", "update", "/etc/cluster/new.conf", timeout=40, check=True)
            wait_applied(nodes, version)
            assert [status(node)["ring"] for node in nodes] == rings, "version %d" % version
        lab.heal()

        # The others use the new key: a corosync that knows no other one is heard.
        last.run("cman_tool", "leave", "force", "-w", timeout=30, check=True)
        last.run("cman_tool", "join", "-w", timeout=60, check=True)
        wait_applied(nodes, version)
        assert "%d.key" % version in last.read(lab_conf.CLUSTER_CONF)

        # They have dropped the key before it: that one's packets are rejected.
        last.run("cman_tool", "leave", "force", "-w", timeout=30, check=True)
        seen = nodes[0].log("corosync.log").count("Unable to decrypt")
        last.run("cman_tool", "join", "-k", "/etc/cluster/keys/%d.key" % (version - 1), timeout=60, check=True)
        wait_for(lambda: nodes[0].log("corosync.log").count("Unable to decrypt") > seen, "a rejected packet")


@LONG
@pytest.mark.skipif(not lab_release.is_in_history("d35b0212"), reason="the git history lacks that release")
def test_beside_an_earlier_release_nobody_waits():
    """Its corosync drops the old key at once, so the others must switch at once."""
    stage = lab_release.stage_of("d35b0212")
    with lab_ccsd.make(3) as lab:
        nodes, old = lab.nodes, lab.nodes[-1]
        lab_cluster.Cluster(lab, conf(3, 1))
        for version in (1, 2):
            put_key(nodes, version)
        lab.boot()
        wait_applied(nodes, 1)
        old.run("cman_tool", "leave", "-w", timeout=30, check=True)
        old.run(stage + "/sbin/cman_tool", "join", "-w", timeout=60, check=True)
        wait_applied(nodes, 1)
        assert "cman_keyslots" not in read_file("/proc/%d/maps" % old.pids_of("corosync")[0])
        rings = [status(node)["ring"] for node in nodes]
        old.write("/etc/cluster/new.conf", conf(3, 2))
        old.run("ccs_tool", "update", "/etc/cluster/new.conf", timeout=40, check=True)
        wait_applied(nodes, 2)
        assert [status(node)["ring"] for node in nodes] == rings
