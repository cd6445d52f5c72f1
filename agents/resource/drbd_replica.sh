# SPDX-License-Identifier: GPL-2.0-or-later
# The actions of the agent "drbd" in a replicated service. DRBD replicates and resynchronises by itself. When the primary loses
# its peer, DRBD suspends writes until drbd-fence-peer has had the standby taken out of the record.
#
# The folder $run exists between start and stop. Its file "service" exists from promote to demote, for the handler.
# Its file "met" says that DRBD has compared the two copies since the start.
# Its file "known" has the state in which the data was last found to be the known one.
# shellcheck shell=sh disable=SC2154

# shellcheck source=agents/resource/agent_replica.sh
. "${0%/*}/../agent_replica.sh"
resource=$OCF_RESKEY_resource

replica_prepare()
{
	OCF_RESKEY_name='' identify "drbd-data-$OCF_RESKEY_RGMANAGER_service"
	known_data=${HAWSER_STATE_DIR:-/var/lib/hawser}/$id
	OCF_RESKEY_name='' identify "drbd-replica-$resource"
}

is_version_9()
{
	[ -e /proc/drbd ] && read -r _ version _ </proc/drbd && [ "${version%%.*}" = 9 ]
}

# DRBD 9 lists each peer in a block that begins with "  NAME node-id:". This leaves out those that are diskless on purpose.
without_tie_breakers()
{
	awk 'function flush() { if (block !~ /peer-client:yes/) printf "%s", block; block = "" }
		/^ +[^ ]+ node-id:/ { flush(); $1 = "peer:" $1 }
		{ block = block $0 "\n" }
		END { flush() }'
}

# Sets $role, $peer_role, $connection, $disk and $peer_disk; $role is empty if the resource is down. Of several volumes, one that
# is not UpToDate counts. DRBD 8.4 lists no connection while it is StandAlone. $link is drbdadm's name for that connection.
read_state()
{
	role='' peer_role='' connection=StandAlone disk='' peer_disk='' frozen='' volumes='' link=$resource quorate=1
	words=$(drbdsetup status "$resource" --verbose 2>/dev/null)
	! is_version_9 || words=$(printf '%s\n' "$words" | without_tie_breakers)
	for word in $words; do
		case $word in
		role:*) [ -z "$role" ] && role=${word#*:} || peer_role=${word#*:} ;;
		suspended:*fencing*) frozen=1 ;;
		quorum:no) quorate= ;;
		minor:*) volumes="$volumes ${word#*:}" ;;
		peer:*) link=$resource:${word#*:} ;;
		connection:*) connection=${word#*:} ;;
		disk:*) [ "${disk:-UpToDate}" != UpToDate ] || disk=${word#*:} ;;
		peer-disk:*) [ "${peer_disk:-UpToDate}" != UpToDate ] || peer_disk=${word#*:} ;;
		esac
	done
}

has_data()
{
	among "${disk:-none}" 'UpToDate Consistent Outdated'
}

# A resynchronisation has lost its source. New metadata has the generation 4.
is_partial()
{
	[ "$role/$disk" = Secondary/Inconsistent ] && [ "$connection" != Connected ] &&
		generations=$(drbdadm get-gi "$resource" 2>/dev/null) && ! printf '%s\n' "$generations" | grep -q '^0*4:'
}

# Sets $generations to a line for each volume: the ids of its data, newest first. It leaves out 0 (none) and 4 (new metadata).
# A resynchronisation changes the first four digits of an id, and a promotion the last one, so only those between count.
read_generations()
{
	generations=$(drbdadm get-gi "$resource" 2>/dev/null | awk -F : '{
		ids = ""
		for (i = 1; length($i) == 16; i++)
			if ($i !~ /^....0*.$/)
				ids = ids " " substr($i, 5, 11)
		if (ids != "")
			print substr(ids, 2)
	}')
	[ -n "$generations" ]
}

store_generations()
{
	[ "$generations" != "$(cat "$known_data" 2>/dev/null)" ] || return 0
	new=$known_data.$$
	echo "$generations" >"$new" && sync "$new" && mv "$new" "$known_data" && return
	rm -f "$new"
	say warning "$known_data cannot be written, so $resource may need --accept-loss after a restart: make room there"
	return 1
}

# A mirror that was made anew by hand is UpToDate too. So data counts only after it has followed a primary, or has been one.
accept_data()
{
	! read_generations || store_generations || :
}

# DRBD keeps only the last few generations, so the file has to follow them. They change with the state.
is_other_data()
{
	state="$role $disk $connection $peer_role $peer_disk$volumes"
	{ read -r known <"$run/known"; } 2>/dev/null && [ "$known" = "$state" ] && return 1
	forget_state
	read_generations || return
	if [ -s "$known_data" ] && { [ "$role" != Primary ] || [ ! -e "$run/service" ]; }; then
		printf '%s\n' "$generations" | awk '
			NR == FNR { for (i = 1; i <= NF; i++) known[$i]; next }
			{ for (i = 1; i <= NF; i++) if ($i in known) next; exit 1 }' "$known_data" - || return 0
	fi
	store_generations && [ -d "$run" ] && echo "$state" >"$run/known"
	return 1
}

forget_state()
{
	[ ! -s "$run/known" ] || : >"$run/known"
}

# Sets $unsafe to a line for each setting, in the files or in the kernel, with which a failover could lose a write.
read_unsafe()
{
	is_version_9 && section=net || section=disk
	unsafe=$({ drbdadm dump all && echo KERNEL && drbdsetup show "$resource"; } 2>/dev/null |
		awk -v handler="${0%/resource/*}/drbd-fence-peer" -v fencing_in=$section -f "${0%/*}/../drbd_settings.awk")
}

standby_is_current()
{
	[ "$role/$peer_disk" = Primary/UpToDate ] && [ -z "$unsafe" ]
}

# DRBD goes on alone when its standby leaves in an orderly way, and does not bound a lag.
check_service()
{
	[ "$mode" = sync ] || fail "$OCF_ERR_CONFIGURED" "DRBD cannot keep the promise of replication=\"$mode\": use \"sync\""
	[ "${peers#* }" = "$peers" ] ||
		fail "$OCF_ERR_CONFIGURED" "DRBD replicates between two nodes: give the service a restricted domain of two"
	check_known
}

validate_all()
{
	read_peers
	check_service
	read_unsafe
	[ -z "$unsafe" ] || fail "$OCF_ERR_CONFIGURED" "$unsafe"
}

bring_up()
{
	forget_state
	read_state
	said=$(attach adjust 2>&1)
	said=$(printf %.300s "$said" | tr -s '\n' ' ')
	read_state
}

# A disk without metadata is an empty copy.
replica_start()
{
	[ -e /proc/drbd ] || modprobe drbd || fail "$OCF_ERR_INSTALLED" "the kernel module drbd cannot be loaded: install it"
	check_service
	bring_up
	[ -n "$role" ] || fail "$OCF_ERR_GENERIC" "$resource does not come up: $said"
	[ "$role" = Secondary ] || replica_demote
	mkdir -p "$run"
}

take_down()
{
	read_state
	[ -z "$role" ] || { drbdsetup down "$resource"; read_state; }
	[ -z "$role" ]
}

replica_stop()
{
	replica_demote
	keep_trying take_down || fail "$OCF_ERR_GENERIC" "$resource stays up: see drbdadm status"
	rm -rf "$run"
}

replica_status()
{
	read_state
	[ -d "$run" ] && [ -n "$role" ] || fail "$OCF_NOT_RUNNING" "$resource is not started on this node"
	[ "$OCF_RESKEY_RGMANAGER_role" = primary ] || return 0
	[ "$role" = Primary ] || fail "$OCF_NOT_RUNNING" "$resource is $role on this node"
	[ -n "$quorate" ] || fail "$OCF_ERR_GENERIC" "$resource has lost DRBD's own quorum: see drbdadm status"
	among "$disk" 'UpToDate Inconsistent' || fail "$OCF_ERR_GENERIC" "the disk of $resource is $disk: see dmesg"
}

replica_position()
{
	read_unsafe
	read_state
	has_data || forget_state
	[ -n "$role" ] && ! among "$disk" 'Attaching Negotiating' || fail "$OCF_ERR_GENERIC" "$resource is not up"
	[ -z "$frozen" ] || [ -n "$standbys" ] || fail "$OCF_ERR_GENERIC" "writes to $resource are suspended, and are resumed now"
	[ "$peer_disk" != UpToDate ] || : >"$run/met"
	if is_partial; then
		printf 'copy: - 0\nrestored: yes\n'
		echo "warning: $resource is only partly synchronised: bring its peer back; --accept-loss would serve a damaged file system"
	elif ! has_data; then
		echo "copy: empty"
	elif [ "$role/$peer_role" = Secondary/Primary ] && [ -n "$unsafe" ]; then
		echo "copy: unsafe"
	else
		echo "copy: - 0"
		! is_other_data || echo "restored: yes"
	fi
	[ "$role" != Primary ] || echo "role: primary"
	! standby_is_current || echo "standby: $peers 0"
	[ -z "$unsafe" ] || printf '%s\n' "$unsafe" | sed 's/^/warning: /'
	[ "$role/$connection" != Primary/StandAlone ] || echo "warning: $resource does not listen for its peer: run drbdadm connect $link"
	! is_version_9 || warn_of_version_9
}

warn_of_version_9()
{
	drbdsetup show "$resource" | grep -q 'auto-promote[[:space:]]*no;' ||
		echo "warning: a program that opens $resource on a standby can block a promotion: set \"auto-promote no;\" in options {}"
	echo "warning: replication= has not been tested with the kernel module of DRBD 9: test a failover yourself, or use 8.4"
}

# After a restart of both nodes, DRBD compares the copies only when they meet.
await_standby()
{
	read_clock
	end=$((now + 20))
	while [ -n "$standbys" ] && [ "${peer_disk:-DUnknown}" = DUnknown ] && [ "$now" -lt $end ]; do
		sleep 0.2
		read_state
		read_clock
	done
}

replica_promote()
{
	echo "$OCF_RESKEY_RGMANAGER_service" >"$run/service" || fail "$OCF_ERR_GENERIC" "$resource is not started on this node"
	accept_data
	read_state
	[ "$role" != Primary ] || return 0
	await_standby
	force=
	[ "$OCF_RESKEY_RGMANAGER_accept_loss" != 1 ] || force=--force
	has_data || { [ -n "$force" ] && is_partial; } ||
		fail "$OCF_ERR_GENERIC" "the disk of $resource is ${disk:-not up}: choose the other node as the primary"
	[ -z "$standbys" ] || [ "${peer_disk:-DUnknown}" != DUnknown ] || [ -e "$run/met" ] || fail "$OCF_ERR_GENERIC" \
		"$resource has not met its peer since its start, and may be old: repair the link, or disable the replica on $standbys"
	# The old primary is fenced, and DRBD would notice that only at its next ping.
	[ "$peer_role" != Primary ] || [ -n "$standbys" ] || drbdadm disconnect --force "$link"
	keep_trying ask_primary $force
	read_state
	[ "$connection" != StandAlone ] || drbdadm connect "$link"
	[ "$role" = Primary ] ||
		fail "$OCF_ERR_GENERIC" "$resource cannot be promoted with a disk that is $disk: $(printf %.300s "$said" | tr '\n' ' ')"
}

# The handler must end first if a promotion still waits for it.
replica_demote()
{
	read_role
	[ "$role" = Primary ] || rm -f "$run/service"
	[ -z "$role" ] || make_secondary
	rm -f "$run/service"
}

# Only the operator attaches a disk, or discards the changes of a split brain: DRBD could not keep the old data.
replica_follow()
{
	read_state
	[ "$disk" != Diskless ] ||
		fail "$OCF_ERR_GENERIC" "$resource has no disk here: run drbdadm create-md $resource if the disk is new, then drbdadm adjust $resource"
	[ "$connection" != StandAlone ] || fail "$OCF_ERR_GENERIC" \
		"$resource is disconnected: run drbdadm connect $resource; after a split brain (see dmesg), --discard-my-data gives up this copy"
	[ "$peer_role" != Primary ] || accept_data
}

# drbdadm does not run the handler while any of its files has an error. So this resumes writes too.
replica_sync()
{
	forget_state
	read_state
	if [ -z "$standbys" ]; then
		for minor in ${frozen:+$volumes}; do
			drbdsetup resume-io "$minor" || fail "$OCF_ERR_GENERIC" "writes to $resource stay suspended: see dmesg"
		done
		return 0
	fi
	read_unsafe
	read_state
	standby_is_current || fail "$OCF_ERR_GENERIC" "${unsafe:-the disk of $standbys is ${peer_disk:-unknown}}"
}

replica_main "$1"
