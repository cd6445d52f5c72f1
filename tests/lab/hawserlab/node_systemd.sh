#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The end of node_init.sh for a node that boots under systemd. It runs as pid 1 in a new cgroup namespace, reports the
# outer pid $1 on descriptor 8, and becomes systemd.
set -eu

mount -n -t cgroup2 none /sys/fs/cgroup
find /sys/fs/cgroup -mindepth 1 -depth -type d -delete

# The kernel is the machine's. A node may change only what its network namespace owns.
mount -n --bind /proc/sys /proc/sys
mount -n --bind /proc/sys/net /proc/sys/net
mount -n -o remount,bind,ro /proc/sys
mount -n -o remount,bind,ro /sys
for device in /dev/console /dev/kmsg /dev/tty0; do
	[ ! -e $device ] || mount -n --bind /dev/null $device
done

# systemd does this itself only outside of containers. Without it, a sandboxed unit would keep a copy of each mount.
mount -n --make-rshared /
systemd-tmpfiles --create --prefix=/run || true

echo "$1" >&8
exec env container=lab SYSTEMD_GENERATOR_PATH=/etc/systemd/system-generators \
	/lib/systemd/systemd --unit=multi-user.target --show-status=no 8>&-
