#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The power switch of one lab node. ipmi_sim calls it as its chassis_control program, the lab's Python calls it for
# what no BMC does (a crash leaves the BMC's word at "on").
#
#	node_power.sh NODEDIR get power | get boot
#	node_power.sh NODEDIR set power 0|1 | set reset 1 | set shutdown 1 | set boot X | set identify X
#	node_power.sh NODEDIR crash		current gone, BMC still says on; prints when the cables went
#	node_power.sh NODEDIR watchdog		a reset by the node's own watchdog
#	node_power.sh NODEDIR start		somebody presses the button: on, whatever the BMC said, without a self-test
#	node_power.sh NODEDIR run GENERATION [DELAY]	(internal) the machine itself, from power-on to power-off
#	node_power.sh NODEDIR off-after SECONDS	(internal) a slow BMC: NODEDIR/off_delay is not 0
#
# NODEDIR/power	0 or 1, the BMC's own word; NODEDIR/power.log its record; NODEDIR/generation counts power changes: a
# machine whose generation has passed must not come up any more.
set -u
dir=$1
shift
# shellcheck source=/dev/null
. "$dir/node.env" || exit 1

say() {
	printf '%s %s\n' "$EPOCHREALTIME" "$*" >>"$dir/power.log"
}

locked() {
	exec 9>"$dir/power.lock" && flock 9
}

# Cables first: a dying kernel closes sockets politely, which no machine without current does.
cut_power() {
	local line
	for r in $RINGS; do printf 'link set dev %sr%s down\n' "$NAME" "$r"; done |
		nsenter --net="$SWITCH_NS" ip -force -batch - 2>/dev/null
	cut_at=$EPOCHREALTIME
	echo 1 >"$CGROUP/cgroup.kill"
	for ((i = 0; i < 400; i++)); do
		line=
		read -r line <"$CGROUP/cgroup.events"
		[ "$line" = "populated 0" ] && break
		sleep 0.005
	done
	for r in $RINGS; do printf 'link del dev %sr%s\n' "$NAME" "$r"; done |
		nsenter --net="$SWITCH_NS" ip -force -batch - 2>/dev/null
	echo 0 >"$CGROUP/cgroup.freeze"
	[ "$line" = "populated 0" ]
}

new_generation() {
	local g
	read -r g <"$dir/generation"
	echo $((g + 1)) >"$dir/generation"
}

power_off() {
	new_generation
	cut_power || { say "power off FAILED: processes left"; return 1; }
	rm -f "$dir/pid" "$dir/up"
}

# Runs this program again in the background. It must not inherit the BMC's sockets nor our lock: everything above stderr
# is closed.
detach() {
	local fd
	(
		for fd in /proc/self/fd/*; do
			fd=${fd##*/}
			[ "$fd" -gt 2 ] && eval "exec $fd>&-"
		done
		exec setsid "$BASH" "$0" "$dir" "$@" </dev/null >>"$dir/console" 2>&1
	) &
}

power_on() { # [DELAY]: in place of that of the self-test
	local g
	new_generation
	read -r g <"$dir/generation"
	detach run "$g" "$@"
}

switch_off() {
	locked
	power_off || exit 1
	echo 0 >"$dir/power"
	say "power off done"
}

run_machine() {
	local gen=$1 delay=${2:-} now rc
	echo 0 >"$HELPER_CGROUP/cgroup.procs" || exit 1
	while :; do
		[ -n "$delay" ] || read -r delay <"$dir/boot_delay"
		sleep "$delay"
		delay=
		locked
		read -r now <"$dir/generation"
		[ "$now" = "$gen" ] || exit 0
		say "machine starts"
		setsid unshare --mount --uts --ipc --net --pid --fork --propagation private \
			"$BASH" "$LIB/node_init.sh" "$dir" "$gen" 9>&- &
		exec 9>&-
		wait $!
		rc=$?
		locked
		read -r now <"$dir/generation" 2>/dev/null
		[ "$now" = "$gen" ] || exit 0
		if [ "$rc" = 1 ]; then
			say "machine does not boot, see $dir/console"
			exit 1
		fi
		# The kernel reports a power-off or halt of a pid namespace as SIGINT, and a restart as SIGHUP.
		if [ "$rc" = 130 ]; then
			say "machine switched itself off"
			power_off
			echo 0 >"$dir/power"
			exit 0
		fi
		say "machine reset itself"
		cut_power
		rm -f "$dir/pid" "$dir/up"
		exec 9>&-
	done
}

case "$1${2:+ $2}${3:+ $3}" in
"get power")
	read -r p <"$dir/power"
	echo "power:$p"
	;;
"get boot") echo boot:default ;;
"set power 0" | "set shutdown 1")
	say "power off requested"
	read -r delay <"$dir/off_delay"
	read -r p <"$dir/power"
	if [ "$delay" = 0 ] || [ "$p" = 0 ]; then
		switch_off
	else
		detach off-after "$delay"
	fi
	;;
"off-after "*)
	echo 0 >"$HELPER_CGROUP/cgroup.procs" || exit 1
	sleep "$2"
	switch_off
	;;
"set power 1")
	locked
	read -r p <"$dir/power"
	say "power on requested"
	if [ "$p" = 0 ]; then
		echo 1 >"$dir/power"
		power_on
	fi
	;;
"set reset 1" | watchdog)
	[ "$1" = watchdog ] && say "watchdog expired" || say "reset requested"
	locked
	power_off || exit 1
	echo 1 >"$dir/power"
	power_on
	say "reset done"
	;;
"set boot "* | "set identify "*) ;;
crash)
	locked
	power_off || exit 1
	say "current lost"
	echo "$cut_at"
	;;
start)
	locked
	power_off || exit 1
	echo 1 >"$dir/power"
	say "button pressed"
	power_on 0
	;;
"run "*) run_machine "$2" "${3:-}" ;;
*)
	echo "node_power.sh: $* is nothing a BMC can do" >&2
	exit 1
	;;
esac
