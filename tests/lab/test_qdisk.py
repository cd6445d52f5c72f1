# SPDX-License-Identifier: GPL-2.0-or-later
"""Two nodes and a quorum disk: a file that both see stands for the shared device."""
import contextlib
import glob
import itertools
import os
import shutil
import signal
import subprocess
import tempfile
import time

import pytest
from hawserlab import lab_cluster, lab_conf, lab_console, lab_witness, wait_for
from hawserlab.lab_console_client import Client

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "qdiskd", "mkqdisk")
HERE = os.path.dirname(os.path.abspath(__file__))
W = "service:w"
ROUTER = "10.77.0.150"


class Disk:
    """The shared file, and each node's way to it.

    The file is in memory. On the machine's own disk, other tests can hold a write up for half a second. With tko="3"
    that ends the master's lease, and the other node rightly takes over.
    """

    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="hawser-qdisk-")
        self.memory = tempfile.mkdtemp(prefix="hawser-qdisk-", dir="/dev/shm")
        self.folders = [self.folder, self.memory]
        for folder in self.folders:
            os.chmod(folder, 0o755)
        self.path = self.memory + "/disk"
        self.preload = self.folder + "/fault.so"
        with open(self.path, "wb") as f:
            f.truncate(1 << 20)
        subprocess.run(["cc", "-shared", "-fPIC", "-o", self.preload, HERE + "/qdisk_fault.c"], check=True)

    def make(self, node):
        got = node.run("mkqdisk", "-c", self.path, "-l", "lab", text="y\n")
        assert got.code == 0, got.out + got.err

    def states(self, node):
        """Node id -> state, as mkqdisk shows it."""
        found = {}
        which = None
        for line in node.run("mkqdisk", "-L", self.path, "-d").out.splitlines():
            if line.startswith("Status block for node "):
                which = int(line.split()[-1])
            elif line.startswith("\tState: ") and which:
                found[which] = line.split()[1]
        return found

    def master(self, cluster):
        """The node that is master, and the other one."""
        nodes = cluster.lab.nodes
        states = wait_for(lambda: sorted(self.states(nodes[0]).values()) == ["Master", "Running"] and
                          self.states(nodes[0]), "a master on the disk", timeout=30)
        first = 0 if states[1] == "Master" else 1
        return nodes[first], nodes[1 - first]

    def breaks(self, what, *nodes):
        for node in nodes:
            with open("%s.%s-%s" % (self.path, what, node.name), "w", encoding="ascii"):
                pass

    def works(self):
        for path in glob.glob(self.path + ".*"):
            os.unlink(path)


def conf(disk):
    return lab_conf.cluster_conf(
        2, cman='<quorumd device="%s" cman_label="lab" interval="1" tko="3" votes="1" status_file="/run/qdisk-status">'
        '</quorumd>' % disk.path, rm=lab_conf.script_service("w", "/etc/cluster/witness-w"))


def has_votes(node):
    return "Quorum device votes: 1\n" in node.run("cman_tool", "status", timeout=5).out


def start(disk, text):
    cluster = lab_cluster.make(2, text, scripts=["w"], boot_delay=3, show=disk.folders)
    try:
        cluster.lab.add_client()
        for node in cluster.lab.nodes:
            node.write("/etc/hawser-lab/qdiskd-preload", disk.preload)
        cluster.lab.nodes[0].boot()
        disk.make(cluster.lab.nodes[0])
        cluster.lab.nodes[0].power_off()
        cluster.start()
    except BaseException:
        cluster.lab.close()
        raise
    return cluster


@pytest.fixture(name="disk", scope="module")
def shared_disk():
    disk = Disk()
    yield disk
    for folder in disk.folders:
        shutil.rmtree(folder)


@pytest.fixture(name="cluster", scope="module")
def two_nodes(disk):
    cluster = start(disk, conf(disk))
    with cluster.lab:
        yield cluster


def settle(cluster, disk):
    disk.works()
    cluster.recover([W])
    for node in cluster.lab.nodes:
        wait_for(lambda node=node: has_votes(node), lambda node=node: "the disk's votes at %s: %s" % (
            node.name, node.run("cman_tool", "status").out + node.read("/run/qdisk-status")), timeout=30)


def move_to(cluster, node):
    if cluster.owner(W) is not node:
        node.run("clusvcadm", "-r", "w", "-m", node.name, timeout=30, check=True)


def test_the_console_has_a_metric_for_the_disk(cluster, disk):
    settle(cluster, disk)
    node = cluster.lab.nodes[0]
    with contextlib.closing(lab_console.start(node)) as console:
        token = node.read("/var/lib/hawser/metrics.token")
        wait_for(lambda: "\nhawser_qdisk_up 1\n" in Client(console.port).metrics(token), "the metric")


def test_device_is_shown(cluster, disk):
    settle(cluster, disk)
    for node in cluster.lab.nodes:
        status = node.run("cman_tool", "status").out
        assert "Expected votes: 3\nQuorum device votes: 1\nTotal votes: 3\n" in status and "Quorum: 2  \n" in status
        row = node.run("cman_tool", "nodes").out.splitlines()[1]
        assert row.startswith("   0   M") and row.endswith("  lab")
    disk.master(cluster)
    status = wait_for(lambda: "Visible Set: { 1 2 }" in (text := cluster.lab.nodes[0].run("cat", "/run/qdisk-status").out)
                      and text, "both nodes in the status file", timeout=20)
    assert "Node ID: 1\nScore: 1/1 (Minimum required = 1)\n" in status and "Quorate Set: { 1 2 }\n" in status
    # corosync's own time for a vote that is not repeated is known, and the one of cluster.conf.
    cluster.lab.nodes[0].kill("qdiskd", signal.SIGUSR1)
    dump = "/var/lib/hawser/qdiskd.dump"
    wait_for(lambda: "timeout 1000 (corosync 1000)" in cluster.lab.nodes[0].run("cat", dump).out, "qdiskd's dump")


def test_forced_times_that_need_a_restart_are_a_problem(cluster, disk):
    settle(cluster, disk)
    node = cluster.lab.nodes[0]
    for outdated in True, False:
        text = lab_conf.raise_version(node.read(lab_conf.CLUSTER_CONF)).replace(' tko_up="7"', "")
        node.write("/tmp/next.conf", text.replace("<quorumd", '<quorumd tko_up="7"') if outdated else text)
        node.run("ccs_tool", "update", "--force", "/tmp/next.conf", check=True, timeout=60)
        wait_for(lambda want=outdated: ("runs with former settings" in node.run("clustat", "--problems").out) == want,
                 "the list of problems")


@pytest.mark.parametrize("first", [0, 1])
def test_either_survives_alone(cluster, disk, first):
    settle(cluster, disk)
    lost, kept = cluster.lab.nodes[first], cluster.lab.nodes[1 - first]
    move_to(cluster, lost)
    when = time.time()
    lost.crash()
    cluster.wait_service(W, owner=kept.name, node=kept)
    assert lost.bmc.offs(when)
    lab_witness.check_never_twice(cluster.lab, "w")


def unread_requests(node):
    """The connections on which a request waits for corosync."""
    rows = [line.split() for line in node.run("ss", "-xHn", check=True).out.splitlines()]
    return {row[5] for row in rows if row[4].rstrip("@") in ("@cmap", "@cfg", "@quorum") and row[2] != "0"}


def requests_held_by_a_synchronisation(cluster, disk):
    """The ring synchronises for seconds after a crash of the disk's master. None: the test missed that phase."""
    settle(cluster, disk)
    lost, kept = disk.master(cluster)
    start_of_log = len(kept.log("corosync.log"))
    lost.crash()
    wait_for(lambda: "waiting for quorum device" in kept.log("corosync.log")[start_of_log:], "a new ring", timeout=30)
    looks = []

    def synchronised():
        unread = unread_requests(kept)
        done = "Completed service synchronization" in kept.log("corosync.log")[start_of_log:]
        looks.extend([] if done else [unread])
        return done
    wait_for(synchronised, "the disk's vote", timeout=30, every=0.1)
    cluster.wait_service(W, owner=kept.name, node=kept)
    return looks[-2] & looks[-3] if len(looks) > 4 else None


def test_no_request_makes_corosync_spin_while_it_synchronises(cluster, disk):
    """A request can cross the very start of the phase, so one clean phase of three is enough. A phase that was too
    short to be seen does not count."""
    crashes = (requests_held_by_a_synchronisation(cluster, disk) for _ in range(12))
    assert set() in itertools.islice((held for held in crashes if held is not None), 3)


def test_split_goes_to_the_master(cluster, disk):
    settle(cluster, disk)
    master, other = disk.master(cluster)
    move_to(cluster, other)
    when = time.time()
    cluster.lab.partition([master], [other])
    cluster.wait_service(W, owner=master.name, node=master)
    assert other.bmc.offs(when) and not master.bmc.offs(when)
    lab_witness.check_never_twice(cluster.lab, "w")


def test_disk_vanishes_and_comes_back(cluster, disk):
    settle(cluster, disk)
    owner = cluster.owner(W)
    boots = [n.boots() for n in cluster.lab.nodes]
    disk.breaks("fail", *cluster.lab.nodes)
    for node in cluster.lab.nodes:
        wait_for(lambda node=node: not has_votes(node), "the votes of %s to end" % node.name, timeout=20)
    time_gone = time.time()
    # Longer than a node that does not write would be left alone.
    wait_for(lambda: time.time() > time_gone + 5, "time to pass", timeout=10)
    for node in cluster.lab.nodes:
        assert "Total votes: 2\n" in (status := node.run("cman_tool", "status").out) and "Quorum: 2  \n" in status
    disk.works()
    settle(cluster, disk)
    assert [n.boots() for n in cluster.lab.nodes] == boots and cluster.owner(W) is owner
    assert len(lab_witness.runs(cluster.lab, "w")) == len([r for r in lab_witness.runs(cluster.lab, "w")
                                                           if r.begin < time_gone]), "the service was touched"


def shut_down(node):
    """As 'shutdown -h' does it."""
    for program in ("rgmanager", "qdiskd"):
        node.kill(program, signal.SIGTERM)
        wait_for(lambda program=program: not node.pids_of(program), "%s to end on %s" % (program, node.name), timeout=30)
    node.run("fence_tool", "leave", "-w", timeout=30, check=True)
    node.run("cman_tool", "leave", "-w", timeout=30, check=True)
    node.power_off()


def test_disk_flickers_while_a_node_is_shut_down(cluster, disk):
    """Somebody may have his hands in it: it is not started."""
    settle(cluster, disk)
    kept, off = cluster.lab.nodes
    shut_down(off)
    cluster.wait_service(W, owner=kept.name, node=kept)
    boots = off.boots()
    disk.breaks("fail", kept)
    wait_for(lambda: "Quorum: 2 Activity blocked" in kept.run("cman_tool", "status").out, "quorum to end", timeout=30)
    disk.works()
    cluster.wait_service(W, owner=kept.name, node=kept)
    assert cluster.fence_ls(kept)["victim count"] == "0"
    assert off.boots() == boots and not off.bmc_says_on()
    lab_witness.check_never_twice(cluster.lab, "w")


@pytest.mark.parametrize("how", ["hang", "fail"])
def test_one_node_loses_the_disk(cluster, disk, how):
    settle(cluster, disk)
    lost, kept = disk.master(cluster)
    move_to(cluster, lost)
    when = time.time()
    disk.breaks(how, lost)
    cluster.wait_service(W, owner=kept.name, node=kept)
    assert lost.bmc.offs(when) and not kept.bmc.offs(when)
    lab_witness.check_never_twice(cluster.lab, "w")


def test_heuristics_decide_a_split(cluster, disk):
    """The master loses its network: it gives the disk away."""
    settle(cluster, disk)
    n1 = cluster.lab.nodes[0]
    assert "cannot change while qdiskd runs" in n1.run("ccs_tool", "set", "quorumd", "tko_up=9", timeout=30).err
    heuristic = '<heuristic program="ping -c1 -w1 %s" score="2" interval="1" tko="2"/>' % ROUTER
    text = lab_conf.raise_version(n1.read(lab_conf.CLUSTER_CONF)).replace("</quorumd>", heuristic + "</quorumd>")
    n1.write(lab_conf.CLUSTER_CONF + ".new", text, 0o640)
    n1.run("ccs_tool", "update", lab_conf.CLUSTER_CONF + ".new", timeout=30, check=True)
    for node in cluster.lab.nodes:
        wait_for(lambda node=node: "Score: 2/2 (Minimum required = 2)" in node.run("cat", "/run/qdisk-status").out,
                 "the score of %s" % node.name, timeout=20)
    master, other = disk.master(cluster)
    move_to(cluster, master)
    when = time.time()
    master.cut()
    cluster.wait_service(W, owner=other.name, node=other)
    assert not other.bmc.offs(when)
    lab_witness.check_never_twice(cluster.lab, "w")
