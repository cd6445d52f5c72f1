#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# ccs_tool diff and --dry-run without a cluster: what the rehearsal says of services, corosync and the loss of a node.
# With UPDATE=1 the golden files are written anew: read the difference before you keep it.
set -u
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
t=./ccs_tool
golden=$src/tests/golden/ccs-diff
base=$golden/base.conf
export HAWSER_LIBEXEC_DIR=$tmp/libexec

# edited NAME SED-SCRIPT [FILE]: writes $tmp/NAME.
edited() { sed "$2" "${3:-$base}" >"$tmp/$1"; }

# A rehearsal that fails is not taken for a harmless change, and stops no update.
expect 1 'services and of corosync is not known: .*hawser-rehearse: No such file' $t diff "$base" "$golden/services.conf"
expect 1 '"effect": "unknown"' $t diff --json "$base" "$golden/services.conf"
cp "$base" "$HAWSER_CONF"
expect 0 '^Nothing was changed\.$' $t update --dry-run "$golden/services.conf"

mkdir -p "$tmp/libexec/resource"
cp hawser-rehearse "$tmp/libexec/"
cp "$src"/agents/resource/{service,script,agent_shell.sh} agents/resource/ip "$tmp/libexec/resource/"

for name in services cluster live; do
	$t diff "$base" "$golden/$name.conf" >"$tmp/out" 2>&1 || failed=1
	[ -z "${UPDATE:-}" ] || cp "$tmp/out" "$golden/$name.expect"
	diff -u "$golden/$name.expect" "$tmp/out" || failed=1
done
expect 0 '^Nothing has to be started again\.$' $t diff "$base" "$base"
expect 0 '"where": "file of script shared"' $t diff --json "$base" "$golden/services.conf"
expect 0 '"action": "restart"' $t diff --json "$base" "$golden/services.conf"
expect 0 '"cluster_restart": true' $t diff --json "$base" "$golden/cluster.conf"

# ---- services ----
edited domain 's#name="d"><failoverdomainnode name="n1"#name="d" restricted="1"><failoverdomainnode name="n2"#'
expect 0 '^service:web moves from n1 to n2: ' $t diff "$base" "$tmp/domain"
expect 0 '^After a loss of n2, no other member would run service:web\.$' $t diff "$base" "$tmp/domain"
edited renamed 's#<service name="web"#<service name="shop"#'
expect 0 '^service:web is renamed to service:shop, and keeps running on n1\.$' $t diff "$base" "$tmp/renamed"
edited needs 's#<service name="db"#& depend="service:old"#'
edited gone '/<service name="old"/d' "$tmp/needs"
expect 0 '^service:db stops on n.: .*waits for service:old' $t diff "$tmp/needs" "$tmp/gone"
edited manual 's#<service name="old"#<service name="spare" autostart="0"/>&#'
expect 0 '^service:spare is new, and does not start' $t diff "$base" "$tmp/manual"
edited unfenced '/<clusternode name="n1"/{s#><fence>.*#/>#;n;d}'
expect 0 '^After a loss of n1, .*no fence method' $t diff "$base" "$tmp/unfenced"
edited two 's#<service name="db"#& instances="2"#'
edited all 's#instances="2"#instances="all"#' "$tmp/two"
expect 0 '^service:db@3 starts on n3' $t diff "$tmp/two" "$tmp/all"
expect 0 '^Stopped and started.*: service:db$' $t diff "$base" "$tmp/two"
expect 0 '^Stopped and started.*: service:db$' $t diff "$tmp/two" "$base"
edited site 's#<service name="db">#&<ours name="x" password="planted"/>#'
expect 0 'no working resource agent "ours"' $t diff "$base" "$tmp/site"
$t diff --json "$base" "$tmp/site" | grep planted && failed=1

# ---- corosync ----
edited link 's#\(nodeid="\(.\)"\)\(/\?\)>#\1><altname name="n\2-b"/>\3#; s#/>/$#/></clusternode>#'
edited address 's#n3-b#n3-c#' "$tmp/link"
expect 0 '^Nothing has to be started again\.$' $t diff "$base" "$tmp/link"
expect 0 '^Restart corosync for nodelist.n3.ring1_addr: n3-b -> n3-c' $t diff "$tmp/link" "$tmp/address"
edited addresses 's#n2-b#n2-c#' "$tmp/address"
expect 0 '^Restart the cluster for nodelist.n3.ring1_addr' $t diff "$tmp/link" "$tmp/addresses"
edited mtu 's#<totem token="5000"#<totem token="6000" netmtu="1400"#'
expect 0 '^Taken over at the next start of: corosync$' $t diff "$base" "$tmp/mtu"
$t diff "$base" "$tmp/mtu" | grep -A1 @token | grep -q 'at once' || { echo "FAIL: token is blamed for netmtu"; failed=1; }
# A setting has the same effect whether or not its element was there before.
edited bare '/<totem/d'
edited key 's#<clusternodes>#<cman keyfile="/key"/>&#' "$tmp/bare"
edited open 's#<clusternodes>#<totem secauth="off"/>&#' "$tmp/bare"
expect 0 '^Nothing has to be started again\.$' $t diff "$tmp/bare" "$tmp/key"
expect 0 '^The whole cluster must be started again' $t diff "$tmp/bare" "$tmp/open"
expect 0 '^The whole cluster must be started again' $t diff "$tmp/open" "$tmp/bare"

# ---- the editing verbs ----
expect 0 '^service:web stops on n1: removed from cluster.conf\.$' $t delservice --dry-run web
expect 1 'exclude each other' $t delservice --dry-run --wait web
expect 1 'makes none' $t delservice --wait -C web
expect 1 'nothing was changed' $t delservice --wait web
cmp "$base" "$HAWSER_CONF" || failed=1
exit $failed
