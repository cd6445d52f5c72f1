# SPDX-License-Identifier: GPL-2.0-or-later
# Read by the resource agents that are shell scripts (". agent_shell.sh" from
# their own folder). Not executable, so that nobody takes it for an agent.
# shellcheck shell=sh disable=SC2034

# rgmanager hands over OCF_* variables and nothing else.
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
LC_ALL=C
export PATH LC_ALL

OCF_SUCCESS=0
OCF_ERR_GENERIC=1
OCF_ERR_ARGS=2
OCF_ERR_UNIMPLEMENTED=3
OCF_ERR_PERM=4
OCF_ERR_INSTALLED=5
OCF_ERR_CONFIGURED=6
OCF_NOT_RUNNING=7

# say LEVEL TEXT: one line on stderr. rgmanager logs that only for an action that fails, so other levels go to clulog too.
say()
{
	printf '<%s> %s: %s\n' "$1" "${OCF_RESOURCE_INSTANCE:-${0##*/}}" "$2" >&2
	case $1 in
	crit) severity=2 ;;
	warning) severity=4 ;;
	notice) severity=5 ;;
	*) return 0 ;;
	esac
	PATH=${0%/libexec/*}/sbin:$PATH timeout 5 clulog -m "${OCF_RESOURCE_INSTANCE:-${0##*/}}" -s $severity -- "$2" 2>/dev/null || :
}

# fail CODE TEXT: the same as an error, and the end.
fail()
{
	say err "$2"
	exit "$1"
}

is_true()
{
	case $1 in
	1 | [Yy] | [Yy][Ee][Ss] | [Oo][Nn] | [Tt][Rr][Uu][Ee]) return 0 ;;
	esac
	return 1
}

# A probe that answers "not running" spares the resource a stop. So it must not if a stop has anything to do.
is_probe()
{
	[ "${OCF_RESKEY_CRM_meta_interval:-}" = 0 ]
}

# among WORD LIST
among()
{
	case " $2 " in
	*" $1 "*) return 0 ;;
	esac
	return 1
}

# Sets $now to the seconds since boot.
read_clock()
{
	read -r now _ </proc/uptime
	now=${now%.*}
}

# Sets $timeout to the timeout of this action, in seconds.
read_timeout()
{
	timeout=$((${OCF_RESKEY_CRM_meta_timeout:-60000} / 1000))
}

# identify [INSTANCE]: sets $id, a file name that only this resource has, and $run, its folder for run-time files.
identify()
{
	resources=${HAWSER_RESOURCE_RUN:-/run/hawser-resources}
	instance=${1:-${OCF_RESOURCE_INSTANCE:-${0##*/}-$OCF_RESKEY_name}}
	id=$instance
	case $((${#id} > 50))$id$OCF_RESKEY_name in
	1* | *[!A-Za-z0-9._-]*)
		id=$(printf %.30s "$id" | tr -c 'A-Za-z0-9._-' _)+$(printf %s "$id/$OCF_RESKEY_name" | md5sum | cut -c 1-16)
		;;
	esac
	run=$resources/$id
}

# with_words TEXT COMMAND...: runs COMMAND with the words of TEXT appended. Quotes group words; nothing is expanded.
with_words()
{
	words=
	if [ -n "$1" ]; then
		words=$(printf %s "$1" | xargs printf '%s\n' 2>/dev/null) ||
			fail "$OCF_ERR_CONFIGURED" "the options have an unmatched quote: correct them in cluster.conf"
	fi
	shift
	if [ -n "$words" ]; then
		while IFS= read -r word; do
			set -- "$@" "$word"
		done <<END
$words
END
	fi
	"$@"
}

# finishes_in SECONDS COMMAND...: COMMAND's exit code, or 124 if it still runs then. Unlike timeout(1), this also returns
# while COMMAND is blocked in the kernel.
finishes_in()
{
	read_clock
	limit=$((now + $1))
	shift
	"$@" &
	while kill -0 $! 2>/dev/null; do
		read_clock
		[ "$now" -le $limit ] || return 124
		sleep 0.05
	done
	wait $!
}

# ask_systemd COMMAND...: runs a systemctl, and again while systemd is away, as it is during a daemon-reexec.
ask_systemd()
{
	away_until=
	while :; do
		{ complaint=$("$@" 2>&1 >&3 3>&-); } 3>&1
		result=$?
		case $result/$complaint in
		0/* | *'Host is down'*) break ;;
		*'Failed to connect to '* | *'Connection '[rt]* | *' not connected'* | *' disconnected'* | *'Broken pipe'* | \
			*'onnection terminated'*) ;;
		*) break ;;
		esac
		read_clock
		read_timeout
		[ "$now" -lt "${away_until:=$((now + timeout * 3 / 4))}" ] || break
		sleep 0.1
	done
	[ -z "$complaint" ] || printf '%s\n' "$complaint" >&2
	return $result
}

# stop_or_reset TEXT COMMAND...: runs the stop COMMAND. With self_fence the node reboots if COMMAND fails, or still runs
# shortly before rgmanager's deadline.
stop_or_reset()
{
	what=$1
	shift
	if ! is_true "${OCF_RESKEY_self_fence:-}"; then
		"$@" || exit
		return
	fi
	read_timeout
	if [ "${OCF_RESKEY_RGMANAGER_meta_timeout:-}" = 0 ]; then # __enforce_timeouts
		flush=$((timeout / 8))
		allowed=$((timeout * 3 / 4))
	else
		flush=20
		allowed=$((timeout > 40 ? timeout * 3 - 30 : 90))
	fi
	finishes_in $allowed "$@" && return
	say crit "$what: this node resets itself (self_fence), so that another one can have it"
	finishes_in $flush sync
	reboot -fn
	exit "$OCF_ERR_GENERIC"
}

# exec_with_sessions AGENT ARGUMENT...: ends with a start that may use su, whose server must stay in the resource's cgroup.
exec_with_sessions()
{
	[ ! -d /run/systemd/system ] || [ ! -x "${0%/*}/../hawser-sessions" ] || exec "${0%/*}/../hawser-sessions" "$@"
	exec "$@"
}

# For a start that misses its disk. The import of a floating export comes some seconds after that export's service has started.
await_imports()
{
	pending=${HAWSER_RUN_DIR:-/run/hawser}/gnbd_import.pending
	[ ! -e "$pending" ] || flock -s -w 45 "$pending" true || :
}

# watch_pid FILE: rgmanager checks the resource at once when the process in FILE ends. To be said at the end of a start.
watch_pid()
{
	[ ! -s "$1" ] || echo "rgmanager-watch-pid: $1"
}

check_version()
{
	case ${OCF_RA_VERSION_MAJOR:-1} in
	1) ;;
	*) fail "$OCF_ERR_UNIMPLEMENTED" "agent interface $OCF_RA_VERSION_MAJOR is asked for: only version 1 is spoken here; use an agent made for it" ;;
	esac
}

# An agent may define it again, with checks that must not hinder a stop.
validate_all()
{
	:
}

# agent_main ACTION...: for an agent that has the functions meta_data, validate, start, stop and status. Each returns 0 or
# ends by itself with `fail`; others that it has (recover) stand in $more.
agent_main()
{
	case $1 in
	meta-data)
		meta_data || exit "$OCF_ERR_GENERIC"
		exit "$OCF_SUCCESS"
		;;
	esac
	check_version
	case " start stop status monitor validate-all verify-all ${more:-} " in
	*" ${1:--} "*) ;;
	*)
		echo "usage: ${0##*/} start|stop|status|monitor|meta-data|validate-all${more:+|$more}" >&2
		exit "$OCF_ERR_UNIMPLEMENTED"
		;;
	esac
	validate "$1"
	case $1 in
	monitor) status ;;
	validate-all | verify-all) validate_all ;;
	*) "$@" ;;
	esac
	exit "$OCF_SUCCESS"
}

# bad_name ACTION TEXT: nothing can have that name, so nothing was started. A failed stop could get the node fenced.
bad_name()
{
	[ "$1" != stop ] || exit "$OCF_SUCCESS"
	fail "$OCF_ERR_CONFIGURED" "$2"
}

# need NAME MEANING: a parameter that must not be empty.
need()
{
	eval "[ -n \"\${OCF_RESKEY_$1:-}\" ]" ||
		fail "$OCF_ERR_ARGS" "parameter \"$1\" is missing: $2"
}

# parameter NAME FLAGS TEXT [DEFAULT]: one <parameter> of the metadata; FLAGS are its attributes.
parameter()
{
	printf '    <parameter name="%s"%s>\n      <longdesc lang="en">%s</longdesc>\n      <shortdesc lang="en">%s</shortdesc>\n' \
		"$1" "${2:+ $2}" "$3" "${3%%. *}"
	printf '      <content type="string"%s/>\n    </parameter>\n' "${4:+ default=\"$4\"}"
}

# metadata_head NAME TEXT, then each parameter, then metadata_actions: the whole of the metadata.
metadata_head()
{
	printf '<?xml version="1.0"?>\n<resource-agent name="%s" version="1.0">\n  <version>1.0</version>\n' "$1"
	printf '  <longdesc lang="en">%s</longdesc>\n  <shortdesc lang="en">%s</shortdesc>\n  <parameters>\n' "$2" "${2%%.*}"
}

# metadata_actions START STOP STATUS INTERVAL [ELEMENT]: times in seconds; then $more with the time of a start. ELEMENT is one
# more <action>.
metadata_actions()
{
	printf '  </parameters>\n  <actions>\n    <action name="start" timeout="%s"/>\n    <action name="stop" timeout="%s"/>\n' "$1" "$2"
	for action in ${more:-}; do
		printf '    <action name="%s" timeout="%s"/>\n' "$action" "$1"
	done
	printf '    <action name="monitor" depth="0" interval="%s" timeout="%s"/>\n' "$4" "$3"
	[ -z "${5:-}" ] || printf '    %s\n' "$5"
	printf '    <action name="meta-data" timeout="5"/>\n    <action name="validate-all" timeout="5"/>\n  </actions>\n</resource-agent>\n'
}

# replica_actions PROMOTE DEMOTE: the further actions of doc/replication.md, as an ELEMENT of metadata_actions.
replica_actions()
{
	printf '\n    <action name="%s" timeout="%s"/>' promote "$1" demote "$2" position 10 follow 60 sync 10
}

# Sets $device from the parameter "device". A label that no disk has now stays as it is.
resolve_device()
{
	device=$OCF_RESKEY_device
	case $device in
	--uuid?*) device=UUID=${device#--uuid?} ;;
	--label?*) device=LABEL=${device#--label?} ;;
	-U*) device=${device#-U} && device=UUID=${device# } ;;
	-L*) device=${device#-L} && device=LABEL=${device# } ;;
	esac
	case $device in
	UUID=* | LABEL=* | PARTUUID=* | PARTLABEL=*) found=$(findfs "$device" 2>/dev/null) && device=$found ;;
	esac
}
