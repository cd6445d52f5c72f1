# SPDX-License-Identifier: GPL-2.0-or-later
"""Two and two with qnetd: the preferred room, the last nodes, and a leave in a new ring. Only membership runs."""
import os
import signal

import pytest
from hawserlab import lab_ccsd, lab_cluster, lab_conf
from hawserlab.lab_qnetd import QDEVICE, start_qnetd
from test_cman_arbiter import wait_status

pytestmark = pytest.mark.needs("ccsd", "cman_tool")
LONG = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")), reason="release tier: HAWSER_VM_ROUNDS=1")


@pytest.fixture(name="lab")
def rooms():
    with lab_ccsd.make(4) as lab:
        qdevice = QDEVICE.replace("/>", ' tie_breaker="3"/>')
        lab_cluster.Cluster(lab, lab_conf.cluster_conf(4, cman=qdevice, rm="", token=3000))
        lab.qnetd = start_qnetd(lab)
        lab.boot()
        for node in lab.nodes:
            wait_status(node, total_votes=5)
        yield lab


def leave(node):
    node.run("cman_tool", "leave", "-w", "-t", "60", timeout=70, check=True)


def test_the_last_nodes_go_on_without_the_arbiter(lab):
    n1, n2, n3, n4 = lab.nodes
    lab.qnetd.kill()
    leave(n1)
    leave(n2)
    wait_status(n3, total_votes=2, quorate=False)
    n3.run("cman_tool", "expected", "-e", "2", timeout=40, check=True)
    for node in n3, n4:
        wait_status(node, total_votes=2, quorate=True)
    leave(n4)
    wait_status(n3, quorate=False)
    n3.run("cman_tool", "expected", "-e", "1", timeout=40, check=True)
    wait_status(n3, nodes=1, quorate=True)


@LONG
def test_the_tie_breaker_chooses_the_room(lab):
    n1, n2, n3, n4 = lab.nodes
    lab.partition([n1, n2], [n3, n4])
    wait_status(n3, nodes=2, quorate=True)
    wait_status(n1, nodes=2, quorate=False)


@LONG
def test_a_node_leaves_while_a_ring_forms(lab):
    """The new ring waits for the stopped corosync-qdevice, and corosync takes no request meanwhile."""
    n1, n2, n3 = lab.nodes[:3]
    n1.kill("corosync-qdevice", signal.SIGSTOP)
    leave(n2)
    leave(n3)
