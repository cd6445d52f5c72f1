# SPDX-License-Identifier: GPL-2.0-or-later
"""A health check, with= and clusvcadm --failback on real daemons."""
import os

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for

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
        os.unlink(n1.path("/etc/cluster/sick"))
        wait_for(lambda: "could run it" in n2.run("clusvcadm", "--why", "db").out, "n1 to be healthy", timeout=60)
        assert "service:web" in n2.run("clusvcadm", "--failback", "db", "--dry-run", check=True).out
        assert "is now running on n1" in n2.run("clusvcadm", "--failback", "db", timeout=30, check=True).out
        cluster.wait_service("service:web", owner="n1")
