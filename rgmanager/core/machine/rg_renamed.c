/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A renamed service (rg_rename.h) is the same service: it keeps its state, its owner, its claims and its history. */
#include <errno.h>
#include <string.h>

#include "rg_machine_priv.h"
#include "rg_rename.h"

/* A message that is under way has the old name, and will be dropped. This node does that work again. */
static void repeat_unanswered(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	const char *lack = rg_lack_at(s, rg->self);

	l->done_txn = l->failed_txn = l->deferral_txn = l->restarting_txn = l->looked = 0;
	if (rg_ids_has(&s->init_wait, rg->self))
		l->inited = false;
	rg_text_set(rg, &l->lack_said, lack ? lack : "");
	rg->lacks_due = true;
}

static void rename_service(void *ctx, const struct rg_policy *old, const struct rg_policy *now)
{
	struct rg *rg = ctx;
	struct rg_svc *s = rg_svc_find(&rg->cluster, old->name), *namesake = rg_svc_find(&rg->cluster, now->name);
	struct rg_entries *claims = &rg->cluster.claims;

	if (!s || (namesake && !rg_svc_is_over(namesake)))
		return;
	rg_svc_rename(rg, s, now->name);
	for (unsigned i = 0; i < claims->n; i++)
		if (!strcmp(claims->list[i].svc, old->name))
			memcpy(claims->list[i].svc, now->name, RG_NAME_MAX);
	repeat_unanswered(rg, s);
	clu_out_note(rg->out, rg_is_lowest(rg) ? CLU_NOTICE : CLU_DEBUG, "rg.renamed", now->name, old->name, now->name,
		"it has a resource of the removed service, and keeps that one's state", NULL);
}

void rg_rename_services(struct rg *rg, const struct rg_rm *next)
{
	if (rg->cluster.rm && rg_renames(rg->cluster.rm, next, rg_has(&rg->cluster, RG_F_LEDGER), rename_service, rg) < 0)
		rg->error = -ENOMEM;
}
