/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who has to wait for a claim (rg_claims.c). */
#include <string.h>

#include "rg_rules_priv.h"

struct search {
	const struct rg_entries *claims;
	const char *svc;
	uint32_t nodeid;
	const struct rg_entry *found;
};

static bool is_claimed(void *ctx, const char *identity, enum rg_sharing sharing)
{
	struct search *q = ctx;

	for (unsigned i = 0; i < q->claims->n && !q->found; i++) {
		const struct rg_entry *e = &q->claims->list[i];
		/* What may run on several nodes is claimed for one node only. */
		bool counts = e->nodeid == q->nodeid ? strcmp(e->svc, q->svc) != 0 : sharing != RG_SHARED;

		if (counts && clu_res_identities_overlap(e->identity, identity))
			q->found = e;
	}
	return q->found;
}

/* A disk that has left cluster.conf may have come back under another name, in the same update or a later one. */
static const struct rg_entry *may_be_new_disk(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	for (unsigned i = 0; i < c->claims.n; i++) {
		const struct rg_entry *e = &c->claims.list[i];

		if (s->disk_since >= e->since && (e->nodeid != nodeid || strcmp(e->svc, s->name) != 0) &&
			rg_is_unlisted_disk(c->rm, c->group_version, e->identity))
			return e;
	}
	return NULL;
}

const struct rg_entry *rg_claim_against(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	struct search q = { &c->claims, s->name, nodeid, NULL };

	if (c->claims.n)
		(void)rg_identities(s->policy, c->group_version, is_claimed, &q);
	return q.found || !s->disk_since || !s->policy ? q.found : may_be_new_disk(c, s, nodeid);
}

/* A holder that runs on until it gets another resource keeps its own claims just as long. */
const struct rg_entry *rg_lasting_claim(const struct rg_cluster *c, const struct rg_entry *e)
{
	for (unsigned i = 0; e && i <= c->claims.n; i++) {
		const struct rg_svc *o = rg_svc_find(c, e->svc);

		if (!o || o->owner != e->nodeid || rg_is_left_alone(o) || rg_is_pinned(c, o) || rg_lack_at(o, o->owner))
			return e;
		e = o->state == RG_STARTED ? rg_claim_against(c, o, o->owner) : NULL;
	}
	return NULL;
}

bool rg_claim_lasts(const struct rg_cluster *c, const struct rg_entry *e)
{
	return rg_lasting_claim(c, e);
}

/* A program that may run on several nodes is claimed for one of them only. */
void rg_avoid_claims(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	const char *why[RG_MAX_NODES] = { NULL };

	if (!c->claims.n || !s->policy || !rg_has(c, RG_F_ANSWERS))
		return;
	for (unsigned i = 0; i < c->n_nodes; i++) {
		if (places[i].nodeid != s->owner && rg_claim_lasts(c, rg_claim_against(c, s, places[i].nodeid)))
			why[i] = "its start there would wait for the stop of a resource";
	}
	(void)rg_place_avoid(c, s, places, RG_LESS_ABLE, why);
}

bool rg_claims_deadlock(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_svc *o = s;

	for (unsigned i = 0; i < c->claims.n; i++) {
		const struct rg_entry *e = rg_claim_against(c, o, o->owner);

		if (!e || rg_claim_lasts(c, e))
			return false;
		o = rg_svc_find(c, e->svc);
		if (o == s || o->state != RG_STARTED)
			return o == s;
	}
	return false;
}

const char *rg_refusal(const struct rg_svc *s)
{
	return s->state == RG_STARTED ? rg_start_failure_at(s, s->owner) : NULL;
}

/* A start elsewhere would use the definition that was refused. */
bool rg_is_pinned(const struct rg_cluster *c, const struct rg_svc *s)
{
	return rg_refusal(s) || rg_frozen_dependent(c, s);
}
