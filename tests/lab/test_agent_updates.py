# SPDX-License-Identifier: GPL-2.0-or-later
"""Updates of a running database under rgmanager: a mistyped device, and another name for its type."""
import os
import pathlib
import tempfile

import pytest
from hawserlab import lab_cluster, lab_conf, lab_disk, wait_for
from hawserlab.lab_agents import sh

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clusvcadm")
LABEL = "t%d-db" % os.getpid()
SERVICE = """<service name="db"><fs name="f" device="LABEL=%s" mountpoint="/run/db"/>
<%s name="db" config_file="/run/db/data/postgresql.conf"/></service>"""


def conf(version, label=LABEL, element="postgres-8"):
    return lab_conf.cluster_conf(1, version, SERVICE % (label, element), token=10000)


@pytest.fixture(name="cluster")
def database_runs():
    with tempfile.TemporaryDirectory() as folder:
        content = pathlib.Path(folder, "disk")
        content.mkdir()
        content.parent.chmod(0o755)
        lab_disk.make_postgres(str(content))
        cluster = lab_cluster.make(1, conf(1))
        with lab_disk.disk(str(content), LABEL), cluster.lab:
            cluster.start()
            cluster.wait_service("service:db")
            yield cluster


def test_typo_stops_nothing_and_a_new_type_name_restarts_once(cluster):
    node = cluster.lab.nodes[0]

    def update(text):
        node.write("/run/new.conf", text)
        sh(node, "ccs_tool update /run/new.conf")

    def servers():
        return node.run("pgrep", "-f", "^/usr/lib/postgresql/.* -D /run/db").out.split()

    first, = servers()
    update(conf(2, label=LABEL + "x"))
    wait_for(lambda: "does not exist on this node" in node.run("clustat").out, "the refusal")
    assert servers() == [first]

    update(conf(3, element="postgresql"))
    wait_for(lambda: "ev=rg.reconfigured" in node.log("rgmanager.log"), "the restart")
    second, = servers()
    assert second != first and "/hawser-resources/postgresql:db" in sh(node, "cat /proc/%s/cgroup" % second)
    assert sh(node, "ls /run/hawser-resources | grep postgres") == "postgresql-db"
