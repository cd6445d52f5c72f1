# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair with corosync-qnetd on a third machine, over TLS, survives the loss of each of the three."""
import os
import subprocess

import pytest
from hawservm import vm_light

pytestmark = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")),
                                reason="release tier: HAWSER_VM_ROUNDS=1 (minutes)")

CONF = """<cluster name="shop" config_version="1"><totem token="10000"/><fence_daemon post_join_delay="200"/>
<qdevice host="%s" algorithm="%s"/>
<clusternodes>%s</clusternodes>
<fencedevices><fencedevice name="plug" agent="/run/fence_plug"/></fencedevices>
<rm><service name="w"><script name="w" file="/run/service"/></service></rm></cluster>
"""
SERVICE = """#!/bin/sh
case $1 in
start) touch /run/w; hostname >>%s/starts ;;
stop) rm -f /run/w ;;
status) [ -e /run/w ] ;;
esac
"""
# Run on the host, since emulation makes keys slowly. The tools write below /etc/corosync, which is private here.
CERTIFICATES = """set -e
mount --bind "$1" /etc/corosync
cd /etc/corosync
mkdir -p qnetd qdevice/net
corosync-qnetd-certutil -i
corosync-qdevice-net-certutil -i -c qnetd/nssdb/qnetd-cacert.crt
corosync-qdevice-net-certutil -r -n shop
corosync-qnetd-certutil -s -c qdevice/net/nssdb/qdevice-net-node.crq -n shop
corosync-qdevice-net-certutil -M -c qnetd/nssdb/cluster-shop.crt
"""
INSTALL = "rm -rf /etc/corosync/{0} && cp -r {1}/{0} /etc/corosync/\n"


def wait(machine, condition):
    vm_light.each([machine], "PATH=%s:$PATH\nuntil %s; do [ $((i += 1)) -lt 150 ] || exit 1; sleep 1; done"
                  % (vm_light.SBIN, condition))


class Cluster:
    def __init__(self, nodes, arbiter, folder, algorithm):
        self.nodes, self.arbiter, self.folder = nodes, arbiter, folder
        self.conf = CONF % (arbiter.address, algorithm, "".join(vm_light.NODE % (n.address, n.number) for n in nodes))

    def start_qnetd(self):
        self.arbiter.sh(INSTALL.format("qnetd", self.folder) +
                        "mkdir -p /run/corosync-qnetd && corosync-qnetd -4 -s req </dev/null >/dev/null 2>&1")

    def join(self, nodes):
        for node in nodes:
            node.write("/run/service", SERVICE % self.folder, 0o755)
            node.write("/run/fence_plug", vm_light.AGENT, 0o755)
            node.write("/etc/cluster/cluster.conf", self.conf)
            node.sh(INSTALL.format("qdevice", self.folder) + "hostname " + node.address)
        vm_light.each(nodes, vm_light.JOIN + "rgmanager")
        self.wait_votes(3)
        wait(self.nodes[0], "[ $(clustat | grep -c ', rgmanager') = 2 ] && clustat -s w")

    def wait_votes(self, votes):
        for node in self.nodes:
            wait(node, "cman_tool status | grep -qx 'Total votes: %d'" % votes)

    def starts(self):
        return (self.folder / "starts").read_text().split()


@pytest.fixture(name="cluster", params=["ffsplit", "lms"])
def three_machines(boot, tmp_path, request):
    subprocess.run(["unshare", "-m", "sh", "-c", CERTIFICATES, "sh", str(tmp_path)], check=True, timeout=120)
    machines = [boot(number, share=[str(tmp_path)]) for number in (14, 15, 16)]
    yield Cluster(machines[:2], machines[2], tmp_path, request.param)
    for machine in machines:
        machine.kill()


def test_the_pair_survives_the_loss_of_each_machine(cluster):
    cluster.start_qnetd()
    cluster.join(cluster.nodes)
    wait(cluster.nodes[0], "[ -s %s/starts ]" % cluster.folder)
    assert cluster.arbiter.sh("corosync-qnetd-tool -lv").out.count("client certificate verified") == 2

    cluster.arbiter.kill()
    cluster.wait_votes(2)
    cluster.arbiter.start()
    cluster.start_qnetd()
    cluster.wait_votes(3)
    assert len(cluster.starts()) == 1
    for node in cluster.nodes:
        node.sh("[ ! -e /run/fencings ]")

    victim, survivor = sorted(cluster.nodes, key=lambda n: n.address != cluster.starts()[0])
    victim.kill()
    wait(survivor, "[ -e /run/w ]")
    survivor.sh("[ -e /run/fencings ]")
    cluster.join([victim.start()])
    survivor.kill()
    wait(victim, "[ -e /run/w ]")
    victim.sh("[ -e /run/fencings ]")
    assert cluster.starts() == [victim.address, survivor.address, victim.address]
