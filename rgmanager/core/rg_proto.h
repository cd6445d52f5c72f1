/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one gate for what a protocol version adds. A group speaks the lowest version of its members, and all members must
 * decide as a member of that version does:
 *
 *   rules      are asked for with rg_has()
 *   messages   lose the kinds and fields of later versions when they are delivered, whatever the version was at the sender
 *   state      of later versions is dropped when an older member joins, and sent again when the last one has left
 */
#ifndef RG_PROTO_H
#define RG_PROTO_H

#include <stdbool.h>

#include "rgmanager.pb-c.h"

#define RG_PROTO_MIN 1
#define RG_PROTO_MAX 3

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
	/* version 3 */
	RG_F_RUN_INCOMPLETE, /* a service runs without a resource whose agent no member has */
	RG_F_GUEST_SEARCH, /* all members check for a guest before it starts */
	RG_F_DECISIONS, /* a disabled or frozen service stays so */
	RG_NFEATURES
};

struct rg;

bool rg_has(const struct rg *rg, enum rg_feature f);

/* Removes the fields that the group's version lacks; frees nothing. false: that version lacks the kind of message. */
bool rg_proto_filter(const struct rg *rg, Hawser__RgMessage *m);

/* Called with each view, before its members are looked at. */
void rg_proto_view(struct rg *rg, uint32_t version);

/* The version is replicated state. */
void rg_proto_save(const struct rg *rg, Hawser__RgSnapshot *snap);
void rg_proto_load(struct rg *rg, const Hawser__RgSnapshot *snap);

#endif
