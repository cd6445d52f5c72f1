/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules that each protocol version adds. All members decide by the lowest version among them: see rg_has(). */
#ifndef RG_FEATURE_H
#define RG_FEATURE_H

#include <stdint.h>

enum rg_feature {
	/* version 2 */
	RG_F_HEARTBEAT, /* every member sends RG_M_ALIVE */
	RG_F_LACKS, /* a node without an agent of the service is no candidate */
	RG_F_RM_DISABLED, /* <rm disabled="1"> */
	RG_F_DOMAIN_EVICTS, /* a service leaves a node that its new restricted domain excludes */
	RG_F_RECOVERY_NAMES, /* recovery="manual", and policies in any letter case */
	RG_F_RANKS, /* exclusive services displace those of a worse rank */
	RG_F_DRAIN,
	RG_F_AUTO_MIGRATE, /* failback and drain migrate a guest */
	RG_F_ADOPT_NEW_GUEST, /* a guest that is new in cluster.conf stays where it runs */
	RG_F_FROZEN_RECOVERING, /* a frozen service that died is "recovering" until it is unfrozen */
	/* version 6; no release spoke 3 to 5 */
	RG_F_RUN_INCOMPLETE, /* a service runs without a resource whose agent no member has */
	RG_F_GUEST_SEARCH, /* all members check for a guest before it starts */
	RG_F_DECISIONS, /* a disabled or frozen service stays so */
	RG_F_FAILBACK, /* failback on request, and in a time window */
	RG_F_COLOCATION, /* with= and apart= */
	RG_F_HEALTH, /* services avoid a node that fails its health check */
	RG_F_FENCED_MEMBER, /* the fencing of a lost node that is a member again counts when it has left */
	RG_F_RETRY, /* a service that no node could start is tried again when a link or a node's health returns */
	RG_F_MAINTENANCE, /* <rm maintenance="1"> */
	RG_F_INSTANCES, /* instances=; the rules ask rg_cluster.required_version, which outlasts an older member's visit */
	RG_F_WAVERING, /* a node says when the verdict of a probe is in doubt, and nothing moves for it meanwhile */
	RG_F_REMOVED_RUNS_ON, /* a removed service that nobody can stop is failed, not stopped */
	RG_F_TWO_STAMPS, /* the records of a disable and of a freeze are merged each by itself */
	RG_F_HELD_UP_ANSWERS, /* a request that a freeze or a lock holds up is answered */
	RG_F_MIGRATION_TRACKED, /* a guest that migrates cannot be frozen, and its target is tracked until the guest is found */
	RG_F_STOP_EVERYWHERE, /* the disable of a failed service stops it on each member where it may be active */
	RG_F_UNFREEZE_FAILED, /* a failed service can be unfrozen */
	/* version 7 */
	RG_F_LISTS, /* depend=, with= and apart= may name several services */
	RG_F_FOLLOWERS, /* a service prefers a node where those with a hard with= on it may run too */
	RG_F_GIVE_WAY, /* under a hard apart= the worse priority gives way */
	RG_F_PREFLIGHT, /* the members send the results of their preflight checks */
	RG_F_PAUSES, /* a service that keeps failing is restarted after growing pauses */
	RG_F_STOP_FAILURE_FENCES, /* on_stop_failure="fence" */
	RG_F_STOP_ORDER, /* a service stops after all that have a hard depend= or with= on it */
	RG_F_REFUSALS, /* the group is told when a resource refuses a new definition */
	RG_F_CLAIMS, /* a resource that has left its service starts nowhere before it is stopped */
	RG_F_DISK_SEARCH, /* after an enable or an unfreeze, a start waits while another member has a disk of it mounted */
	RG_F_RENAME, /* a renamed service keeps its state */
	RG_F_PROVEN_STOP, /* a failed service is disabled only by a stop that succeeds, or by force */
	RG_F_REPLICATION, /* replication= */
	RG_NFEATURES
};

/* The first version that has the rule. 0: the table lacks its row, and no version has it. */
uint32_t rg_feature_since(enum rg_feature f);

#endif
