# SPDX-License-Identifier: GPL-2.0-or-later
"""A quorum device may start and end at any moment (cman_register.h)."""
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


@contextlib.contextmanager
def pair_with_a_disk():
    """Yields the lab, the disk and its <quorumd>. No node starts qdiskd by itself."""
    with tempfile.TemporaryDirectory(prefix="hawser-qdisk-", dir="/dev/shm") as folder:
        os.chmod(folder, 0o755)
        disk = folder + "/disk"
        with open(disk, "wb") as f:
            f.truncate(1 << 20)
        with lab_cluster.Lab(2, stage=lab_cluster.STAGE, show=[folder]) as lab:
            for node in lab.nodes:
                node.write("/etc/hawser-lab/skip", "qdiskd fenced fence_tool rgmanager")
            yield lab, disk, '<quorumd device="%s" interval="1" tko="4" votes="1"/>' % disk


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
    with pair_with_a_disk() as (lab, disk, quorumd):
        n2 = lab.nodes[1]
        boot_apart(lab, quorumd)
        n2.run("mkqdisk", "-c", disk, "-l", "lab", text="y\n", check=True)
        start_during_the_join(lab, "qdiskd &")
        wait_for(lambda: has_the_vote(n2), "the disk's vote", timeout=90)


def test_a_restart_while_a_ring_forms_gets_the_vote_back():
    with lab_ccsd.make(2) as lab:
        n1, n2 = lab.nodes
        start_qnetd(lab)
        lab_cluster.Cluster(lab, lab_conf.cluster_conf(2, cman=QDEVICE, rm="", token=5000))
        lab.boot()
        wait_for(lambda: has_the_vote(n1) and has_the_vote(n2) and "Nodes: 2\n" in n1.run("cman_tool", "status").out,
                 "a pair with the device's vote", timeout=90)
        n2.crash()
        # The token is lost by then, so that the unregister stays in corosync's queue.
        wait_for(lambda: "Token has not been received" in n1.log("corosync.log"), "the loss of the token")
        n1.kill("corosync-qdevice", signal.SIGTERM)
        wait_for(lambda: "Nodes: 1\n" in n1.run("cman_tool", "status").out, "a ring of n1", timeout=60)
        wait_for(lambda: has_the_vote(n1), "the device's vote", timeout=60)


def test_a_device_that_never_ran_is_reported_and_leaves_no_registration():
    pair = '<cman two_node="1" expected_votes="1"/>'
    with lab_ccsd.make(2) as lab:
        n1 = lab.nodes[0]

        def update(old, new):
            n1.write("/tmp/new.conf", lab_conf.raise_version(n1.read(lab_conf.CLUSTER_CONF)).replace(old, new))
            n1.run("ccs_tool", "update", "/tmp/new.conf", timeout=90)

        def is_registered():
            return "Qdevice" in n1.run("sh", "-c", "corosync-quorumtool | grep ^Flags").out

        start_qnetd(lab)
        lab_cluster.Cluster(lab, lab_conf.cluster_conf(2, cman=pair, rm=""))
        lab.boot()
        for node in lab.nodes:
            wait_for(lambda n=node: "Nodes: 2\n" in n.run("cman_tool", "status").out, "a pair", timeout=60)
            node.run("mount", "-n", "--bind", "/bin/false", "/usr/sbin/corosync-qdevice", check=True)
        update(pair, QDEVICE)
        wait_for(is_registered, "the registration")
        assert "corosync-qdevice does not run; see cmand.log" in n1.run("cman_tool", "status").out
        n1.kill("cmand", signal.SIGTERM)
        wait_for(lambda: not n1.pids_of("cmand"), "cmand to end")
        update(QDEVICE, pair)
        n1.run("cmand", check=True)
        wait_for(lambda: not is_registered(), "the end of the registration")
