# SPDX-License-Identifier: GPL-2.0-or-later
"""Agents of resource-agents poll without end for a server that has exited. Their start fails all the same."""
import os

import pytest
from hawserlab import lab_cluster, lab_conf, lab_postgres, wait_for
from hawserlab.lab_agents import sh

pytestmark = [pytest.mark.needs("rgmanager"),
              pytest.mark.skipif(not lab_postgres.VERSION or not os.path.exists("/usr/sbin/apache2"),
                                 reason="needs the packages postgresql and apache2")]

RESOURCES = {
    "db": '<ocf name="db" type="pgsql" pgdata="%s" config="%s" socketdir="/var/run/postgresql" pgctl="%s/pg_ctl" '
          'psql="%s/psql" logfile="/var/db.log" monitor_sql="TABLE ready" pgdb="postgres"/>'
          % (lab_postgres.DATA, lab_postgres.CONFIG, lab_postgres.BIN, lab_postgres.BIN),
    "web": '<ocf name="web" type="apache" configfile="/etc/web.conf" httpd="/usr/sbin/apache2"/>'}


@pytest.fixture(name="cluster", scope="module")
def one_node():
    rm = "".join('<service name="%s" autostart="0">%s</service>' % pair for pair in RESOURCES.items())
    cluster = lab_cluster.make(1, lab_conf.cluster_conf(1, rm=rm, token=10000))
    with cluster.lab:
        cluster.start()
        node = cluster.lab.nodes[0]
        lab_postgres.create(node)
        node.write("/etc/web.conf", "PidFile /run/web.pid\nListen 80\n")
        cluster.wait_service("service:web", state="disabled")
        yield cluster


@pytest.mark.parametrize("name", RESOURCES)
def test_start_fails_when_the_server_has_exited(cluster, name):
    node = cluster.lab.nodes[0]
    sh(node, "echo 'no_such_setting = 1' >>" + lab_postgres.CONFIG)
    try:
        done = node.run("clusvcadm", "-e", name, timeout=100)
        assert done.code != 0
        why = " ".join(node.run("clusvcadm", "--why", name).out.split())
        assert "its server has exited during the start" in why
        assert name != "web" or "No MPM loaded" in why
    finally:
        sh(node, "sed -i /no_such_setting/d %s" % lab_postgres.CONFIG)
    sh(node, "clusvcadm -d " + name)


def test_a_server_that_lives_may_take_its_time(cluster):
    node = cluster.lab.nodes[0]
    sh(node, "clusvcadm -e db >/dev/null 2>&1 &")
    wait_for(lambda: node.run("cat", "/var/db.log").out.count('"ready" does not exist') >= 8, "eight polls", 90)
    sh(node, "runuser -u postgres -- psql -c 'CREATE TABLE ready ()'")
    cluster.wait_service("service:db", owner="n1")
    assert sh(node, "grep -c 'ready to accept connections' /var/db.log").strip() == "1"
