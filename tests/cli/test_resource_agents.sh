#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# The resource agents as rgmanager calls them: metadata, exit codes, and the ip
# agent on a device of a network namespace that this test makes.
#
# Run by "make check" with srcdir set and the build folder as working folder.

agents=${srcdir:-.}/agents/resource
ip_agent=$PWD/agents/resource/ip
scratch=$(mktemp -d) || exit 99
trap 'rm -rf "$scratch"' EXIT
# It is made by the build, and looks for the others' shell functions beside itself.
gnbd_agent=$scratch/agents/gnbd_export
mkdir "$scratch/agents"
cp "$PWD/agents/resource/gnbd_export" "$agents/agent_shell.sh" "$scratch/agents"
failures=0

bad()
{
	echo "FAIL: $*"
	failures=$((failures + 1))
}

# expect CODE COMMAND...: rgmanager's environment holds OCF_* only.
expect()
{
	want=$1
	shift
	env -i HAWSER_RESOURCE_RUN="$scratch/run" "$@" >"$scratch/out" 2>"$scratch/err"
	got=$?
	[ $got -eq "$want" ] || bad "$* -> $got instead of $want: $(cat "$scratch/err")"
}

# expect_word WORD: in what the last command said on stderr.
expect_word()
{
	grep -q -- "$1" "$scratch/err" || bad "\"$1\" is not in: $(cat "$scratch/err")"
}

check_metadata()
{
	command -v xmllint >/dev/null || {
		echo "skipped: metadata (no xmllint: install libxml2-utils)"
		return
	}
	for agent in "$agents/service" "$agents/script" "$ip_agent" "$gnbd_agent"; do
		type=${agent##*/}
		expect 0 "$agent" meta-data
		cp "$scratch/out" "$scratch/$type.xml"
		name=$(xmllint --xpath 'string(/resource-agent/@name)' "$scratch/$type.xml") ||
			bad "$type: metadata is not well-formed"
		[ "$name" = "$type" ] || bad "$type: calls itself \"$name\""
		n=$(xmllint --xpath 'count(//parameter[@primary])' "$scratch/$type.xml")
		[ "$n" = 1 ] || bad "$type: has $n primary parameters"
		n=$(xmllint --xpath 'count(//parameter[@inherit][@primary or @required or @unique])' "$scratch/$type.xml")
		[ "$n" = 0 ] || bad "$type: an inherited parameter is primary, unique or required"
	done
	order=$(xmllint --xpath '//special[@tag="rgmanager"]/child' "$scratch/service.xml" |
		sed 's/.*type="\([a-z]*\)" start="\([0-9]*\)" stop="\([0-9]*\)".*/\1:\2:\3/' | tr '\n' ' ')
	[ "$order" = "iscsi:1:11 mdraid:1:10 lvm:1:9 fs:2:8 clusterfs:3:7 netfs:4:6 nfsexport:5:5 nfsclient:6:4 ip:7:2 smb:8:3 script:9:1 " ] ||
		bad "service orders its children: $order"
}

check_service()
{
	for action in start stop recover reconfig reload; do
		expect 0 "$agents/service" $action
	done
	expect 0 OCF_RESKEY_name=web "$agents/service" validate-all
	expect 2 "$agents/service" validate-all
	expect_word '"name" is missing'
	expect 3 "$agents/service" explode
	expect 3 OCF_RA_VERSION_MAJOR=2 "$agents/service" start
}

check_script()
{
	cat >"$scratch/init" <<-'END'
	#!/bin/sh
	echo "$1 $OCF_RESKEY_service_name" >>"${0%/*}/calls"
	[ "$1" != status ] || exit 3
	END
	chmod +x "$scratch/init"
	expect 0 OCF_RESKEY_file="$scratch/init" OCF_RESKEY_service_name=web "$agents/script" start
	expect 1 OCF_RESKEY_file="$scratch/init" OCF_RESKEY_service_name=web "$agents/script" status
	expect_word 'status: returned 3'
	expect 1 OCF_RESKEY_file="$scratch/init" OCF_RESKEY_service_name=web "$agents/script" monitor
	expect 0 OCF_RESKEY_file="$scratch/init" OCF_RESKEY_service_name=web "$agents/script" stop
	printf 'start web\nstatus web\nstatus web\nstop web\n' | cmp -s - "$scratch/calls" ||
		bad "script was called: $(cat "$scratch/calls")"
	expect 2 "$agents/script" start
	expect 5 OCF_RESKEY_file="$scratch/missing" "$agents/script" start
	expect_word 'is no file on this node'
	chmod -x "$scratch/init"
	expect 5 OCF_RESKEY_file="$scratch/init" "$agents/script" validate-all
}

# With a gnbd_export that keeps its exports as files.
check_gnbd_export()
{
	mkdir "$scratch/exports"
	cat >"$scratch/gnbd_export" <<-'END'
	#!/bin/sh
	cd "${0%/*}/exports" || exit 1
	echo "$*" >>../gnbd
	case $* in
	--properties*) [ -e "$2" ] || exec echo state=absent
		state=$(head -n 1 "$2"); sed -i 1d "$2"
		printf '%s\n' "state=${state:-exported}" readonly=1 cached=0 allow=10.0.0.0/24 allow=10.1.0.1 ;;
	*-e*) [ ! -e ../refuse ] || { echo "in use" >&2; exit 1; }; : >"$3" ;;
	*-r*) [ ! -s "$4" ] && rm "$4" ;;
	esac
	END
	chmod +x "$scratch/gnbd_export"
	set -- HAWSER_RUN_DIR="$scratch" GNBD_EXPORT="$scratch/gnbd_export" OCF_RESKEY_name=data OCF_RESKEY_device=/dev/vg/data
	expect 7 "$@" "$gnbd_agent" status
	: >"$scratch/refuse"
	expect 1 "$@" "$gnbd_agent" start
	expect_word 'in use'
	rm "$scratch/refuse"
	expect 0 "$@" OCF_RESKEY_readonly=1 OCF_RESKEY_allow='10.0.0.0/24 10.1.0.1' "$gnbd_agent" start
	expect 0 "$@" OCF_RESKEY_readonly=1 OCF_RESKEY_allow='10.1.0.1 10.0.0.0/24' "$gnbd_agent" start
	expect 1 "$@" "$gnbd_agent" start
	expect 0 "$@" "$gnbd_agent" status
	expect 0 "$@" "$gnbd_agent" stop
	expect 0 "$@" "$gnbd_agent" stop
	expect 7 "$@" "$gnbd_agent" monitor
	grep -qx -- '-q -e data -d /dev/vg/data -t 600 -o --allow 10.0.0.0/24 --allow 10.1.0.1' "$scratch/gnbd" &&
		[ "$(grep -c -- '-O -r data' "$scratch/gnbd")" = 1 ] || bad "gnbd_export was called: $(cat "$scratch/gnbd")"
	yes invalid | head -n 3 >"$scratch/exports/data" # it goes live after three listings
	expect 0 "$@" "$gnbd_agent" stop
	expect 7 "$@" "$gnbd_agent" status
	expect 2 OCF_RESKEY_name=data "$gnbd_agent" start
}

check_ip_arguments()
{
	expect 2 "$ip_agent" start
	expect_word 'address="": is missing'
	expect 2 OCF_RESKEY_address=web "$ip_agent" validate-all
	expect 0 OCF_RESKEY_address=127.0.0.9 "$ip_agent" validate-all
	expect 5 OCF_RESKEY_address=2001:db8:ffff::1 "$ip_agent" validate-all
	expect_word "no device of this machine has an address of its network"
	expect 3 "$ip_agent" explode
	expect 0 "$ip_agent" --help
	expect 0 "$ip_agent" -V
	expect 2 "$ip_agent"
}

# Inside the namespace.
check_ip_device()
{
	ip link set lo up
	ip link add eth0 type veth peer name eth0peer || {
		echo "skipped: ip on a device (the kernel gives no veth)"
		return
	}
	ip link set eth0 up
	ip link set eth0peer up
	ip address add 10.77.0.1/24 dev eth0
	ip address add fd77::1/64 dev eth0 nodad
	for address in 10.77.0.9 10.77.0.9/32 fd77::9 fd77::9/128; do
		set -- "OCF_RESKEY_address=$address" "$ip_agent"
		expect 7 "$@" status
		expect_word 'on no device'
		expect 0 "$@" start
		expect 0 "$@" start
		expect 0 "$@" status
		expect 0 OCF_CHECK_LEVEL=10 "$@" monitor
		# The longest common prefix would choose the floating address for ::8.
		for peer in 10.77.0.8 fd77::8; do
			ip route get $peer | grep -qE 'src (10.77.0.1|fd77::1) ' || bad "ip: $address is the source towards $peer"
		done
		ip link set eth0peer down
		expect 7 "$@" status
		expect_word 'has no link'
		expect 0 OCF_RESKEY_monitor_link=0 "$@" status
		expect 1 OCF_RESKEY_link_grace=0 "$@" recover
		(sleep 0.2 && ip link set eth0peer up) &
		expect 0 OCF_RESKEY_link_grace=60 "$@" recover
		ip address flush to "${address%/*}"
		expect 0 "$@" recover
		expect 0 "$@" status
		expect 0 "$@" stop
		expect 0 "$@" stop
		expect 7 "$@" status
	done
	expect 1 OCF_RESKEY_address=10.78.0.9 "$ip_agent" start
	expect_word 'no device of this machine'
	expect 1 OCF_RESKEY_address=10.77.0.9 OCF_RESKEY_prefer_interface=lo "$ip_agent" start
	expect 0 OCF_RESKEY_address=10.77.0.9 OCF_RESKEY_prefer_interface=eth0 "$ip_agent" start
	expect 0 OCF_RESKEY_address=10.77.0.9 "$ip_agent" stop
	for mistake in family=inet6 family=ipv4 monitor_link=maybe sleeptime=long prefer_interface=a_name_that_is_too_long; do
		set -- OCF_RESKEY_address=10.77.0.9 "$ip_agent"
		expect 2 "OCF_RESKEY_$mistake" "$@" start
		expect 0 "$@" start
		expect 0 "OCF_RESKEY_$mistake" "$@" stop
		expect 7 "$@" status
	done
	check_ip_owner
	check_ip_failed_requests
	check_ip_of_other_host
}

check_ip_of_other_host()
{
	unshare -n sleep 1000 &
	host=$!
	while [ "$(readlink /proc/$host/ns/net)" = "$(readlink /proc/$$/ns/net)" ]; do :; done
	ip link set eth0peer netns $host
	nsenter -t $host -n sh -c 'ip link set eth0peer up && ip address add 10.77.0.2/24 dev eth0peer'
	expect 0 OCF_RESKEY_address=10.77.0.2 "$ip_agent" validate-all
	expect 2 OCF_CHECK_LEVEL=10 OCF_RESKEY_duplicate_wait=5000 OCF_RESKEY_address=10.77.0.2 "$ip_agent" validate-all
	expect_word 'another host has this address'
	expect 1 OCF_RESKEY_duplicate_wait=5000 OCF_RESKEY_address=10.77.0.2 "$ip_agent" recover
	expect 0 OCF_CHECK_LEVEL=10 OCF_RESKEY_address=10.77.0.3 "$ip_agent" validate-all
	kill $host
}

has_address()
{
	[ -n "$(ip -o address show to "${1%/*}")" ]
}

check_ip_owner()
{
	# As an earlier release or an operator adds them: without a record.
	floating='10.77.0.9/24 10.77.0.10/32 10.77.0.11/16 fd77::9/64 fd77::10/128'
	for address in $floating; do
		ip address add "$address" dev eth0 nodad 2>/dev/null
	done
	for address in 10.77.0.1 10.77.0.1/24 fd77::1 fd77::1/64; do
		set -- "OCF_RESKEY_address=$address" "$ip_agent"
		expect 2 "$@" validate-all
		expect 1 "$@" start
		expect_word "this node's own address"
		expect 7 "$@" status
		expect 0 "$@" stop
		has_address "$address" || bad "ip: the node has lost its own address $address"
	done
	for address in $floating; do
		expect 0 "OCF_RESKEY_address=$address" "$ip_agent" stop
		! has_address "$address" || bad "ip: $address stays after its stop"
	done
	# A renewal of the node's address makes the floating one the first.
	set -- OCF_RESKEY_address=10.77.0.9/32 "$ip_agent"
	expect 0 "$@" start
	ip address del 10.77.0.1/24 dev eth0
	ip address add 10.77.0.1/24 dev eth0
	expect 0 "$@" status
	expect 0 "$@" stop
	! has_address 10.77.0.9 || bad "ip: the floating address stays after a renewal of the node's own"
}

# with_failed_request N ADDRESS ACTION: the agent's Nth netlink request fails, and so does its repetition.
# Sets code. False: it sent fewer requests.
with_failed_request()
{
	strace -o "$scratch/trace" -e trace=sendmsg -e inject=sendmsg:error=ENOBUFS:when="$1..$(($1 + 1))" \
		env -i ASAN_OPTIONS=detect_leaks=0 HAWSER_RESOURCE_RUN="$scratch/run" OCF_RESKEY_address="$2" "$ip_agent" "$3" 2>"$scratch/err"
	code=$?
	grep -q INJECTED "$scratch/trace" && return
	[ "$1" -gt 1 ] || bad "ip $3: no request has failed: $(cat "$scratch/err")"
	return 1
}

check_ip_failed_requests()
{
	command -v strace >/dev/null || {
		echo "skipped: ip with failed requests (no strace)"
		return
	}
	for pair in 10.77.0.1:start 10.77.0.1:stop 10.77.0.1:validate-all 10.77.0.9:status 10.77.0.20:validate-all; do
		ip address replace 10.77.0.9/24 dev eth0
		n=0
		while with_failed_request $((n += 1)) "${pair%:*}" "${pair#*:}"; do
			[ $code -eq 1 ] || bad "ip $pair: exit code $code after request $n has failed"
			has_address 10.77.0.1 || bad "ip $pair: the node has lost its own address after request $n has failed"
		done
	done
	n=0
	while ip address replace 10.77.0.9/24 dev eth0 && with_failed_request $((n += 1)) 10.77.0.9 stop; do
		[ "$code" -ne 0 ] || ! has_address 10.77.0.9 || bad "ip stop: the address stays after request $n has failed"
		! grep "adds it again" "$scratch/err" || bad "ip stop: names a wrong cause after request $n has failed"
	done
}

if [ "$1" = inside ]; then
	check_ip_device
	exit $failures
fi
check_metadata
check_service
check_script
check_gnbd_export
check_ip_arguments
if unshare -n true 2>/dev/null; then
	unshare -n "$0" inside || bad "ip on a device: see above"
else
	echo "skipped: ip on a device (needs root for a network namespace)"
fi
[ $failures -eq 0 ]
