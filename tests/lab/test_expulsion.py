# SPDX-License-Identifier: GPL-2.0-or-later
"""A node that is declared fenced does not stay a member, and an expulsion never hits a later boot."""
import signal

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager")
W = "service:w"
NOTHING = "#!/bin/sh\ncat >/dev/null\n"


@pytest.fixture(name="cluster", scope="module")
def three_nodes():
    # The agents report success and switch nothing. Their names tell fenced what kind of device they drive.
    devices = {name: '<fencedevice name="%s" agent="/etc/cluster/%s" ipaddr="%s" port="3"/>' % (name, agent, name)
               for name, agent in (("pdu", "fence_apc"), ("san", "fence_brocade"))}
    conf = lab_conf.cluster_conf(3, methods={3: ["bmc-n3", "pdu", "san"]}, devices=devices, token=2000,
                                 post_join_delay=60, rm=lab_conf.script_service("w", "/etc/cluster/witness-w"))
    cluster = lab_cluster.make(3, conf, scripts=["w"], boot_delay=0)
    with cluster.lab:
        for node in cluster.lab.nodes:
            node.write("/etc/cluster/fence_apc", NOTHING, 0o755)
            node.write("/etc/cluster/fence_brocade", NOTHING, 0o755)
        cluster.start()
        yield cluster


def test_a_quick_reboot_is_not_expelled(cluster):
    n1, _, n3 = cluster.lab.nodes
    boots = n3.boots()
    n3.kill("fenced")
    wait_for(lambda: n3.boots() != boots, "n3 to be rebooted")
    cluster.wait_members()
    assert "Killed by node" not in n3.log("corosync.log")
    assert "alarm" not in cluster.said(n1, "fence_tool", "ls")


def test_a_wrong_outlet_is_named_and_the_node_resets_itself(cluster):
    n1, _, n3 = cluster.lab.nodes
    cluster.recover([W])
    n1.run("clusvcadm", "-r", "w", "-m", "n3", timeout=30, check=True)
    boots = n3.boots()
    n1.run("fence_node", "-m", "2", "n3", timeout=30, check=True)
    wait_for(lambda: "pdu port 3" in cluster.said(n1, "fence_tool", "ls"), "the alarm")
    wait_for(lambda: n3.boots() != boots, "n3 to reset itself")
    cluster.wait_service(W, away_from="n3", node=n1)
    lab_witness.check_never_twice(cluster.lab, "w")


def test_a_node_that_is_cut_off_its_storage_is_expelled(cluster):
    n1, _, n3 = cluster.lab.nodes
    cluster.recover([W])
    n3.kill("fenced", signal.SIGSTOP)  # it cannot obey, so corosync's kill request has to follow
    n1.run("fence_node", "-m", "3", "n3", timeout=30, check=True)
    wait_for(lambda: "Killed by node 1" in n3.log("corosync.log"), "n3 to be expelled")
    cluster.wait_members(["n1", "n2"], nodes=[n1])
