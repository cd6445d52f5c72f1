# SPDX-License-Identifier: GPL-2.0-or-later
"""A new group of rgmanager trusts no old cluster.conf, and goes on when its state files are current."""
import signal

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clusvcadm")
NAMES = ("a", "b")


@pytest.fixture(name="cluster")
def services_on_n1():
    rm = "".join(lab_conf.script_service(name, "/etc/cluster/witness-" + name) for name in NAMES)
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(3, rm=rm, token=3000), scripts=NAMES, boot_delay=1)
    with cluster.lab:
        cluster.start()
        n1 = cluster.lab.nodes[0]
        for name in NAMES:
            if cluster.wait_service("service:" + name).owner != n1.name:
                n1.run("clusvcadm", "-r", name, "-m", n1.name, timeout=30, check=True)
        yield cluster


def end(daemon, *nodes):
    for node in nodes:
        node.kill(daemon, signal.SIGTERM)
        wait_for(lambda node=node: not node.pids_of(daemon), daemon + " to end")


def runs(cluster):
    return {name: lab_witness.runs(cluster.lab, name) for name in NAMES}


def wait_clustat(node, text):
    wait_for(lambda: text in node.run("clustat").out, lambda: node.run("clustat").out)


def test_nothing_is_stopped_or_started_by_a_file_from_before_maintenance(cluster):
    n1, n2, n3 = cluster.lab.nodes
    end("rgmanager", n3)
    n3.run("fence_tool", "leave", "-w", "30", timeout=40, check=True)
    n3.run("cman_tool", "leave", "-w", "-t", "60", timeout=70, check=True)
    n3.power_off()
    n1.run("ccs_tool", "maintenance", "on", timeout=30, check=True)
    for node in (n1, n2):
        wait_clustat(node, "Maintenance: on")
    end("rgmanager", n2, n1)
    before = runs(cluster)
    end("ccsd", n1, n2)
    cluster.lab.boot(n3)
    wait_for(lambda: "or start rgmanager on n1" in n3.run("sh", "-c", "clustat || true").out, "n3 to wait", timeout=60)
    n1.run("rgmanager", timeout=30, check=True)
    wait_clustat(n1, "ccsd on this node to answer")
    n1.run("ccsd", check=True)
    wait_clustat(n3, "Maintenance: on")
    assert runs(cluster) == before


def test_the_others_restart_beside_a_frozen_service(cluster):
    n1, n2, n3 = cluster.lab.nodes
    n1.run("clusvcadm", "-Z", "a", check=True)
    end("rgmanager", n1, n2, n3)
    for node in (n2, n3):
        node.run("rgmanager", check=True)
    wait_for(lambda: lab_witness.current(cluster.lab, "b"), "b to run")
    assert len(runs(cluster)["a"]) == 1


def test_services_start_without_one_ccsd_when_every_node_runs_rgmanager(cluster):
    n1, n2, n3 = cluster.lab.nodes
    end("rgmanager", n3, n2, n1)
    end("ccsd", n1, n2, n3)
    for node in (n1, n2):
        node.run("ccsd", check=True)
        node.run("rgmanager", check=True)
    wait_clustat(n1, "or start rgmanager on n3")
    assert not lab_witness.current(cluster.lab, "b")
    n3.run("rgmanager", timeout=30, check=True)
    wait_for(lambda: lab_witness.current(cluster.lab, "b"), "b to run", timeout=60)
    # The node whose timer ends first warns. Once it is ready, the other one waits no longer.
    wait_for(lambda: any("have not agreed on cluster.conf" in node.log("rgmanager.log") for node in (n1, n2)),
             "a warning in a log")
