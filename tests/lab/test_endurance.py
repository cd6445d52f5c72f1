# SPDX-License-Identifier: GPL-2.0-or-later
"""A node crashes and returns, again and again: the daemons of the survivors do not grow.

HAWSER_CYCLES sets how often (default 3; 50 before a release).
"""
import contextlib
import os

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "lvsd")
CYCLES = int(os.environ.get("HAWSER_CYCLES", "3"))
W = "service:w"
PROGRAMS = ("corosync", "ccsd", "fenced", "rgmanager", "lvsd")


def sizes_of(node, program):
    """Descriptors and KiB by pid. A daemon's child has the daemon's name until its exec, and is left out."""
    sizes = {}
    for pid in node.pids_of(program):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            sizes[pid] = (lab_cluster.fds_of(pid), lab_cluster.pss_kib(pid))
    return {pid: sizes[pid] for pid in node.pids_of(program) if pid in sizes}


def measure(node):
    """What must not grow on a survivor: open descriptors and memory per daemon, files in /dev/shm."""
    found = {"shm files": len(os.listdir("/proc/%d/root/dev/shm" % node.pid()))}
    for program in PROGRAMS:
        sizes = sizes_of(node, program).values()
        found[program + " processes"] = len(sizes)
        found[program + " descriptors"] = sum(descriptors for descriptors, _ in sizes)
        found[program + " KiB"] = sum(kib for _, kib in sizes)
    return found


def grown(before, after):
    """The history ring and the log of a daemon may still be filling: half a MiB and a tenth."""
    return ["%s %d -> %d" % (what, old, after[what]) for what, old in before.items()
            if after[what] > (old * 1.1 + 512 if what.endswith("KiB") else old)]


def test_crash_and_return(capsys):
    conf = lab_conf.cluster_conf(3, rm=lab_conf.LVS_SERVICE + lab_conf.script_service("w", "/etc/cluster/witness-w"))
    cluster = lab_cluster.make(3, conf, lab_conf.sample(lab_cluster.TOP, "lvs.cf.sample"), scripts=["w"], web=3)
    with cluster.lab as lab:
        cluster.start()
        survivor, away = lab.nodes[0], lab.nodes[2]

        def cycle():
            away.crash()
            cluster.wait_members(["n1", "n2"])
            cluster.wait_members()
            for service in ("service:lvs", W):
                assert cluster.wait_service(service).owner == "n1"

        cycle()  # pools and caches fill once
        before = measure(survivor)
        for _ in range(CYCLES):
            cycle()
        # A client that is connected just now has files and descriptors too, but they go.
        wait_for(lambda: not grown(before, measure(survivor)),
                 lambda: "the sizes of %d cycles ago; now %s" % (CYCLES, grown(before, measure(survivor))))
        after = measure(survivor)
        with capsys.disabled():
            print("\n%d cycles: %s" % (CYCLES, ", ".join("%s %d -> %d" % (k, before[k], after[k]) for k in before)))
        assert all(before[p + " processes"] and after[p + " processes"] for p in PROGRAMS)
        lab_witness.check_never_twice(lab, "w")
