# SPDX-License-Identifier: GPL-2.0-or-later
"""A replicated DRBD service on two machines loses no acknowledged write. HAWSER_VM_ROUNDS=10 makes 30 faults."""
import os
import shlex
import subprocess

import pytest

from hawservm import vm_light
from test_catalogue import configure, on_both, sh

ROUNDS = int(os.environ.get("HAWSER_VM_ROUNDS", "0"))
pytestmark = pytest.mark.skipif(not ROUNDS, reason="release tier: HAWSER_VM_ROUNDS=1")

DRBD = """modprobe drbd; mkdir -p /run/lock /run/data
echo 'global { usage-count no; }
resource r0 {
    device /dev/drbd0; disk /dev/vda; meta-disk internal;
    net { protocol C; ping-timeout 50; ping-int 3; connect-int 3; timeout 25; }
    disk { fencing resource-and-stonith; c-min-rate 20M; }
    handlers { fence-peer %s/libexec/hawser/drbd-fence-peer; }
    floating 10.78.0.6:7789; floating 10.78.0.7:7789;
}' >/etc/drbd.conf
""" % vm_light.STAGE
SERVICE = ('<service name="files" replication="sync"><drbd name="r0" resource="r0"><fs name="f" device="/dev/drbd0" '
           'mountpoint="/run/data" fstype="ext4" force_unmount="1"/></drbd></service>')
# A light machine forgets its root file system, so the cluster's records get a disk.
RECORDS = "mkdir -p /var/lib/hawser; mount /dev/vdb /var/lib/hawser\n"


def await_status(node, text):
    sh(node, "for try in $(seq 60); do clustat | grep %s && exit; sleep 1; done; clustat; dmesg | tail -n 20; exit 1"
       % shlex.quote(text))


class Pair:
    def __init__(self, nodes):
        self.primary, self.standby = nodes
        self.written = []

    def write(self):
        self.written.append(str(len(self.written)))
        sh(self.primary, "echo %s >>/run/data/log; sync /run/data/log /run/data" % self.written[-1])

    def await_standby(self):
        await_status(self.primary, self.standby.address + ": standby, in sync, lag")

    def swap(self):
        self.primary, self.standby = self.standby, self.primary
        await_status(self.primary, "service:files *%s *started" % self.primary.address)
        assert sh(self.primary, "cat /run/data/log").split() == self.written

    def switchover(self):
        sh(self.primary, "clusvcadm -r files -m " + self.standby.address)
        self.swap()

    def broken_link(self):
        sh(self.standby, "rm -f /run/fencings; ip rule add dport 7789 blackhole; ip rule add sport 7789 blackhole")
        sh(self.primary, "rm -f /run/fencings")
        self.write()
        sh(self.standby, "clustat | grep 'is not in sync'; ! drbdadm primary r0")
        sh(self.primary, "! clusvcadm -r files -m " + self.standby.address)
        on_both([self.primary, self.standby], "[ ! -e /run/fencings ]")
        sh(self.standby, "ip rule del dport 7789; ip rule del sport 7789")

    def crash(self):
        old = self.primary
        old.kill()
        self.swap()
        self.write()
        old.start()
        old.write("/run/fence_plug", vm_light.AGENT, 0o755)
        old.write("/etc/cluster/cluster.conf", sh(self.primary, "cat /etc/cluster/cluster.conf"))
        sh(old, "hostname %s\n%s rgmanager -w" % (old.address, DRBD + RECORDS + vm_light.JOIN))


@pytest.fixture(name="mirror", scope="module")
def set_up_as_the_guide_says(boot, tmp_path_factory):
    def disk():
        path = str(tmp_path_factory.mktemp("drbd") / "disk")
        subprocess.run(["mkfs.ext4", "-q", path, "8M"], check=True)
        os.truncate(path, 9 << 20)
        return path
    nodes = [boot(number, disks=[disk(), disk()], memory=1024, load=["ext4"]) for number in (6, 7)]
    on_both(nodes, DRBD + RECORDS + "drbdadm create-md --force r0; drbdadm up r0")
    sh(nodes[0], "drbdadm wait-connect r0; drbdadm primary --force r0; mkfs.ext4 -qF /dev/drbd0; drbdadm secondary r0")
    vm_light.form(nodes, "rgmanager -w")
    configure(nodes[0], SERVICE)
    await_status(nodes[0], nodes[0].address + ": standby")
    sh(nodes[0], "clusvcadm -e files --accept-loss -m " + nodes[0].address)
    yield Pair(nodes)
    for node in nodes:
        node.kill()


@pytest.mark.parametrize("fault", ["broken_link", "switchover", "crash"] * max(ROUNDS, 1))
def test_no_write_is_lost_and_redundancy_returns(mirror, fault):
    mirror.await_standby()
    mirror.write()
    getattr(mirror, fault)()
    mirror.await_standby()


def test_an_unsafe_setting_is_named_and_bars_the_standby(mirror):
    sh(mirror.primary, "drbdsetup disk-options 0 --fencing=dont-care")
    await_status(mirror.primary, "is not in sync")
    sh(mirror.primary, "cman_tool check | grep 'fencing dont-care'")
