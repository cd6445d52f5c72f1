# SPDX-License-Identifier: GPL-2.0-or-later
"""bench/life as it is typed: a few short seeds, and a failure from its story to its shortest form."""
import os
import subprocess

import pytest
from hawserlab.lab_lab import TOP

pytestmark = pytest.mark.needs("rgmanager", "lvsd", "lib/systemd/system/hawser.target")
LONG = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")


def life(*argv):
    return subprocess.run([TOP + "/bench/life", *argv], capture_output=True, text=True, timeout=800)


@pytest.mark.parametrize("seed, cluster", [
    (32, "nodes=2 quorum=two_node"), (54, "nodes=2 quorum=qnetd"), (37, "nodes=3 quorum=majority fencing=bmc"),
    pytest.param(26, "nodes=3 quorum=majority fencing=watchdog", marks=LONG)])
def test_a_short_life_has_no_unknown_fault(seed, cluster):
    logs = os.environ.get("HAWSER_LAB_LOGS")
    done = life("--seed", str(seed), "--rounds", "2", "--shrink", "0",
                *(["--logs", "%s/life-%d" % (logs, seed)] if logs else []))
    assert done.returncode == 0, done.stdout + done.stderr[-4000:]
    assert "cluster " + cluster in done.stderr and " 2 rounds" in done.stdout


@LONG
def test_a_failure_is_told_and_shrunk(tmp_path):
    """The administrator's own work by hand is the failure, so that it stays one whatever is fixed."""
    (tmp_path / "story").write_text("cluster\nround\n  then inspect n1\nround\n  then relocate lvs\n"
                                    "  then run @idle mount /etc/disks/db /mnt\n")
    done = life("--replay", str(tmp_path / "story"), "--known", os.devnull)
    told, _, shrunk = done.stdout.partition("# The failure repeats.")
    assert done.returncode == 1 and "round 2: FAILED: rule 1, two holders: disk db is on n1 and n2" in told
    assert "then inspect n1" in told and shrunk.split("\n")[2:] == [
        "round", "  then run @idle mount /etc/disks/db /mnt", "", ""]


def test_wrong_usage_is_explained(tmp_path):
    (tmp_path / "story").write_text("cluster\nround\n  then crash n9\n")
    for argv, text in ((["--replay", str(tmp_path / "story")], "story:3: crash: role must match"),
                       (["--replay", str(tmp_path / "none")], "No such file"), (["--minutes", "0"], "above 0"),
                       (["--known", str(tmp_path / "story")], "is no list of known faults")):
        done = life(*argv)
        assert done.returncode == 2 and text in done.stderr
