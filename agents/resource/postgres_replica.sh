# SPDX-License-Identifier: GPL-2.0-or-later
# The agent "postgres" in a replicated service. hawser-pgreplica does the actions. It calls the verbs server-* of this file,
# so that a server is started, found and stopped in one way, with or without replication.
# shellcheck shell=sh disable=SC2154,SC2034,SC2317

# The service's address comes later than the server, and the peers use the node's own.
read_addresses()
{
	addresses='' addresses_up=''
}

choose_addresses()
{
	listen='*'
}

run_server()
{
	with_words "$replica_options" background "$log" "$server" "$@" -c "listen_addresses=$listen" -c "unix_socket_directories=$sockets"
}

is_fit()
{
	unfit="was not started as a copy of this service"
	has_entry "$main" cmdline hawser.replicated=on && ! is_hidden "$main"
}

locate_copy()
{
	check_version
	validate
	locate
	data=${data%/}
	find_copy_programs
}

# The data folder may not exist yet, so the server gets the configuration's folder as -D.
print_setting()
{
	need_user "${OCF_RESKEY_postmaster_user:-postgres}"
	[ -d "$data" ] || data=${config%/*}
	with_words "$OCF_RESKEY_postmaster_options" as_user "$bin/postgres" -C "$1" -D "$data" -c "config_file=$config" -c log_line_prefix=
}

# A copy that was never started needs neither libpq nor the user, which a node without PostgreSQL lacks.
act_unstarted()
{
	case $1 in
	stop | demote) stop; exit 0 ;;
	status | monitor) fail "$OCF_NOT_RUNNING" "the copy is not started" ;;
	esac
	need_file "$config"
	need_program "$bin/postgres" "postgresql${version:+-$version}"
}

case $1 in
server-*)
	# hawser-pgreplica adds the level and the resource's name.
	fail()
	{
		printf '%s\n' "$2" >&2
		exit "$1"
	}
	locate_copy
	case $1 in
	server-start) replica_options=$2; start ;;
	server-stop) stop; : ;;
	server-status) status ;;
	server-fit) recorded_main && is_fit ;;
	server-ready) recorded_main && is_fit && is_ready ;;
	server-setting) print_setting "$2" ;;
	server-log) say notice "$2" ;;
	*) fail "$OCF_ERR_UNIMPLEMENTED" "$1 is no action of this agent" ;;
	esac
	exit
	;;
start | stop | status | monitor | position | promote | checkpoint | demote | follow | sync)
	locate_copy
	[ -d "$run+replica" ] || act_unstarted "$1"
	# COMPAT: release 1.0 wrote this file at a start. It would block the commits of a server that runs without the service.
	[ "$1" != stop ] || rm -f "/run/postgresql/$version-$(basename "${config%/*}").hawser.conf"
	export_copy
	name_log
	HAWSER_PG_LOG=$log HAWSER_PG_SCRIPT=$0 HAWSER_PG_RUN=$run exec "${0%/*}/../../hawser-pgreplica" "$1"
	;;
esac
