#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# hawser-health, and the validator on its settings. Runs in the build folder, in a network of its own.
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"

command -v ping >/dev/null || { echo "ping is not installed"; exit 77; }
health=$src/rgmanager/daemon/hawser-health
ip link set lo up
expect 0 '^$' "$health" "192.0.2.1 127.0.0.1" "" ""
expect 1 '^no gateway answers a ping: 192.0.2.1$' "$health" 192.0.2.1 "" true
expect 1 '^no gateway answers a ping: default$' "$health" default "" true
expect 3 '^sick$' "$health" 127.0.0.1 "" "echo sick; exit 3"
ip address add 192.0.2.1/24 dev lo && ip route add default via 192.0.2.9 dev lo
expect 0 '^$' "$health" default "" ""
expect 1 "^$tmp/disk is missing, or is no block device" "$health" "" "$tmp/disk" ""
expect 1 '^an earlier read of a disk still hangs' flock "$tmp/health.lock" "$health" "" "$tmp/disk" ""
# disk_of BYTES CODE PATTERN
disk_of()
{
	local loop
	truncate -s "$1" "$tmp/image$1"
	loop=$(losetup -f --show "$tmp/image$1" 2>/dev/null) || { echo "SKIP a disk of $1 bytes: no loop device"; return; }
	expect "$2" "$3" "$health" "" "$loop" ""
	losetup -d "$loop"
}
disk_of 8192 0 '^$'
disk_of 0 1 'cannot be read$'
sed 's/health_gateway="default"/health_gateway="-f" health_disks="sda"/' "$src/conf/samples/n-plus-one.conf" >"$HAWSER_CONF"
expect 3 'health_gateway="-f" in <rm>: not a valid value' ./ccs_config_validate
expect 3 'health_disks="sda" in <rm>: not a valid value' ./ccs_config_validate
exit $failed
