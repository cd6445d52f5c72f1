# SPDX-License-Identifier: GPL-2.0-or-later
"""bench/life as it is typed: a few short stories, a seed, and a failure from its story to its shortest form."""
import os
import subprocess

import pytest
from hawserlab.lab_lab import TOP

pytestmark = pytest.mark.needs("rgmanager", "lvsd", "lib/systemd/system/hawser.target")
LONG = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")


def life(*argv):
    return subprocess.run([TOP + "/bench/life", *argv], capture_output=True, text=True, timeout=800)


PAIR = """cluster db=systemd web=native proxy=script
round
  then edit add rm/service[1]/fs "<fs name='spare' mountpoint='/var/lib/life/spare' device='/etc/disks/spare'/>"
  then test-survival @db
"""
QNETD = """cluster quorum=qnetd off_delay=2 spread=1
round
  then restore-cluster set rm/service[1]/fs quick_status 0 move rm/service[2]/script rm/service[2]/fs
round
  then maintenance none
  then shut-down @idle reboot
"""
THREE = """cluster nodes=3 quorum=majority off_delay=5 links=1
round
  then rotate-logs @lvs
  then blackout 0
round
  then kill @db postgres
"""
WATCHDOGS = """cluster nodes=3 quorum=majority fencing=watchdog links=1 spread=1
round
  then dark-room 2 @db
round
  then freeze app
  then freeze db
  then shut-down @idle reboot
  then cable n1 cluster 12
"""
OCF = """cluster nested=1 db=ocf web=ocf proxy=ocf disks=ocf addresses=ocf
round
  then test-backup @idle
  then restart-daemons
  then move-services
round
  then restore-snapshot @idle
"""
# n2 is mostly fenced before it gets the new version, and then boots with the old key.
MISSED_KEY = """cluster off_delay=5
round
  then change-key
  +0.35 stall n2 6
"""
# n2 mostly takes the new key alone, and then loses the race to fence.
LOST_KEY = """cluster links=1 token=1000 off_delay=0
round
  then change-key n1
  +0.2 split 6 n1
"""
# A new service names the configuration file of a running nginx. It must be alone, so it starts on another node.
SECOND_SERVER = """cluster nodes=3 quorum=majority links=1 db=script proxy=none web=%s
round
  then edit add rm "<service name='second' exclusive='1'>%s</service>"
"""
NGINX = "<nginx name='second'/>"
OCF_NGINX = "<ocf name='second' type='nginx' httpd='/usr/sbin/nginx' configfile='/etc/nginx/nginx.conf'/>"


def passes(name, *argv):
    logs = os.environ.get("HAWSER_LAB_LOGS")
    done = life(*argv, "--shrink", "0", *(["--logs", "%s/life-%s" % (logs, name)] if logs else []))
    assert done.returncode == 0, done.stdout + done.stderr[-4000:]
    return done


@pytest.mark.parametrize("story, event", [
    pytest.param(PAIR, "is survived", id="pair"), pytest.param(QNETD, "ccs_tool restore", id="qnetd", marks=LONG),
    pytest.param(THREE, "is killed", id="three", marks=LONG),
    pytest.param(WATCHDOGS, "is dark", id="watchdogs", marks=LONG),
    pytest.param(SECOND_SERVER % ("ocf", NGINX), "ccs_tool update", id="nginx-beside-ocf", marks=LONG),
    pytest.param(SECOND_SERVER % ("native", OCF_NGINX), "ccs_tool update", id="ocf-beside-nginx", marks=LONG),
    pytest.param(MISSED_KEY, "n2 stands still", id="missed-key", marks=LONG),
    pytest.param(LOST_KEY, "do not hear each other", id="lost-key", marks=LONG),
    pytest.param(OCF, "an old snapshot is restored", id="ocf", marks=LONG)])
def test_a_short_life_has_no_fault(story, event, tmp_path, request):
    (tmp_path / "story").write_text(story)
    done = passes(request.node.callspec.id, "--replay", str(tmp_path / "story"), "--known", os.devnull)
    assert event in done.stderr and "skipped: 0," in done.stdout, done.stderr[-4000:]


@LONG
def test_a_seed_has_no_unknown_fault():
    assert " 2 rounds" in passes("seed", "--seed", "1", "--rounds", "2").stdout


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


def test_the_steps_are_listed_with_their_arguments():
    assert {"late MISSING SECONDS [ROLE...]", "relocate WORKLOAD [ROLE]", "MISSING  addresses|names"} <= set(
        life("--steps").stdout.splitlines())


def test_wrong_usage_is_explained(tmp_path):
    (tmp_path / "story").write_text("cluster\nround\n  then crash n9\n")
    for argv, text in ((["--replay", str(tmp_path / "story")], "story:3: crash: role must match"),
                       (["--replay", str(tmp_path / "none")], "No such file"), (["--minutes", "0"], "above 0"),
                       (["--known", str(tmp_path / "story")], "is no list of known faults")):
        done = life(*argv)
        assert done.returncode == 2 and text in done.stderr
