#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# fos by hand, and under a pair of pulse: a service never runs twice, and a stop that fails is reported.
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
if [ "\$1" = start ]; then
	ls $tmp/*/service.pid 2>/dev/null >>$tmp/twice
	exec $tmp/serve 8025 service.pid
fi
[ ! -e stop-fails ] || { echo "device is busy"; exit 5; }
[ -e stop-lies ] || [ ! -e service.pid ] || { kill "\$(cat service.pid)"; rm service.pid; }
END
chmod +x "$tmp/service"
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

# ---- a pair. The backup serves; its stop for the failback fails at first.
on 2 pulse -c "$cf" --fos="$PWD/fos" --forceactive || exit 1
await says 2 '^state: active'
touch "$tmp/2/stop-fails"
on 1 pulse -c "$cf" --fos="$PWD/fos" || exit 1
await says 2 '^stop: has failed'
has "$tmp/2/pulse.log" 'Failed to stop service.*exit code 5: device is busy'
await says 1 '^partner: stopping'
rm "$tmp/2/stop-fails"
await says 1 '^state: active'
kill "$(cat "$tmp/1/pulse.pid")"
await serves 2
kill "$(cat "$tmp/2/pulse.pid")"
await test ! -e "$tmp/2/fos.started"
for n in 1 2; do
	await flock -n "$tmp/$n/pulse.pid" true
	rm -f "$tmp/$n/pulse.pid"
done
[ ! -s "$tmp/twice" ] || { echo "FAIL: started beside $(cat "$tmp/twice")"; failed=1; }
exit $failed
