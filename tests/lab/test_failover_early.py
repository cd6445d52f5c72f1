# SPDX-License-Identifier: GPL-2.0-or-later
"""Evidence that a silent node is dead ends corosync's wait. Without evidence every node keeps its time."""
import contextlib
import os
import random
import subprocess
import time

import pytest
from hawserlab import LabError, lab_cluster, lab_conf, lab_qnetd, lab_witness, wait_for
from hawserlab.lab_history import first, notes_of

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager")
LONG = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")), reason="release tier: HAWSER_VM_ROUNDS=1")
W = "service:w"
RM = lab_conf.script_service("w", "/etc/cluster/witness-w")
PAIR = '<cman two_node="1" expected_votes="1"/>'
RECORD = "/var/lib/hawser/fenced.announce"
ANNOUNCE = lab_cluster.STAGE + "/libexec/hawser/fenced_announce"
PATIENCE_S = 6  # token and consensus, less the time for which an idle ring holds the token
FOR_EVER = 600000  # as the consensus time: only an early ring ends the wait within a test
# A gathering begins between the mark and the order. corosync must refuse the order: it would exclude a member.
LATE_ORDER = """
from ctypes import CDLL, byref, c_uint64
cmap, handle, OK = CDLL("libcmap.so.4"), c_uint64(), 1
assert cmap.cmap_initialize(byref(handle)) == OK
assert cmap.cmap_get(handle, b"hawser.gather_mark", None, None, None) == OK
assert cmap.cmap_set_string(handle, b"runtime.force_gather", b"yes") == OK
assert cmap.cmap_set_string(handle, b"hawser.force_gather", b"yes") == OK
assert cmap.cmap_delete(handle, b"hawser.force_gather") == OK, "the order was carried out"
"""


@contextlib.contextmanager
def running(count, consensus=3600, daemon="", rm=RM, **conf):
    text = lab_conf.cluster_conf(count, token=3000, post_join_delay=60, rm=rm, **conf)
    assert 'consensus="3600"' in text
    text = text.replace('consensus="3600"', 'consensus="%d"' % consensus)
    text = text.replace("<fence_daemon", "<fence_daemon " + daemon)
    cluster = lab_cluster.make(count, text, scripts=["w"], boot_delay=1, clients=1)
    with cluster.lab as lab:
        cluster.start()
        cluster.wait_service(W)
        wait_for(lambda: all(n.read("/var/lib/hawser/fenced.devices").count(" on") == count and n.read(RECORD)
                             for n in lab.nodes), "the proof of each BMC", timeout=90)
        yield cluster
        lab_witness.check_never_twice(lab, "w")


def consensus_of(node):
    return int(node.run("corosync-cmapctl", "-g", "runtime.config.totem.consensus", check=True).out.split()[-1])


def gatherings(node):
    said = node.run("corosync-cmapctl", "-m", "stats", "-g", "stats.srp.gather_entered", check=True)
    return int(said.out.split()[-1])


def wait_fenced(survivor, victim, since):
    return wait_for(lambda: first(notes_of([survivor], "fenced"), since, ev="fdom.fenced", obj=victim.name),
                    lambda: "the fencing of %s:\n%s" % (victim.name, survivor.log("fenced.log")[-3000:]), timeout=60)


def assert_early(cluster, victim, since, cause):
    for node in cluster.lab.nodes:
        if node is not victim:
            wait_fenced(node, victim, since)
            assert cause in cluster.said(node, "fence_tool", "history", victim.name)
            assert not first(notes_of([node], "fenced"), since, ev="fdom.pair")


def test_a_power_off_ends_the_wait():
    with running(3, FOR_EVER) as cluster:
        n1, n2, n3 = cluster.lab.nodes
        since = time.time()
        n2.power_off()
        assert_early(cluster, n2, since, "its fence device reports it as off, so n3 has ended")
        wait_for(lambda: consensus_of(n1) == consensus_of(n3) == FOR_EVER, "the configured consensus time")
        n1.run("/usr/bin/python3", "-c", LATE_ORDER, timeout=60, check=True)


@pytest.mark.parametrize("cman", [PAIR, pytest.param(lab_qnetd.QDEVICE, marks=LONG)], ids=["pair", "qnetd"])
def test_a_killed_corosync_ends_the_wait(cman):
    with running(2, FOR_EVER, cman=cman) as cluster:
        if cman != PAIR:
            lab_qnetd.start_qnetd(cluster.lab)
            wait_for(lambda: all("), voting" in cluster.said(n, "cman_tool", "status") for n in cluster.lab.nodes),
                     "the vote", timeout=60)
        standby, since = cluster.lab.node(3 - cluster.owner(W).number), time.time()
        standby.kill("corosync")
        assert_early(cluster, standby, since, "its corosync died")


@LONG
def test_an_announcement_needs_the_key_and_the_boot():
    with running(3, FOR_EVER) as cluster:
        n1, _, n3 = cluster.lab.nodes
        record = n1.read(RECORD)
        incarnation, _, key = record.split()[4:7]
        n3.write("/run/other.key", 256 * "x")
        before, since = gatherings(n3), n1.crash()
        for wrong in (record.replace(key, "/run/other.key"), record.replace(incarnation, "1")):
            n3.write(RECORD, wrong)
            n3.run(ANNOUNCE, check=True)
        wait_for(lambda: gatherings(n3) > before, "the end of the wait for the token")
        assert consensus_of(n3) == FOR_EVER
        assert not first(notes_of([n3], "fenced"), since, ev="fdom.victim")
        n3.write(RECORD, record)
        n3.run(ANNOUNCE, check=True)
        assert_early(cluster, n1, since, "a new boot")


@LONG
def test_a_standby_that_was_cut_off_does_not_switch_its_fencer_off():
    """The standby is first. It gets the network of the BMCs back while its own power is being cut."""
    with running(2, cman=PAIR) as cluster:
        active = cluster.owner(W)
        standby = cluster.lab.node(3 - active.number)
        wait_for(lambda: cluster.fence_ls(standby).get("fences first", "").startswith(str(standby.number)), "the order")
        wait_for(lambda: all("shares_turn=1" in cluster.said(n, "fence_tool", "dump") for n in cluster.lab.nodes),
                 "the paths")
        standby.set_off_delay(8)
        since = time.time()
        standby.run("nft", "add table inet cut; add chain inet cut out { type filter hook output priority 0; };"
                    "add chain inet cut in { type filter hook input priority 0; };"
                    "add rule inet cut out oif != lo drop; add rule inet cut in iif != lo drop", check=True)
        wait_for(lambda: first(notes_of([active], "fenced"), since, obj=standby.name, new="fencing"), "the fencer",
                 timeout=60)
        standby.run("nft", 'insert rule inet cut out oifname "eth2" accept;'
                    'insert rule inet cut in iifname "eth2" accept', check=True)
        wait_fenced(active, standby, since)
        assert not active.bmc.offs(since)


@LONG
def test_the_setting_turns_it_off():
    with running(2, cman=PAIR, daemon='early_ring="0"') as cluster:
        n1, n2 = cluster.lab.nodes
        since = time.time()
        n1.power_off()
        wait_fenced(n2, n1, since)
        assert "fdom.early" not in n2.log("fenced.log")


def stall(node, seconds):
    end = time.monotonic() + seconds
    node.pause()
    time.sleep(max(0, end - time.monotonic()))
    node.resume()


def stall_during_early_ring(cluster, dice):
    """n1 prepares the fencing when it hears the proposal. Without the longer consensus time, 3.6 s would be fatal."""
    n1, n2, n3 = cluster.lab.nodes
    wait_for(lambda: not n1.pids_of("fence_ipmilan"), "the end of the agents that earlier stalls have prepared")
    since, known = time.time(), n1.log("fenced.log").count("new=prepared")
    n2.kill("corosync")
    wait_for(lambda: n1.log("fenced.log").count("new=prepared") > known,
             lambda: "the proposal:\n" + n1.log("fenced.log")[-3000:], every=0.002)
    time.sleep(dice.uniform(0, 0.15))
    stalled = dice.choice([n1, n3])
    stall(stalled, dice.uniform(3.7, 4.3))
    wait_fenced(n1, n2, since)
    return stalled


def wait_ring(cluster):
    """A join is answered when it has gone round the ring. A victim stays off if its fencer has stalled."""
    def whole():
        for node in cluster.lab.nodes:
            if not node.bmc_says_on():
                node.power_on()
        try:
            return all(n.run("fence_tool", "join", "-w", "20", timeout=30).code == 0 for n in cluster.lab.nodes)
        except LabError:  # a node is being fenced, or boots
            return False
    wait_for(whole, "the ring", timeout=120, every=1)
    cluster.wait_members()


@LONG
def test_a_hundred_stalls_under_load_keep_all_their_time():
    """knet needs up to 2 s to use a link again, so corosync's own timeouts end some stalls of less than 5 s."""
    dice = random.Random(os.environ.get("HAWSER_SEED", "1"))
    with running(3) as cluster, subprocess.Popen(["sh", "-c", "while :; do :; done"]) as load:
        try:
            for number in range(100):
                since, node = time.time(), dice.choice(cluster.lab.nodes)
                if number % 10:
                    stall(node, dice.uniform(0.2, 5))
                else:
                    node = stall_during_early_ring(cluster, dice)
                wait_ring(cluster)
                notes = notes_of(cluster.lab.nodes, "fenced")
                lost = first(notes, since, ev="fdom.victim", obj=node.name, reason="node")
                print("stall", number, "of", node.name, "lost after %.1f s" % (lost.t - since) if lost else "survived")
                assert not first(notes, since, ev="fdom.early", obj=node.name)
                assert not lost or lost.t - since > PATIENCE_S
        finally:
            load.kill()
