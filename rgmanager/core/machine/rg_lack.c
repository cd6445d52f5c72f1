/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Resource agents that a node does not have. Only that node can know, so it tells all (RG_M_LACKS), before it takes part
 * and whenever that has changed: a node that cannot run a whole service is no candidate for it. What is missing is
 * looked for again from time to time, so that an installed package is all that a service waits for.
 *
 * COMPAT: version 1 runs a service without a resource whose agent is missing. So that an upgrade does not stop such a
 * service, it still runs where no member has the agent, unless the resource is storage or the service has run complete.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_machine_priv.h"

/* An empty reason removes the node's entry. Returns the entry, NULL when there is none. */
static struct rg_lack *entry_set(struct rg *rg, struct rg_lack **list, unsigned *n, uint32_t nodeid, const char *why)
{
	struct rg_lack *e = rg_lack_find(*list, *n, nodeid);

	if (!*why) {
		if (e)
			memmove(e, e + 1, (size_t)(*list + --*n - e) * sizeof(*e));
		return NULL;
	}
	if (!e) {
		e = *n < RG_MAX_NODES ? realloc(*list, (*n + 1) * sizeof(*e)) : NULL;
		if (!e) {
			rg->error = -ENOMEM;
			return NULL;
		}
		*list = e;
		e += (*n)++;
		*e = (struct rg_lack){ .nodeid = nodeid };
	}
	snprintf(e->why, sizeof(e->why), "%s", why);
	return e;
}

void rg_start_failure_set(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why)
{
	(void)entry_set(rg, &s->start_failures, &s->n_start_failures, nodeid, why);
}

void rg_lack_set(struct rg *rg, struct rg_svc *s, const Hawser__RgLack *lack, uint32_t nodeid)
{
	struct rg_lack *e = entry_set(rg, &s->lacks, &s->n_lacks, nodeid, lack->why);

	if (e)
		e->optional = lack->optional;
}

void rg_lack_pack(const struct rg_svc *s, const struct rg_lack *e, const ProtobufCFieldDescriptor *field, struct clu_buf *ret)
{
	Hawser__RgLack o = HAWSER__RG_LACK__INIT;

	o.svc = (char *)s->name;
	o.nodeid = e->nodeid;
	o.why = (char *)e->why;
	o.optional = e->optional;
	clu_pb_add(ret, field, &o.base, NULL);
}

void rg_apply_lacks(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m)
{
	for (size_t i = 0; i < m->n_lacks; i++) {
		struct rg_svc *s = rg_svc_find(&rg->cluster, m->lacks[i]->svc);
		const char *why = m->lacks[i]->why;

		if (!s)
			continue;
		clu_out_note(rg->out, n->nodeid == rg->self ? CLU_WARNING : CLU_DEBUG, "rg.agents", s->name, "",
			*why ? "missing" : "complete", *why ? why : "all resource agents are there now", "node=%s",
			rg_node_name(rg, n->nodeid));
		rg_lack_set(rg, s, m->lacks[i], n->nodeid);
		/* As when a node joins: what was tried in vain before may go well now. */
		if (!*why && s->state == RG_STOPPED && !s->gone)
			rg_svc_arm(s, true);
	}
}
