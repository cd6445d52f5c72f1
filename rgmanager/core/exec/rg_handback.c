/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's part of maintenance mode (rg_maintenance.c): it keeps what it owns, and hands that back at the end. */
#include "rg_exec_priv.h"

void rg_keep_tree(struct rg_local *l)
{
	for (struct rg_inst *i = l->tree; i; i = rg_inst_walk(l->tree, i))
		if (i->state != RG_I_DISABLED || !l->active)
			i->state = RG_I_STARTED;
	l->next_check_ms = 0;
	l->active = true;
}

static void settle(struct rg *rg, struct rg_local *l)
{
	bool runs_here = l->settle == RG_SETTLE_KEEP;

	l->settle = RG_SETTLE_NONE;
	l->inited = runs_here;
	l->look = l->inherited = l->init_failed = false;
	l->unstopped_at = 0;
	l->next_may_run = runs_here && l->next;
	if (!runs_here)
		return;
	rg_keep_tree(l);
	l->guard_due = l->tree && l->tree->meta->only_with;
	l->guard_tried = false;
	for (struct rg_inst *i = l->tree; i && l->saw != RG_SAW_ALL; i = rg_inst_walk(l->tree, i))
		rg_check_at(l, i, rg->now_ms);
}

/* The former owner drops the lock with its stop, which comes before the end of maintenance mode. */
bool rg_handback_guard(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	bool frozen = s->flags & RG_FLAG_FROZEN;

	if (!l->guard_due || !l->tree || rg->cluster.maintenance || (frozen && l->guard_tried))
		return false;
	l->guard_due = l->guard_tried = frozen;
	rg_op_begin(rg, s, RG_OP_SUBTREE, s->txn);
	rg_plan_add(&l->op.plan, l->tree, RG_STEP_RECOVER, "recover");
	l->op.recovering = true;
	return true;
}

void rg_handback_settle(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs && rg->settle_due; i++)
		if (rg->cluster.svcs[i]->local->settle)
			settle(rg, rg->cluster.svcs[i]->local);
	rg->settle_due = false;
}

void rg_stop_all_unmanaged(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs && rg->cluster.maintenance; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if ((s->gone && !s->local->resumed) || !s->local->tree || s->local->active || rg_is_foreign(rg, s))
			continue;
		s->local->active = true;
		/* The result of a stop that has just ended may never be delivered. The stop is run again. */
		if (s->state == RG_STOPPING || s->state == RG_RECOVERABLE)
			s->local->done_txn = 0;
	}
}

/* The table of states has no place for a service that is started on one node, and may be active on another. */
bool rg_handback_fears_second_copy(const struct rg *rg, const struct rg_svc *s)
{
	return rg->cluster.maintenance == RG_MAINT_TAKEOVER && s->local->init_failed && !s->gone && rg_state_active(s->state) &&
	       s->owner != rg->self;
}

bool rg_handback_holds_ready(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs && rg->cluster.maintenance; i++)
		if (rg_handback_fears_second_copy(rg, rg->cluster.svcs[i]))
			return true;
	return false;
}

/* A node that was fenced, and is in corosync's ring again without rgmanager; NULL: none. */
static const struct rg_node *up_again(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		const struct rg_node *n = &rg->cluster.nodes[i];

		if (n->known_off && !n->drained && rg_ids_has(&rg->up, n->nodeid))
			return n;
	}
	return NULL;
}

void rg_handback_text(const struct rg *rg, struct clu_buf *ret)
{
	const struct rg_cluster *c = &rg->cluster;
	const struct rg_node *n = c->maintenance == RG_MAINT_SURVEY ? up_again(rg) : NULL;

	if (n)
		clu_buf_printf(ret, "; %s is up again since its fencing: start rgmanager there", rg_node_name(rg, n->nodeid));
	for (unsigned i = 0; i < c->n_svcs && c->maintenance == RG_MAINT_TAKEOVER; i++) {
		n = rg_node_find(c, c->svcs[i]->local->unstopped_at);
		if (n && !n->ready) {
			clu_buf_printf(ret, "; %s cannot stop %s: its log says why",
				rg_node_name(rg, n->nodeid), c->svcs[i]->name);
			return;
		}
	}
}

/* A daemon that was restarted stops its former life's services when quorum is lost, as that one would have. */
static void keep_own(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];
		struct rg_local *l = s->local;

		if (s->owner == rg->self && rg_is_left_alone(s) && !l->active && !l->inited && !l->op.kind) {
			if (rg_was_left_running(rg, l))
				rg_keep_tree(l);
			l->active = l->look = true;
		}
	}
}

/* Another service may have its resources now. */
static bool stops_removed(const struct rg_cluster *c)
{
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (c->svcs[i]->gone && rg_first_stop_is_due(c->svcs[i]))
			return true;
	return false;
}

void rg_handback_act(struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;
	bool acts = rg_hands_off(c) && rg->admitted && rg->local_quorate && !rg->stops_all;

	if (acts)
		keep_own(rg);
	rg->may_look_at_all = acts && c->maintenance == RG_MAINT_SURVEY && !rg->shutdown && rg_survey_may_run(c) &&
			      !up_again(rg) && !stops_removed(c);
}
