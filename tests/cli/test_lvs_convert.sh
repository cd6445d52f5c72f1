#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# lvs_convert on files of keepalived and ldirectord and on an lvs.cf, and the limits of lvs.cf.
# With GOLDEN_UPDATE=1 the expected file is written anew: read the difference before you keep it.
set -u
top=$(cd "${srcdir:-$(dirname "$0")/../..}" && pwd)
folder=$top/tests/golden/lvs
work=$(mktemp -d) || exit 99
trap 'rm -rf "$work"' EXIT
failed=0

refused() { # TEXT COMMAND...
	text=$1
	shift
	"$@" >"$work/out" 2>&1
	[ $? = 1 ] && grep -q "$text" "$work/out" && return
	echo "FAIL: $*: no refusal with \"$text\": $(tail -n 1 "$work/out")"
	failed=1
}

for file in "$folder/keepalived.conf" "$top/conf/lvs.cf.sample" "$folder/groups.conf" "$folder/ldirectord.conf" \
	"$folder/vrrp.conf"; do
	./lvs_convert "$file" 2>&1
	echo "exit $?"
done | sed "s|$folder/||" >"$work/got"
[ -z "${GOLDEN_UPDATE:-}" ] || cp "$work/got" "$folder/keepalived.conf.expected"
diff -u "$folder/keepalived.conf.expected" "$work/got" || failed=1

file=$folder/routers.conf
{
	./lvs_convert --to=lvs.cf --routers=n1,n2 "$file" "$file"
	./lvs_convert --to=rm --routers=n1,n2,n3 "$file" "$file" "$file"
} 2>&1 | sed "s|$folder/||g" >"$work/got"
[ -z "${GOLDEN_UPDATE:-}" ] || cp "$work/got" "$file.expected"
diff -u "$file.expected" "$work/got" || failed=1
{
	echo '<cluster name="c" config_version="1"><clusternodes>'
	printf '<clusternode name="n%d" nodeid="%d"/>\n' 1 1 2 2 3 3
	echo '</clusternodes>'
	sed -n '/^<rm>/,$p' "$work/got"
	echo '</cluster>'
} >"$work/cluster.conf"
HAWSER_DATA_DIR=$top/conf ./ccs_config_validate "$work/cluster.conf" >"$work/out" 2>&1 || { cat "$work/out"; failed=1; }
sed -i 's|</service>|<track name="both" program="true" link="eth0"/>&|' "$work/cluster.conf"
HAWSER_DATA_DIR=$top/conf ./ccs_config_validate "$work/cluster.conf" 2>&1 | grep -q 'either program or link' ||
	{ echo "FAIL: a track with a program and a link is accepted"; failed=1; }

# Each router learns its address from the other's file. The lines end with CR.
for n in 1 2; do
	printf '%s\r' '! a router' 'vrrp_instance a {' "priority 10$n" "unicast_peer { 10.0.0.$((3 - n)) }" \
		'virtual_ipaddress { 10.0.0.9 }' '}' >"$work/r$n"
done
./lvs_convert --to=lvs.cf "$work/r1" "$work/r2" 2>/dev/null | head -n 2 >"$work/got"
printf 'primary = 10.0.0.2\nbackup = 10.0.0.1\n' | diff -u - "$work/got" || failed=1
# What keepalived makes of the primary's settings. The partner has priority 100.
pair_has() { # TEXT LINE...
	text=$1
	shift
	printf '%s\n' 'vrrp_instance a {' 'virtual_ipaddress { 10.0.0.9 }' '}' >"$work/second"
	printf '%s\n' 'vrrp_instance a {' 'virtual_ipaddress { 10.0.0.9 }' "$@" '}' >"$work/first"
	./lvs_convert --to=lvs.cf --routers=a,b "$work/first" "$work/second" 2>&1 | grep -q "$text" && return
	echo "FAIL: $*: the output lacks \"$text\""
	failed=1
}
pair_has '^failback = 1' 'state MASTER'
pair_has '^failback = 1' 'priority 255' nopreempt
pair_has '^failback_delay = 30' 'priority 101#higher' 'preempt_delay 30'
pair_has 'priority 255 prevented' 'priority 255' 'track_interface { eth1 weight -200 }'
pair_has 'required = 1' 'track_interface { eth1 }'
pair_has "('/a b' c)" "notify_master \"'/a b' c\""
pair_has 'set heartbeat_key' 'authentication { auth_type AH }'
pair_has 'send_program = "true"' '}' 'virtual_server 10.0.0.9 80 {' 'real_server 10.0.0.3 80 { }'
printf '%s\n' 'vrrp_instance a {' 'notify_master /bin/true' '}' >"$work/in"
./lvs_convert --to=lvs.cf --routers=a,b "$work/in" "$work/in" >"$work/out" || failed=1
refused "with --routers" ./lvs_convert --to=lvs.cf "$folder/vrrp.conf" "$folder/vrrp.conf"
refused "different floating addresses" ./lvs_convert --to=lvs.cf --routers=a,b "$work/r1" "$folder/vrrp.conf"
{ echo 'virtual_server 10.0.0.1 80 {'; seq -f 'real_server 10.1.0.1 %g { }' 15000; } >"$work/in"
refused "in:1025: too many" ./lvs_convert "$work/in"

./lvs_convert --to=lvs.cf "$folder/keepalived.conf" >"$work/lvs.cf" 2>/dev/null
./lvsd -t -c "$work/lvs.cf" 2>/dev/null | diff -u "$work/lvs.cf" - || failed=1

mkdir "$work/agents"
cp agents/lvs/lvs "$top/agents/resource/service" "$top/agents/resource/agent_shell.sh" "$work/agents/"
# What rgmanager hands to the agent for the elements is the configuration that they were made from.
./lvs_convert --to=lvs.cf "$folder/groups.conf" >"$work/groups.cf" 2>/dev/null
for file in "$work/lvs.cf" "$work/groups.cf" "$top/conf/lvs.cf.sample" "$folder/own_keys.cf"; do
	./lvs_convert "$file" >"$work/element" 2>/dev/null
	sed -e "/<lvs name/{r $work/element" -e 'd}' "$top/conf/cluster.conf.sample" >"$work/cluster.conf"
	HAWSER_DATA_DIR=$top/conf ./ccs_config_validate "$work/cluster.conf" 2>&1 | grep -E '<(router|virtual|server)>' && failed=1
	./rg_test "$work/agents" test "$work/cluster.conf" 2>&1 |
		sed -n 's/^ *config = "\(.*\)";$/\1/p' >"$work/inline"
	./lvsd -t -c "$file" >"$work/want" 2>/dev/null
	./lvsd -t --inline -c "$work/inline" 2>/dev/null | diff -u "$work/want" - || failed=1
done

printf 'virtual_server fwmark 1 {\n}\n' >"$work/in"
refused "in:1: .*fwmark" ./lvs_convert "$work/in"
printf 'virtual_server 10.0.0.1 80 {\n' >"$work/in"
refused "in:1: .*not closed" ./lvs_convert "$work/in"
printf 'virtual_server 10.0.0.1 80 {\n\nlb_algo fair\n}\n' >"$work/part"
echo "include pa*" >"$work/in"
refused "part:3: .*scheduler" ./lvs_convert "$work/in"
echo "include in" >"$work/in"
refused "in:1: .*remove the loop" ./lvs_convert "$work/in"
printf 'virtual=10.0.0.1:80\n\treal=10.1.0.1->10.2.0.1:80 gate\n' >"$work/in"
refused "in:2: a range" ./lvs_convert "$work/in"

printf '%s\n' 'vrrp_instance a {' 'virtual_ipaddress {' 10.0.0.1 10.0.0.1 '}' '}' \
	'virtual_server 10.0.0.1 53 {' 'protocol UDP' 'real_server 10.1.0.1 53 {' 'PING_CHECK {' '}' '}' '}' >"$work/in"
./lvs_convert "$work/in" >"$work/out" 2>&1
if ! grep -q 'in:4: warning: .*earlier line' "$work/out" || ! grep -q 'ping -c 1 %h' "$work/out"; then
	echo "FAIL: a repeated address and PING_CHECK must be converted: $(cat "$work/out")"
	failed=1
fi

printf '%s\n' virtual=10.0.0.1:80 ' real=10.1.0.1 gate' ' receive="all.OK"' \
	virtual=10.0.0.1:81 ' real=10.1.0.1 gate' ' checktype=external' ' checkport=9' >"$work/in"
./lvs_convert "$work/in" >"$work/out" 2>&1
if ! grep -q 'in:3: warning: .*only a dot' "$work/out" || grep -q check_port "$work/out"; then
	echo "FAIL: a wildcard needs a warning, and an external check the server's port: $(cat "$work/out")"
	failed=1
fi

seq -f 'virtual v%g { }' 300 >"$work/in"
refused "at most 256" ./lvsd -t --inline -c "$work/in"
{ echo 'virtual v {'; seq -f 'server s%g { }' 300; } >"$work/in"
refused "at most 256" ./lvsd -t --inline -c "$work/in"
seq -f '# %g' 200000 >"$work/in"
refused "1 MiB" ./lvsd -t -c "$work/in"

printf 'virtual caf\351 {\nactive = 1\naddress = 10.0.0.1 eth0\n}\n' >"$work/in"
refused "is not UTF-8" ./lvs_convert "$work/in"

for port in 80 443; do
	echo "virtual v$port { active = 1; address = 10.0.0.1 eth0; port = $port; fwmark = 1; persistent = 9"
	echo "server s { active = 1; address = 10.1.0.1; port = 8$port } }"
done >"$work/in"
if ! ./lvsd -t --inline -c "$work/in" >"$work/out" 2>&1 || ! grep -q "warning: .*fwmark 1 is not used" "$work/out"; then
	echo "FAIL: a mark whose ports are mapped differently must start, with a warning: $(tail -n 1 "$work/out")"
	failed=1
fi
exit $failed
