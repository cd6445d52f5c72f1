# SPDX-License-Identifier: GPL-2.0-or-later
"""IPaddr2 passes its checks without a link, so the preflight check has to report that."""
import os
import re

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for

pytestmark = [pytest.mark.needs("clustat", "rgmanager", "libexec/hawser/hawser-preflight"),
              pytest.mark.skipif(not os.path.exists("/usr/lib/ocf/resource.d/heartbeat/IPaddr2"),
                                 reason="IPaddr2 is in the package resource-agents")]
# The agent sets up the network of "far" by itself. A script may bring up the link of what starts after it.
SERVICE = """<service name="vip">
  <ocf name="near" type="IPaddr2" ip="10.77.3.200" cidr_netmask="24"/>
  <ocf name="far" type="IPaddr2" ip="10.99.0.1" cidr_netmask="24" nic="eth3"/>
</service>
<service name="late">
  <script name="late" file="/etc/cluster/witness-late">
    <ocf name="late" type="IPaddr2" ip="10.77.3.201" cidr_netmask="24"/>
  </script>
</service>"""


def test_an_address_on_a_dead_link_is_a_problem():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm=SERVICE)
    cluster = lab_cluster.make(2, conf, scripts=["late"])
    with cluster.lab as lab:
        def problems():
            return lab.nodes[0].run("clustat", "--problems", timeout=30).out

        cluster.start()
        owner, late = (cluster.wait_service("service:" + name).owner for name in ("vip", "late"))
        for node in lab.nodes:
            wait_for(lambda: problems() == "No problems.\n", problems, timeout=60, every=0.3)
            node.cut(3)
            wait_for(lambda: "the network of 10.77.3.200 has no link" in problems(), problems, timeout=20, every=0.3)
            assert ("fault: vip runs on " if node.name == owner else "could reach vip on ") + node.name in problems()
            assert "the network of 10.99.0.1 has no link" in problems()
            assert ("10.77.3.201 has no link" in problems()) == (node.name == late)
            node.mend(3)
        wait_for(lambda: problems() == "No problems.\n", problems, timeout=60, every=0.3)
        assert cluster.wait_service("service:vip").owner == owner


def test_the_fault_follows_the_service_and_the_forecast_is_true():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm=SERVICE)
    cluster = lab_cluster.make(2, conf, scripts=["late"])
    with cluster.lab as lab:
        def unfit():
            """On a terminal clustat shows the last check. --problems would begin a new one."""
            return "fault: vip runs on" in good.run("script", "-qec", "clustat", "/dev/null", timeout=30).out

        cluster.start()
        owner = cluster.wait_service("service:vip").owner
        good, dead = sorted(lab.nodes, key=lambda node: node.name != owner)
        dead.cut(3)
        wait_for(lambda: "10.77.3.200 has no link" in good.run("clustat", "--problems", timeout=30).out, "the warning")
        forecast = good.run("clustat", "--survival", timeout=30).out
        assert "no client could reach it there" in forecast and "would fail" not in forecast
        good.run("clusvcadm", "-r", "vip", "-m", dead.name, timeout=60, check=True)
        wait_for(unfit, "the fault")
        good.run("clusvcadm", "-r", "vip", "-m", good.name, timeout=60, check=True)
        wait_for(lambda: not unfit(), "the fault to end")


def test_an_interface_that_is_down_is_judged_as_the_agent_does():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm=SERVICE)
    cluster = lab_cluster.make(2, conf, scripts=["late"])
    with cluster.lab as lab:
        def problems():
            return owner.run("clustat", "--problems", timeout=30).out

        cluster.start()
        name = cluster.wait_service("service:vip").owner
        owner, standby = sorted(lab.nodes, key=lambda node: node.name != name)
        standby.run("ip", "link", "set", "eth3", "down", check=True)
        wait_for(lambda: "%s could not run vip" % standby.name in problems(), problems)
        assert "10.77.3.200 has its interface down" in problems() and "10.99.0.1" not in problems()
        owner.run("ip", "link", "set", "eth3", "down", check=True)
        wait_for(lambda: "fault: vip" in problems(), problems)


def test_a_dead_link_hides_no_failing_start_in_a_dry_run():
    service = """<service name="web"><ocf name="near" type="IPaddr2" ip="10.77.3.200" cidr_netmask="24">
      <script name="web" file="/etc/cluster/witness-web"/></ocf></service>"""
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm=service)
    cluster = lab_cluster.make(2, conf, scripts=["web"])
    with cluster.lab as lab:
        def warning():
            return owner.run("clusvcadm", "-r", "web", "-m", standby.name, "--force", "--dry-run", timeout=30).err

        cluster.start()
        name = cluster.wait_service("service:web").owner
        owner, standby = sorted(lab.nodes, key=lambda node: node.name != name)
        standby.cut(3)
        wait_for(lambda: "out of its clients' reach" in warning(), warning, timeout=60, every=0.3)
        standby.run("mv", "/etc/cluster/witness-web", "/var/lib/", check=True)
        wait_for(lambda: "would fail to start on " + standby.name in warning(), warning, timeout=60, every=0.3)


def pair_with(addresses):
    """A service for each name, whose IPaddr2 has these attributes."""
    rm = "".join(f'<service name="{name}" autostart="0"><ocf name="{name}" type="IPaddr2" {attrs}/></service>'
                 for name, attrs in addresses.items())
    return lab_cluster.make(2, lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm=rm))


def start_on_n1(cluster, names):
    cluster.start()
    for number, node in enumerate(cluster.lab.nodes, 1):
        node.run("ip", "address", "add", f"fd00:3::{number}/64", "dev", "eth3", "nodad", check=True)
    for name in names:
        cluster.wait_service("service:" + name, state="disabled")
        cluster.lab.nodes[0].run("clusvcadm", "-e", name, "-m", "n1", timeout=60, check=True)


def test_each_form_of_nic_is_checked_on_the_standby():
    addresses = {"bare": 'ip="10.77.3.201" nic="eth3"', "label": 'ip="10.77.3.202" nic="eth3:1" cidr_netmask="24"'}
    cluster = pair_with(addresses)
    with cluster.lab as lab:
        def problems():
            return n1.run("clustat", "--problems", timeout=30).out

        n1, n2 = lab.nodes
        start_on_n1(cluster, addresses)
        n2.cut(3)
        wait_for(lambda: "10.77.3.202 has no link" in problems(), problems)
        n2.mend(3)
        n2.run("ip", "link", "set", "eth3", "down", check=True)
        wait_for(lambda: "10.77.3.201 has its interface down" in problems(), problems)
        assert "10.77.3.202" not in problems()


def test_a_stop_removes_the_address_from_an_interface_that_is_down():
    addresses = {"mask": 'ip="10.77.3.200" cidr_netmask="24"', "nic": 'ip="10.77.3.201" nic="eth3"',
                 "host": 'ip="10.77.3.202" cidr_netmask="255.255.255.255"', "six": 'ip="fd00:3::200"'}
    cluster = pair_with(addresses)
    with cluster.lab as lab:
        def on(node, device):
            return re.findall(r"inet6? ((?:10|fd00)\S+)", node.run("ip", "address", "show", device, check=True).out)

        n1, n2 = lab.nodes
        start_on_n1(cluster, addresses)
        n1.run("ip", "address", "add", "10.77.3.202/32", "dev", "lo", check=True)
        n1.run("sysctl", "net.ipv4.conf.eth3.promote_secondaries=1", "net.ipv6.conf.eth3.keep_addr_on_down=1",
               check=True)
        # A reload of the network makes a floating address the primary one.
        for verb in ("delete", "add"):
            n1.run("ip", "address", verb, "10.77.3.1/24", "dev", "eth3", check=True)
        n1.run("ip", "link", "set", "eth3", "down", check=True)
        wait_for(lambda: len(on(n2, "eth3")) == 6, "the addresses on n2", timeout=90)
        assert on(n1, "eth3") == ["10.77.3.1/24", "fd00:3::1/64"]
        assert "10.77.3.202/32" in on(n1, "lo")


def test_the_advice_of_a_drain_brings_a_service_back_from_a_dead_link():
    cluster = pair_with({"vip": 'ip="10.77.3.200"'})
    with cluster.lab as lab:
        n1, n2 = lab.nodes
        start_on_n1(cluster, ["vip"])
        n2.cut(3)
        wait_for(lambda: "has no link" in n1.run("clustat", "--problems", timeout=30).out, "the warning")
        advice = n1.run("clusvcadm", "--drain", "n1", "--wait", timeout=60).err
        assert cluster.wait_service("service:vip").owner == "n2"
        for command in re.findall(r'"(clusvcadm [^"]*)"', advice):
            n1.run(*command.replace("SERVICE", "vip").split(), timeout=60, check=True)
        assert cluster.wait_service("service:vip").owner == "n1"


def test_a_dead_link_hides_no_failing_start_in_the_forecast():
    service = """<service name="web" domain="routers"><ocf name="near" type="IPaddr2" ip="10.77.3.200">
      <script name="web" file="/etc/cluster/witness-web"/></ocf></service>"""
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(3, rm=service), scripts=["web"])
    with cluster.lab as lab:
        def forecast():
            return n1.run("clustat", "--survival", timeout=30).out

        n1, n2, n3 = lab.nodes
        cluster.start()
        if cluster.wait_service("service:web").owner != "n1":
            n1.run("clusvcadm", "-r", "web", "-m", "n1", timeout=60, check=True)
        n2.run("mv", "/etc/cluster/witness-web", "/var/lib/", check=True)
        n3.cut(3)
        wait_for(lambda: re.search("its start would fail on n2: .*; no client could reach it on n3: ", forecast()),
                 forecast)
