#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# gnbd_serv with the NBD clients of QEMU, fio and nbd-client. The package build does not install them.
OWN_NET=1
# shellcheck disable=SC1091
. "${srcdir:-.}/tests/cli/expect.sh"
for program in qemu-img qemu-io fio nbd-client; do
	command -v $program >/dev/null || { echo "$program not found: install qemu-utils, fio and nbd-client"; exit 77; }
done
ip link set lo up || exit 77
port=14567
uri=nbd://127.0.0.1

expect 0 '^$' ./gnbd_serv -n
server=$(cat "$tmp/gnbd_serv.pid")
trap 'kill "$server"; tail --pid="$server" -f /dev/null; rm -rf "$tmp"' EXIT
for name in file ro direct; do head -c 8M /dev/urandom >"$tmp/$name"; done
expect 0 'created' ./gnbd_export -e file -d "$tmp/file" -c
expect 0 'created' ./gnbd_export -e ro -d "$tmp/ro" -c -o
expect 0 'created' ./gnbd_export -e direct -d "$tmp/direct" -t 30 -u GNBD--1

expect 0 'virtual size: 8 MiB' qemu-img info $uri:$port/file
expect 0 'Images are identical' qemu-img compare -f raw -F raw "$tmp/ro" $uri:$port/ro
expect 0 'read 65536/65536' qemu-io -f raw -c 'write -P 7 4k 64k' -c 'read -P 7 4k 64k' -c 'write -z 0 64k' -c 'read -P 0 0 64k' \
	-c 'discard 1M 1M' -c flush $uri:$port/file
expect 0 'err= 0' fio --name=t --thread --rw=randrw --bs=4k --iodepth=32 --size=4m --verify=crc32c --verify_fatal=1 \
	--ioengine=nbd --uri=$uri:$port/direct
expect 0 'file' nbd-client -l 127.0.0.1 $port
expect 0 'removed GNBD ro' ./gnbd_export -O -R
exit $failed
