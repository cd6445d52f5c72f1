# SPDX-License-Identifier: GPL-2.0-or-later
"""The guide's page on shared storage with "Outlive the server": GFS2 on a floating export, under systemd."""
import os
import re

import pytest

from hawservm import vm_light
from test_shared_storage import HERE, KEPT, PAGE, Pair, type_the_page

pytestmark = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")),
                                reason="release tier: HAWSER_VM_ROUNDS=1")
DRBD_PAGE = PAGE.parents[2] / "doc/guide/drbd.md"
# Takes all memory again and again, while this node's own server has to write its dirty pages.
PRESSURE = """(echo 1000 >/proc/self/oom_score_adj; until tail /dev/zero; sleep 20; [ -e written ]; do :; done) &
yes | head -c 16M >/srv/www/large && sync /srv/www/large; touch written; wait
grep '^oom_kill [1-9]' /proc/vmstat"""


class Mirror(Pair):
    servers = (1, 2)
    kept = KEPT + " /etc/drbd.d"
    here = {**HERE, "/dev/disk/by-id/DISK": "/dev/gnbd/data",
            "/dev/sdb": "/dev/vda", "198.51.100.": "10.78.0.",
            "/usr/libexec": vm_light.STAGE + "/libexec", "mkfs.ext4 /dev/drbd0 && ": "",
            "protocol C;": "protocol C; ping-timeout 80;", "stonith;": "stonith; c-plan-ahead 0; resync-rate 20M;",
            "primary --force r0": "new-current-uuid --clear-bitmap r0/0",  # the empty disks are equal
            'instances="all"': 'instances="all" depend="service:disk" depend_mode="soft"'}

    def export(self):
        for node in self.nodes:
            node.write("/etc/drbd.d/r0.res", re.search("```\n(.*?)```", self.section("Set up", DRBD_PAGE), re.S)[1])
        # The default would ask LINBIT's server.
        self.type([("all", "echo 'global { usage-count no; }' >/etc/drbd.d/global_common.conf"),
                   *self.commands("Set up", DRBD_PAGE)[:-1]])
        self.follow("Outlive the server")

    def await_standby(self, node):
        self.type([("all", "until clustat | grep '%s: standby, in sync'; do sleep 10; done" % node.name)])


@pytest.fixture(name="site", scope="module")
def the_page_is_typed(network, tmp_path_factory):
    yield from type_the_page(Mirror, tmp_path_factory.mktemp("mirror"))


def test_survival_counts_the_standby_s_server(site):
    site.await_standby(site.nodes[1])
    site.type([("all", "until clustat --survival >said; grep 'disk moves to n2' said; do sleep 10; done"),
               ("all", "! grep 'needs the disk' said"),
               ("n2", "systemctl stop gnbd_serv"),
               ("all", "until clustat --survival | grep 'web.*needs the disk data'; do sleep 10; done"),
               ("all", "until clustat --problems | grep 'n2 could not run disk'; do sleep 10; done"),
               ("n2", "systemctl start gnbd_serv")])


def test_importer_inherits_the_export(site):
    site.type([("n1", "systemctl stop rgmanager")])
    site.works(site.nodes[1:])


def test_last_server_restarts_its_daemons(site):
    """LVM starts before rgmanager, and reads every disk. The mirror then waits for both nodes."""
    site.type([("n2", "systemctl restart fenced"), ("n1", "systemctl start rgmanager")])
    site.works()


def test_last_server_reboots(site):
    """The stop of lvmlocks reads every disk too."""
    site.type([("n1", "systemctl stop rgmanager")])
    site.shut_down(site.nodes[1])
    site.boot(site.nodes[1:])
    site.type([("n1", "systemctl start rgmanager")])
    site.works()


def test_crash_of_the_server(site):
    site.await_standby(site.nodes[0])
    site.crash(site.nodes[1])
    site.works(site.nodes[:1])


def test_server_that_imports_its_export_runs_out_of_memory(site):
    site.type([("n1", PRESSURE)])
    site.works(site.nodes[:1])
