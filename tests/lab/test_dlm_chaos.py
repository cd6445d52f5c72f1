# SPDX-License-Identifier: GPL-2.0-or-later
"""Five nodes with 20 processes each contend for locks while nodes crash and the network splits.

HAWSER_DLM_SECONDS: go on for so long (default: each kind of fault once). HAWSER_SEED: which nodes are hit.
"""
import collections
import os
import time

import pytest
from hawserlab import lab_chance, lab_cluster, lab_conf, lab_dlm, wait_for
from hawserlab.lab_lab import TOP

pytestmark = pytest.mark.needs("dlmd", "lib/hawser/libdlm_lt.so")
Hold = collections.namedtuple("Hold", "resource granted mode until value")
RUN = "LD_LIBRARY_PATH=%s /var/lib/stress 20 %d >>/var/log/cluster/locks 2>>/var/log/cluster/locks.err &\n"


def holds(text):
    """One Hold for each grant in dlm_stress's output, in the order of the grants of each resource."""
    found = {}
    for resource, mode, granted, until, value in map(str.split, text.splitlines()):
        found[resource, granted] = Hold(resource, int(granted), mode, int(until), int(value))
    return sorted(found.values())


def faults(history):
    """A value block has the last write, or is invalid (-1), or is new since nobody had a lock (0)."""
    earlier = collections.defaultdict(lambda: {"EX": 0, "PR": 0, "written": 0})
    for hold in history:
        last = earlier[hold.resource]
        if hold.granted < max(last["EX"], last["PR"] if hold.mode == "EX" else 0):
            yield "overlap", hold
        if hold.value not in (-1, 0, last["written"]):
            yield "stale", hold
        last[hold.mode] = max(last[hold.mode], hold.until)
        if hold.mode == "EX":
            last["written"] = hold.granted


@pytest.mark.parametrize("text, kinds", [
    ("a EX 1 2 0\na PR 3 9 1\na PR 4 5 1\nb EX 4 5 0", []),
    ("a PR 1 9 0\na PR 2 3 0\na EX 4 5 0", ["overlap"]),
    ("a EX 1 1 0\na EX 1 5 0\na PR 4 4 1", ["overlap"]),
    ("a EX 1 2 0\na EX 3 4 1\na PR 5 6 1", ["stale"]),
], ids=["clean", "writer-beside-reader", "reader-beside-writer", "old-value"])
def test_the_checker(text, kinds):
    assert [kind for kind, _ in faults(holds(text))] == kinds


def wait_for_grants(cluster):
    for node in cluster.lab.nodes:
        since = time.monotonic_ns()
        wait_for(lambda: any(int(line.split()[2]) > since for line in node.log("locks").splitlines()[-20:-1]),
                 lambda: "a grant on %s: %s\n%s" % (node.name, cluster.said(node, "dlm_tool", "why"), cluster.report()),
                 timeout=90, every=0.1)


def strike(cluster, victims, split):
    boots = {node: node.boots() for node in victims}
    begun = time.time()
    if split:
        cluster.lab.partition(victims, [n for n in cluster.lab.nodes if n not in victims])
    else:
        for node in victims:
            node.crash()
    wait_for(lambda: all(node.bmc.offs(begun) for node in victims), cluster.report, timeout=90)
    cluster.lab.heal()
    wait_for(lambda: all(node.boots() > boots[node] for node in victims), cluster.report, timeout=90)
    wait_for_grants(cluster)


def test_crashes_and_partitions(tmp_path):
    chance = lab_chance.chance()
    program = lab_dlm.build(tmp_path, TOP + "/tests/lab/dlm_stress.c")
    cluster = lab_cluster.make(5, lab_conf.cluster_conf(5, rm="", post_join_delay=20), boot_delay=2)
    with cluster.lab as lab:
        for node in lab.nodes:
            node.write("/etc/hawser-lab/dlmd", "")
            node.write("/var/lib/stress", program, 0o755)
            node.write("/etc/rc.local", node.read("/etc/rc.local") + RUN % (lab_dlm.LIB, node.number), 0o755)
        cluster.start()
        wait_for_grants(cluster)
        end, rounds = time.monotonic() + int(os.environ.get("HAWSER_DLM_SECONDS", "0")), 0
        while rounds < 2 or time.monotonic() < end:
            strike(cluster, chance.sample(lab.nodes, chance.choice((1, 2))), split=rounds % 2)
            rounds += 1
        for node in lab.nodes:
            node.pause()
        history = holds("".join(node.log("locks") for node in lab.nodes))
        print("%d faults, %d grants" % (rounds, len(history)))
        assert not list(faults(history))
        assert sum(hold.value > 0 for hold in history) > len(history) // 2
