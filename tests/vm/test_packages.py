# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian packages: made, installed beside the distribution's, removed, purged, upgraded while services run.

HAWSER_VM_BEFORE names the commit that the upgrade begins with.
"""
import os
import subprocess

import pytest

from hawservm import vm_cluster, vm_kernel, vm_packages

pytestmark = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")),
                                reason="release tier: HAWSER_VM_ROUNDS=1 (compiles the tree once more)")
INSTALL = "cd /debs && yes | %s" % vm_cluster.install_command()
CONF = "/etc/cluster/cluster.conf"


def test_lintian_finds_nothing(debs):
    done = subprocess.run(["lintian", "--allow-root", "--fail-on", "error,warning", *debs],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_beside_packages_of_the_distribution(root):
    """What has the same name steps aside, and comes back."""
    def owner():
        return root.sh("sha256sum </usr/sbin/fence_ack_manual").out
    theirs = owner()
    root.sh(INSTALL)
    assert root.sh("dpkg --audit").out == ""
    root.sh("dpkg --verify corosync fence-agents hawser | grep -v /usr/share/doc/ | grep . && exit 1; exit 0")
    assert owner() != theirs
    root.sh("apt-get -y remove hawser")
    assert owner() == theirs


def test_no_file_belongs_to_another_cluster_package(debs):
    """dpkg would refuse to install the second of the two. test_releases.py installs them."""
    with vm_kernel.cached("cluster-packages") as cache:
        done = subprocess.run([vm_kernel.HERE + "/file_conflicts.sh", cache, *debs], capture_output=True, text=True,
                              timeout=900, check=False)
    if done.returncode == 77:
        pytest.skip("Debian's cluster packages cannot be downloaded: " + done.stderr)
    assert (done.returncode, done.stdout) == (0, ""), done.stderr


def test_configuration_outlives_the_package(root):
    """A purge takes it away, unless it is asked to leave it."""
    def files():
        return root.sh("find /etc/cluster -type f | sort | xargs sha256sum").out

    def make():
        root.sh(INSTALL)
        root.sh("ccs_tool create -2 -n 2 -f fence_ipmilan web && cman_tool keygen && echo mine >/etc/cluster/mine.sh")
        assert CONF in files() and "/etc/cluster/keys/" in files()
        return files()
    before = make()
    root.sh("apt-get -y remove hawser && ! command -v clustat")
    assert files() == before
    root.sh(INSTALL)
    assert files() == before
    root.sh("apt-get -y purge hawser")
    assert root.sh("find /etc/cluster -type f").out == "/etc/cluster/mine.sh\n"
    before = make()
    root.sh("echo hawser hawser/keep-configuration boolean true | debconf-set-selections && apt-get -y purge hawser")
    assert files() == before


def test_upgrade_while_services_run(machines, debs):
    """Then the nodes restart one after the other: for a while, daemons of both versions are in one cluster."""
    before = vm_packages.packages_of(os.environ.get("HAWSER_VM_BEFORE", "cf405b79"))
    with machines(before) as cluster:
        cluster.set_up()

        def upgrade():
            running = cluster.each("pidof corosync fenced rgmanager")
            cluster.each("rm /root/*.deb")
            cluster.give(debs)
            cluster.each("dpkg -i /root/hawser_*.deb /root/libccs3_*.deb")
            assert cluster.each("pidof corosync fenced rgmanager") == running
        cluster.nobody_fenced(upgrade)
        for machine in cluster.machines:
            cluster.nobody_fenced(machine.reboot)
