/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's claims (rg_claims.c) follow what it may really have active: the group is told whenever the two differ. */
#include <errno.h>
#include <string.h>

#include "rg_report_priv.h"
#include "rg_v7.h"

/* A change that is under way may have started a part of the next tree, or not yet stopped a part of the last one. */
static bool may_run_next(const struct rg_local *l)
{
	return l->op.kind == RG_OP_DELTA || l->next_may_run;
}

static void add(struct rg *rg, struct rg_entries *own, const char *identity, const char *svc)
{
	if (rg_claims_add(own, identity, svc, rg->self, 0) < 0)
		rg->error = -ENOMEM;
}

static void add_tree(struct rg *rg, const struct rg_svc *s, struct rg_inst *tree, struct rg_entries *own)
{
	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i)) {
		if (i->v7_identity && rg_has_left(rg, s, i->v7_identity))
			add(rg, own, i->v7_identity, s->name);
		if (i->identity && rg_has_left(rg, s, i->identity))
			add(rg, own, i->identity, s->name);
	}
}

/* What an update gave a frozen service is in none of its trees once another update takes it. An operator may have started it. */
static void add_kept(struct rg *rg, const struct rg_svc *s, struct rg_entries *own)
{
	bool frozen = s->owner == rg->self && rg_is_left_alone(s);

	for (unsigned k = 0; k < rg->cluster.claims.n && (frozen || s->local->init_failed || s->local->tree_has_gaps); k++) {
		const struct rg_entry *e = &rg->cluster.claims.list[k];
		bool taken = frozen && !strcmp(e->svc, s->name) && !rg_names_identity(s->policy, true, e->identity, NULL);

		if (e->nodeid == rg->self && (taken || rg_is_unrecorded(s, e)))
			add(rg, own, e->identity, e->svc);
	}
}

static void find_own(struct rg *rg, struct rg_entries *own)
{
	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		const struct rg_svc *s = rg->cluster.svcs[k];
		const struct rg_local *l = s->local;

		add_kept(rg, s, own);
		if (!rg_may_hold_tree(l) || !rg_tree_may_be_former(s))
			continue;
		add_tree(rg, s, l->tree, own);
		if (may_run_next(l))
			add_tree(rg, s, l->next, own);
	}
}

void rg_say_claims(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_CLAIMS, NULL);
	struct rg_entries own = { 0 };
	struct clu_buf list = CLU_BUF_INIT;
	unsigned known = rg_claims_on(&rg->cluster.claims, rg->self);
	bool same;

	if (!rg->admitted || !rg->cluster.rm || rg->exiting || rg->claims_under_way ||
		(!known && rg->claims_checked == rg->cluster.version))
		return;
	rg->claims_checked = rg->cluster.version;
	find_own(rg, &own);
	/* Before its first stops this node releases nothing. */
	same = own.n == known || !rg->init_done;
	for (unsigned k = 0; k < own.n && same; k++)
		same = rg_claims_find(&rg->cluster.claims, own.list[k].identity, own.list[k].svc, rg->self);
	m.version = rg->init_done ? rg->cluster.version : 0;
	for (unsigned k = 0; k < own.n && !same; k++)
		rg_entry_pack(&own.list[k], CLU_PB_FIELD(rg_message, claims), &list);
	rg->claims_under_way = !same;
	if (!same)
		rg_send_with(rg, &m, &list);
	rg_claims_release(&own, NULL, 0);
}
