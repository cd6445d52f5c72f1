#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A real ccsd without a cluster on files of older suites: what no program reads does not keep it from starting, and holds
# up no change of something else; a new mistake is refused.
set -u
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
daemon=
trap '[ -n "$daemon" ] && kill -9 $daemon 2>/dev/null; rm -rf "$tmp"' EXIT
ip link set lo up 2>/dev/null

# conf VERSION ATTRIBUTE ELEMENT: a valid one, with what no program reads.
conf() {
	cat <<X
<cluster name="alpha" config_version="$1">
  <clusternodes>
    <clusternode name="n1" nodeid="1" $2/>
    <clusternode name="n2" nodeid="2"/>
  </clusternodes>
  <logging logfile_priority="warning"/>
  $3
</cluster>
X
}

conf 4 'votes="many"' '' >"$HAWSER_CONF"
expect 1 'cluster.conf:3:[0-9]+: attribute votes="many"' ./ccsd/ccsd
expect 1 'not a valid configuration' ./ccsd/ccsd
conf 4 'colour="red"' '<ourtool level="3"/>' >"$HAWSER_CONF"
expect 3 'cluster.conf:3:[0-9]+: unknown attribute colour' ./ccs_config_validate
expect 0 'warning: unknown element <ourtool>' ./ccs_config_validate --lax
./ccsd/ccsd || { echo "FAIL: ccsd does not start"; exit 1; }
daemon=$(cat "$tmp/ccsd.pid")
has "$tmp/ccsd.log" 'warning .*cluster.conf:3:[0-9]+: unknown attribute colour' 'warning .*cluster.conf:7:[0-9]+: unknown element <ourtool>'
expect 0 '^ Value = <red>$' ./ccs_test get 0 //clusternode/@colour

# No cluster: what comes through is refused by ccsd alone.
conf 5 'colour="red" votes="1"' '<ourtool level="3"/>' >"$tmp/same.conf"
expect 1 'same.conf:3:[0-9]+: warning: unknown attribute colour' ./ccs_tool update "$tmp/same.conf"
expect 1 'update refused: ' ./ccs_tool update "$tmp/same.conf"
conf 5 'colour="red" vote="1"' '<ourtool level="3"/>' >"$tmp/more.conf"
expect 1 'more.conf:3:[0-9]+: unknown attribute vote in <clusternode>: .*did you mean votes' ./ccs_tool update "$tmp/more.conf"
expect 1 'or let it pass with "ccs_tool update --lax"' ./ccs_tool update "$tmp/more.conf"
./ccs_tool update "$tmp/more.conf" 2>&1 | grep -q 'update refused' && { echo "FAIL: a new mistake came to ccsd"; failed=1; }
expect 1 'more.conf:3:[0-9]+: warning: unknown attribute vote ' ./ccs_tool update --lax "$tmp/more.conf"
expect 1 'update refused: ' ./ccs_tool -verbose update -L "$tmp/more.conf"
# What is wrong is not let pass by any of this.
conf 5 'colour="red" votes="many"' '<ourtool level="3"/>' >"$tmp/wrong.conf"
expect 1 'wrong.conf:3:[0-9]+: attribute votes="many"' ./ccs_tool update --lax "$tmp/wrong.conf"
./ccs_tool update -L "$tmp/wrong.conf" 2>&1 | grep -q 'update refused' && { echo "FAIL: a wrong value came to ccsd"; failed=1; }

kill "$daemon"
flock "$tmp/ccsd.pid" true
daemon=
mv "$tmp/ccsd.log" "$tmp/first.log"

# Files that ran for years, with what is gone, and with what corosync refuses: ccsd starts and warns, and they block no change.
rm -f "$tmp"/ccsd.record
conf 4 'votes="1"' '<cman auto_tie_breaker="1" last_man_standing="1"/>
  <rm>
    <failoverdomains><failoverdomain name="d"><failoverdomainnode name="gone"/></failoverdomain></failoverdomains>
    <service name="s" domain="nowhere"><ip family="ipv4" address="10.1.0.60"/></service>
  </rm>' | sed 's#<clusternode name="n2" nodeid="2"/>#<clusternode name="n2" nodeid="2"><fence><method name="m"/></fence></clusternode><clusternode name="n3" nodeid="3"/>#' >"$HAWSER_CONF"
expect 3 'ccsd starts with this file and warns of these errors' ./ccs_config_validate
./ccsd/ccsd || { echo "FAIL: ccsd does not start with an old file"; exit 1; }
daemon=$(cat "$tmp/ccsd.pid")
has "$tmp/ccsd.log" 'warning .*name="gone" in <failoverdomainnode>: there is no cluster node' 'warning .*domain="nowhere"' \
	'warning .*family="ipv4"' 'warning .*method "m" of node "n2"' 'warning .*auto_tie_breaker in <cman>'
sed 's/config_version="4"/config_version="5"/; s/^  <clusternodes>/\n\n&/' "$HAWSER_CONF" >"$tmp/again.conf"
expect 1 'again.conf:[0-9]+:[0-9]+: warning: name="gone" in <failoverdomainnode>' ./ccs_tool update "$tmp/again.conf"
# ccsd accepts the content too: only the missing cluster stops the update.
expect 1 'update refused: .*(corosync|join)' ./ccs_tool update "$tmp/again.conf"
# The same mistake in another place is a new one.
sed 's#</rm>#<service name="t" domain="nowhere"/>&#' "$tmp/again.conf" >"$tmp/twice.conf"
expect 1 'twice.conf:[0-9]+:[0-9]+: domain="nowhere"' ./ccs_tool update "$tmp/twice.conf"

# The limits refuse a new version by name, and a file in place starts all the same.
nested() {
	local i open='' close=''
	for ((i = 0; i < $1; i++)); do open+="<script name='s$i' file='/x$i'>" close+='</script>'; done
	sed "s#</rm>#<service name='deep'>$open$close</service>&#" "$tmp/again.conf"
}
nodes() {
	local i more=''
	for ((i = 4; i <= $1; i++)); do more+="<clusternode name='n$i' nodeid='$i'/>"; done
	sed "s#</clusternodes>#$more&#; s#<cman [^>]*>##" "$tmp/again.conf"
}
nested 24 >"$tmp/24.conf"; nested 25 >"$tmp/25.conf"; nodes 32 >"$tmp/32.conf"; nodes 33 >"$tmp/33.conf"
for n in 24 32; do expect 1 'update refused: .*(corosync|join)' ./ccs_tool update "$tmp/$n.conf"; done
expect 1 '25.conf:[0-9:]+ <script> is nested too deep: .*at most 24 levels' ./ccs_tool update --lax "$tmp/25.conf"
expect 1 '33.conf:[0-9:]+ <clusternodes> has too many nodes: at most 32' ./ccs_tool update --lax "$tmp/33.conf"
for n in 25 33; do expect 0 'warning: .*at most (24|32)' ./ccs_config_validate --in-place "$tmp/$n.conf"; done

# Names that 0.1.0 did not know could stand in its files with any content.
for old in '<service name="w"><nginx site="shop"/><ocf name="x"/></service>' '<service name="w" guard="ops"/>'; do
	sed "s#</rm>#$old&#; s#<rm>#<gnbd><export name='a'/></gnbd>&#" "$tmp/again.conf" >"$tmp/old.conf"
	expect 0 'warning: ' ./ccs_config_validate --in-place "$tmp/old.conf"
	expect 3 '<export>' ./ccs_config_validate --lax "$tmp/old.conf"
done
# A site's own agent needs no parameter "name".
mkdir -p "$tmp/libexec/resource" && install -m 755 /dev/null "$tmp/libexec/resource/nginx.sh"
sed 's#</rm>#<service name="w"><nginx site="shop"/></service>&#; s#<cman [^>]*>##' "$tmp/again.conf" >"$tmp/site.conf"
expect 3 'neither name nor ref' ./ccs_config_validate --lax "$tmp/site.conf"
HAWSER_LIBEXEC_DIR=$tmp/libexec expect 0 'validates' ./ccs_config_validate --lax "$tmp/site.conf"

# An edit that the cluster refuses is written nowhere.
cp "$HAWSER_CONF" "$tmp/before"
expect 1 'nothing was changed; -C changes' ./ccs_tool addnode -n 4 n4
cmp "$tmp/before" "$HAWSER_CONF" || { echo "FAIL: a refused edit has changed the file"; failed=1; }

# <logging> is in force for ccsd itself: what is less than a warning does not come into its log any more.
kill "$daemon"
flock "$tmp/ccsd.pid" true
daemon=
grep -q 'ccsd .* starts' "$tmp/first.log" || { echo "FAIL: the log from before the file was known is missing"; failed=1; }
grep 'ends with code 0' "$tmp"/{first,ccsd}.log && { echo "FAIL: ccsd does not follow <logging>"; failed=1; }
exit $failed
