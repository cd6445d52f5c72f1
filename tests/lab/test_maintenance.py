# SPDX-License-Identifier: GPL-2.0-or-later
"""Maintenance mode on real daemons, and the history that outlives them."""
import json
import signal

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clusvcadm")
W = "service:w"


def end_rgmanager(node):
    node.kill("rgmanager", signal.SIGTERM)
    wait_for(lambda: not node.pids_of("rgmanager"), "rgmanager to end")


def wait_clustat(cluster, node, text, there=True):
    wait_for(lambda: (text in node.run("clustat").out) == there, lambda: cluster.report(node), timeout=60)


def test_a_service_runs_on_while_all_daemons_restart():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>',
                                 rm=lab_conf.script_service("w", "/etc/cluster/witness-w"))
    cluster = lab_cluster.make(2, conf, scripts=["w"], boot_delay=1)
    with cluster.lab as lab:
        cluster.start()
        owner = lab.node(cluster.wait_service(W).owner)
        other = next(node for node in lab.nodes if node is not owner)
        runs = lab_witness.runs(lab, "w")
        assert "would begin" in owner.run("ccs_tool", "maintenance", "on", "--dry-run", check=True).out
        assert "Maintenance:" not in owner.run("clustat").out
        owner.run("ccs_tool", "maintenance", "on", timeout=30, check=True)
        wait_clustat(cluster, other, "Maintenance: on")
        assert "maintenance mode" in other.run("clusvcadm", "-d", "w", timeout=30).err
        end_rgmanager(other)
        end_rgmanager(owner)
        owner.write("/var/lib/hawser/rgmanager.history", "damaged")
        other.run("rgmanager", check=True)
        wait_for(lambda: "waits for " + owner.name in other.run("ccs_tool", "maintenance", "off", "--dry-run").out,
                 "the dry run to name the missing node")
        other.run("ccs_tool", "maintenance", "off", timeout=30, check=True)
        wait_clustat(cluster, other, "Maintenance: ends; waits for " + owner.name)
        listed = json.loads(other.run("clustat", "--problems", "--json").out)["problems"]
        notice = next(p for p in listed if "maintenance mode" in p["title"])
        assert notice["since"] > 0 and "asked for already" in notice["remedy"], notice
        owner.run("rgmanager", check=True)
        wait_clustat(cluster, other, "Maintenance:", there=False)
        assert not cluster.wait_service(W, owner=owner.name).flags
        assert lab_witness.runs(lab, "w") == runs, "it has run all the time, and once"
        for node in lab.nodes:
            assert "decided" in node.run("clustat", "--history", check=True).out, "the first start is remembered"
            assert json.loads(node.run("clustat", "--availability", "--json").out)["availability"][0]["failures"] == 0
            assert node.run("clustat", "--resources", "w", check=True).out.split()[-2:] == ["started", owner.name]
        other.run("clusvcadm", "-r", "w", timeout=30, check=True)
        lab_witness.check_never_twice(lab, "w")
