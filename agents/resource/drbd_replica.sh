# SPDX-License-Identifier: GPL-2.0-or-later
# The actions of the agent "drbd" in a replicated service. DRBD replicates and resynchronises by itself. When the primary loses
# its peer, DRBD suspends writes until drbd-fence-peer has had the standby taken out of the record.
#
# The folder $run exists between start and stop. Its file "service" exists from promote to demote, for the handler.
# Its file "met" says that DRBD has compared the two copies since the start.
# shellcheck shell=sh disable=SC2154

# shellcheck source=agents/resource/agent_replica.sh
. "${0%/*}/../agent_replica.sh"
resource=$OCF_RESKEY_resource

replica_prepare()
{
	OCF_RESKEY_name='' identify "drbd-replica-$resource"
}

# Sets $role, $peer_role, $connection, $disk and $peer_disk; $role is empty if the resource is down. Of several volumes, one that
# is not UpToDate counts. DRBD 8.4 lists no connection while it is StandAlone.
read_state()
{
	role='' peer_role='' connection=StandAlone disk='' peer_disk='' frozen='' volumes=''
	for word in $(drbdsetup status "$resource" --verbose 2>/dev/null); do
		case $word in
		role:*) [ -z "$role" ] && role=${word#*:} || peer_role=${word#*:} ;;
		suspended:*fencing*) frozen=1 ;;
		minor:*) volumes="$volumes ${word#*:}" ;;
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

# Sets $unsafe to a line for each setting, in the files or in the kernel, with which a failover could lose a write.
read_unsafe()
{
	unsafe=$({ drbdadm dump all && echo KERNEL && drbdsetup show "$resource"; } 2>/dev/null |
		awk -v handler="${0%/resource/*}/drbd-fence-peer" -f "${0%/*}/../drbd_settings.awk")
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
	said=$(drbdadm adjust "$resource" 2>&1 </dev/null)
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
	among "$disk" 'UpToDate Inconsistent' || fail "$OCF_ERR_GENERIC" "the disk of $resource is $disk: see dmesg"
}

replica_position()
{
	read_unsafe
	read_state
	[ -n "$role" ] && ! among "$disk" 'Attaching Negotiating' || fail "$OCF_ERR_GENERIC" "$resource is not up"
	[ -z "$frozen" ] || [ -n "$standbys" ] || fail "$OCF_ERR_GENERIC" "writes to $resource are suspended, and are resumed now"
	[ "$peer_disk" != UpToDate ] || : >"$run/met"
	if ! has_data; then
		echo "copy: empty"
	elif [ "$role/$peer_role" = Secondary/Primary ] && [ -n "$unsafe" ]; then
		echo "copy: unsafe"
	else
		echo "copy: - 0"
	fi
	[ "$role" != Primary ] || echo "role: primary"
	! standby_is_current || echo "standby: $peers 0"
	[ -z "$unsafe" ] || printf '%s\n' "$unsafe" | sed 's/^/warning: /'
	[ "$role/$connection" != Primary/StandAlone ] || echo "warning: $resource does not listen for its peer: run drbdadm connect $resource"
	[ "$disk" != Inconsistent ] || [ "$connection" = Connected ] ||
		echo "warning: $resource is only partly synchronised, so no command of the cluster promotes it: bring its peer back"
	! grep -qs '^version: 9' /proc/drbd ||
		echo 'warning: DRBD 9 is not tested with replication=: use it with "auto-promote no;" and without a diskless node, or use 8.4'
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
	read_state
	[ "$role" != Primary ] || return 0
	await_standby
	has_data || fail "$OCF_ERR_GENERIC" "the disk of $resource is ${disk:-not up}: choose the other node as the primary"
	force=
	[ "$OCF_RESKEY_RGMANAGER_accept_loss" != 1 ] || force=--force
	[ -z "$standbys" ] || [ "${peer_disk:-DUnknown}" != DUnknown ] || [ -e "$run/met" ] || fail "$OCF_ERR_GENERIC" \
		"$resource has not met its peer since its start, and may be old: repair the link, or disable the replica on $standbys"
	# The old primary is fenced, and DRBD would notice that only at its next ping.
	[ "$peer_role" != Primary ] || [ -n "$standbys" ] || drbdadm disconnect --force "$resource"
	said=$(drbdadm primary $force "$resource" 2>&1)
	read_state
	[ "$connection" != StandAlone ] || drbdadm connect "$resource"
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
}

# drbdadm does not run the handler while any of its files has an error. So this resumes writes too.
replica_sync()
{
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
