# SPDX-License-Identifier: GPL-2.0-or-later
"""With corosync-qnetd the nodes of a pair can have quorum one after the other."""
import pytest
from hawserlab import lab_ccsd, lab_cluster, lab_conf, wait_for
from hawserlab.lab_qnetd import QDEVICE, start_qnetd

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "cmand", "ccs_tool")


def miss_update_and_start_alone(lab, n1, n2):
    """n2 gets version 2 while n1 is off. Then n1 runs without n2."""
    n1.power_off()
    n2.write("/etc/cluster/new.conf", lab_conf.cluster_conf(2, version=2, cman=QDEVICE, rm=""))
    wait_for(lambda: n2.run("ccs_tool", "update", "/etc/cluster/new.conf", timeout=30).code == 0, "the update",
             timeout=90)
    wait_for(lambda: len(lab_ccsd.history(n2)) == 2, "the history of version 2")
    n2.power_off()
    agreed = n1.log("ccsd.log").count("ev=conf.agreed")
    lab.boot(n1)
    wait_for(lambda: n1.log("ccsd.log").count("ev=conf.agreed") > agreed, "n1 to agree with itself", timeout=90)


def test_an_update_survives_the_start_of_a_node_that_missed_it():
    with lab_ccsd.make(2) as lab:
        n1, n2 = lab.nodes
        lab_cluster.Cluster(lab, lab_conf.cluster_conf(2, cman=QDEVICE, rm=""))
        start_qnetd(lab)
        lab.boot()
        wait_for(lambda: lab_ccsd.history(n1) and lab_ccsd.history(n2), "the history of version 1", timeout=60)
        miss_update_and_start_alone(lab, n1, n2)
        lab.boot(n2)
        lab_ccsd.wait_version([n1, n2], 2, timeout=60)
        assert "ev=conf.aside" not in n2.log("ccsd.log")


def test_a_missed_update_does_not_end_a_maintenance_mode_that_was_asked_for_later():
    conf = lab_conf.cluster_conf(2, cman=QDEVICE, rm="").replace("<rm", '<rm maintenance="1"', 1)
    with lab_ccsd.make(2) as lab:
        n1, n2 = lab.nodes
        lab_cluster.Cluster(lab, conf)
        start_qnetd(lab)
        lab.boot()
        wait_for(lambda: lab_ccsd.history(n1) and lab_ccsd.history(n2), "the history of version 1", timeout=60)
        assert n1.run("ccs_tool", "maintenance", "on", timeout=30).out == "Unchanged.\n"
        miss_update_and_start_alone(lab, n1, n2)
        assert "a node is absent" in n1.run("ccs_tool", "maintenance", "on", timeout=30, check=True).err
        lab.boot(n2)
        wait_for(lambda: n1.read(lab_conf.CLUSTER_CONF) == n2.read(lab_conf.CLUSTER_CONF), "one file", timeout=90)
        assert 'maintenance="1"' in n1.read(lab_conf.CLUSTER_CONF)
