#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What other people's agents, daemons and start-up scripts call.
OWN_NET=1
# shellcheck disable=SC1091
. "${srcdir:-.}/tests/cli/expect.sh"

expect 0 '^$' ./clulog -m fs -s 3 'disk 100%s full' $'two\nlines'
expect 0 '^$' ./clulog -l 7 unseen
has "$tmp/rgmanager.log" 'error +\[fs\] disk 100%s full two lines$'
expect 1 '^0$' grep -c unseen "$tmp/rgmanager.log"
echo "<cluster name='c' config_version='1'><logging to_syslog='no' debug='on' logfile='$tmp/own'/></cluster>" >"$HAWSER_CONF"
expect 0 '^$' ./clulog -s 7 seen
has "$tmp/own" 'debug +seen$'
expect 2 Usage ./clulog -s 8 text
expect 2 Usage ./clulog -s 3

name=$(getent hosts 127.0.0.1 | awk '{ print $2; exit }')
expect 0 "^$name\$" ./clufindhostname -i 127.0.0.1
expect 0 "^$name\$" ./clufindhostname -n "$name"
expect 2 'check /etc/hosts' ./clufindhostname -i no-address
expect 1 Usage ./clufindhostname

expect 0 'no D-Bus signals' rgmanager/rgmanager -q -V
for option in -C -C0 -C1; do
	expect 0 'needs no cpglockd' rgmanager/rgmanager $option -V
done

expect 1 'node 2 is not known to be fenced: fenced: not running' ./dlm_fence <<<$'node=2\nfail_time=1'
expect 2 'expected node=ID' ./dlm_fence <<<$'node=2\naction=on'
expect 2 'expected node=ID' ./dlm_fence <<<'node=-1'

expect 1 'corosync does not run on this node' ./clusvcadm -d web

expect 1 'needs dlmd' ./hawser-guard take web
expect 0 '^$' ./hawser-guard drop web
exit $failed
