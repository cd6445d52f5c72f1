# SPDX-License-Identifier: GPL-2.0-or-later
"""Updates under rgmanager: a mistyped device, another name for a type, and a setting for a stop that has failed."""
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


def test_force_unmount_counts_for_a_failed_stop_and_a_new_ocf_has_its_plain_name():
    service = ('<service name="s" autostart="0"><bind-mount name="b" source="/etc" mountpoint="/run/b">'
               '<action name="stop" timeout="4"/></bind-mount><ocf name="old" type="Dummy"/></service>')
    cluster = lab_cluster.make(1, lab_conf.cluster_conf(1, 1, service, token=10000))
    with cluster.lab:
        node = cluster.lab.nodes[0]
        cluster.start()
        sh(node, "mkdir -p /run/resource-agents")
        wait_for(lambda: node.run("clusvcadm", "-e", "s", timeout=60).code == 0, "the start", timeout=90)
        sh(node, "cd /run/b; sleep 600 >/dev/null 2>&1 &")
        assert node.run("clusvcadm", "-d", "s", timeout=90).code
        sh(node, "ccs_tool set service:s bind-mount:b force_unmount=True || :")
        sh(node, "clusvcadm -d s; ccs_tool set service:s ocf:new type=Dummy; clusvcadm -e s")
        assert sh(node, "cd /run/resource-agents; ls Dummy*").split() == ["Dummy-new.state", "Dummy-ocf-old.state"]
