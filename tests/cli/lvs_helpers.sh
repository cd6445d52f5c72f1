# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# For the tests of nanny and fos, in a network namespace of their own: waiting, a server, and a second machine.
# shellcheck disable=SC2034,SC2154
OWN_NET=1
# shellcheck source=tests/cli/expect.sh
. "${srcdir:-.}/tests/cli/expect.sh"
export PATH=$PWD:$PATH:/usr/sbin:/sbin HAWSER_LIBEXEC_DIR=$PWD

# Every process of a test has its pid in a file *.pid below $tmp.
# shellcheck disable=SC2317
clean_up() {
	find "$tmp" \( -name '*.pid' ! -name fos.pid \) -exec cat {} + | xargs -r kill -KILL 2>/dev/null
	rm -rf "$tmp"
}
trap clean_up EXIT

# await COMMAND...: until it succeeds.
await() {
	local until=$((SECONDS + 60))
	until "$@" >/dev/null 2>&1; do
		if [ $SECONDS -ge $until ]; then
			echo "FAIL: waited in vain for: $*"
			find "$tmp" -name '*.log' -exec tail -n 30 {} +
			exit 1
		fi
		sleep 0.05
	done
}

# "$tmp/serve PORT PIDFILE" returns when a server in the background greets every client.
cat >"$tmp/serve" <<'END'
#!/usr/bin/perl
use IO::Socket::INET;
$SIG{PIPE} = "IGNORE";
$listener = IO::Socket::INET->new(LocalPort => $ARGV[0], Listen => 16, ReuseAddr => 1) or die "$!";
if ($pid = fork) { open(F, ">", $ARGV[1]); print F "$pid\n"; exit }
while ($client = $listener->accept) { print $client "220 ready\r\n"; close $client }
END
chmod +x "$tmp/serve"

# This machine is 10.50.0.1 and the other one 10.50.0.2, both on eth0.
ip link set lo up
unshare -n sleep 600 &
other=$!
disown
echo $other >"$tmp/other.pid"
there() { nsenter -t $other -n "$@"; }
await grep -qx sleep /proc/$other/comm
ip link add eth0 type veth peer name eth0 netns $other || exit 99
ip address add 10.50.0.1/24 dev eth0
ip link set eth0 up
there sh -c 'ip address add 10.50.0.2/24 dev eth0 && ip link set eth0 up && ip link set lo up'
await sh -c 'ip link show eth0 | grep "state UP"'
