#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Each command of ccs_tool that changes a file leaves a valid one, or the former byte for byte. Runs in the build folder and
# in a network namespace of its own: no ccsd of this machine is meant.
set -u
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
t=./ccs_tool

# refused PATTERN COMMAND...: says why, and nothing was changed.
refused() {
	local pattern=$1
	shift
	cp "$HAWSER_CONF" "$tmp/before"
	expect 1 "$pattern" "$@"
	cmp "$tmp/before" "$HAWSER_CONF" || { echo "FAIL: $*: the file was changed"; failed=1; }
}

cat >"$HAWSER_CONF" <<'X'
<?xml version="1.0"?>
<cluster name="alpha" config_version="7">
  <cman expected_votes="3"/>
  <clusternodes>
    <clusternode name="n1" nodeid="1"><fence><method name="power"><device name="apc" port="1"/></method></fence></clusternode>
    <clusternode name="n2" nodeid="2"><fence><method name="power"><device name="apc" port="2"/></method></fence></clusternode>
    <clusternode name="n3" nodeid="3"><unfence><device name="spare"/></unfence></clusternode>
  </clusternodes>
  <fencedevices>
    <fencedevice name="apc" agent="fence_apc" ipaddr="10.9.0.1" login="a" passwd="b"/>
    <fencedevice name="spare" agent="fence_apc" ipaddr="10.9.0.2" login="a" passwd="b"/>
  </fencedevices>
  <dlm><lockspace name="clvmd"><master name="n1"/><master name="n3"/></lockspace></dlm>
  <rm>
    <failoverdomains>
      <failoverdomain name="Web"><failoverdomainnode name="n1"/><failoverdomainnode name="n3"/></failoverdomain>
    </failoverdomains>
    <service name="web" domain="web"/>
    <service name="shop" depend="service:web"/>
  </rm>
</cluster>
X
expect 0 '^Configuration validates$' ./ccs_config_validate

refused 'fence type apc is in use by node n1' $t delfence apc
refused 'fence type spare is in use by node n3' $t delfence spare
refused 'failover domain web is in use by service web|does not exist' $t delfdomain web
refused 'there is no service of this name' $t delservice web
refused 'did you mean ipaddr' $t addfence new fence_apc ipadr=10.9.0.3
refused 'must be a whole number from 1 to 65535' $t addnode -n 70000 n4
refused 'it means this machine on every machine' $t addnode -n 4 localhost
refused 'this is no IPv4 or IPv6 address' $t addip 10.0.0.256
refused 'would not be valid any more: nothing was changed' $t addip 10.0.0.256
refused 'recovery' $t addservice -r never new
refused '"ip6.addr' $t addnodeids -m '"ip6.addr'
[ ! -e "$HAWSER_CONF.old" ] || { echo "FAIL: a refused edit has kept a former file"; failed=1; }

# What refers to a node goes with it, and the number of votes fits those that are left.
expect 0 'node n3 is taken out of failover domain Web as well' $t delnode n3
expect 0 '^Configuration validates$' ./ccs_config_validate
grep -q '"n3"' "$HAWSER_CONF" && { echo "FAIL: n3 is still there"; failed=1; }
has "$HAWSER_CONF" 'two_node="1"' 'expected_votes="1"' 'config_version="8"' '<master name="n1"/>'
has "$HAWSER_CONF.old" 'config_version="7"'
# No ccsd runs here: the file alone is changed, and that is said.
expect 0 'cluster.conf alone is changed' $t addnode -n 3 -f apc n3 port=3
has "$HAWSER_CONF" '<cman>' 'name="n3"'
sed -i 's/<cman>/<cman expected_votes="3">/; /<!-- ccs_tool restores/d' "$HAWSER_CONF"
# A watchdog cannot fence in a pair. A tie-breaker is the administrator's choice: it stays, and its limit is named.
sed 's/agent="fence_apc" ipaddr="10.9.0.1"[^/]*/agent="fence_watchdog"/; s/ port="[0-9]"//' "$HAWSER_CONF" >"$tmp/dogs.conf"
expect 1 'lease needs a majority' $t delnode -c "$tmp/dogs.conf" n3
sed 's/<cman /&auto_tie_breaker="1" wait_for_all="1" /' "$HAWSER_CONF" >"$tmp/ties.conf"
expect 0 'Quorum would not survive the loss of n1\.' $t delnode -c "$tmp/ties.conf" n3
has "$tmp/ties.conf" 'expected_votes="2"'

# A local edit may be incomplete: an entry is replaced by deleting and adding it, and what refers to it stays.
expect 0 'warning: the result is incomplete' $t delfence -C apc
expect 3 'there is no fence device' ./ccs_config_validate
expect 0 '^$' $t addfence -C apc fence_apc ipaddr=10.9.0.1 login=a passwd=new
expect 0 'warning: the result is incomplete' $t delnode -C n1
expect 0 '' $t addnode -C -n 1 -f apc n1 port=9
expect 0 'warning: the result is incomplete' $t delfdomain -C Web
expect 0 '' $t addfdomain -C Web n1
expect 0 '^Configuration validates$' ./ccs_config_validate
has "$HAWSER_CONF" 'passwd="new"' 'expected_votes="3"' '<master name="n1"/>' 'domain="web"'
refused 'did you mean ipaddr' $t addfence -C new fence_apc ipadr=10.9.0.3

# A cluster of two that grows.
rm "$HAWSER_CONF"
expect 1 '1 to 63 characters' $t create "$(printf 'n%.0s' {1..64})"
[ ! -e "$HAWSER_CONF" ] || { echo "FAIL: an invalid skeleton was written"; failed=1; }
expect 0 '^$' $t create -2 beta
expect 0 '' $t addnode -C -n 1 n1
expect 0 '' $t addnode -C -n 2 n2
expect 0 '^Configuration validates$' ./ccs_config_validate
has "$HAWSER_CONF" 'two_node="1"'
expect 0 'warning: two_node' $t delnode -C n2
expect 0 '' $t addnode -C -n 2 n2
has "$HAWSER_CONF" 'two_node="1" expected_votes="1"'
expect 0 'two_node and expected_votes are removed' $t delnode n2
expect 0 '^Configuration validates$' ./ccs_config_validate
expect 0 'two_node and expected_votes are restored' $t addnode -n 2 n2
has "$HAWSER_CONF" '<cman two_node="1" expected_votes="1"/>'
expect 0 'two_node and expected_votes are removed' $t addnode -C -n 3 n3
expect 0 '^Configuration validates$' ./ccs_config_validate

# An old file that has faults of its own can be edited all the same.
sed -i 's/votes="1" nodeid="3"/votes="1" nodeid="3" colour="red"/' "$HAWSER_CONF"
expect 3 'unknown attribute colour' ./ccs_config_validate
expect 0 '' $t addip -C 10.0.0.9
exit $failed
