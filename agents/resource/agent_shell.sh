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

# say LEVEL TEXT: one line for rgmanager's log, on stderr.
say()
{
	echo "<$1> ${OCF_RESOURCE_INSTANCE:-${0##*/}}: $2" >&2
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
	1 | yes | on | true) return 0 ;;
	esac
	return 1
}

# wait_for_end SECONDS: how long an OCF agent lets its program end before it kills it; it goes by the action's time-out.
wait_for_end()
{
	case $1 in
	'' | 0 | *[!0-9]*) ;;
	*) export OCF_RESKEY_CRM_meta_timeout=$((($1 + 5) * 1000)) ;;
	esac
}

# run_or_reset TEXT AGENT ACTION: with self_fence, a node that cannot give a disk up resets itself, so that another one can
# have it.
run_or_reset()
{
	what=$1
	shift
	if [ "$2" != stop ] || ! is_true "${OCF_RESKEY_self_fence:-}"; then
		exec "$@"
	fi
	"$@"
	code=$?
	[ $code -eq 0 ] && exit 0
	say crit "$what: this node resets itself (self_fence), so that another one can have it"
	reboot -fn
	exit $code
}

# watch_pid FILE: rgmanager checks the resource at once when the process in FILE ends. To be said at the end of a start.
watch_pid()
{
	[ ! -s "$1" ] || echo "rgmanager-watch-pid: $1"
}

# run_watched AGENT ACTION: after a start, the caller's function pid_file names the file for watch_pid.
run_watched()
{
	[ "$2" = start ] || exec "$@"
	"$@" || exit
	watch_pid "$(pid_file)"
}

check_version()
{
	case ${OCF_RA_VERSION_MAJOR:-1} in
	1) ;;
	*) fail "$OCF_ERR_UNIMPLEMENTED" "agent interface $OCF_RA_VERSION_MAJOR is asked for: only version 1 is spoken here; use an agent made for it" ;;
	esac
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
	validate
	case $1 in
	monitor) status ;;
	validate-all | verify-all) ;;
	*) "$1" ;;
	esac
	exit "$OCF_SUCCESS"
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
		"$1" "${2:+ $2}" "$3" "${3%%.*}"
	printf '      <content type="string"%s/>\n    </parameter>\n' "${4:+ default=\"$4\"}"
}

# metadata_head NAME TEXT, then each parameter, then metadata_actions: the whole of the metadata.
metadata_head()
{
	printf '<?xml version="1.0"?>\n<resource-agent name="%s" version="1.0">\n  <version>1.0</version>\n' "$1"
	printf '  <longdesc lang="en">%s</longdesc>\n  <shortdesc lang="en">%s</shortdesc>\n  <parameters>\n' "$2" "${2%%.*}"
}

# metadata_actions START STOP STATUS INTERVAL: times in seconds; then $more with the time of a start.
metadata_actions()
{
	printf '  </parameters>\n  <actions>\n    <action name="start" timeout="%s"/>\n    <action name="stop" timeout="%s"/>\n' "$1" "$2"
	for action in ${more:-}; do
		printf '    <action name="%s" timeout="%s"/>\n' "$action" "$1"
	done
	printf '    <action name="monitor" depth="0" interval="%s" timeout="%s"/>\n' "$4" "$3"
	printf '    <action name="meta-data" timeout="5"/>\n    <action name="validate-all" timeout="5"/>\n  </actions>\n</resource-agent>\n'
}
