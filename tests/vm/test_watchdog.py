# SPDX-License-Identifier: GPL-2.0-or-later
"""Fencing by watchdog, with softdog on three machines. A reset ends a light machine's QEMU."""
import os
import time

import pytest
from hawservm import vm_light

ROUNDS = int(os.environ.get("HAWSER_VM_ROUNDS", "0"))
pytestmark = pytest.mark.skipif(not ROUNDS, reason="release tier: HAWSER_VM_ROUNDS=1 (a minute or two each)")

NODE = '<clusternode name="%s" nodeid="%d"><fence><method name="1"><device name="dog"/></method></fence></clusternode>'
CONF = """<cluster name="shop" config_version="1"><totem token="10000"/><fence_daemon post_join_delay="200"/>
<clusternodes>%s</clusternodes>
<fencedevices><fencedevice name="dog" agent="fence_watchdog" timeout="10"/></fencedevices>
<rm><service name="w"><script name="w" file="/run/service"/></service></rm></cluster>
"""
SERVICE = """#!/bin/sh
case $1 in
start) touch /run/w; hostname >%s/owner ;;
stop) rm -f /run/w ;;
status) [ -e /run/w ] ;;
esac
"""
PATH = "PATH=%s:$PATH\n" % vm_light.SBIN
JOIN = "modprobe softdog\n" + vm_light.JOIN.replace("member count *2", "member count *3") + """
until fence_tool ls | grep -q 'watchdog *armed'; do sleep 0.5; done
rgmanager
"""


class Cluster:
    def __init__(self, machines, folder):
        self.machines, self.folder = machines, folder

    def join(self, machines):
        for m in machines:
            m.write("/run/service", SERVICE % self.folder, 0o755)
            m.write("/etc/cluster/cluster.conf", CONF % "".join(NODE % (n.address, n.number) for n in self.machines))
            m.sh("hostname " + m.address)
        vm_light.each(machines, JOIN)

    def whole(self):
        self.join([m.start() for m in self.machines if not m.is_on()])

    def wait_owner(self, other_than=None):
        end = time.monotonic() + 300
        while time.monotonic() < end:
            name = (self.folder / "owner").read_text().strip()
            for m in self.machines:
                if m.address == name and m is not other_than:
                    return m
            time.sleep(0.05)
        raise AssertionError("the service was not started: " + self.rest(other_than)[0].sh(PATH + "fence_tool ls").out)

    def rest(self, one):
        return [m for m in self.machines if m is not one]


@pytest.fixture(name="cluster", scope="module")
def three_machines(boot, tmp_path_factory):
    folder = tmp_path_factory.mktemp("marks")
    (folder / "owner").write_text("")
    cluster = Cluster([boot(number, share=[str(folder)]) for number in (11, 12, 13)], folder)
    cluster.join(cluster.machines)
    yield cluster
    for machine in cluster.machines:
        machine.kill()


@pytest.mark.parametrize("number", range(ROUNDS))
def test_a_node_that_is_cut_off_has_reset_before_its_service_starts_elsewhere(cluster, number):
    cluster.whole()
    owner = cluster.wait_owner()
    owner.cable(False)
    cluster.wait_owner(other_than=owner)
    assert not owner.is_on()
    assert all(m.is_on() for m in cluster.rest(owner))


def test_a_crash_resets_nobody_else_and_a_node_that_leaves_is_disarmed(cluster):
    cluster.whole()
    owner = cluster.wait_owner()
    leaver, stayer = cluster.rest(owner)
    leaver.sh(PATH + "kill $(cat /run/hawser/rgmanager.pid); until fence_tool leave -w; do sleep 1; done")
    owner.kill()
    # Its fenced still acknowledges renewals. The wait is longer than a lease and a time-out.
    assert cluster.wait_owner(other_than=owner) is stayer
    assert leaver.is_on()
    assert "new=disarmed" in leaver.sh("cat /var/log/cluster/fenced.log").out
