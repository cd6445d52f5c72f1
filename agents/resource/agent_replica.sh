# SPDX-License-Identifier: GPL-2.0-or-later
# The protocol of doc/replication.md, for agents that define a function replica_ACTION for each action.
# shellcheck shell=sh disable=SC2154,SC2034

mode=$OCF_RESKEY_RGMANAGER_replication
node=$OCF_RESKEY_RGMANAGER_node
primary=$OCF_RESKEY_RGMANAGER_primary
standbys=$OCF_RESKEY_RGMANAGER_standbys

# Sets $peers to the other nodes that have a copy.
read_peers()
{
	peers=
	for peer in $OCF_RESKEY_RGMANAGER_nodes; do
		[ "$peer" = "$node" ] || peers=${peers:+$peers }$peer
	done
}

# replica_main ACTION: ends the agent if ACTION is one of the protocol, or of $replica_jobs.
replica_main()
{
	[ "$1" != monitor ] || set -- status
	among "${1:--}" "start stop status position promote demote follow sync ${replica_jobs:-}" || return 0
	check_version
	validate
	read_peers
	replica_prepare
	"replica_$1" || exit "$OCF_ERR_GENERIC"
	exit "$OCF_SUCCESS"
}
