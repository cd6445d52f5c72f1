/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Claims: a resource has one holder, whatever an update does with it.
 *
 * A service holds the resources of its definition wherever it may be active, and that needs no record. When an update takes a
 * resource from it, each such node gets a claim on that resource. No service starts a claimed resource (rg_claimed.c). A claim
 * ends only when its node reports the stop (rg_claims_report.c), when that node is fenced, or by an operator's force.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "rg_machine_priv.h"

static void claim(struct rg *rg, const char *identity, const char *svc, uint32_t nodeid, uint64_t since)
{
	if (rg_claims_add(&rg->cluster.claims, identity, svc, nodeid, since) < 0)
		rg->error = -ENOMEM;
}

static bool may_hold_on(const struct rg_svc *s, const struct rg_node *n)
{
	if (rg_ids_has(&s->lost_at, n->nodeid))
		return true;
	/* A failed service stays so when its node is fenced. */
	return rg_may_be_active_on(s, n->nodeid) && (n->present || !rg_is_failed(s));
}

struct former {
	struct rg *rg;
	const struct rg_svc *s;
	const struct rg_policy *next;
	uint64_t version; /* of that */
};

/* Of a resource that is named twice, only the node knows whether the service keeps it. */
static bool claim_if_taken(void *ctx, const char *identity, enum rg_sharing sharing)
{
	const struct former *f = ctx;
	const struct rg_cluster *c = &f->rg->cluster;

	if (rg_names_identity(f->next, identity, &sharing) && sharing != RG_CONTESTED)
		return false;
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (may_hold_on(f->s, &c->nodes[i]))
			claim(f->rg, identity, f->s->name, c->nodes[i].nodeid, f->version);
	return false;
}

void rg_claims_renew(struct rg *rg, const struct rg_rm *next, uint64_t version)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];
		const struct rg_policy *p = rg_rm_policy(next, s->name);

		if (rg_gains_disk(s->policy, p))
			s->disk_since = version;
		if (!rg_state_active(s->state) && !s->moving && !s->left_at.n && !s->lost_at.n)
			continue;
		(void)rg_identities(s->policy, claim_if_taken, &(struct former){ rg, s, p, version });
		for (enum rg_need need = 0; need < RG_NNEEDS; need++)
			if (*rg_need(s, need))
				memcpy(s->needed[need], rg_need(s, need), RG_NAME_MAX);
	}
}

/* A report that was made by an earlier cluster.conf releases nothing. */
void rg_apply_claims(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m)
{
	struct rg_claims before = rg->cluster.claims;

	if (n->nodeid == rg->self)
		rg->claims_under_way = false;
	rg->cluster.claims = (struct rg_claims){ 0 };
	for (unsigned i = 0; i < before.n; i++)
		if (before.list[i].nodeid != n->nodeid || m->version != rg->cluster.version)
			claim(rg, before.list[i].identity, before.list[i].svc, before.list[i].nodeid, before.list[i].since);
	for (size_t i = 0; i < m->n_claims; i++) {
		const struct rg_claim *known = rg_claims_find(&before, m->claims[i]->name, m->claims[i]->svc, n->nodeid);

		claim(rg, m->claims[i]->name, m->claims[i]->svc, n->nodeid, known ? known->since : rg->cluster.version);
	}
	rg_claims_release(&before, NULL, 0);
}

void rg_claims_forget(struct rg *rg)
{
	rg_claims_release(&rg->cluster.claims, NULL, 0);
	rg->claims_checked = 0;
	rg->claims_under_way = false;
}

Hawser__RgClaim **rg_claims_pack(const struct rg_claims *claims)
{
	Hawser__RgClaim **list = malloc((claims->n + 1) * (sizeof(*list) + sizeof(**list)));

	for (unsigned i = 0; list && i < claims->n; i++) {
		list[i] = (Hawser__RgClaim *)(list + claims->n) + i;
		hawser__rg_claim__init(list[i]);
		list[i]->name = claims->list[i].identity;
		list[i]->svc = claims->list[i].svc;
		list[i]->nodeid = claims->list[i].nodeid;
		list[i]->since = claims->list[i].since;
	}
	return list;
}

void rg_claims_load(struct rg *rg, const Hawser__RgSnapshot *snap)
{
	for (size_t i = 0; i < snap->n_claims; i++)
		claim(rg, snap->claims[i]->name, snap->claims[i]->svc, snap->claims[i]->nodeid, snap->claims[i]->since);
}
