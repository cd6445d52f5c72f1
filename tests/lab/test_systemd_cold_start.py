# SPDX-License-Identifier: GPL-2.0-or-later
"""Three nodes boot under systemd, and the name of one has no address."""
import os

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")


@pytest.mark.parametrize("lacking", ["n1 n2 n3", "n2 n3"])
def test_the_others_serve_and_it_joins_when_it_has_one(lacking):
    conf = lab_conf.cluster_conf(3, rm=lab_conf.script_service("w", "/etc/cluster/witness-w"), token=5000,
                                 post_join_delay=20)
    cluster = lab_cluster.make(3, conf, scripts=["w"], boot_delay=1, systemd=True)
    with cluster.lab as lab:
        n1, n2, n3 = lab.nodes
        cluster.start(timeout=150)
        for node in lab.nodes:
            node.crash()
            if node.name in lacking:
                node.write("/etc/hosts", lab.hosts().replace("n3", "typo"))
        for node in lab.nodes:
            node.boot()
        cluster.wait_members(["n1", "n2"], timeout=240)
        cluster.wait_service("service:w", timeout=120)
        assert "Expected votes: 3" in n1.run("cman_tool", "status").out
        wait_for(lambda: "has no address" in " ".join(n2.run("clustat", "--problems").out.split()), "the problem")
        wait_for(n3.is_up, "the boot after its fencing")
        n3.crash()
        n3.write("/etc/hosts", lab.hosts())
        n3.boot()
        wait_for(lambda: "no address for this node" in cluster.said(n3, "journalctl", "-u", "cman", "-n", "3"), "n3")
        for node in n1, n2:
            node.write("/etc/hosts", lab.hosts())
        cluster.wait_members(timeout=180)
        n1.run("clusvcadm", "-r", "w", "-m", "n3", timeout=60, check=True)
        lab_witness.check_never_twice(lab, "w")
