/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which entry of the ledger bars a start. */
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
	const uint32_t stem_hash = clu_res_stem_hash(identity);

	for (unsigned i = 0; i < q->claims->n && !q->found; i++) {
		const struct rg_entry *e = &q->claims->list[i];

		if (e->stem_hash != stem_hash || !clu_res_identities_overlap(e->identity, identity))
			continue;
		/* What may run on several nodes is claimed for one node only. */
		if (e->nodeid == q->nodeid ? strcmp(e->svc, q->svc) != 0 : sharing != RG_SHARED)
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
			rg_is_unlisted_disk(c->rm, rg_has(c, RG_F_LEDGER), e->identity))
			return e;
	}
	return NULL;
}

const struct rg_entry *rg_claim_against(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	struct search q = { &c->claims, s->name, nodeid, NULL };

	if (c->claims.n)
		(void)rg_identities(s->policy, rg_has(c, RG_F_LEDGER), is_claimed, &q);
	return q.found || !s->disk_since || !s->policy ? q.found : may_be_new_disk(c, s, nodeid);
}

const struct rg_svc *rg_next_sharer(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at,
	char identity[RG_IDENTITY_MAX])
{
	while (s->policy && s->policy->contested && rg_has(c, RG_F_LEDGER) && *at < c->n_svcs) {
		const struct rg_svc *o = c->svcs[(*at)++];

		if (rg_contest(s->policy, o->policy, identity))
			return o;
	}
	return NULL;
}

static bool holds_elsewhere(const struct rg_svc *s, uint32_t nodeid, const char *identity, struct rg_entry *ret)
{
	uint32_t other = rg_ledger_first(s, RG_HOLDS, nodeid);

	if (other)
		*ret = rg_ledger_entry(s, other, identity);
	return other != 0;
}

/*
 * S1. A start acquires its entries in the step that asks this, and all members take the steps in one order. So of two starts of
 * one resource the later one meets the entry of the earlier one, unless a stop, a fencing or force has released that.
 */
bool rg_ledger_bars(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct rg_entry *ret)
{
	const struct rg_entry *claim = rg_claim_against(c, s, nodeid);
	char identity[RG_IDENTITY_MAX];
	const struct rg_svc *o;

	if (claim) {
		*ret = *claim;
		return true;
	}
	for (unsigned at = 0; (o = rg_next_sharer(c, s, &at, identity));)
		if (holds_elsewhere(o, nodeid, identity, ret))
			return true;
	return rg_has(c, RG_F_LEDGER) && !s->owner && holds_elsewhere(s, nodeid, s->name, ret);
}

void rg_entry_text(const struct rg_cluster *c, const struct rg_entry *e, struct clu_buf *ret)
{
	clu_buf_printf(ret, "%s to be stopped on %s", e->identity, rg_cluster_node_name(c, e->nodeid));
	if (strcmp(e->identity, e->svc) != 0)
		clu_buf_printf(ret, ", where it %s a part of %s", e->certainty == RG_CLAIMED ? "was" : "is", e->svc);
	if (rg_is_unlisted_disk(c->rm, rg_has(c, RG_F_LEDGER), e->identity))
		clu_buf_str(ret, "; a new device of this service may be the same disk");
}

const char *rg_refusal(const struct rg_svc *s)
{
	return s->state == RG_STARTED ? rg_start_failure_at(s, s->owner) : NULL;
}
