# SPDX-License-Identifier: GPL-2.0-or-later
"""A health check, with=, instances= and clusvcadm --failback on real daemons."""
import json
import os

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clusvcadm")
SERVICES = """<service name="db" domain="routers"><script name="db" file="/etc/cluster/witness-db"/></service>
<service name="web" with="db"><script name="web" file="/etc/cluster/witness-web"/></service>"""


def test_services_leave_an_unhealthy_node_together_and_return_on_request():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm=SERVICES)
    conf = conf.replace("<rm", '<rm health_program="test ! -e /etc/cluster/sick" health_interval="2" '
                               'health_gateway="127.0.0.1"')
    cluster = lab_cluster.make(2, conf, scripts=["db", "web"], boot_delay=1)
    with cluster.lab:
        cluster.start()
        n1, n2 = cluster.lab.nodes
        cluster.wait_service("service:web")
        n2.run("clusvcadm", "--failback", "db", timeout=30, check=True)
        cluster.wait_service("service:web", owner="n1")
        n1.write("/etc/cluster/sick", "")
        cluster.wait_service("service:web", owner="n2")
        assert "fails its health check" in n2.run("clusvcadm", "--why", "db").out
        assert "does not run service:db (with=)" in n2.run("clusvcadm", "--why", "web").out
        assert "n1 fails its health check" in n2.run("clusvcadm", "-r", "db", "-m", "n1", "--dry-run").out
        os.unlink(n1.path("/etc/cluster/sick"))
        wait_for(lambda: "could run it" in n2.run("clusvcadm", "--why", "db").out, "n1 to be healthy", timeout=60)
        assert "service:web" in n2.run("clusvcadm", "--failback", "db", "--dry-run", check=True).out
        assert "is now running on n1" in n2.run("clusvcadm", "--failback", "db", timeout=30, check=True).out
        cluster.wait_service("service:web", owner="n1")


INSTANCES = """<service name="data" instances="2"><script name="data" file="/etc/cluster/witness-data"/></service>
<service name="web" domain="routers" depend="service:data">
<script name="web" file="/etc/cluster/witness-web"/></service>"""


def test_two_instances_on_three_nodes_carry_a_dependent():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(3, rm=INSTANCES), scripts=["data", "web"], boot_delay=3600)

    def running(name):
        return sorted(lab_witness.current(cluster.lab, name))

    def expect(data, web):
        wait_for(lambda: (running("data"), running("web")) == (data, web), cluster.report)

    def clusvcadm(*argv):
        return n3.run("clusvcadm", *argv, timeout=30, check=True).out

    with cluster.lab:
        n1, _, n3 = cluster.lab.nodes
        cluster.start()
        cluster.wait_service("service:web")
        clusvcadm("-d", "data")
        assert (running("data"), running("web")) == ([], [])
        ends = {name: max(r.end for r in lab_witness.runs(cluster.lab, name) if r.node == first.node)
                for first in lab_witness.runs(cluster.lab, "web")[:1] for name in ("web", "data")}
        assert ends["web"] < ends["data"]
        assert "service:data is now running on n" in clusvcadm("-e", "data")
        expect(["n1", "n2"], ["n1"])
        assert "data has 2 of 2 instances started: n1, n2; spare: n3" in n3.run("clustat").out
        assert 'instance_of="service:data" instance_node="n3" instances="2" spare="1"' in n3.run("clustat", "-x").out
        rows = json.loads(n3.run("clustat", "--json", "-s", "data", check=True).out)["services"]
        assert [row["instance"] for row in rows] == [
            {"of": "service:data", "node": node, "wanted": 2, "spare": node == "n3"} for node in ("n1", "n2", "n3")]
        assert "other nodes have enough instances" in clusvcadm("--why", "data")
        predicted = clusvcadm("-d", "data", "-m", "n1", "--dry-run")
        assert "service:data@3" in predicted and "service:web" in predicted
        clusvcadm("-R", "data", "-m", "n2")
        clusvcadm("-Z", "data")
        clusvcadm("-U", "data")
        before = [r for r in lab_witness.runs(cluster.lab, "data") if r.node == "n2"]
        n1.crash()
        expect(["n2", "n3"], ["n2"])
        assert [r for r in lab_witness.runs(cluster.lab, "data") if r.node == "n2"] == before
        lab_witness.check_never_twice(cluster.lab, "web")


STUCK = """<service name="db" on_stop_failure="fence"><script name="db" file="/etc/cluster/witness-db"/></service>"""


def test_a_failed_stop_gets_its_node_fenced_unless_the_service_is_disabled():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm=STUCK)
    cluster = lab_cluster.make(2, conf, scripts=["db"], boot_delay=3600)
    with cluster.lab:
        cluster.start()
        stuck = cluster.lab.node(cluster.wait_service("service:db").owner)
        other = next(node for node in cluster.lab.nodes if node is not stuck)
        script = stuck.read("/etc/cluster/witness-db")
        broken = script.replace("\n", '\n[ "$1" != stop ] || exit 1\n', 1)
        stuck.write("/etc/cluster/witness-db", broken, 0o755)
        assert other.run("clusvcadm", "-d", "db", timeout=30).code != 0
        wait_for(lambda: "the service was to stay stopped" in other.log("rgmanager.log"), "the reason in the log")
        stuck.write("/etc/cluster/witness-db", script, 0o755)
        other.run("clusvcadm", "-d", "db", timeout=30, check=True)
        other.run("clusvcadm", "-e", "db", "-m", stuck.name, timeout=30, check=True)
        assert not stuck.bmc.offs()
        stuck.write("/etc/cluster/witness-db", broken, 0o755)
        assert "%s is fenced" % stuck.name in other.run("clusvcadm", "-r", "db", timeout=30).err
        cluster.wait_service("service:db", owner=other.name, node=other)
        assert len(stuck.bmc.offs()) == 1 and not other.bmc.offs()
        assert stuck.bmc.offs()[0] < float(other.read("/run/witness-db"))


LONG_NAME = "postgres-cluster-of-the-accounting-department-in-the-north-wing"
RANKED = """<service name="db" demand="cpu=3" priority="1">
<script name="db" file="/etc/cluster/witness-db" __on_failure="fence"><action name="status" interval="1"/>
</script></service>
<service name="web" demand="cpu=2" priority="2"><script name="web" file="/etc/cluster/witness-web"/></service>"""
NOTES_PROXY = '#!/bin/sh\necho "$https_proxy" >>/run/proxy-%s\n'


def test_a_failed_check_gets_its_node_fenced_and_the_worse_priority_gives_way():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', rm=RANKED)
    conf = conf.replace('name="lab"', 'name="%s"' % LONG_NAME)
    conf = conf.replace("<clusternode ", '<clusternode capacity="cpu=4" ')
    conf = conf.replace("<rm", '<environment><variable name="https_proxy" value="http://proxy"/></environment><rm')
    conf = conf.replace('<device name="bmc', '<device name="note" action="status"/><device name="bmc')
    conf = conf.replace("<fencedevices>", '<fencedevices><fencedevice name="note" agent="/etc/cluster/note"/>')
    cluster = lab_cluster.make(2, conf, scripts=["db", "web"], boot_delay=3600)
    with cluster.lab:
        for node in cluster.lab.nodes:
            node.write("/etc/cluster/note", NOTES_PROXY % "fence", 0o755)
            node.write("/etc/cluster/witness-db", NOTES_PROXY % "db" + 'exec /etc/cluster/real-db "$1"\n', 0o755)
            node.write("/etc/cluster/real-db", lab_conf.WITNESS % {"name": "db"}, 0o755)
        cluster.start()
        failing = cluster.lab.node(cluster.wait_service("service:db").owner)
        other = cluster.lab.node(cluster.wait_service("service:web").owner)
        assert len(LONG_NAME) == 63 and LONG_NAME in other.run("cman_tool", "status").out
        assert "has cpu=1 free, and it needs 2" in other.run("clusvcadm", "--why", "web").out
        assert "(demand=)" in other.run("clustat", "--survival").out
        os.unlink(failing.path("/run/witness-db"))
        cluster.wait_service("service:db", owner=other.name, node=other)
        assert len(failing.bmc.offs()) == 1 and not other.bmc.offs()
        assert not os.path.exists(other.path("/run/witness-web"))
        assert set(other.read("/run/proxy-db").splitlines()) == {"http://proxy"}
        assert "http://proxy" in other.read("/run/proxy-fence")
