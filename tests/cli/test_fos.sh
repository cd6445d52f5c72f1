#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# fos by hand, and under a pair of pulse: a service or address is never on both routers, and a stop that fails is reported.
# shellcheck source=tests/cli/lvs_helpers.sh
. "${srcdir:-.}/tests/cli/lvs_helpers.sh"
cf=$tmp/lvs.cf
mkdir "$tmp/1" "$tmp/2"
on() { # ROUTER COMMAND...
	local dir=$tmp/$1 enter=env
	[ "$1" = 1 ] || enter="there env"
	shift
	$enter HAWSER_RUN_DIR="$dir" HAWSER_LOG_DIR="$dir" HAWSER_STATE_DIR="$dir" "$@"
}
serves() { [ -e "$tmp/$1/service.pid" ] && on "$1" ip address show eth0 | grep -q '10.50.0.100.*eth0:1'; }
says() { on "$1" pulse --status | grep -q -- "$2"; }

cat >"$tmp/service" <<END
#!/bin/sh
cd "\$HAWSER_RUN_DIR" || exit 1
if [ "\$1" = start ] && [ -e start-waits ]; then
	# As with su or systemctl, another process does the work.
	(flock start-waits true; $tmp/serve 8025 service.pid) &
	touch start-begun
	wait
	exit
elif [ "\$1" = start ]; then
	ls $tmp/*/service.pid 2>/dev/null >>$tmp/twice
	exec $tmp/serve 8025 service.pid
fi
[ ! -e stop-fails ] || { echo "device is busy"; exit 5; }
[ -e stop-lies ] || [ ! -e service.pid ] || { kill "\$(cat service.pid)"; rm service.pid; }
END
# active_cmd and inactive_cmd
cat >"$tmp/notify" <<'END'
#!/bin/sh
cd "$HAWSER_RUN_DIR" && flock "$1-waits" true && echo "$1" >>notified
END
chmod +x "$tmp/service" "$tmp/notify"
cat >"$cf" <<END
service = fos
primary = 10.50.0.1
backup = 10.50.0.2
backup_active = 1
keepalive = 0.1
deadtime = 0.8
failback = 1
failover mail {
	active = 1
	address = 10.50.0.100 eth0:1
	port = 8025
	timeout = 1
	expect = "220"
	start_cmd = "$tmp/service start"
	stop_cmd = "$tmp/service stop"
}
END
edited() { sed "$1" "$cf" >"$tmp/edited.cf" && echo "$tmp/edited.cf"; }

expect 0 'mail: 10.50.0.100:8025/tcp on eth0:1' fos -t -c "$cf"
expect 0 '"address": "10.50.0.100:8025/tcp"' fos -t --json -c "$cf"
expect 2 'only with --test-start' fos --check --json
expect 2 'takes one mode' fos -c "$cf"
expect 1 'edited.cf:8: failover "mail": start_cmd without stop_cmd' pulse -t -c "$(edited /stop_cmd/d)"
expect 1 'edited.cf:8: failover "mail": timeout = 0' fos -t -c "$(edited 's/timeout = 1/timeout = 0/')"
expect 1 'address is that of a router' fos -t -c "$(edited 's/\.100 /.2 /')"
expect 1 'fos reserves no disk' pulse -t -c "$(edited '1a primary_shared = /dev/sdb')"
expect 1 'no active fos services' fos -t -c "$(edited '/	active/d')"

# ---- by hand
expect 3 'not started on this machine' on 1 fos --check
expect 0 'service mail has started' on 1 fos --active -c "$cf"
expect 0 '^' on 1 fos --check
expect 4 'service mail runs here' on 1 fos --standby -c "$cf"
expect 1 '10.50.0.100.*hardware address' on 2 fos --ensure -c "$cf"
on 2 fos --monitor -n -c "$cf" >"$tmp/monitor.log" 2>&1 &
monitor=$!
await grep -q 'service mail answers' "$tmp/monitor.log"
kill "$(cat "$tmp/1/fos.pid")"
await flock -n "$tmp/1/fos.pid" true
expect 0 '^' on 1 fos --standby -c "$cf"

# A stop uses the file of the start, and does not believe an exit code.
expect 0 'service mail has started' on 1 fos --ensure -c "$cf"
touch "$tmp/1/stop-lies"
on 1 fos --stop -c /dev/null >"$tmp/lie.log" 2>&1 && { echo "FAIL: a stop without effect succeeds"; failed=1; }
has "$tmp/lie.log" 'Failed to stop service 10.50.0.100:8025 \(mail\): it still runs after stop_cmd: a process listens'
serves 1 || { echo "FAIL: the address has gone while the service runs"; failed=1; }
rm "$tmp/1/stop-lies"
expect 0 'service mail has stopped' on 1 fos --stop -c /dev/null
wait $monitor || { echo "FAIL: the monitor did not exit with 0"; failed=1; }
has "$tmp/monitor.log" 'Exiting due to connection failure'

# A reload leaves a service alone that only misses a check.
expect 0 'service mail has started' on 1 fos --ensure -c "$cf"
server=$(cat "$tmp/1/service.pid")
kill -STOP "$server"
expect 0 '^' on 1 fos --reload -c "$cf"
kill -CONT "$server"
expect 0 "^$server\$" cat "$tmp/1/service.pid"
# A changed service is started again, and so is one that has lost its address.
expect 0 'service mail has started' on 1 fos --reload -c "$(edited 's/service start/& again/')"
ip address del 10.50.0.100/24 dev eth0
expect 0 'service mail has started' on 1 fos --ensure -c "$cf"
expect 0 'service mail has stopped' on 1 fos --stop

# An address of another device is refused before anything changes. The service's own address may change its device.
ip link add eth1 up type veth peer name far1
ip link set far1 up
ip address add 10.51.0.1/24 dev eth1
await sh -c 'ip link show eth1 | grep "state UP"'
expect 1 '10.51.0.1 cannot be added to eth0' on 1 fos --ensure -c "$(edited 's/10.50.0.100/10.51.0.1/')"
expect 3 'not started on this machine' on 1 fos --check
expect 0 'service mail has started' on 1 fos --ensure -c "$cf"
server=$(cat "$tmp/1/service.pid")
expect 1 '10.51.0.1 cannot be added to eth0' on 1 fos --reload -c "$tmp/edited.cf"
expect 0 "^$server\$" cat "$tmp/1/service.pid"
expect 0 '^' on 1 fos --check
expect 0 'service mail has started' on 1 fos --reload -c "$(edited 's/eth0:1/eth1:1/')"
expect 0 'eth1:1' ip -o address show to 10.50.0.100
# The file follows a rename, while the address is the first of its network and has no label.
expect 0 'service mail has started' on 1 fos --reload -c "$(edited 's/10.50.0.100 eth0:1/10.52.0.100 far1/')"
ip link set far1 down && ip link set far1 name lan1 up
await sh -c 'ip link show lan1 | grep "state UP"'
expect 0 'service mail has started' on 1 fos --reload -c "$(edited 's/10.50.0.100 eth0:1/10.52.0.100 lan1/')"
# An address that was moved by hand is no longer the service's.
ip address flush dev lan1 to 10.52.0.100 && ip address add 10.52.0.100/24 dev eth1
expect 1 'cannot be added to eth0' on 1 fos --reload -c "$(edited 's/10.50.0.100/10.52.0.100/')"
expect 0 '^' ip address del 10.52.0.100/24 dev eth1
expect 0 'service mail has started' on 1 fos --reload -c "$(edited 's/eth0:1/eth1:1/')"

# A stop finds the address on a renamed device, also after another has taken the name. It leaves the copy on lo.
ip link set eth1 down && ip link set eth1 name old1 up && ip link set lan1 down && ip link set lan1 name eth1 up
ip address add 10.50.0.100/32 dev lo
await sh -c 'ip link show eth1 | grep "state UP"'
expect 1 'cannot be added to eth1' on 1 fos --reload -c "$tmp/edited.cf"
expect 0 'service mail has stopped' on 1 fos --stop
expect 0 '^$' ip address show dev old1 to 10.50.0.100
expect 0 '^' ip address del 10.50.0.100/32 dev lo
ip link del old1

# The console reads the state file as an lvs.cf, also with a host name in it.
echo '10.50.0.100 mailhost' >"$tmp/hosts"
# shellcheck disable=SC2016
with_hosts() { on 1 unshare -m sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "$tmp/hosts" "$@"; }
expect 0 'service mail has started' with_hosts fos --ensure -c "$(edited 's/10.50.0.100/mailhost/')"
expect 0 '"address": "10.50.0.100:8025/tcp"' with_hosts fos -t --json -c "$tmp/1/fos.started"
expect 0 'service mail has stopped' on 1 fos --stop
expect 0 '^$' ip address show to 10.50.0.100

# The state file of release 1.0 has no line for the device.
expect 0 'service mail has started' on 1 fos --ensure -c "$cf"
{ echo && cat "$cf"; } >"$tmp/1/fos.started"
expect 0 'service mail has stopped' on 1 fos --stop
expect 0 '^$' ip address show to 10.50.0.100

# fos is killed during start_cmd. The stop must not overtake that command.
exec 8>"$tmp/1/start-waits" && flock 8
on 1 fos --ensure -c "$cf" 2>/dev/null &
await test -e "$tmp/1/start-begun"
kill -KILL "$(cat "$tmp/1/fos.pid")"
wait $!
on 1 fos --stop >"$tmp/overtake.log" 2>&1 &
await grep -qE 'waiting for|has stopped' "$tmp/overtake.log"
flock -u 8
wait $! || { echo "FAIL: the stop after an interrupted start fails"; failed=1; }
has "$tmp/overtake.log" 'waiting for a command of an earlier fos'
expect 0 '^' on 1 fos --standby -c "$cf"
rm "$tmp/1/start-waits"

# A failed netlink request is not read as "the address is absent".
call=sendmsg
with_failed_requests() { # FIRST..LAST ARGUMENT...: these calls fail. Sets code. False: fos has made fewer.
	on 1 strace -o "$tmp/trace" -e trace=$call -e inject=$call:error=ENOBUFS:when="$1" -E ASAN_OPTIONS=detect_leaks=0 \
		fos "${@:2}" -c "$cf" 2>"$tmp/request.log"
	code=$?
	grep -q INJECTED "$tmp/trace"
}
if command -v strace >/dev/null; then
	for prepare in "fos --ensure -c $cf" "ip address add 10.50.0.100/24 dev eth0"; do
		n=0
		# shellcheck disable=SC2086
		while expect 0 '^' on 1 $prepare && with_failed_requests $((n += 1))..$((n + 1)) --stop; do
			[ $code != 0 ] || expect 0 '^$' ip address show to 10.50.0.100
			expect 0 '^' on 1 fos --stop -c "$cf"
			expect 0 '^$' ip address show to 10.50.0.100
		done
		expect 0 '^' test $n -gt 2
	done
	ip address add 10.50.0.100/24 dev eth0
	with_failed_requests 1..2 --standby
	expect 0 '^' test $code != 0
	has "$tmp/request.log" 'cannot list them'
	ip address del 10.50.0.100/24 dev eth0
	# One failed request is repeated. Two may fail the command, but leave service and address alone.
	expect 0 'service mail has started' on 1 fos --ensure -c "$cf"
	n=0
	while server=$(cat "$tmp/1/service.pid") && with_failed_requests $((n += 1)) --ensure; do
		expect 0 "^0 $server\$" echo "$code" "$(cat "$tmp/1/service.pid")"
		with_failed_requests $n..$((n + 1)) --ensure
		expect 0 "^$server\$" cat "$tmp/1/service.pid"
		expect 0 '^' serves 1
	done
	expect 0 '^' test $n -gt 2
	call=recvmsg n=0
	while with_failed_requests $((n += 1)) --ensure; do
		expect 0 "^0 $server\$" echo "$code" "$(cat "$tmp/1/service.pid")"
	done
	expect 0 '^' test $n -gt 2
	# Only its check shows that this service still runs.
	call=sendmsg
	expect 0 'service mail has started' on 1 fos --reload -c "$(edited 's/port = 8025/port = 8026\ncheck_port = 8025/')"
	touch "$tmp/1/stop-lies"
	with_failed_requests 1 --stop
	n=$(grep ^sendmsg "$tmp/trace" | grep -n -m 1 AF_NETLINK | cut -d: -f1)
	with_failed_requests "$n..$((n + 1))" --stop
	expect 0 '^' test $code != 0
	expect 0 '^' serves 1
	rm "$tmp/1/stop-lies"
	expect 0 'service mail has stopped' on 1 fos --stop
else
	echo "skipped: fos with failed requests (no strace)"
fi

# ---- a pair. The backup serves; its stop for the failback fails at first.
sed -i "1a active_cmd = \"$tmp/notify active\"\ninactive_cmd = \"$tmp/notify inactive\"" "$cf"
exec 8>"$tmp/2/inactive-waits" && flock 8
on 2 pulse -c "$cf" --fos="$PWD/fos" --forceactive || exit 1
await says 2 '^state: active'
# A slow inactive_cmd delays no start, and active_cmd does not overtake it.
flock -u 8
await awk 'END { exit NR != 2 }' "$tmp/2/notified"
expect 0 '^inactive active$' xargs -a "$tmp/2/notified"
touch "$tmp/2/stop-fails"
on 1 pulse -c "$cf" --fos="$PWD/fos" || exit 1
await says 2 '^stop: has failed'
has "$tmp/2/pulse.log" 'Failed to stop service.*exit code 5: device is busy'
await says 1 '^partner: stopping'
expect 1 'This router cannot stop' on 2 clustat --problems
rm "$tmp/2/stop-fails"
await says 1 '^state: active'
await awk 'END { exit $0 != "active" }' "$tmp/1/notified"

# pulse ends after its inactive_cmd. The backup cannot read its file, and must not keep the returning primary from starting.
mv "$cf" "$tmp/good.cf"
exec 8>"$tmp/1/inactive-waits" && flock 8
kill "$(cat "$tmp/1/pulse.pid")"
await grep -q 'the service has failed to start' "$tmp/2/pulse.log"
flock -u 8
await flock -n "$tmp/1/pulse.pid" true
expect 0 '^inactive$' tail -n 1 "$tmp/1/notified"
on 1 pulse -c "$tmp/good.cf" --fos="$PWD/fos" || exit 1
await says 1 '^state: active'
cp "$tmp/good.cf" "$cf"
kill "$(cat "$tmp/1/pulse.pid")"
await serves 2
kill "$(cat "$tmp/2/pulse.pid")"
await test ! -e "$tmp/2/fos.started"
for n in 1 2; do
	await flock -n "$tmp/$n/pulse.pid" true
	rm -f "$tmp/$n/pulse.pid"
done
[ ! -s "$tmp/twice" ] || { echo "FAIL: started beside $(cat "$tmp/twice")"; failed=1; }

# ---- service = lvs: a standby keeps no address that Piranha has left, but an lvsd that runs keeps its own.
lvs=$(edited 's/= fos/= lvs/; s/^failover/virtual/; /_cmd/d; s/^}/server a {\naddress = 10.50.0.9\nactive = 1\n}\n}/')
ip address add 10.50.0.100/24 dev eth0 label eth0:1
exec 8>"$tmp/1/lvsd-lvs.pid" && flock 8 && echo $other >&8
for addresses in 1 0; do
	on 1 pulse -c "$lvs" --lvsd=/bin/true || exit 1
	expect 0 "^$addresses\$" sh -c 'ip -o address show to 10.50.0.100 | wc -l'
	kill "$(cat "$tmp/1/pulse.pid")"
	await flock -n "$tmp/1/pulse.pid" true
	rm -f "$tmp/1/pulse.pid" "$tmp/1/lvsd-lvs.pid"
done
exit $failed
