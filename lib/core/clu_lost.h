/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The tracker of lost nodes: the one rule for "is that node fenced?" (S2).
 *
 * A fencing counts for the incarnation of the node that it hit, and for no other. A daemon above fenced uses the rule in
 * two steps, because fenced's news are local and its own state is replicated:
 *
 *   1. clu_lost_feed() turns the news of the local fenced into reports. The daemon sends them to its group.
 *   2. clu_lost_judge() decides what a delivered report means. Every member decides alike.
 */
#ifndef CLU_LOST_H
#define CLU_LOST_H

#include "clu_core.h"
#include "fenced.pb-c.h"

/* ---- questions to the news of fenced; `news` may be NULL ---- */

/* The node of that name, or NULL. */
const Hawser__FencedNode *clu_lost_find_node(const Hawser__FencedNews *news, const char *name);

/* The node's entry while it waits to be fenced, else NULL. */
const Hawser__FencedVictim *clu_lost_victim(const Hawser__FencedNews *news, uint32_t nodeid);

/* How the node's last loss ended, or NULL. */
const Hawser__FencedDone *clu_lost_last(const Hawser__FencedNews *news, uint32_t nodeid);

/* The node is in the fence domain, so fenced fences it without being asked. */
bool clu_lost_in_domain(const Hawser__FencedNews *news, uint32_t nodeid);

/* The node may not join the fence domain yet, since fence_node runs against it. */
bool clu_lost_is_kept_out(const Hawser__FencedNews *news, uint32_t nodeid);

/* The node was fenced, and has not been back since. */
bool clu_lost_is_off(const Hawser__FencedNews *news, uint32_t nodeid);

/*
 * Fencings are pending, but only for the storage servers: each victim is off, or is back in this partition. So is that node.
 * None of them can act in another partition, though their earlier writes may still land.
 */
bool clu_lost_awaits_only_storage(const Hawser__FencedNews *news, uint32_t nodeid);

/*
 * Is this `how` of a FencedDone a fencing? A node's return is none: it proves that the cluster software restarted, and
 * nothing about the programs that ran beside it.
 */
bool clu_lost_is_fencing(const char *how);

/* ---- step 1: local ---- */

struct clu_lost_report {
	uint32_t nodeid;
	uint64_t seq; /* of the FencedDone */
	const char *how;
	bool past; /* it precedes this daemon's first news, or the node has been back since: it answers no present loss */
	uint64_t incarnation; /* of the node's daemon as the sender knew it; 0 where a group does not track that */
};

/* What one daemon has reported. Not replicated. All zero is the initial state. */
struct clu_lost {
	uint64_t origin;
	bool heard; /* the starting point is set: later entries are new */
	unsigned n_reported;
	struct {
		uint32_t nodeid;
		uint64_t seq;
	} reported[CLU_MAX_NODES];
};

/* Sends a report to the group. false: it was not sent, and the next clu_lost_feed() offers it again. */
typedef bool clu_lost_send_fn(void *core, const struct clu_lost_report *report);

/* Offers each entry of the news that this daemon has not reported yet. */
void clu_lost_feed(struct clu_lost *t, const Hawser__FencedNews *news, clu_lost_send_fn *send, void *core);

/* ---- step 2: replicated ---- */

/* What the group knows of the node when the report is delivered. */
struct clu_lost_node {
	bool present, lost;
	uint64_t incarnation; /* the newest that the group has seen; 0 where it does not track that */
};

enum clu_lost_verdict {
	CLU_LOST_IGNORED, /* a duplicate, or a past fencing of a node that is lost now */
	CLU_LOST_PAST, /* it hit another incarnation */
	CLU_LOST_RETURNED, /* the node came back without a fencing: its own daemon must report that it holds nothing */
	CLU_LOST_FENCED, /* the lost node is fenced: what it held is free */
	CLU_LOST_EXPELLED, /* the node is fenced and still a member: its coming loss needs no other fencing */
	CLU_LOST_ABSENT, /* the node is fenced, and was neither lost nor a member */
};

/* `delivered_seq` is replicated: the newest report about this node. It advances unless the verdict is IGNORED. */
enum clu_lost_verdict clu_lost_judge(
	const struct clu_lost_report *report, struct clu_lost_node node, uint64_t *delivered_seq);

#endif
