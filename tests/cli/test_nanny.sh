#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# nanny with a stand-in for ipvsadm, and send_arp with a real neighbour.
# shellcheck source=tests/cli/lvs_helpers.sh
. "${srcdir:-.}/tests/cli/lvs_helpers.sh"

# ---- send_arp
there ip neighbour add 10.50.0.100 lladdr 02:00:00:00:00:01 dev eth0 nud stale
expect 0 '^' send_arp 10.50.0.100 0200000000AB 10.50.0.255 ffffffffffff
await there sh -c 'ip neighbour | grep "10.50.0.100.*02:00:00:00:00:ab"'
expect 0 '^' send_arp -i eth0:1 10.50.0.100 02:00:00:00:00:cd 10.50.0.255 ff:ff:ff:ff:ff:ff
await there sh -c 'ip neighbour | grep "10.50.0.100.*02:00:00:00:00:cd"'
expect 2 'is no hardware address' send_arp 10.50.0.100 0200000000 10.50.0.255 ffffffffffff
expect 2 'is no IPv4 address' send_arp 10.50.0 020000000001 10.50.0.255 ffffffffffff
expect 2 'takes SRC_IP' send_arp 10.50.0.100
expect 1 'eth9' send_arp -i eth9 10.50.0.100 020000000001 10.50.0.255 ffffffffffff
ip link add idle type veth peer name unplugged
ip link set idle up
expect 1 'has no link' send_arp -i idle 10.50.0.100 020000000001 10.50.0.255 ffffffffffff

# ---- nanny
expect 2 'unknown service type' nanny -h 127.0.0.1
expect 2 'virtual service is missing' nanny --lvs -h 127.0.0.1
expect 2 '-t "0": write a number from 1' nanny --fos -h 127.0.0.1 -t 0
expect 2 'need the text to expect' nanny --fos -h 127.0.0.1 -u
expect 2 'no extended regular expression' nanny --fos -h 127.0.0.1 --regex -x '('
expect 1 'name it with -I' nanny --lvs -h 127.0.0.1 -f 1 -I "$tmp/none" --test-start
expect 1 'command failed for server 127.0.0.1:9 of service 7' nanny -n --lvs -h 127.0.0.1 -r 9 -f 7 -I /bin/false
expect 1 'Timeout waiting for remote service' nanny -n --fos -h 127.0.0.1 -p 9 -a 0

# A table of one entry for each port, in the file PORT.entry.
cat >"$tmp/ipvsadm" <<'END'
#!/bin/sh
entry=$HAWSER_RUN_DIR/${5#*:}.entry
case $1 in
-a) [ ! -e "$entry" ] && shift && echo "$*" >"$entry" ;;
-e) [ -e "$entry" ] && shift && echo "$*" >"$entry" ;;
-d) rm "$entry" ;;
esac
END
printf '#!/bin/sh\necho "$1 up 3 days, load average: 0.00, 0.10, 0.10"\n' >"$tmp/rup"
chmod +x "$tmp/ipvsadm" "$tmp/rup"
start() { # PORT OPTION...
	"$tmp/serve" "$1" "$tmp/server$1.pid" >/dev/null
	nanny -n -h 127.0.0.1 -r "$@" -t 1 -I "$tmp/ipvsadm" >"$tmp/$1.log" 2>&1 &
	echo $! >"$tmp/nanny$1.pid"
}
signal() { kill "-$1" "$(cat "$tmp/$2.pid")"; }
ends_with() { wait "$(cat "$tmp/nanny$2.pid")"; [ $? = "$1" ] || { echo "FAIL: nanny $2 did not exit with $1"; failed=1; }; rm "$tmp/nanny$2.pid"; }

echo "left by an earlier nanny" | tee "$tmp/8001.entry" >"$tmp/8004.entry"
start 8001 --lvs -V 10.50.0.100 -p 25 -s 'quit\r\n' -x '220 ready\r\n' -a 2 -w 64 -M g
start 8002 --lvs -f 7 -q --regex -x '^2[0-9]+ ' -a 0 -M t
start 8003 --fos -p 25
start 8004 --lvs -V 10.50.0.100 -p 25 -x 554
await grep -qx -- '-t 10.50.0.100:25 -r 127.0.0.1:8001 -g -w 2' "$tmp/8001.entry"
await grep -qx -- '-f 7 -r 127.0.0.1:8002 -i -w 1' "$tmp/8002.entry"
await grep -q 'is available' "$tmp/8003.log"
await test ! -e "$tmp/8004.entry"

for port in 8001 8002 8003; do signal TERM server$port && rm "$tmp/server$port.pid"; done
await test ! -e "$tmp/8001.entry"
await grep -q -- '-w 0$' "$tmp/8002.entry"
ends_with 0 8003
has "$tmp/8001.log" '\[ active \] making 127.0.0.1:8001 available' '\[inactive\] shutting down 127.0.0.1:8001 due to connection failure'
has "$tmp/8003.log" 'Exiting due to connection failure of 127.0.0.1:8003'

signal USR2 nanny8001
await grep -q -- '-w 64$' "$tmp/8001.entry"
signal USR1 nanny8001
await test ! -e "$tmp/8001.entry"
"$tmp/serve" 8001 "$tmp/server8001.pid" >/dev/null
signal HUP nanny8001
await grep -q -- '-w 2$' "$tmp/8001.entry"
for port in 8001 8002 8004; do
	signal TERM nanny$port
	ends_with 0 $port
	[ ! -e "$tmp/$port.entry" ] || { echo "FAIL: entry $port stays after SIGTERM"; failed=1; }
done

# With an interval above 20 s every check but the first is a weight step; SIGHUP brings the next check at once.
nanny -n --lvs -h 127.0.0.1 -r 8001 -x 220 -f 1 -t 30 -w 2 -S 2 -U "$tmp/rup" -v -I "$tmp/ipvsadm" >"$tmp/load.log" 2>&1 &
echo $! >"$tmp/nannyload.pid"
for weight in 1 2 3 4; do
	await grep -q -- "-w $weight\$" "$tmp/8001.entry"
	signal HUP nannyload
done
signal TERM nannyload
ends_with 0 load
exit $failed
