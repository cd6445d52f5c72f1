/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's answer to a search for a guest or for disks (rg_search.c). */
#include <string.h>

#include "rg_exec_priv.h"

#define AGAIN_MS 5000u

uint64_t rg_search_deadline(const struct rg *rg, const struct rg_svc *s)
{
	if (!s->search || !rg_ids_has(&s->search_wait, rg->self))
		return CLU_NEVER;
	return s->local->search_done == s->search ? s->local->search_again_ms : 0;
}

void rg_search_plan(const struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	for (struct rg_inst *i = l->tree; i; i = rg_inst_walk(l->tree, i))
		if (clu_res_element_is(i->meta->type, CLU_RES_GUEST))
			rg_plan_add(&l->op.plan, i, RG_STEP_CHECK, rg_check_action(i));
		else if (s->was_unmanaged && s->policy && !s->policy->has_guest && rg_is_sole_writer(rg, s, i))
			rg_plan_add(&l->op.plan, i, RG_STEP_VALIDATE, "unmounted");
}

void rg_search_end(struct rg *rg, struct rg_svc *s)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;
	struct rg_local *l = s->local;

	if (l->op.abort || !l->op.txn)
		return;
	m.kind = RG_M_SEARCH;
	m.svc = s->name;
	m.number = l->search_done = l->op.txn;
	m.code = l->op.found ? RG_SEARCH_FOUND : RG_SEARCH_ABSENT;
	if (l->op.failed && !l->op.found)
		m.code = RG_SEARCH_UNKNOWN;
	m.why = l->op.why;
	l->search_again_ms = m.code == RG_SEARCH_UNKNOWN ? rg->now_ms + AGAIN_MS : CLU_NEVER;
	rg_send(rg, &m);
}
