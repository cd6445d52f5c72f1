# SPDX-License-Identifier: GPL-2.0-or-later
"""The iSCSI sample's target on the distribution's agents, with a file in place of the mirror."""
import re

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_agents import sh
from hawserlab.lab_lab import TOP
from hawserlab.lab_net import PUBLIC, address

pytestmark = pytest.mark.needs("rgmanager", "clustat", "clusvcadm")
PORTAL = address(PUBLIC, 30)
DISK = "/var/lib/lun.img"
# Logs in, asks for 20 MiB, and takes none of them: the target is left with replies, as it is under any busy client.
READER = """
import signal, socket, struct, sys
link = socket.create_connection((sys.argv[1], 3260))
keys = b"InitiatorName=iqn.2027-01.com.example:client\\0TargetName=iqn.2027-01.com.example:san\\0SessionType=Normal\\0"
link.sendall(struct.pack(">2B2xI6s2xI4xI20x", 0x43, 0x87, len(keys), b"\\x80", 0, 1) + keys + bytes(-len(keys) % 4))
assert link.recv(48, socket.MSG_WAITALL)[36] == 0
for number in range(1, 21):
    link.sendall(struct.pack(">2B6xH6x3I4x2BIxH7x", 1, 0xc1, 1, number, 1 << 20, number, 0x28, 0, 0, 2048))
signal.pause()
"""


def service():
    target = re.search("<ocf .*</ocf>", lab_conf.sample(TOP, "samples/types/replicated-iscsi.conf"), re.S)[0]
    for old, new in ("192.0.2.", PORTAL.removesuffix("30")), ("/dev/drbd0", DISK), ('tgt_bsoflags="direct"', ""):
        target = target.replace(old, new)
    return '<service name="san" domain="routers" autostart="0">%s</service>' % target


def start_tgtd(node):
    node.run("tgtd", check=True)
    wait_for(lambda: not node.run("tgtadm", "--op", "show", "--mode", "target").code, "tgtd", 60)


@pytest.fixture(name="cluster", scope="module")
def n1_serves_and_n2_lacks_tgtd():
    made = lab_cluster.make(3, lab_conf.cluster_conf(3, rm=service(), token=5000, post_join_delay=60))
    with made.lab:
        for node in made.lab.nodes:
            node.write(DISK, "\0" * (4 << 20))
        made.start()
        n1 = made.lab.nodes[0]
        start_tgtd(n1)
        n1.run("clusvcadm", "-e", "san", "-m", "n1", timeout=60, check=True)
        yield made


def test_no_write_stays_in_the_page_cache(cluster):
    assert "Backing store flags: sync" in sh(cluster.lab.nodes[0], "tgtadm --op show --mode target")


def test_a_standby_without_tgtd_is_a_problem(cluster):
    wait_for(lambda: re.search("n2 could not run.*\n.*tgtd", cluster.said(None, "clustat", "--problems")),
             lambda: cluster.said(None, "clustat", "--problems"), 90, 1)


def test_the_target_moves_under_a_reading_client(cluster):
    n1, n2, n3 = cluster.lab.nodes
    start_tgtd(n2)
    n3.write("/run/reader.py", READER)
    sh(n3, "setsid -f python3 /run/reader.py %s >/dev/null 2>&1" % PORTAL)
    wait_for(lambda: re.search(r"^0 +\d{5}", sh(n1, "ss -Htn state established sport = 3260")), "unsent replies", 60)
    n1.run("clusvcadm", "-r", "san", "-m", "n2", "--force", timeout=60, check=True)
    assert DISK in sh(n2, "tgtadm --op show --mode target") and not sh(n1, "tgtadm --op show --mode target")
