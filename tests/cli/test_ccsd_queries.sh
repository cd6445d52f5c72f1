#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# check, diff, history and replace at a real ccsd without a cluster, as an administrator and as a reader.
set -u
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
daemon=
trap '[ -n "$daemon" ] && kill -9 $daemon 2>/dev/null; rm -rf "$tmp"' EXIT

conf() {
	echo "<cluster name='alpha' config_version='$1'><clusternodes><clusternode name='n1' nodeid='$2'/></clusternodes>
<fencedevices><fencedevice name='d' agent='/bin/true' passwd='planted$1' options='pin=planted$1' cmd='x --password=inside$1'/></fencedevices></cluster>"
}
conf 4 1 >"$HAWSER_CONF"
conf 5 1 >"$tmp/next"
conf 5 2 >"$tmp/renumbered"
mkdir "$tmp/history"
# An entry of the history, as protobuf: seq, version, digest (FNV-1a), origin, document.
conf 3 1 | python3 -c 'import struct, sys
d, h = sys.stdin.buffer.read(), 0xcbf29ce484222325
for b in d: h = (h ^ b) * 0x100000001b3 % 2**64
sys.stdout.buffer.write(b"\x08\x01\x10\x03\x19" + struct.pack("<Q", h) + b"\x22\x07\x0a\x05alice\x32"
                        + bytes([len(d) & 127 | 128, len(d) >> 7]) + d)' >"$tmp/history/01"
./ccsd/ccsd || { echo "FAIL: ccsd does not start"; exit 1; }
daemon=$(cat "$tmp/ccsd.pid")

expect 0 '"valid":true' ./ccsd_ask admin check 0 0 "$tmp/next"
expect 0 '"valid":false.*"id":"config-version"' ./ccsd_ask admin check 0 0 "$HAWSER_CONF"
expect 0 '"valid":false.*"id":"change"' ./ccsd_ask admin check 0 0 "$tmp/renumbered"
expect 0 '"valid":false.*"id":"unreadable"' ./ccsd_ask admin check 0 0
expect 0 '"from":4,"to":5.*@passwd","was":"\*\*\*"' ./ccsd_ask admin diff 0 0 "$tmp/next"
expect 0 '@cmd","was":"\*\*\*","is":"\*\*\*"' ./ccsd_ask admin diff 0 0 "$tmp/next"
expect 0 '"from":4,"to":3' ./ccsd_ask admin diff 0 3
expect 0 '"version":3.*"who":"alice"' ./ccsd_ask reader history 0 0
expect 0 planted3 ./ccsd_ask admin history 0 3
expect 2 'not in the history' ./ccsd_ask admin history 0 2
expect 116 'another version came' ./ccsd_ask admin replace 3 0 "$tmp/next"
expect 22 base_version ./ccsd_ask admin replace 0 0 "$tmp/next"
expect 107 'corosync|join' ./ccsd_ask admin replace 4 0 "$tmp/next"
for verb in check diff replace; do expect 13 'only root' ./ccsd_ask reader $verb 4 0 "$tmp/next"; done
for request in 'reader get 0 0' 'admin view 0 0' 'reader history 0 3' 'reader history 0 4' 'reader diff 3 4'; do
	read -ra words <<<"$request"
	expect 0 config_version ./ccsd_ask "${words[@]}"
	./ccsd_ask "${words[@]}" | grep planted && { echo "FAIL: $request gives a secret"; failed=1; }
done

# Without ccsd the file is in force. The editor replaces it, as a second administrator's update would.
kill "$daemon"
flock "$tmp/ccsd.pid" true
daemon=
expect 1 'version 5 came into force during the edit' env VISUAL="cp $tmp/next $HAWSER_CONF; echo >>" ./ccs_tool edit -y </dev/null
exit $failed
