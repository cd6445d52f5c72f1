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
FAULTS = ["broken_link", "switchover", "crash", "broken_link", "switchover", "stopped_standby"]
CUT = "ip rule add dport 7789 blackhole; ip rule add sport 7789 blackhole\n"
MEND = "ip rule del dport 7789; ip rule del sport 7789"
DOMAIN = ('<failoverdomains><failoverdomain name="d" ordered="1"><failoverdomainnode name="%s" priority="1"/>'
          '<failoverdomainnode name="%s" priority="2"/></failoverdomain></failoverdomains>')


def await_status(node, text):
    sh(node, "for try in $(seq 60); do clustat | grep %s && exit; sleep 3; done; clustat; dmesg | tail -n 20; exit 1"
       % shlex.quote(text))


def update(node, services, retries=3):
    """On a busy host an emulated node may miss the deadline of an update."""
    try:
        configure(node, services)
    except AssertionError as error:
        if not retries or "to accept the update" not in str(error):
            raise
        update(node, services, retries - 1)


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
        sh(self.standby, CUT + "rm -f /run/fencings")
        sh(self.primary, "rm -f /run/fencings")
        self.write()
        assert "is not in sync" in sh(self.standby, "until clustat | grep standby,; do :; done")
        sh(self.standby, "! drbdadm primary r0")
        sh(self.primary, "! clusvcadm -r files -m " + self.standby.address)
        on_both([self.primary, self.standby], "[ ! -e /run/fencings ]")
        sh(self.standby, MEND)

    def stopped_standby(self):
        sh(self.primary, "clusvcadm -d replica:files -m " + self.standby.address)
        self.write()
        sh(self.primary, "clusvcadm -e replica:files -m " + self.standby.address)

    def crash(self, at_boot=""):
        old = self.primary
        old.kill()
        self.swap()
        self.write()
        old.start()
        old.write("/run/fence_plug", vm_light.AGENT, 0o755)
        old.write("/etc/cluster/cluster.conf", sh(self.primary, "cat /etc/cluster/cluster.conf"))
        sh(old, "hostname %s\n%s rgmanager -w" % (old.address, at_boot + DRBD + RECORDS + vm_light.JOIN))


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
    update(nodes[0], SERVICE)
    await_status(nodes[0], nodes[0].address + ": standby")
    sh(nodes[0], "clusvcadm -e files --accept-loss -m " + nodes[0].address)
    yield Pair(nodes)
    for node in nodes:
        node.kill()


def test_a_preferred_node_is_promoted_only_after_it_has_met_its_peer(mirror):
    update(mirror.primary, DOMAIN % (mirror.primary.address, mirror.standby.address)
           + SERVICE.replace("<service ", '<service domain="d" '))
    mirror.await_standby()
    mirror.write()
    mirror.crash(at_boot=CUT)
    await_status(mirror.primary, mirror.standby.address + ": standby")
    mirror.write()
    assert sh(mirror.standby, "drbdadm role r0").startswith("Secondary")
    sh(mirror.standby, MEND)
    mirror.swap()
    update(mirror.primary, SERVICE)
    mirror.await_standby()


def test_writes_go_on_when_drbdadm_cannot_run_the_handler(mirror):
    sh(mirror.primary, "echo typo >>/etc/drbd.conf")
    mirror.broken_link()
    sh(mirror.primary, DRBD)
    mirror.await_standby()


def test_a_standby_without_the_handler_is_not_in_sync(mirror):
    sh(mirror.standby, "sed -i /handlers/d /etc/drbd.conf")
    await_status(mirror.primary, mirror.standby.address + ": standby, has a copy that could not take over")
    sh(mirror.standby, DRBD)
    mirror.await_standby()


def test_restarted_copies_that_cannot_meet_are_not_promoted(mirror):
    nodes = [mirror.primary, mirror.standby]
    sh(mirror.primary, "clusvcadm -d files")
    for verb in "-d", "-e":
        for node in nodes:
            sh(node, "clusvcadm %s replica:files -m %s" % (verb, node.address))
        if verb == "-d":
            sh(mirror.standby, CUT)
    for node in nodes:
        await_status(node, node.address + ": standby, in sync")
    sh(mirror.primary, "! clusvcadm -e files")
    sh(mirror.primary, "grep 'has not met its peer' /var/log/cluster/rgmanager.log")
    sh(mirror.primary, "clusvcadm -d files")
    sh(mirror.standby, MEND)
    sh(mirror.primary, "clusvcadm -e files -m " + mirror.primary.address)
    mirror.await_standby()


@pytest.mark.parametrize("fault", (FAULTS * max(ROUNDS, 1))[:3 * max(ROUNDS, 1)])
def test_no_write_is_lost_and_redundancy_returns(mirror, fault):
    mirror.await_standby()
    mirror.write()
    getattr(mirror, fault)()
    mirror.await_standby()


def test_an_unsafe_setting_is_named_and_bars_the_standby(mirror):
    sh(mirror.primary, "drbdsetup disk-options 0 --fencing=dont-care")
    await_status(mirror.primary, "is not in sync")
    sh(mirror.primary, "until cman_tool check | grep 'fencing dont-care'; do sleep 3; done")
    sh(mirror.primary, "ccs_config_validate 2>&1 | grep 'fencing dont-care'")
