# SPDX-License-Identifier: GPL-2.0-or-later
"""S8 under faults: two nodes write numbered blocks to a cached and an uncached import while everything goes wrong.

HAWSER_VM_ROUNDS: how often each of the 13 kinds of fault happens; 16 make 208 faults. SEED: their order.
HAWSER_GNBD_FAULTS: only these kinds, with commas between. HAWSER_GNBD_CLIENTS=1: one client, for a small host.
"""
import os
import random
import subprocess
import time

import pytest

HERE = os.path.dirname(os.path.abspath(__file__))
STAGE = os.environ.get("HAWSER_STAGE", os.path.dirname(os.path.dirname(HERE)) + "/build/stage")
ROUNDS = int(os.environ.get("HAWSER_VM_ROUNDS", "0"))
CLIENTS = (7, 8)[:int(os.environ.get("HAWSER_GNBD_CLIENTS", "2"))]
pytestmark = pytest.mark.skipif(not ROUNDS, reason="by hand: HAWSER_VM_ROUNDS=1")

# The server is quorate alone. The clients are nodes by their keys, and run no daemons.
CONF = """<cluster name="c" config_version="1"><cman expected_votes="5"/>
<totem token="30000" seqno_unchanged_const="2"/><fence_daemon clean_start="1"/>
<clusternodes><clusternode name="10.78.0.6" nodeid="1" votes="3"/>
<clusternode name="10.78.0.7" nodeid="2"/><clusternode name="10.78.0.8" nodeid="3"/></clusternodes><rm/></cluster>
"""
BEGIN = """
stage=%s; export PATH=$stage/sbin:$PATH HAWSER_LIBEXEC_DIR=$stage/libexec/hawser; cd /run; server=10.78.0.6
fail() { echo "FAILED: $*"; tail -n 12 /var/log/cluster/gnbd*.log; exit 1; }
until_true() { n=0; until eval "$1"; do n=$((n + 1)); [ $n -lt 200 ] || fail "in vain: $1"; sleep 1; done; }
""" % STAGE
NODE = """
mkdir -p /var/log/cluster /var/lib/hawser /etc/cluster/keys; hostname %s
ip link set eth0 mtu 16000    # each packet is dear under emulation
yes one key | head -c 256 >/etc/cluster/keys/corosync.key; chmod 600 /etc/cluster/keys/corosync.key
echo '%s' >/etc/cluster/cluster.conf
"""
SERVER = """
table() {   # SECTORS TARGET ARGUMENTS
    for d in a b; do
        dmsetup reload $d --table "0 $1 $2 /dev/vd$d 0 $(echo $3 | sed s,DISK,/dev/vd$d,)" &&
            dmsetup resume --noudevsync --nolockfs --noflush $d || fail "table $*"
    done
}
exports() { gnbd_export -q -e a -d /dev/mapper/a -c && gnbd_export -q -e b -d /dev/mapper/b -t 600; }
serve() { until_true gnbd_serv; until_true exports; }
"""
# "writers": each import has a writer that has read all its blocks again; a failed import is replaced.
CLIENT = """
start() {
    [ ! -e $1.rc ] || { rm $1.rc; gnbd_import -q -O -r $1; }
    until_true "gnbd_import -q -i $server --export $1 --connections 2"
    ($writer /dev/gnbd/$1 $area $1 >$1.out 2>&1; echo $? >$1.new; mv $1.new $1.rc) >/dev/null 2>&1 &
}
went_on() { $writer $1; rc=$?; [ $rc -lt 2 ] || fail "$1 hangs"; return $rc; }
writers() {
    for d in a b; do
        [ -e $d ] || start $d
        tries=0
        until went_on $d; do
            [ "$(cat $d.rc)" = 1 ] || fail "$d: $(cat $d.rc $d.out)"
            [ $((tries += 1)) -lt 4 ] || fail "$d keeps failing"
            echo "replaced $d"; start $d
        done
    done
}
"""


class Site:
    """A server and two clients. A method fault_* returns the imports that it may make fail."""

    def __init__(self, boot, folder, dice):
        self.dice = dice
        self.folder = folder
        subprocess.run(["cc", "-O1", "-static", "-o", folder + "/writer", HERE + "/gnbd_writer.c"], check=True)
        os.mkdir(folder + "/state")
        for name in "ab":
            with open(folder + "/" + name, "wb") as f:
                f.truncate(4 << 20)
        self.server = boot(6, disks=[folder + "/a", folder + "/b"], share=[folder])
        self.clients = [boot(number, share=[folder], memory=256) for number in CLIENTS]
        self.start_server()
        for client in self.clients:
            self.start_client(client)

    @staticmethod
    def start_client(client):
        client.sh(NODE % (client.address, CONF) + "modprobe nbd nbds_max=4")

    def on_client(self, client, script):
        client.sh(self.for_client(client, script), timeout=400)

    def area(self, client, disks="a b"):
        """A checksum of the client's blocks on the server's disks."""
        return self.on_server("for d in %s; do dd if=/dev/mapper/$d bs=64k skip=%d count=1 iflag=direct; done | md5sum"
                              % (disks, self.clients.index(client)))

    def on_server(self, script):
        return self.server.sh(BEGIN + SERVER + script, timeout=400).out

    def for_client(self, client, script):
        return BEGIN + "writer=%s/writer area=%d\n" % (self.folder, self.clients.index(client)) + CLIENT + script

    def start_server(self):
        self.on_server(NODE % (self.server.address, CONF) + """
modprobe -a dm-delay dm-flakey || fail modules
for d in a b; do dmsetup create --noudevsync $d -u disk-$d --table "0 8192 linear /dev/vd$d 0"; done; dmsetup mknodes
mount --bind %s/state /var/lib/hawser || fail "its state"
ccsd && cman_tool join -w -t 200 && fenced && fence_tool join -w -t 200 || fail "the cluster"
serve""" % self.folder)

    def check(self):
        """Every writer reads all its blocks. The imports that had to be replaced for that."""
        begun = [(client, client.begin(self.for_client(client, "writers"))) for client in self.clients]
        results = [client.result(number, 600) for client, number in begun]
        assert not any(r.code for r in results), "\n".join(r.out + r.err for r in results)
        return {line.split()[1] for r in results for line in r.out.splitlines() if line.startswith("replaced")}

    def logs(self):
        return "".join("\n%s:\n%s" % (machine.address, machine.sh("tail -n 25 /var/log/cluster/gnbd*.log").out)
                       for machine in [self.server] + self.clients)

    def last(self):
        time.sleep(self.dice.uniform(0.5, 4))

    def fault_server_killed(self):
        self.on_server("kill -9 $(cat hawser/gnbd_serv.pid); serve")
        return ""

    def fault_server_killed_at_slow_disk(self):
        self.on_server("""table 8192 delay '0 DISK 0 4000'; sleep 1; kill -9 $(cat hawser/gnbd_serv.pid)
serve; table 8192 linear""")
        return ""

    def fault_server_loses_power(self):
        self.server.kill()
        self.server.start()
        self.start_server()
        return "a"

    def fault_server_reboots_in_order(self):
        self.on_server("""kill $(cat hawser/gnbd_serv.pid); until_true '! pidof gnbd_serv'
fence_tool leave -w || fail leave""")
        self.fault_server_loses_power()
        return ""

    def fault_server_stalls(self):
        """A write waits in the server's socket until its client has failed it. It must not land any more."""
        client = self.dice.choice(self.clients)
        self.on_client(client, "gnbd_monitor $(sed -n s/^index=//p hawser/gnbd/b) 10 $server || fail timeout")
        self.on_server("kill -STOP $(cat hawser/gnbd_serv.pid)")
        self.on_client(client, "until_true '[ -e b.rc ]'")
        failed = self.area(client, "b")
        self.on_server("kill -CONT $(cat hawser/gnbd_serv.pid)")
        self.on_client(client, "until_true 'grep -qx state=normal hawser/gnbd/b'")
        assert self.area(client, "b") == failed, "S8: a write of %s has landed after it had failed" % client.name
        return "b"

    def fault_victim_reboots(self):
        """The victim is back while a write of its last boot still waits for the disk."""
        client = self.dice.choice(self.clients)
        self.on_server("table 8192 delay '0 DISK 0 3600000'")
        self.on_client(client, """flight=/sys/block/nbd$(sed -n s/^index=//p hawser/gnbd/b)/inflight
until_true 'grep -q "[1-9]$" $flight'; kill -STOP $(pidof writer); tar -cf $writer.known a b""")
        self.on_server("""at_disk='"client":"%s"[^}]*"export":"b"[^}]*"waiting":[1-9]'
until_true 'gnbd_export --json | tr -d " \\n" | grep -q "$at_disk"'""" % client.address)
        client.kill()
        fence = self.server.begin(BEGIN + "until_true 'gnbd_import -s %s -t $server'" % client.address)
        self.start_client(client.start())
        self.on_client(client, """tar -xf $writer.known; echo 1 >a.rc; echo 1 >b.rc
! gnbd_import -i $server --export b || fail 'S8: the victim is let in before its write has landed'""")
        assert self.server.result(fence, 0).code == 124, "S8: the fence is confirmed before the write has landed"
        self.on_server("table 8192 linear")
        assert self.server.result(fence, 400).code == 0
        return "ab"

    def fault_receiver_killed(self):
        self.dice.choice(self.clients).sh("kill -9 $(sed -n s/^pid=//p /run/hawser/gnbd/%s)" % self.dice.choice("ab"))
        return ""

    def fault_link_cut(self):
        machine = self.dice.choice(self.clients)
        machine.cable(False)
        time.sleep(self.dice.choice((2, 2, 25)))
        machine.cable(True)
        return ""

    def fault_disk_slow(self):
        self.on_server("table 8192 delay '0 DISK 0 7000'; sleep 8; table 8192 linear")
        return ""

    def fault_disk_full(self):
        """Reads work, and writes fail."""
        self.on_server("table 8192 flakey '0 600 1 error_writes'")
        self.last()
        self.on_server("table 8192 linear")
        return "ab"

    def fault_disk_vanishes(self):
        self.on_server("table 8 linear")
        self.last()
        self.on_server("table 8192 linear; gnbd_export -q -O -R; until_true exports")
        return "ab"

    def fault_fenced(self, frozen=False):
        """Nothing of the node lands after the fence, also when that is lifted."""
        client = self.dice.choice(self.clients)
        if frozen:
            client.qmp("stop")
        self.on_server("gnbd_import -s %s -t $server || fail fence" % client.address)
        fenced = self.area(client)
        self.on_server("gnbd_import -u %s -t $server || fail unfence" % client.address)
        if frozen:
            self.fault_server_killed()
            client.qmp("cont")
        self.on_client(client, "went_on a; went_on b; true")
        assert self.area(client) == fenced, "S8: a write of %s has landed after it was fenced" % client.name
        return "ab"

    def fault_fenced_while_frozen(self):
        return self.fault_fenced(frozen=True)


def test_no_acknowledged_write_is_lost(boot, tmp_path):
    seed = int(os.environ.get("SEED", "1"))
    kinds = ",".join(name[6:] for name in vars(Site) if name.startswith("fault_"))
    faults = os.environ.get("HAWSER_GNBD_FAULTS", kinds).split(",") * ROUNDS
    site = Site(boot, str(tmp_path), random.Random(seed))
    site.dice.shuffle(faults)
    try:
        assert not site.check()
        for number, kind in enumerate(faults, 1):
            print("%s seed %d, fault %d: %s" % (time.strftime("%T"), seed, number, kind), flush=True)
            may_fail = getattr(site, "fault_" + kind)()
            assert site.check() <= set(may_fail), "an import has failed without need" + site.logs()
    finally:
        for machine in [site.server] + site.clients:
            machine.kill()
