/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cmand_lease.h"

#include <string.h>

#include "clu_fence_lease.h"

bool cmand_lease_is_at_risk(struct cmand_lease *last, const struct clu_conf *conf, const struct clu_quorum *q)
{
	struct cmand_lease now = { 0 };
	bool repeats;

	if (!q->quorate && q->n_nodes && q->n_nodes <= CLU_MAX_NODES) {
		now.ring_seq = q->ring.seq;
		now.n_nodes = q->n_nodes;
		memcpy(now.nodes, q->nodes, q->n_nodes * sizeof(now.nodes[0]));
	}
	repeats = now.n_nodes && now.ring_seq != last->ring_seq && !memcmp(now.nodes, last->nodes, sizeof(now.nodes));
	*last = now;
	return repeats && conf && fence_lease_is_used(conf);
}
