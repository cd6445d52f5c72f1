# SPDX-License-Identifier: GPL-2.0-or-later
"""A lost address or link is noticed by the kernel's notification: the regular check is a day away."""
import os

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_net import INSIDE, address

pytestmark = pytest.mark.needs("rgmanager", "clustat")
TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
FLOATING = address(INSIDE, 210) + "/24"
SERVICE = """<service name="a" recovery="restart">
<ip address="%s" sleeptime="0" link_grace="1">
<action name="status" depth="*" interval="86400"/></ip></service>""" % FLOATING


def test_address_comes_back_leaves_a_dead_link_and_returns_with_a_link():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(rm=SERVICE))
    with cluster.lab as lab:
        cluster.start()
        owner = lab.node(cluster.wait_service("service:a").owner)
        owner.run("ip", "addr", "del", FLOATING, "dev", "eth%d" % INSIDE, check=True)
        wait_for(lambda: FLOATING in owner.run("ip", "addr").out, lambda: cluster.report(owner), timeout=30)
        cluster.wait_service("service:a", owner=owner.name)
        assert "recoverable" not in owner.log("rgmanager.log")
        owner.cut(INSIDE)
        cluster.wait_service("service:a", away_from=owner.name)
        for node in lab.nodes:
            node.cut(INSIDE)
        wait_for(lambda: "could be started nowhere" in owner.run("clustat").out, lambda: cluster.report(owner),
                 timeout=60)
        owner.mend(INSIDE)
        cluster.wait_service("service:a", owner=owner.name)


@pytest.mark.needs("lvsd")
def test_router_stays_while_all_nodes_have_lost_the_link():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(), lab_conf.sample(TOP, "lvs.cf.sample"), web=3, clients=1)
    with cluster.lab as lab:
        cluster.start()
        owner = lab.node(cluster.wait_service().owner)
        wait_for(lambda: '"fitness"' in owner.run("lvsd", "--status", "--json").out, "another node's fitness")
        for node in sorted(lab.nodes, key=lambda node: node is owner):
            node.cut(INSIDE)
        wait_for(lambda: "this node is unfit" in owner.run("lvsd", "--status").out, lambda: cluster.report(owner))
        assert owner.run("lvsd", "--check").code == 0 and cluster.wait_service().owner == owner.name
        other = [node for node in lab.nodes if node is not owner][-1]
        other.mend(INSIDE)
        cluster.wait_service(owner=other.name)
        wait_for(lambda: lab.clients[0].ask(lab_conf.URL, 1)[0].ok, lambda: cluster.report(owner), timeout=60)


@pytest.mark.needs("lvsd")
def test_first_router_of_a_running_cluster_asks_for_active_links():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(rm=""), lab_conf.sample(TOP, "lvs.cf.sample"), web=3, clients=1)
    with cluster.lab as lab:
        cluster.start()
        n1 = lab.nodes[0]
        n1.write("/var/new.conf", lab_conf.cluster_conf(version=2))
        n1.run("ccs_tool", "update", "/var/new.conf", timeout=60, check=True)
        wait_for(lambda: lab.clients[0].ask(lab_conf.URL, 1)[0].ok, lambda: cluster.report(n1), timeout=60)
        wait_for(lambda: "totem.link_mode: not set -> active: a node takes it over when it starts"
                 in n1.run("cman_tool", "status", "--json").out, lambda: cluster.report(n1), timeout=60)
