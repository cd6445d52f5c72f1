# SPDX-License-Identifier: GPL-2.0-or-later
"""S8 with two servers of one disk, under dm-multipath."""
import os

import pytest

from test_gnbd_faults import BEGIN, NODE

CONF = """<cluster name="c" config_version="1"><cman expected_votes="5"/><totem token="30000"/>
<fence_daemon clean_start="1"/><clusternodes><clusternode name="10.78.0.4" nodeid="3"/>
<clusternode name="10.78.0.5" nodeid="2"><fence><method name="1"><device name="power"/></method></fence></clusternode>
<clusternode name="10.78.0.9" nodeid="1" votes="3"/>
</clusternodes><fencedevices><fencedevice name="power" agent="/run/power"/></fencedevices><rm/></cluster>
"""
# The test cuts the power, and then creates /run/off.
AGENT = """#!/bin/sh
[ $# = 0 ] && ! grep -q "=status\\|=monitor\\|=metadata" || exit 0
: >/run/asked
until [ -e /run/off ]; do sleep 1; done
"""
JOIN = "ccsd && cman_tool join -w -t 200 && fenced && fence_tool join -w -t 200 || fail 'the cluster'\n"
SERVE = "until_true gnbd_serv; gnbd_export -q -e %s -d /dev/mapper/d -u shared -t 600 || fail export\n"
DISK = "modprobe dm-mod; dmsetup create --noudevsync d --table '0 8192 linear /dev/vda 0' && dmsetup mknodes\n"
TABLE = "dmsetup reload d --table '0 8192 %s' && dmsetup resume --noudevsync d"
WRITE = """
rm -f rc
(yes %s | dd of=/dev/mapper/both bs=4k count=1 iflag=fullblock oflag=direct; echo $? >rc) >/dev/null 2>&1 &
until_true '[ $(awk "{ print \\$2 }" /sys/block/nbd0/inflight) = 1 ]'
"""
WRITTEN = """
until_true '[ -s rc ]'
[ "$(cat rc)" = 0 ] && dd if=/dev/gnbd/near bs=4k count=1 iflag=direct | grep -q %s || fail "the other path"
"""


@pytest.fixture(name="client")
def a_third_machine(boot):
    machine = boot(9)
    yield machine
    machine.kill()


@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
def test_write_changes_its_path_after_a_stop_or_a_fencing(sharing, client):
    def run(machine, script):
        return machine.sh(BEGIN + script, timeout=600).out

    other, server = sharing
    for machine, script in ((client, ""), (other, DISK + SERVE % "near"), (server, DISK + SERVE % "far")):
        machine.write("/run/power", AGENT, 0o755)
        run(machine, NODE % (machine.address, CONF) + JOIN + script)
    run(client, """
modprobe -a nbd dm-round-robin || fail modules
until_true 'fence_tool ls | grep -q "member count  3"'
until_true 'gnbd_import -q -i 10.78.0.5 --connections 1'
: </dev/gnbd/far   # the first open reads the partition table
""")

    # The only path fails a write at its timeout. No other path is added while the hung server has that write.
    run(server, "kill -STOP $(cat hawser/gnbd_serv.pid)")
    run(client, """
gnbd_monitor 0 2 && mount --bind -r hawser/gnbd hawser/gnbd || fail "a state file that cannot be written"
! dd if=/dev/zero of=/dev/gnbd/far bs=4k count=1 oflag=direct || fail "a write without a server"
umount hawser/gnbd; until_true 'grep -q "state=timed out" hawser/gnbd/far'
gnbd_import -i 10.78.0.4 2>&1 | grep "fence_node 10.78.0.5" && [ ! -e /dev/gnbd/near ] || fail "a second path"
""")
    run(server, "kill -CONT $(cat hawser/gnbd_serv.pid)")
    run(client, """
until_true 'grep -q state=normal hawser/gnbd/far'
gnbd_monitor 0 600 && gnbd_import -q -i 10.78.0.4 --connections 1 || fail "the second path, after the server's answer"
path="round-robin 0 1 0 /dev/gnbd"
dmsetup create --noudevsync both --table "0 8192 multipath 0 0 2 1 $path/far $path/near" && dmsetup mknodes
""")

    # The server stops in order, and the client hears of that only from fenced.
    run(server, """modprobe nf_tables; nft 'table ip t { chain c {
type filter hook input priority 0; tcp dport 14567 drop; }; }'""")
    run(client, WRITE % "first")
    run(server, "gnbd_serv -K && nft flush ruleset")
    run(client, """
fence_tool leave && kill $(cat hawser/fenced.pid) && flock hawser/fenced.pid gnbd_monitor 0 2 || fail "fenced's stop"
until_true '[ -s rc ] || grep -q "its fenced is down" /var/log/cluster/gnbd_recvd-far.log'
[ ! -s rc ] || fail "the write has changed its path while fenced was down"
fenced && fence_tool join -w -t 200 || fail "fenced's start"
""")
    run(client, WRITTEN % "first" + "[ ! -e asked ] || fail 'a fencing after an orderly stop'")

    run(server, SERVE % "far")
    run(client, """until_true 'grep -q state=normal hawser/gnbd/far'
dmsetup message both 0 reinstate_path /dev/gnbd/far && dmsetup message both 0 switch_group 1""")
    run(server, "kill -STOP $(cat hawser/gnbd_serv.pid)")
    run(other, TABLE % "error")
    run(client, WRITE % "second" + """
until_true '[ -s rc ] || grep -q "no other path works" /var/log/cluster/gnbd_recvd-far.log'
""")
    run(other, TABLE % "linear /dev/vda 0")
    run(client, """
until_true '[ -s rc ] || grep -q "fencing is under way" /var/log/cluster/gnbd_recvd-far.log'
[ ! -s rc ] || fail "the write has changed its path, while the hung server still has it"
until_true '[ -e asked ]'
""")
    server.kill()
    run(client, ": >off" + WRITTEN % "second")

    run(other, "dmsetup suspend --noudevsync d")
    run(client, WRITE.replace("nbd0", "nbd1") % "third")
    assert "fence_node 10.78.0.4" in run(client, "gnbd_import -O -r near 2>&1")
    # A new import from the same server waits for that write too.
    assert "waits for an earlier write" in run(client, "! gnbd_import -i 10.78.0.4 2>&1")
    run(other, "dmsetup resume --noudevsync d")
    run(client, "gnbd_import -q -i 10.78.0.4 && head -c 6 /dev/gnbd/near | grep -q third || fail 'the new import'")
