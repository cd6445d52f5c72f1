# SPDX-License-Identifier: GPL-2.0-or-later
"""A lost address or link is noticed by the kernel's notification: the regular check is a day away."""
import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_net import INSIDE, address

pytestmark = pytest.mark.needs("rgmanager", "clustat")
FLOATING = address(INSIDE, 210) + "/24"
SERVICE = """<service name="a" recovery="restart">
<ip address="%s" sleeptime="0"><action name="status" depth="*" interval="86400"/></ip></service>""" % FLOATING


def test_address_comes_back_leaves_a_dead_link_and_returns_with_a_link():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(rm=SERVICE))
    with cluster.lab as lab:
        cluster.start()
        owner = lab.node(cluster.wait_service("service:a").owner)
        owner.run("ip", "addr", "del", FLOATING, "dev", "eth%d" % INSIDE, check=True)
        wait_for(lambda: FLOATING in owner.run("ip", "addr").out, lambda: cluster.report(owner), timeout=30)
        cluster.wait_service("service:a", owner=owner.name)
        owner.cut(INSIDE)
        cluster.wait_service("service:a", away_from=owner.name)
        for node in lab.nodes:
            node.cut(INSIDE)
        wait_for(lambda: "could be started nowhere" in owner.run("clustat").out, lambda: cluster.report(owner),
                 timeout=60)
        owner.mend(INSIDE)
        cluster.wait_service("service:a", owner=owner.name)
