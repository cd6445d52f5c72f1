# SPDX-License-Identifier: GPL-2.0-or-later
# start, stop and status of a server, for the agents that read this file after agent_shell.sh.
#
# Neither pid files nor configuration files tell which processes belong to a resource: both can be missing or stale. The server
# inherits descriptor 9, open and locked on the file "mark" in the resource's folder, and so do its children. It is stopped
# when no process has that descriptor. Servers that close it, and those that an earlier release or an operator started,
# are found by `unmarked`: a server with a data folder by that folder.
#
# The agent sets
#   programs       the names that the server's processes have in /proc/PID/comm
#   stop_signals   two signals for the main process: the orderly one, and the one for when the time is up
#   reopen         optional: a function that makes the server reopen its logs
#   copy           optional: the first file of the configuration's copy, below $run; the others have it as their prefix
# and defines
#   launch         starts the server, by way of `daemon` or `background`
#   answers        the check of depth 10
#   generation     with `copy`: prints a text that changes with each reload, also with one that fails
# If its type has several names, it lists them in $type_names, and defines has_our_data PID.
# It may define again: unmarked, is_main, is_ready, is_fit, check_others, last_error, end_unsafe, before_stop, clean_up.
# shellcheck shell=sh disable=SC2034,SC2154,SC2086,SC3013

reopen='' copy=''
deep_check='<action name="monitor" depth="10" timeout="30"/>'

# A server that was started under another name of its type is the resource, and keeps its folder until its stop.
validate()
{
	identify
	[ -n "${type_names:-}" ] && [ ! -e "$run" ] || return 0
	for type in $type_names; do
		identify "$type-$(printf %s "$OCF_RESKEY_name" | tr /: --)"
		recorded_main && has_our_data "$main" && return
	done
	identify
}

validate_all()
{
	case ${OCF_RESKEY_config_file:-} in
	/*) need_file "$OCF_RESKEY_config_file" ;;
	esac
}

# ---- Processes ----

# read_process PID: sets $comm, $parent, $session and $born (its start time). Fails if the process has ended.
read_process()
{
	{ IFS= read -r line <"/proc/$1/stat"; } 2>/dev/null || return
	comm=${line#*(}
	comm=${comm%) *}
	set -- ${line##*) }
	parent=$2 session=$4 born=${20}
	# The first thread is a zombie while the others still run.
	[ "$1" != Z ] || [ "${18}" -gt 1 ]
}

# has_entry PID cmdline|environ TEXT: is TEXT one whole argument, or one whole variable?
has_entry()
{
	grep -qszxF -e "$3" "/proc/$1/$2"
}

# unmarked PID: does this process, which runs one of $programs and has no mark, belong to the resource?
unmarked()
{
	has_entry "$1" environ "HAWSER_SERVER=$id" || has_entry "$1" environ "OCF_RESOURCE_INSTANCE=$instance"
}

# is_main PID: is this process, which runs one of $programs, the one that the server lives and dies with?
is_main()
{
	:
}

# Sets $pids to the resource's processes, and $main to the main one or to nothing.
find_processes()
{
	pids='' foreign='' main=''
	for link in $(find /proc/[0-9]*/fd/9 -maxdepth 0 -lname "$resources/*/mark*" \
		\( -lname "$run/mark*" -printf 'own%p\n' -o -printf 'other%p\n' \) 2>/dev/null); do
		pid=${link#*/proc/}
		case $link in
		own*) pids="$pids ${pid%%/*}" ;;
		*) foreign="$foreign ${pid%%/*}" ;;
		esac
	done
	candidates=
	for link in $(printf '%s\n' $programs | grep -lsxF -f - /proc/[0-9]*/comm); do
		pid=${link#/proc/}
		pid=${pid%/comm}
		# An agent has the name of its server.
		[ /proc/$pid/exe -ef /proc/$$/exe ] && continue
		if ! among $pid "$pids"; then
			# A container may run the same program with the same arguments.
			! among $pid "$foreign" && [ /proc/$pid/ns/pid -ef /proc/self/ns/pid ] && read_process $pid && unmarked $pid ||
				continue
			pids="$pids $pid"
		fi
		candidates="$candidates $pid"
	done
	for pid in $candidates; do
		read_process $pid && ! among "$parent" "$candidates" && is_main $pid && main=$pid && return
	done
	recorded_main && pids="$pids $main"
	return 0
}

# Sets $main from the record of an earlier call, if that process still runs.
recorded_main()
{
	{ read -r main stamp <"$run/main.pid"; } 2>/dev/null && read_process "$main" && [ "$born" = "$stamp" ] && return
	main=
	return 1
}

record_main()
{
	read_process $main && mkdir -p "$run" && echo "$main $born" >"$run/main.pid" && bar_package_unit && record_unit
}

# stand_in: the server that is launched takes the place of the one that its package's unit runs.
stand_in()
{
	echo "$resources/${0##*/}-runs-as-cluster-service" >"$run/stands-in"
}

# That unit would end this server, or delete its pid file. By hawser-generator's drop-in, it does not start while this link leads
# to a file: until the main process ends.
bar_package_unit()
{
	{ IFS= read -r bar <"$run/stands-in"; } 2>/dev/null && [ "/proc/$main/fd/9" -ef "$run/mark" ] || return 0
	ln -sfT "/proc/$main/root$run/mark" "$bar" || say warning "the package's unit is not kept from starting: check that /run has room"
	return 0
}

# A server may have been started by systemctl. Its unit is recorded before rgmanager moves it into the resource's cgroup.
record_unit()
{
	while IFS= read -r line; do
		case $line in
		0::*.service)
			[ "$(ask_systemd timeout 10 systemctl show --value -p MainPID -- "${line##*/}")" != "$main" ] ||
				printf '%s\n' "${line##*/}" >"$run/unit"
			;;
		esac
	done 2>/dev/null <"/proc/$main/cgroup"
	return 0
}

# ---- What servers of one node share ----

# claim PATH: may this resource use the pid file, socket or port that its configuration names? The first one to ask has it
# until its stop. The others use one of their own.
claim()
{
	link=$resources/claim.$(printf %s "$1" | sed 's,^/var/run/,/run/,' | md5sum | cut -c 1-32)
	[ -e "$link" ] || rm -f "$link"
	ln -sT "$run" "$link" 2>/dev/null || [ "$link" -ef "$run" ]
}

# claim_pid_file PATH: the same, unless the file names a running process.
claim_pid_file()
{
	holder=$(head -n 1 -- "$1" 2>/dev/null | tr -cd 0-9)
	{ [ -z "$holder" ] || ! read_process "$holder" || among "$holder" "$pids"; } && claim "$1"
}

# Sets $addresses to the addresses of the service. It is empty if one of them is started only after this server.
# $addresses_up has those that are up in any case, for servers that listen only on localhost by default.
read_addresses()
{
	addresses=$OCF_RESKEY_RGMANAGER_ip addresses_up=
	for address in $OCF_RESKEY_RGMANAGER_ip; do
		if [ -n "$(ip -o address show to "$address")" ]; then
			addresses_up=${addresses_up:+$addresses_up }$address
			continue
		fi
		say warning "$address is not up yet, so the server may not listen on it: start the <ip> before the server"
		addresses=
	done
	export addresses
}

# Prints ADDRESS:PORT of the TCP sockets on which the main process listens, with the loopback address for a wildcard.
listening()
{
	ss -Hltnp | awk -v owner="pid=$main," 'index($0, owner) {
		sub(/^(\*|0\.0\.0\.0):/, "127.0.0.1:", $4); sub(/^\[::\]:/, "[::1]:", $4); sub(/%[^]:]*/, "", $4); print $4 }'
}

# is_reachable ADDRESS...: an operator's server lacks the options by which the agent puts it on the service's addresses.
# Does it listen on one of these? A server that the cluster has started, or that is not ready yet, passes.
is_reachable()
{
	! has_entry "$main" environ "HAWSER_SERVER=$id" && ! has_entry "$main" environ "OCF_RESOURCE_INSTANCE=$instance" &&
		[ ! "/proc/$main/fd/9" -ef "$run/mark" ] && is_ready || return 0
	unfit=
	for address; do
		[ -n "$(ip -o address show to "$address" 2>/dev/null)" ] || continue
		[ "${address#*:}" = "$address" ] && wildcard='0\.0\.0\.0' || wildcard='\[::\]'
		ss -Hltnp src "[$address]" | grep -q "pid=$main," && return
		ss -Hltnp | grep -qE " (\*|$wildcard):[0-9]+ .*pid=$main," && return
		unfit="was started by hand, and does not listen on $address"
	done
	[ -z "$unfit" ]
}

# is_fit: can the server that runs, $main, do the resource's work? If not, $unfit says why.
is_fit()
{
	:
}

# ---- Starting ----

# need_file PATH: the configuration.
need_file()
{
	[ -r "$1" ] || fail "$OCF_ERR_INSTALLED" "$1 cannot be read on this node: write it there, or correct config_file"
}

# need_program NAME PACKAGE
need_program()
{
	command -v "$1" >/dev/null || fail "$OCF_ERR_INSTALLED" "$1 is not on this node: install the package $2"
}

# need_user NAME: sets $user, $group and $user_home.
need_user()
{
	entry=$(getent passwd -- "$1") || fail "$OCF_ERR_INSTALLED" "the user $1 does not exist on this node: create it"
	IFS=: read -r user _ _ group _ user_home _ <<END
$entry
END
}

# folder_for_user PATH: makes the folder if it is missing, as it is below /run after a boot.
folder_for_user()
{
	[ -d "$1" ] || install -d -o "$user" -g "$group" -- "$1" || fail "$OCF_ERR_GENERIC" "the folder $1 cannot be made"
}

as_user()
{
	HOME=$user_home USER=$user LOGNAME=$user setpriv --reuid "$user" --regid "$group" --init-groups -- "$@"
}

# Leaves the mark on this process. It must be a subshell.
take_mark()
{
	exec 9<"$run/mark" && flock -s 9 || exit
	unset OCF_RESOURCE_INSTANCE
	export HAWSER_SERVER="$id"
}

# daemon COMMAND...: runs a server that detaches by itself. Its output stays in the agent's.
daemon()
{
	(take_mark && exec "$@") </dev/null >>"$run/output" 2>&1 && return
	cat "$run/output" >&2
	fail "$OCF_ERR_GENERIC" "${1##*/} does not start: $(last_error)"
}

# background LOG COMMAND...: runs a server that stays in the foreground, as $user. LOG is opened with that user's rights.
background()
{
	log=$1
	log_size=$(stat -c %s -- "$log" 2>/dev/null)
	(
		take_mark
		# shellcheck disable=SC2016,SC3045 # expanded by the inner shell; dash has ulimit -H
		ulimit -n "$(ulimit -H -n)" && as_user setsid -f sh -c 'exec "$@" >>"$0" 2>&1' "$@"
	) </dev/null >>"$run/output" 2>&1 || fail "$OCF_ERR_GENERIC" "the server cannot be run as $user: $(last_error)"
}

# Prints why the start has failed.
last_error()
{
	{
		cat "$run/output"
		[ -z "$log" ] || as_user tail -c "+$((${log_size:-0} + 1))" -- "$log"
	} 2>/dev/null | awk -v place="${log:-its log}" 'NF { last = $0 }
		!first && /ERROR|FATAL|PANIC|SEVERE|emerg|rror on line|syntax error|unrecognized|invalid value|ould not bind/ { first = $0; if (/:$/ && (getline) > 0) first = first " " $0 }
		/Future log output will appear in directory/ { sub(/.*will appear in/, "see its log in the"); last = $0 }
		END { print (first ? first : last ? last : "see " place) }'
}

is_ready()
{
	:
}

# Also true between a fork and the exit of its parent, when a scan can miss both.
mark_is_held()
{
	[ -e "$run/mark" ] && ! flock -n "$run/mark" true
}

# The start has no time limit of its own: it ends when the server is ready or gone, or at rgmanager's deadline.
start()
{
	find_processes
	if [ -n "$main" ] && ! is_fit; then
		say notice "the server $unfit: it is restarted"
		main=
	fi
	if [ -z "$main" ]; then
		[ -z "$pids" ] || stop
		mkdir -p "$run" && rm -f "$run/main.pid" && (umask 077 && : >>"$run/mark" && : >"$run/output" && : >"$run/starting") ||
			fail "$OCF_ERR_GENERIC" "$run cannot be written"
		read_addresses
		launch
	fi
	rounds=0
	until { recorded_main || { find_processes && [ -n "$main" ] && record_main; }; } && is_ready; do
		# Children that outlive the main process do not make it a server.
		if [ -z "$main" ] && { [ -e "$run/main.pid" ] && [ $rounds -gt 20 ] || { [ -z "$pids" ] && ! mark_is_held; }; }; then
			fail "$OCF_ERR_GENERIC" "the server has ended during its start: $(last_error)"
		fi
		[ $((rounds += 1)) -lt 40 ] && sleep 0.03 || sleep 0.2
	done
	rm -f "$run/starting"
	[ -z "$reopen" ] || open_logs >"$run/logs"
	[ -z "$copy" ] || generation >"$run/generation"
	watch_pid "$run/main.pid"
}

# offer_reload: writes the command "reload" into the resource's folder, for a server that runs on a copy of its configuration.
offer_reload()
{
	(
		umask 077
		{
			echo '#!/bin/sh'
			export -p
			printf 'exec %s reload\n' "$(printf %s "$0" | sed 's/[^A-Za-z0-9/._-]/\\&/g')"
		} >"$run/reload" && chmod 700 "$run/reload"
	) || fail "$OCF_ERR_GENERIC" "$run/reload cannot be written"
}

# For an agent with the function `configure`, which writes that copy.
renew_copy()
{
	find_processes
	[ -n "$main" ] || fail "$OCF_NOT_RUNNING" "the server does not run"
	read_addresses
	# A reload by hand may have bound a new port on the wildcard address. The server cannot bind it on another one as well.
	# The words are like tcp4:80 and udp6:443.
	wildcard_ports=" $(ss -Hltunp | awk -v owner="pid=$main," 'index($0, owner) &&
		(sub(/^0\.0\.0\.0:/, "4:", $5) || sub(/^(\*|\[::\]):/, "6:", $5)) { printf "%s%s ", $1, $5 }')"
	export wildcard_ports
	configure
}

# Prints the generation once the server has ended to read its configuration, or after 3 s. With FORMER it waits for another one.
settled_generation()
{
	latest=$(generation) tries=30
	while [ $((tries -= 1)) -gt 0 ]; do
		sleep 0.1
		before=$latest latest=$(generation)
		[ "$latest" != "$before" ] || [ "$latest" = "${1-none}" ] || break
	done
	printf '%s\n' "$latest"
}

# reload_with SIGNAL
reload_with()
{
	renew_copy
	[ -z "$copy" ] || former=$(generation)
	kill -s "$1" $main || exit "$OCF_ERR_GENERIC"
	[ -z "$copy" ] || { loaded=$(settled_generation "$former") && printf '%s\n' "$loaded" >"$run/generation"; }
}

copy_digest()
{
	cat "$run/$copy"* 2>/dev/null | md5sum
}

# The server's own tools make it read the copy again, which may lack the edit that they are meant to load.
complete_reload()
{
	grep -qsF -e "$run/$copy" "/proc/$main/cmdline" || return 0
	[ -s "$run/generation" ] || generation >"$run/generation"
	[ "$(generation)" != "$(cat "$run/generation")" ] || return 0
	settled_generation >"$run/generation"
	outdated=$(copy_digest)
	(renew_copy) || say warning "the server was reloaded, and keeps its former configuration: the new one has an error"
	[ "$(copy_digest)" = "$outdated" ] || ! (reload) ||
		say notice "the server was reloaded from an outdated copy of its configuration: it is asked to reload again"
	return 0
}

# ---- Stopping ----

# Adds $pids and their descendants to $known, as PID:BORN.
track()
{
	[ -z "$pids" ] || pids=$(cat /proc/[0-9]*/stat 2>/dev/null | awk -v roots="$pids" '
		{ pid = $1; sub(/.*\) /, ""); parent[pid] = $2 }
		END { for (n = split(roots, list, " "); n; n--) ours[list[n]]
			for (pid in parent) { for (p = pid; p in parent && !(p in ours) && ++steps[pid] < 100; p = parent[p]) ;
				if (p in ours) print pid } }')
	for pid in $pids; do
		read_process $pid && ! among "$pid:$born" "$known" && known="$known $pid:$born"
	done
}

# Sets $alive to those of $known that still run.
any_alive()
{
	alive=
	for entry in $known; do
		read_process ${entry%:*} && [ "$born" = "${entry#*:}" ] && alive="$alive ${entry%:*}"
	done
	[ -n "$alive" ]
}

# For a server whose orderly end would do harm.
end_unsafe()
{
	:
}

before_stop()
{
	:
}

clean_up()
{
	:
}

# Sets $patience to the seconds that the server has for an orderly end.
read_patience()
{
	read_timeout
	case $OCF_RESKEY_shutdown_wait in
	'' | 0 | *[!0-9]*) patience=$((timeout > 20 ? timeout - 10 : timeout / 2)) ;;
	*) patience=$(expr "$OCF_RESKEY_shutdown_wait" + 0) ;;
	esac
	# A server that has not finished its start has nothing to save, and may hang on the signal, as MariaDB does.
	if [ -e "$run/starting" ] && [ "$patience" -gt 5 ] && find_processes && [ -n "$main" ] && ! is_ready; then
		patience=5
	fi
}

# systemd would restart a server that has crashed or is killed.
stop_unit()
{
	[ -d /run/systemd/system ] || return 0
	find_processes
	[ -z "$main" ] || record_main
	{ IFS= read -r unit <"$run/unit"; } 2>/dev/null || return 0
	said=$(ask_systemd timeout 10 systemctl stop --no-block -- "$unit" 2>&1) || [ $? = 5 ] || # 5: the unit is gone
		fail "$OCF_ERR_GENERIC" "$unit has started the server and may restart it, and cannot be stopped: $said"
}

# Signals are repeated every second: a server that is still starting may lose one.
stop()
{
	read_patience
	read_clock
	deadline=$((now + patience + 1))
	known='' overdue=''
	end_unsafe
	stop_unit
	before_stop
	while :; do
		find_processes
		if [ -z "$pids" ] && mark_is_held; then
			pids=$(find /proc/[0-9]*/fd -maxdepth 1 -lname "$run/mark" 2>/dev/null | cut -d / -f 3)
		fi
		track
		any_alive || mark_is_held || break
		read_clock
		# Without the main process, the others get no more time than it takes to act on a signal.
		[ -n "$main" ] || [ $deadline -le "$now" ] || deadline=$now overdue=1
		if [ "$now" -lt $deadline ]; then
			kill -s "${stop_signals% *}" $main 2>/dev/null
		elif [ "$now" -lt $((deadline + 5)) ]; then
			[ -n "$overdue" ] || say warning "the server has not ended within $patience s: it is stopped by force"
			overdue=1
			kill -s "${stop_signals#* }" ${main:-$alive} 2>/dev/null
		elif [ "$now" -lt $((deadline + 25)) ]; then
			kill -s KILL $alive 2>/dev/null
		else
			fail "$OCF_ERR_GENERIC" "SIGKILL does not end the server's processes$alive: look at dmesg for blocked I/O"
		fi
		for pause in 0.01 0.02 0.03 0.04 0.1 0.1 0.1 0.2 0.2 0.2; do
			sleep $pause
			any_alive && { [ -z "$main" ] || among $main "$alive"; } || break
		done
	done
	clean_up
	[ ! -e "$run" ] || { find "$resources" -maxdepth 1 -name 'claim.*' -lname "$run" -delete; rm -rf "$run"; }
}

# ---- Checking ----

# can_ask PROGRAM: a missing client is no fault of the server.
can_ask()
{
	command -v "$1" >/dev/null && return
	say warning "the check of depth 10 is left out: $1 is not installed"
	return 1
}

# Any HTTP status is an answer. A TLS port answers plain HTTP with status 400 or an alert.
answers_http()
{
	can_ask curl || return 0
	said="it listens on no TCP port"
	for place in $(listening); do
		said=$(curl -qsS -g -I -o /dev/null -m 10 --noproxy '*' "http://$place/" 2>&1) && return
		[ $? != 28 ] || return
		said=$(curl -qsS -g -I -k -o /dev/null -m 10 --noproxy '*' "https://$place/" 2>&1) && return
	done
	return 1
}

# Prints DEVICE:INODE and the path of each file that the main process has open only for writing.
open_logs()
{
	{
		find -L "/proc/$main/fd/" -maxdepth 1 -type f -printf '%f = %D:%i\n'
		find "/proc/$main/fd/" -type l -perm 300 -printf '%f > %l\n'
	} 2>/dev/null | awk '$2 == "=" { file[$1] = $3; next } $1 in file { sub(/^[0-9]+ >/, file[$1]); print }'
}

# logrotate asks the package's unit to reopen the logs, and that does not reach this server. A rotated log has a new path.
reopen_rotated_logs()
{
	logs=$(open_logs)
	if [ -e "$run/logs" ] && printf '%s\n' "$logs" | awk 'FILENAME != "-" { before[$1] = $0; next }
		$1 in before && $0 != before[$1] { rotated = 1 } END { exit !rotated }' "$run/logs" -; then
		("$reopen") || { say warning "the server still writes to a rotated log, since it cannot be reloaded"; return; }
		say notice "the server reopens its logs, which have been rotated"
	fi
	printf '%s\n' "$logs" >"$run/logs"
}

# For a server of several programs: fails with a reason unless the others run too.
check_others()
{
	:
}

status()
{
	if ! recorded_main; then
		find_processes
		if [ -z "$main" ] && is_probe && { [ -n "$pids" ] || [ -e "$run" ]; }; then
			fail "$OCF_ERR_GENERIC" "the server does not run, and was not stopped"
		fi
		[ -n "$main" ] || fail "$OCF_NOT_RUNNING" "the server does not run"
		record_main
	fi
	is_fit || fail "$OCF_ERR_GENERIC" "the server $unfit: it must be restarted"
	check_others
	[ -z "$reopen" ] || is_probe || reopen_rotated_logs
	[ -z "$copy" ] || is_probe || complete_reload
	if [ "${OCF_CHECK_LEVEL:-0}" -ge 10 ] && ! answers; then
		fail "$OCF_ERR_GENERIC" "the server runs and does not answer: $(printf %s "$said" | tr -s '\n ' ' ')"
	fi
	watch_pid "$run/main.pid"
}
