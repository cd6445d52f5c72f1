# SPDX-License-Identifier: GPL-2.0-or-later
# The actions of the agent "postgres" in a replicated service. The server always starts as a standby.
#
# The folder $state exists between start and stop, and outlives restarts of the server:
#   job, job.log   the background job as "PID BORN NAME", and its output
#   failed         the time at which the last repair failed
#   promoted       a promotion was requested since the server started
#   raised         the server runs with higher limits than its configuration has
# shellcheck shell=sh disable=SC2154,SC2034

# shellcheck source=agents/resource/agent_replica.sh
. "${0%/*}/../agent_replica.sh"
# shellcheck source=agents/resource/postgres_copy.sh
. "${0%/*}/../postgres_copy.sh"
# shellcheck source=agents/resource/postgres_sql.sh
. "${0%/*}/../postgres_sql.sh"
replica_jobs='restart repair'
RETRY_S=30
ARCHIVER_S=10
# A standby needs the primary's values at least. Before a colon stands pg_controldata's name.
LIMITS='max_connections max_worker_processes max_wal_senders max_prepared_xacts:max_prepared_transactions
	max_locks_per_xact:max_locks_per_transaction'

replica_prepare()
{
	state=$run+replica
	locate
	data=${data%/}
	version=${config#/etc/postgresql/}
	find_programs "${version%%/*}"
	passfile=${config%/*}/hawser.pgpass
	name_guard
	[ ! -d "$state" ] || need_user "${OCF_RESKEY_postmaster_user:-postgres}"
	cd / || exit
}

# These names become part of SQL statements and connection strings.
check_setup()
{
	need_file "$config"
	need_user "${OCF_RESKEY_postmaster_user:-postgres}"
	[ "${config#/etc/postgresql/*/*/}" != "$config" ] && [ "${config#*[!A-Za-z0-9/._-]}" = "$config" ] ||
		fail "$OCF_ERR_INSTALLED" "replication needs config_file=/etc/postgresql/VERSION/NAME/postgresql.conf: see hawser-postgres(8)"
	[ -x "$bin/postgres" ] || fail "$OCF_ERR_INSTALLED" "PostgreSQL ${version%%/*} is not on this node: install its server package"
	[ -s "$passfile" ] ||
		fail "$OCF_ERR_INSTALLED" "$passfile is missing: run hawser-postgres primary or hawser-postgres standby on this node"
	[ "$mode" != async ] || /usr/bin/python3 -Ic 'import psycopg2' 2>/dev/null ||
		fail "$OCF_ERR_INSTALLED" "replication=\"async\" needs psycopg2: install the package python3-psycopg2"
	for peer in $node $peers; do
		[ ${#peer} -le 63 ] && [ "${peer#*[!A-Za-z0-9.:_-]}" = "$peer" ] || fail "$OCF_ERR_CONFIGURED" \
			"PostgreSQL cannot have a standby named $peer: use a host name of up to 63 characters"
	done
}

# ---- The server ----

# The service's address comes later than the server, and the peers use the node's own.
read_addresses()
{
	addresses='' addresses_up=''
}

choose_addresses()
{
	listen='*'
}

# A restore may have left a recovery target behind. A promotion would discard all WAL after it.
run_server()
{
	# shellcheck disable=SC2086 # several options
	background "$log" "$server" "$@" $raised -c "listen_addresses=$listen" -c "unix_socket_directories=$sockets" \
		-c hawser.replicated=on -c hot_standby=on -c wal_log_hints=on -c recovery_target_timeline=latest \
		-c recovery_min_apply_delay=0 -c recovery_target= -c recovery_target_time= -c recovery_target_lsn= \
		-c recovery_target_xid= -c recovery_target_name=
}

is_fit()
{
	unfit="was not started as a copy of this service"
	has_entry "$main" cmdline hawser.replicated=on && ! is_hidden "$main"
}

is_standby()
{
	[ -e "$data/standby.signal" ] && [ ! -e "$state/promoted" ]
}

control_data()
{
	as_user "$bin/pg_controldata" -D "$data" | sed -n "s/^$1: *//p"
}

# A standby pauses for good when its primary raises a limit. Its next start raises that too.
check_limits()
{
	[ "$(echo 'SELECT pg_is_wal_replay_paused()' | ask_local 5)" = t ] || return 0
	for pair in $LIMITS; do
		running=$(echo "SHOW ${pair#*:}" | ask_local 5) && needed=$(control_data "${pair%:*} setting") || continue
		[ "${needed:-0}" -le "$running" ] ||
			fail "$OCF_ERR_GENERIC" "the primary has raised ${pair#*:} to $needed, so this standby must restart: set it here too"
	done
}

sends_to_standby()
{
	find_processes
	for pid in $pids; do
		grep -qs 'walsender hawser_replication' "/proc/$pid/cmdline" && return
	done
	return 1
}

# A server that has shut down, and has sent all to its standbys, still waits for its archiver and for other receivers of WAL.
end_stuck_shutdown()
{
	idle=0 waiting=
	while sleep 1 && recorded_main; do
		before=$waiting
		waiting=$(find "$data/pg_wal/archive_status" -name '*.ready' | wc -l)
		[ "$waiting" = "$before" ] && [ "$(control_data 'Database cluster state')" = 'shut down' ] &&
			! sends_to_standby || idle=0
		[ $((idle += 1)) -gt $ARCHIVER_S ] || continue
		say warning "archive_command or a receiver of WAL hangs, and is ended; $waiting WAL files are not archived: take a new base backup"
		kill -s QUIT "$main"
		return
	done
}

# A standby refuses to start with lower limits than the WAL was written with. Adds options that match them to $raised.
raise_limits()
{
	server=$bin/postgres before=$raised
	for pair in $LIMITS; do
		needed=$(control_data "${pair%:*} setting")
		configured=$(setting "${pair#*:}") || exit
		for option in $raised; do
			[ "${option%=*}" != "${pair#*:}" ] || configured=${option#*=}
		done
		[ "${needed:-0}" -le "$configured" ] || raised="$raised -c ${pair#*:}=$needed"
	done
	[ "$raised" != "$before" ] && : >"$state/raised"
}

# start_standby [CONNINFO]: the server must be stopped. Commits wait from the first moment, whoever promotes it.
start_standby()
{
	[ ! -e "$data/recovery.signal" ] ||
		fail "$OCF_ERR_GENERIC" "$data holds an unfinished restore (recovery.signal): finish it with pg_ctlcluster or pg_ctl first"
	# shellcheck disable=SC2016 # expanded by the inner shell
	as_user sh -ec 'umask 077; cd "$0"; file=postgresql.auto.conf; : >>standby.signal; : >>$file
		{ sed -E "/^(primary_conninfo|primary_slot_name|synchronous_standby_names)\b/d" $file; printf "%s\n" "$@"; } >$file.new
		sync $file.new; mv $file.new $file' "$data" "primary_conninfo = '$1'" "primary_slot_name = '$slot'" \
		"synchronous_standby_names = '$NOBODY'" || fail "$OCF_ERR_GENERIC" "$data cannot be written: is its disk full?"
	rm -f "$state/promoted" "$state/raised"
	raised=
	until (start); do
		raise_limits || exit
	done
	recorded_main
}

need_server()
{
	recorded_main || find_processes
	[ -n "$main" ] || fail "$OCF_ERR_GENERIC" "the server does not run"
}

# ---- Background jobs ----

# Sets $job and $job_name, if one runs.
job_runs()
{
	{ read -r job stamp job_name <"$state/job"; } 2>/dev/null && read_process "$job" && [ "$born" = "$stamp" ]
}

# begin_job NAME: the job leaves this process group only when it is recorded, so that no kill of the agent loses track of it.
begin_job()
{
	(
		read -r job _ </proc/self/stat
		read_process "$job" && echo "$job $born $1" >"$state/job" && exec setsid "$0" "${1%:*}"
	) </dev/null >/dev/null 2>"$state/job.log" &
	while read_process $! && [ "$session" != $! ]; do
		sleep 0.002
	done
}

end_job()
{
	job_runs || return 0
	pids=$job known=
	track
	kill -s KILL -- "-$job"
	while any_alive; do
		# shellcheck disable=SC2086 # several processes
		kill -s KILL $alive 2>/dev/null
		sleep 0.02
	done
}

# await_restart [PAUSE]
await_restart()
{
	while job_runs && [ "$job_name" = restart ]; do
		sleep "${1:-0.01}"
	done
}

replica_restart()
{
	start_standby
}

# A rewound copy is consistent only when it has replayed the primary's WAL.
rewind_and_start()
{
	# pg_rewind reads the primary's timeline from its last checkpoint.
	sql_at_primary 900 <<END
CHECKPOINT;
END
	stop
	rewind || return
	note_origin
	finishes_in 3600 start_standby "$conninfo" && mark_complete
}

repair()
{
	examine || return 0
	case $verdict in
	stream) return ;;
	rewind) rewind_and_start && return ;;
	esac
	say notice "the database is copied from $primary"
	clone
	stop
	install_clone
	note_origin
	start_standby "$conninfo"
}

replica_repair()
{
	(repair) && return
	read_clock
	echo "$now" >"$state/failed"
	as_user rm -rf -- "$data.new"
	! has_database || recorded_main || start_standby
}

# Sets $verdict to what this copy needs in order to follow the primary. Fails if it follows already.
examine()
{
	identity='' timeline='' lsn='' tail=''
	if has_database; then
		need_server
		is_standby || fail "$OCF_ERR_GENERIC" "this server is a primary, and cannot follow $primary: restart its copy"
		port=$(lock_line 4)
	else
		# The data folder may not exist yet, so the server gets the configuration's folder as -D.
		mkdir -p "$run" && port=$(server=$bin/postgres data=${config%/*} setting port) || exit
	fi
	source="host=$primary port=$port user=hawser_replication dbname=postgres passfile=$passfile connect_timeout=5"
	source="$source keepalives_idle=5 keepalives_interval=5 keepalives_count=3"
	# Commits wait that long for a standby that has fallen silent.
	conninfo="$source application_name=$node options=-cwal_sender_timeout=5s"
	! has_database || read_history || return
	compare_with_primary
	case $verdict in
	stream | rewind | clone) ;;
	unpromoted) fail "$OCF_ERR_GENERIC" "$primary is not promoted yet" ;;
	foreign) fail "$OCF_ERR_GENERIC" "$data holds another database than $primary: stop this copy, and run hawser-postgres standby" ;;
	*) fail "$OCF_ERR_GENERIC" "$primary gave an unexpected answer: $(one_line "$said")" ;;
	esac
}

# ---- Actions ----

replica_start()
{
	check_setup
	mkdir -p "$state" || exit
	folder_for_user "${guard%/*}"
	echo "synchronous_standby_names = '$RESET'" | as_user dd of="$guard" status=none ||
		fail "$OCF_ERR_GENERIC" "$guard cannot be written: give $user the right to write in ${guard%/*}"
	await_restart
	job_runs && return
	if recorded_main && is_fit && is_standby; then
		start
	else
		stop
		has_database || return 0
		detect_restore
		start_standby
	fi
}

replica_stop()
{
	end_job
	stop
	rm -f "$guard"
	rm -rf "$state"
}

replica_status()
{
	[ -d "$state" ] || fail "$OCF_NOT_RUNNING" "the copy is not started"
	if [ "$OCF_RESKEY_RGMANAGER_role" = primary ]; then
		has_database && [ ! -e "$data/standby.signal" ] || fail "$OCF_NOT_RUNNING" "the server is no primary"
	elif job_runs || ! has_database; then
		return 0
	elif [ ! -e "$data/standby.signal" ] && [ ! -e "$state/promoted" ]; then
		fail "$OCF_ERR_GENERIC" "the server was promoted by hand: it must be restarted as a standby"
	fi
	status || return
	! is_standby || ! recorded_main || check_limits
}

replica_position()
{
	await_restart 0.2
	if ! has_database || { job_runs && [ "$job_name" != restart ] && ! { recorded_main && is_ready; }; }; then
		echo "copy: empty"
		return
	fi
	need_server
	read_position
	case $said in
	*'role: unguarded'*) fail "$OCF_ERR_GENERIC" "synchronous_standby_names was cleared by hand, and is set again" ;;
	*'copy: '*) printf '%s\n' "$said" ;;
	*) fail "$OCF_ERR_GENERIC" "the server is still replaying its WAL" ;;
	esac
	! is_restored || echo "restored: yes"
}

replica_promote()
{
	[ -d "$state" ] || fail "$OCF_ERR_GENERIC" "the copy is not started"
	await_restart
	end_job
	has_database || fail "$OCF_ERR_GENERIC" "$data holds no complete database: choose another node as the primary"
	! is_restored || note_origin
	# A standby ends at its promotion if the old primary had higher limits. Its next start raises them.
	if ! (recorded_main && : >"$state/promoted" && promote_server); then
		stop
		start_standby
		: >"$state/promoted"
		promote_server
	fi
	if [ -e "$state/raised" ]; then
		stop
		rm "$state/raised"
		raised=
		start
	fi
	need_server
	allow_lag
	watch_pid "$run/main.pid"
}

# The server starts again while the next primary is promoted.
replica_demote()
{
	job_runs || is_standby && return
	end_stuck_shutdown >/dev/null 2>&1 &
	watcher=$!
	stop
	kill $watcher 2>/dev/null
	[ -d "$state" ] && has_database || return 0
	begin_job restart
}

replica_follow()
{
	check_setup
	await_restart
	if job_runs; then
		[ "$job_name" != "repair:$primary" ] || return 0
		end_job
		stop
		! has_database || start_standby
	fi
	examine || return 0
	if [ "$verdict" = stream ]; then
		! is_restored || note_origin
		attach
		watch_pid "$run/main.pid"
		return
	fi
	read_clock
	if { read -r failed <"$state/failed"; } 2>/dev/null && [ "$now" -lt $((failed + RETRY_S)) ]; then
		tail -n 1 "$state/job.log" >&2
		return 1
	fi
	begin_job "repair:$primary"
}

replica_sync()
{
	[ -z "$standbys" ] || check_setup
	need_server
	[ ! -e "$data/standby.signal" ] || fail "$OCF_ERR_GENERIC" "the server is no primary"
	sql 8 "the synchronous standbys cannot be set" <<END
$(primary_settings)
END
	[ -z "$standbys" ] || await_standbys
	allow_lag
}

replica_main "$1"
