# SPDX-License-Identifier: GPL-2.0-or-later
"""A router's lvs.cf and a service name one address. The one that had it first goes on, and the tools name the other."""
import re

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_agents import sh

LVS_CF = "/etc/sysconfig/ha/lvs.cf"
OTHER = "10.77.0.210"
VIRTUAL = """virtual %s {
    active = 1
    address = %s eth0:%d
    port = 80
    scheduler = rr
    server w {
        address = 10.77.3.11
        active = 1
    }
}
"""
ROUTER = "network = nat\nnat_router = 10.77.3.254 eth3:1\n" + VIRTUAL % ("web", lab_conf.VIP, 1)


@pytest.fixture(name="cluster")
def pair_with_a_router():
    conf = lab_conf.cluster_conf(2, rm=lab_conf.LVS_SERVICE, cman='<cman two_node="1" expected_votes="1"/>', token=3000,
                                 post_join_delay=60)
    cluster = lab_cluster.make(2, conf, web=1, boot_delay=600)
    with cluster.lab:
        for node in cluster.lab.nodes:
            node.write(LVS_CF, ROUTER)
        cluster.start(timeout=100)
        cluster.wait_service()
        yield cluster


def put(node, address, more=""):
    node.write("/var/s.xml", '<service name="s" %s><ip address="%s" sleeptime="0"/></service>' % (more, address))
    return node.run("ccs_tool", "put", "--wait", "/var/s.xml", timeout=120)


def said(node, *argv):
    return " ".join(node.run(*argv, timeout=60).out.replace("service:", "").split())


def test_a_service_does_not_get_the_address_of_a_router(cluster):
    router = cluster.lab.node(cluster.wait_service().owner)
    standby = next(node for node in cluster.lab.nodes if node is not router)
    assert put(router, lab_conf.VIP).code != 0
    assert "also belongs to the router of lvs" in said(router, "clustat", "--survival")

    sh(router, "ccs_tool maintenance on")
    sh(router, "ccs_tool maintenance off")
    router.crash()
    wait_for(lambda: lab_conf.VIP in said(standby, "ip", "-o", "address"), "the router's failover", 60)
    assert "also belongs to the router of lvs" in said(standby, "clusvcadm", "--why", "s")
    assert "service:s: start begins" not in standby.log("rgmanager.log")


@pytest.mark.parametrize("spelling", [OTHER, "shop.example"])
def test_a_router_does_not_get_the_address_of_a_service(cluster, spelling):
    n1 = cluster.lab.nodes[0]
    assert put(n1, OTHER).code == 0
    for node in cluster.lab.nodes:
        sh(node, "echo %s shop.example >>/etc/hosts" % OTHER)
        node.write(LVS_CF, ROUTER + VIRTUAL % ("more", spelling, 2))
    assert "also has the address %s of s" % OTHER in said(n1, "clustat", "--survival")
    sh(n1, "clusvcadm -R s")


def test_a_reload_does_not_take_the_address_of_a_service_on_its_node(cluster):
    router = cluster.lab.node(cluster.wait_service().owner)
    assert put(router, OTHER, 'with="lvs" with_mode="soft"').code == 0
    cluster.wait_service("service:s", owner=router.name)
    for node in cluster.lab.nodes:
        node.write(LVS_CF, ROUTER + VIRTUAL % ("more", OTHER, 2))
    refused = router.run("lvsd", "--name=lvs", "--reload")
    assert refused.code == 1 and OTHER + " belongs to service:s" in refused.err

    assert put(router, OTHER, 'with="lvs"').code == 0
    sh(router, "lvsd --name=lvs --reload")


@pytest.mark.parametrize("beside", [True, False])
def test_a_router_serves_on_when_an_update_gives_it_the_address_of_a_service(cluster, beside):
    router = cluster.lab.node(cluster.wait_service().owner)
    holder = next(node for node in cluster.lab.nodes if (node is router) == beside)
    assert put(router, OTHER).code == 0
    if cluster.wait_service("service:s").owner != holder.name:
        sh(router, "clusvcadm -r s -m " + holder.name)
    inline = " ; ".join((ROUTER + VIRTUAL % ("more", OTHER, 2)).splitlines()).replace("{ ;", "{")
    router.write("/var/lvs.xml", re.sub(r"<lvs [^>]*>", '<lvs name="lvs" config="%s"/>' % inline, lab_conf.LVS_SERVICE))
    router.run("ccs_tool", "put", "/var/lvs.xml", timeout=120)
    wait_for(lambda: "validate-all of lvs:lvs returned 6" in said(router, "clusvcadm", "--why", "lvs"), "the refusal")
    assert lab_conf.VIP in said(router, "ip", "-o", "address")
    assert "service:lvs: started ->" not in router.log("rgmanager.log")


def test_a_router_is_validated_behind_a_new_address(cluster):
    router = cluster.lab.node(cluster.wait_service().owner)
    changed = '<ip address="%s" sleeptime="0"/><lvs name="lvs" file="/var/missing.cf"/>' % OTHER
    router.write("/var/lvs.xml", re.sub(r"<lvs [^>]*>", changed, lab_conf.LVS_SERVICE))
    router.run("ccs_tool", "put", "/var/lvs.xml", timeout=120)
    wait_for(lambda: "validate-all of lvs:lvs returned 6" in said(router, "clusvcadm", "--why", "lvs"), "the refusal")
    assert lab_conf.VIP in said(router, "ip", "-o", "address")
