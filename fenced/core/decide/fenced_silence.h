/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which nodes are silent, told from corosync's counters before corosync itself says so. Pure.
 *
 * While the token goes round, no node is silent. A node that misses the token sends a join message to all others, and each
 * living node answers with its own. So the node from which no packet has come by then is the silent one. knet may know
 * earlier: it has no link to that node.
 */
#ifndef FENCED_SILENCE_H
#define FENCED_SILENCE_H

#include "clu_core.h"

struct silence_peers {
	unsigned n;
	struct silence_peer {
		uint32_t nodeid;
		uint64_t packets; /* received from it, on all links */
		bool connected; /* by at least one link */
	} peer[CLU_MAX_NODES];
};

struct silence {
	uint64_t tokens, token_at_ms; /* how many have come, and when the count last grew */
	struct silence_peers before; /* as the token became late; n = 0: it is not late */
};

/* Notes the count of tokens. true: the token is late, and silence_judge() wants the peers' counters. */
bool silence_token_is_late(struct silence *s, uint64_t now_ms, uint32_t token_ms, uint64_t tokens);
/* Returns how many ids were written to ret. */
unsigned silence_judge(struct silence *s, uint64_t now_ms, uint32_t token_ms, const struct silence_peers *now, uint32_t *ret);

#endif
