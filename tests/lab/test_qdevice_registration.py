# SPDX-License-Identifier: GPL-2.0-or-later
"""A quorum device that starts while its node joins ends no other node's corosync (cman_register.h)."""
import contextlib
import os
import signal
import tempfile

import pytest
from hawserlab import lab_ccsd, lab_cluster, lab_conf, wait_for
from hawserlab.lab_qnetd import QDEVICE, start_qnetd
from hawserlab.lab_state import in_netns, run_checked

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "qdiskd", "mkqdisk")
APPLY = lab_cluster.STAGE + "/libexec/hawser/cman_apply"


def has_the_vote(node):
    return "Quorum device votes: 1\n" in node.run("cman_tool", "status").out


@contextlib.contextmanager
def slow_cables(lab):
    """A synchronisation then takes seconds."""
    def shape(verb, *words):
        for cable in ("n1r0", "n1r1", "n2r0", "n2r1"):
            run_checked(in_netns(lab.switch.ns, ["tc", "qdisc", verb, "dev", cable, "root", *words]))
    shape("add", "tbf", "rate", "12kbit", "burst", "1600", "latency", "5s")
    yield
    shape("del")


def boot_apart(lab, device):
    lab_cluster.Cluster(lab, lab_conf.cluster_conf(2, cman=device, rm="", token=10000))
    lab.partition(["n1"], ["n2"])
    lab.boot()
    for node in lab.nodes:
        wait_for(lambda n=node: "Nodes: 1\n" in n.run("cman_tool", "status").out, "a ring of " + node.name, timeout=60)


def start_during_the_join(lab, command):
    n1, n2 = lab.nodes
    before = n1.pids_of("corosync")
    with slow_cables(lab):
        lab.heal()
        wait_for(lambda: "Members joined: 1" in n2.log("corosync.log"), "a common ring", timeout=120)
        n2.run("sh", "-c", command, check=True)
        wait_for(lambda: "Members[2]" in n2.log("corosync.log") or not n1.pids_of("corosync"),
                 "the end of the synchronisation", timeout=120)
    assert n1.pids_of("corosync") == before, n1.read("/run/hawser/corosync.out")


def test_corosync_qdevice():
    with lab_ccsd.make(2) as lab:
        n2 = lab.nodes[1]
        start_qnetd(lab)
        boot_apart(lab, QDEVICE)
        wait_for(lambda: "Qdevice" in n2.run("corosync-quorumtool").out and n2.pids_of("corosync-qdevice"),
                 "the first registration")
        n2.kill("cmand", signal.SIGSTOP)
        n2.run(APPLY, "qdevice-stop", check=True)
        start_during_the_join(lab, APPLY + " qdevice &")
        n2.kill("cmand", signal.SIGCONT)
        wait_for(lambda: has_the_vote(n2), "the device's vote", timeout=90)


def test_qdiskd():
    with tempfile.TemporaryDirectory(prefix="hawser-qdisk-", dir="/dev/shm") as folder:
        os.chmod(folder, 0o755)
        disk = folder + "/disk"
        with open(disk, "wb") as f:
            f.truncate(1 << 20)
        with lab_cluster.Lab(2, stage=lab_cluster.STAGE, show=[folder]) as lab:
            n2 = lab.nodes[1]
            for node in lab.nodes:
                node.write("/etc/hawser-lab/skip", "qdiskd fenced fence_tool rgmanager")
            boot_apart(lab, '<quorumd device="%s" interval="1" tko="4" votes="1"/>' % disk)
            n2.run("mkqdisk", "-c", disk, "-l", "lab", text="y\n", check=True)
            start_during_the_join(lab, "qdiskd &")
            wait_for(lambda: has_the_vote(n2), "the disk's vote", timeout=90)
