#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# gnbd_serv without a cluster: its tools, the protocol, clients that others wrote, what is refused and why.
OWN_NET=1
# shellcheck disable=SC1091
. "${srcdir:-.}/tests/cli/expect.sh"
ip link set lo up || exit 77
port=14567
uri=nbd://127.0.0.1
server=
trap '[ -n "$server" ] && kill "$server" 2>/dev/null; rm -rf "$tmp"' EXIT

start() { # OPTION...
	expect 0 '^$' ./gnbd_serv -n "$@"
	server=$(cat "$tmp/gnbd_serv.pid")
}

image() { # NAME
	head -c 8M /dev/urandom >"$tmp/$1"
}

export_all() {
	for name in file ro sparse direct; do image "$name"; done
	expect 0 "^gnbd_export: created GNBD file serving file $tmp/file$" ./gnbd_export -e file -d "$tmp/file" -c
	expect 0 'created GNBD ro' ./gnbd_export -e ro -d "$tmp/ro" -c -o
	expect 0 'created GNBD sparse' ./gnbd_export -e sparse -d "$tmp/sparse" -c
	expect 0 'created GNBD direct' ./gnbd_export -e direct -d "$tmp/direct" -t 30 -u GNBD--1
}

expect 0 'gnbd_serv not running' ./gnbd_serv -k
expect 1 'not running on this node' ./gnbd_export
expect 2 'cannot be used' ./gnbd_serv -n -p 0

for engine in '' --no-io-uring; do
	# shellcheck disable=SC2086
	start $engine
	export_all
	expect 0 'all well' python3 "$src/tests/cli/gnbd_protocol.py" $port "$tmp"
	expect 1 'there are exports' ./gnbd_serv -k
	expect 0 'gnbd_serv killed' ./gnbd_serv -K
	tail --pid="$server" -f /dev/null
done

# The tools' words.
start
expect 0 'no exported GNBDs' ./gnbd_export
export_all
./gnbd_export >"$tmp/list"
has "$tmp/list" '^Server\[1\] : file $' '^   sectors : 16384$' '^  readonly : yes$' '^   timeout : 30$' '^   timeout : no$' \
	'^       uid : GNBD--1$'
expect 0 '"uid": "GNBD--1"' ./gnbd_export --json
expect 0 'no server processes' ./gnbd_export -L
expect 0 '^file$' ./gnbd_import -n -e 127.0.0.1
expect 0 '"sectors": 16384' ./gnbd_import -n -e 127.0.0.1 --json
expect 1 'cannot connect to 127.0.0.1 \(111\)' ./gnbd_import -n -p 1 -e 127.0.0.1
expect 2 'runs without a cluster' ./gnbd_import -n -s n2 -t 127.0.0.1

# Refused, with the reason.
expect 1 'flags -e and -r are not compatible' ./gnbd_export -e a -r b
expect 1 'flag -c can only be used with -e' ./gnbd_export -c
expect 1 'reached through one server only' ./gnbd_export -e a -d "$tmp/file" -c -u id
expect 1 'there is an export file already' ./gnbd_export -e file -d "$tmp/list"
expect 1 'is exported already, as file' ./gnbd_export -e again -d "$tmp/file"
expect 1 'Is a directory' ./gnbd_export -e folder -d "$tmp"
expect 1 'neither a block device nor a regular file' ./gnbd_export -e folder -d /dev/null
expect 1 'No such file' ./gnbd_export -e a -d "$tmp/nothing"
expect 1 'is no address' ./gnbd_export -e a -d "$tmp/list" -c --allow somewhere
expect 1 'it becomes a file in /dev/gnbd' ./gnbd_export -e a/b -d "$tmp/list" -c
truncate -s 4M "$tmp/sparse"
# Not nbdinfo --size: that of libnbd 1.22 only asks about the export, and does not print why that is refused.
expect 1 'policy' nbdcopy $uri:$port/sparse null:

# A client in the middle: removed only with -O.
/usr/bin/python3 -c 'import nbd, sys; h = nbd.NBD(); h.connect_uri(sys.argv[1]); print("there", flush=True); h.poll(-1)' \
	$uri:$port/file >"$tmp/client" 2>&1 &
client=$!
until grep -q there "$tmp/client" || ! kill -0 $client; do sleep 0.05; done
expect 0 '127.0.0.1  file$' ./gnbd_export -L
expect 1 '1 connections use it' ./gnbd_export -r file
expect 0 'removed GNBD file' ./gnbd_export -O -r file
wait $client

# The clients of libnbd.
expect 0 'created' ./gnbd_export -e file -d "$tmp/file" -c
expect 0 'export-size: 8388608' nbdinfo $uri:$port/file
expect 0 '^8388608 512$' env PATH=/usr/bin:/bin nbdsh -u $uri:$port/file -c 'print(h.get_size(), len(h.pread(512, 0)))'
expect 0 'data' nbdinfo --map $uri:$port/file
expect 0 '^$' nbdcopy $uri:$port/file "$tmp/copy"
cmp "$tmp/file" "$tmp/copy" || failed=1
expect 0 '^$' nbdcopy "$tmp/ro" $uri:$port/direct
cmp "$tmp/ro" "$tmp/direct" || failed=1

expect 0 'removed GNBD ro' ./gnbd_export -R
expect 0 'shutting down' ./gnbd_serv -k
tail --pid="$server" -f /dev/null
server=

# TLS without a cluster: users and keys of a file.
printf 'alice:%s\n' "$(printf '%064d' 7)" >"$tmp/keys"
start --psk-file "$tmp/keys"
expect 0 'created' ./gnbd_export -e file -d "$tmp/file" -c --allow 10.0.0.1
expect 1 'TLS' nbdcopy $uri:$port/file null:
expect 1 '' nbdcopy "nbds://bob@127.0.0.1:$port/file?tls-psk-file=$tmp/keys" null:
expect 1 'policy' nbdcopy "nbds://alice@127.0.0.1:$port/file?tls-psk-file=$tmp/keys" null:
expect 0 'removed' ./gnbd_export -r file
expect 0 'created' ./gnbd_export -e file -d "$tmp/file" -c
expect 0 '^8388608$' nbdinfo --size "nbds://alice@127.0.0.1:$port/file?tls-psk-file=$tmp/keys"
expect 0 '^$' nbdcopy "nbds://alice@127.0.0.1:$port/file?tls-psk-file=$tmp/keys" "$tmp/copy"
cmp "$tmp/file" "$tmp/copy" || failed=1
exit $failed
