# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair under rgmanager: the fitter node gets the router, and standby processes run by themselves."""
import os
import time

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_net import INSIDE, PUBLIC

pytestmark = pytest.mark.needs("lvsd", "rgmanager")
release_tier = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")

SERVICE = """<service name="lvs" domain="routers" recovery="disable">
<track name="proxy" program="test ! -e /run/dead" interval="1"/><track name="uplink" link="eth0"/>
<lvs name="front" active_cmd="touch /run/active" inactive_cmd="rm -f /run/active">
<router nat_router="10.77.3.254 eth3:1" syncdaemon="1" syncd_iface="eth1" floating_address="10.77.0.201/24 eth0"
 fitness_program="test ! -e /run/unfit" fitness_interval="1"/>
<virtual name="web" address="10.77.0.200 eth0:1" scheduler="rr" interval="1" timeout="2" reentry="3600">
<server name="web1" address="10.77.3.11" check="http"/><server name="web2" address="10.77.3.12" backup="1"/>
</virtual></lvs></service>"""
QUIET_S = 6  # longer than a router waits before it gives way


def conf(version, rm):
    return lab_conf.cluster_conf(2, version, rm, cman='<cman two_node="1" expected_votes="1"/>', token=3000)


@pytest.fixture(name="cluster", scope="module")
def pair_that_gets_a_router():
    # With a router in the first file, corosync uses both links at once from its start.
    idle = SERVICE.replace("front", "old").replace('"lvs" domain', '"old" autostart="0" domain')
    cluster = lab_cluster.make(2, conf(1, idle + SERVICE.split("<lvs", 1)[0] + "</service>"), web=2, clients=1)
    with cluster.lab as lab:
        cluster.start()
        lab.nodes[0].write("/var/new.conf", conf(2, SERVICE))
        lab.nodes[0].run("ccs_tool", "update", "/var/new.conf", timeout=60, check=True)
        yield cluster


def roles(cluster):
    router = cluster.lab.node(cluster.wait_service().owner)
    wait_for(lambda: '"fitness"' in lvsd(router, "--status", "--json"), "rgmanager to take the reports")
    return router, [node for node in cluster.lab.nodes if node is not router][0]


def lvsd(node, *words):
    return node.run("lvsd", "--name=front", *words).out


def serves(cluster, node):
    cluster.wait_service(owner=node.name)
    wait_for(lambda: cluster.lab.clients[0].ask(lab_conf.URL, 1)[0].ok, lambda: cluster.report(node), timeout=60)
    assert "10.77.0.201/24" in node.run("ip", "addr").out


def stays(cluster, node, fault):
    wait_for(lambda: fault in lvsd(node, "--status"), lambda: node.log("lvsd.log"))
    daemon = lvsd(node, "--status").splitlines()[0]
    time.sleep(QUIET_S)
    assert lvsd(node, "--status").startswith(daemon) and cluster.wait_service().owner == node.name


def test_router_added_to_a_service_has_its_standby(cluster):
    router, _ = roles(cluster)
    wait_for(lambda: "a standby was heard" in lvsd(router, "--status"), lambda: lvsd(router, "--status"))
    assert all("web1" in answer.text for answer in cluster.lab.clients[0].ask(lab_conf.URL, 4))


def test_unfit_standby_is_a_problem_and_gets_the_router_only_when_it_is_fitter(cluster):
    def problems():
        return router.run("clustat", "--problems").out

    router, other = roles(cluster)
    other.run("touch", "/run/dead", check=True)
    wait_for(lambda: "track proxy fails" in problems(), problems, every=1)
    router.run("touch", "/run/unfit", check=True)
    wait_for(lambda: "fitness_program fails" in problems(), problems, every=1)
    assert cluster.wait_service().owner == router.name and "which is unfit for it" in problems()
    other.run("rm", "/run/dead", check=True)
    serves(cluster, other)
    assert [node.run("test", "-e", "/run/active").code for node in (router, other)] == [1, 0]
    router.run("rm", "/run/unfit", check=True)
    wait_for(lambda: " fails" not in problems(), problems, every=1)


@release_tier
def test_killed_standby_processes_return(cluster):
    _, other = roles(cluster)

    def pids():
        return set(other.run("pgrep", "-f", "lvsd --st.*front").out.split())

    wait_for(lambda: len(pids()) == 2, pids)
    before = pids()
    other.run("kill", "-KILL", *before, check=True)
    wait_for(lambda: len(pids() - before) == 2, lambda: other.log("rgmanager.log"))
    wait_for(lambda: not other.run("pgrep", "-f", "lvsd --st.*old").out, "those of the removed router to end")


@release_tier
@pytest.mark.parametrize("network", [PUBLIC, INSIDE])
def test_dead_switch_port_moves_the_router(cluster, network):
    router, other = roles(cluster)
    port = "%sr%d" % (router.name, network)
    cluster.lab.switch.nft('table bridge dead { chain forward { type filter hook forward priority 0; '
                           'iifname "%s" drop; oifname "%s" drop; }; }\n' % (port, port))
    try:
        serves(cluster, other)
        assert lab_conf.VIP not in router.run("ip", "addr").out
    finally:
        cluster.lab.switch.nft("delete table bridge dead\n")


@release_tier
def test_router_stays_unless_the_other_node_is_fitter_and_may_run_it(cluster):
    router, other = roles(cluster)
    for node in (other, router):
        node.run("touch", "/run/unfit", check=True)
    stays(cluster, router, "fitness_program fails")
    router.run("clusvcadm", "--drain", other.name, timeout=60, check=True)
    other.run("rm", "/run/unfit", check=True)
    stays(cluster, router, "fitness_program fails")
    router.run("clusvcadm", "--undrain", other.name, timeout=60, check=True)
    serves(cluster, other)
    router.run("rm", "/run/unfit", check=True)


@release_tier
def test_switch_that_takes_both_links_stops_nothing(cluster):
    router, other = roles(cluster)
    cluster.lab.switch.batch(["link set %sr%d down" % (node.name, INSIDE) for node in (router, other)])
    stays(cluster, router, "has no link")
    other.mend(INSIDE)
    serves(cluster, other)


@release_tier
def test_faulty_file_of_a_standby_is_a_problem(cluster):
    good = lab_conf.sample(lab_cluster.TOP, "lvs.cf.sample")
    router, standby = roles(cluster)
    router.write(lab_conf.LVS_CF, good)
    standby.write(lab_conf.LVS_CF, good.replace("scheduler =", "shceduler ="))
    router.write("/var/new.conf", conf(9, SERVICE.split("<router", 1)[0] + "</lvs></service>"))
    router.run("ccs_tool", "update", "--force", "/var/new.conf", timeout=60, check=True)
    wait_for(lambda: "is refused by lvsd" in router.run("clustat", "--survival").out,
             lambda: router.run("clustat", "--survival").out, every=1)
