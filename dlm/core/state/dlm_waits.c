/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Says what the recovery of a lock space waits for: quorum or a fencing. */
#include <stdio.h>

#include "dlm_state.h"

/*
 * A member that fenced has not seen since it was fenced: a later failure could not be told from that one. Or it is about to
 * be lost.
 */
static uint32_t not_back(const struct dlm_space *sp, const Hawser__FencedNews *f)
{
	for (size_t i = 0; i < f->n_done; i++)
		if (f->done[i]->standing && dlm_ids_has(&sp->members, f->done[i]->nodeid))
			return f->done[i]->nodeid;
	return 0;
}

const char *dlm_recover_waits(struct dlm *d, const struct dlm_space *sp, char *buf, size_t size)
{
	const Hawser__FencedNews *f = d->fence;

	if (!dlm_gate(d))
		return "this node has no quorum: start more nodes of the cluster";
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].lost) {
			snprintf(buf, size, "%s failed and is not known to be fenced: see fence_tool ls",
				dlm_node_name(d, d->nodes[i].nodeid));
			return buf;
		}
	if (!f)
		return "fenced does not answer on this node: start it";
	if (!f->joined)
		return "this node is not in the fence domain: fence_tool join";
	if (f->n_victims) {
		snprintf(buf, size, "%s has to be fenced: see fence_tool ls", dlm_node_name(d, f->victims[0]->nodeid));
		return buf;
	}
	if (!f->complete || f->counting)
		return "the fence domain does not know yet which nodes have to be fenced";
	if (!not_back(sp, f))
		return NULL;
	snprintf(buf, size, "%s is not back in the fence domain since it was fenced: fence_tool join there",
		dlm_node_name(d, not_back(sp, f)));
	return buf;
}
