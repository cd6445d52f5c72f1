/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the list of problems needs beside the status: the findings of all preflight checks, and a few facts of cluster.conf. */
#include <errno.h>
#include <string.h>

#include "clu_preflight.h"
#include "clu_votes.h"
#include "rg_preflight.h"
#include "rg_request_priv.h"

#define MAX_FINDINGS 2048u /* in one answer */

struct findings {
	struct clu_buf packed; /* fields of an RgOutlook */
	unsigned n;
};

static void add(struct findings *all, Hawser__RgFinding f, uint32_t nodeid, uint32_t differs_from)
{
	f.nodeid = nodeid;
	f.differs_from = differs_from;
	f.digest = 0; /* it may be that of a key */
	if (all->n++ < MAX_FINDINGS)
		clu_pb_add(&all->packed, CLU_PB_FIELD(rg_outlook, findings), &f.base, NULL);
}

static const Hawser__RgFinding *same_file(const struct rg *rg, uint32_t nodeid, const Hawser__RgFinding *f)
{
	const Hawser__RgPreflight *result = rg_preflight_of(rg, nodeid);

	for (size_t i = 0; result && i < result->n_findings; i++)
		if (!strcmp(result->findings[i]->file, f->file) && !strcmp(result->findings[i]->svc, f->svc))
			return result->findings[i];
	return NULL;
}

/* The node whose copy of a file counts: the owner of the service, else the lowest of those with the most common content. */
static uint32_t reference_node(const struct rg *rg, const Hawser__RgFinding *f)
{
	const struct rg_cluster *c = &rg->cluster;
	const struct rg_svc *s = rg_svc_find(c, f->svc);
	const Hawser__RgFinding *copies[RG_MAX_NODES];
	uint32_t best = 0;
	unsigned most = 0;

	if (s && s->owner && same_file(rg, s->owner, f))
		return s->owner;
	for (unsigned i = 0; i < c->n_nodes; i++)
		copies[i] = same_file(rg, c->nodes[i].nodeid, f);
	for (unsigned i = 0; i < c->n_nodes; i++) {
		unsigned alike = 0;

		for (unsigned k = 0; copies[i] && k < c->n_nodes; k++)
			alike += copies[k] && copies[k]->digest == copies[i]->digest;
		if (alike > most || (alike && alike == most && c->nodes[i].nodeid < best)) {
			most = alike;
			best = c->nodes[i].nodeid;
		}
	}
	return best;
}

static void add_checked(const struct rg *rg, const Hawser__RgPreflight *result, struct findings *all)
{
	for (size_t i = 0; i < result->n_findings && all->n < MAX_FINDINGS; i++) {
		Hawser__RgFinding f = *result->findings[i];
		const struct rg_svc *s = f.answer == CLU_A_DEAD_LINK ? rg_svc_find(&rg->cluster, f.svc) : NULL;
		uint32_t other = *f.why ? 0 : reference_node(rg, &f);

		/* The service may have moved since the check. */
		if (s && s->state == RG_STARTED && s->owner == result->nodeid)
			f.file = (char *)CLU_FOUND_UNFIT_OWNER;
		if (*f.why || same_file(rg, other, &f)->digest != f.digest)
			add(all, f, result->nodeid, other);
	}
}

/* Missing agents and failed tracks are in the replicated state, and in no result of a check. */
static void add_service(const struct rg *rg, const struct rg_svc *s, struct findings *all)
{
	Hawser__RgFinding f = HAWSER__RG_FINDING__INIT;

	f.svc = (char *)s->name;
	f.remedy = (char *)"install or repair the agent";
	for (unsigned i = 0; i < s->n_lacks; i++) {
		f.why = s->lacks[i].why;
		if (rg_is_member(&rg->cluster, s->lacks[i].nodeid) && rg_may_inherit(&rg->cluster, s, s->lacks[i].nodeid))
			add(all, f, s->lacks[i].nodeid, 0);
	}
	f.remedy = (char *)"repair what the service tracks";
	for (unsigned i = 0; i < s->n_obstacles; i++) {
		f.why = s->obstacles[i].why;
		f.file = (char *)(s->state == RG_STARTED && s->obstacles[i].nodeid == s->owner ? CLU_FOUND_UNFIT_OWNER : "");
		if (s->obstacles[i].kind == RG_TRACKED && s->obstacles[i].ability != RG_ABLE && !s->gone)
			add(all, f, s->obstacles[i].nodeid, 0);
	}
}

static void add_node(const struct rg *rg, const struct rg_node *n, struct findings *all)
{
	const Hawser__RgPreflight *result = rg_preflight_of(rg, n->nodeid);
	Hawser__RgOutlookNode o = HAWSER__RG_OUTLOOK_NODE__INIT;

	o.nodeid = n->nodeid;
	o.name = (char *)rg_node_name(rg, n->nodeid);
	o.checked = result != NULL;
	o.has_fence_method = rg_rm_has_fencing(rg->cluster.rm, n->nodeid);
	o.avoided = rg_is_avoided(n);
	clu_pb_add(&all->packed, CLU_PB_FIELD(rg_outlook, nodes), &o.base, NULL);
	if (result)
		add_checked(rg, result, all);
}

void rg_outlook(struct rg *rg, uint64_t client)
{
	const struct rg_cluster *c = &rg->cluster;
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	Hawser__RgOutlook o = HAWSER__RG_OUTLOOK__INIT;
	struct findings all = { .n = 0 };
	struct clu_buf answer = CLU_BUF_INIT;
	struct clu_votes votes;

	if (!c->rm) {
		clu_out_reply(rg->out, client, -EBUSY, NULL, 0);
		return;
	}
	for (const struct rg_node *n = c->nodes; n < c->nodes + c->n_nodes; n++)
		if (n->present)
			add_node(rg, n, &all);
	for (unsigned i = 0; i < c->n_svcs; i++) {
		add_service(rg, c->svcs[i], &all);
		if (c->svcs[i]->state == RG_DISABLED && c->svcs[i]->local->uptime.failed && !*c->svcs[i]->decision.disabled.who)
			clu_pb_add_text(&all.packed, CLU_PB_FIELD(rg_outlook, given_up), c->svcs[i]->name);
	}
	o.pending = rg_preflight_pending(rg);
	o.maintenance_us = rg_maintenance_since_us(rg);
	clu_votes_read(c->rm->conf, &votes);
	o.tie_breaker = votes.tie_winner != 0;
	o.maintenance_steady = rg_maintenance_is_steady(c);
	o.maintenance_ends = c->maintenance && c->maintenance != RG_MAINT_ON;
	o.locked = c->locked;
	clu_pb_add(&answer, CLU_PB_FIELD(rg_answer, outlook), &o.base, &all.packed);
	rg_reply_with(rg, client, &a, &answer);
}
