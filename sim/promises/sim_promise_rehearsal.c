/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The promise `rehearsal`: an edit does what its rehearsal (rg_rehearsal.h) said, if nothing else happens meanwhile.
 *
 * The rehearsal gets what ccs_tool would get: one member's snapshot from before the update, and the new file. It is compared with
 * the agents that the machines have run, and with where the services are in the end. An edit is left out if the rehearsal's
 * assumptions do not hold: an agent fails, refuses or is missing, or the rehearsal itself names a doubt.
 *
 * Services that change at once may race. A result is accepted if some order of the agents gives it. Those are counted
 * apart that none of the orders gives which a user's rehearsal tries.
 */
#include <stdlib.h>
#include <string.h>

#include "clu_conf.h"
#include "rg_rehearsal.h"
#include "sim_identity.h"
#include "sim_meta.h"
#include "sim_rules.h"

#define QUIET_US 1500000u /* without a message or an agent, the cluster is at rest */
#define AFTER_FAULT_US 8000000u /* a fault may take so long to show */
#define COMMIT_US 20000000u /* an update that is not in force by then was refused */
#define MAX_RUNS 256
#define MORE_ORDERS 400u

struct agent_run {
	char service[RG_NAME_MAX], key[128];
	uint32_t nodeid;
	bool starts;
};

struct sim_rehearsal {
	struct clu_buf snapshot;
	struct clu_conf *next;
	uint64_t begun_us, wall_us;
	struct agent_run run[MAX_RUNS];
	unsigned n_runs;
};

static struct rules *rules_of(const struct sim_world *w)
{
	return w->rules;
}

void sim_rehearsal_drop(struct sim_world *w)
{
	struct sim_rehearsal *x = rules_of(w)->rehearsal;

	if (!x)
		return;
	clu_buf_free(&x->snapshot);
	clu_conf_unref(x->next);
	free(x);
	rules_of(w)->rehearsal = NULL;
}

void sim_rehearsal_disturbed(struct sim_world *w, bool lasts)
{
	rules_of(w)->busy_us = w->now_us + (lasts ? AFTER_FAULT_US : 0);
	sim_rehearsal_drop(w);
}

static void note_work(struct sim_world *w)
{
	if (rules_of(w)->busy_us < w->now_us)
		rules_of(w)->busy_us = w->now_us;
}

/* ---- rest ---- */

static bool member_rests(const struct sim_world *w, const struct sim_node *n)
{
	const struct rg *rg = n->d[SIM_RGM].core;

	if (n->hung || n->d[SIM_RGM].hung || n->leaving || n->slow_until > w->now_us || n->refused_until > w->now_us ||
		!sim_ring_stands(n) ||
		!rg->admitted || rg->shutdown || !rg->cluster.quorate || !rg->cluster.go || rg_any_lost(&rg->cluster))
		return false;
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].present && (!rg->cluster.nodes[i].ready || rg->cluster.nodes[i].wavering))
			return false;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		/* A check that hangs holds a change back. An entry stays unchecked after a check for the guest has failed. */
		if ((s->local->op.kind && (s->local->op.kind != RG_OP_CHECK || s->local->change)) || s->local->rebuild ||
			s->local->failed_txn == s->txn || s->paused || s->n_lacks || rg_guest_unchecked_on(s) ||
			s->n_obstacles)
			return false;
	}
	return true;
}

/* The core of some member if all of them rest, and have one version; else NULL. */
static const struct rg *at_rest(const struct sim_world *w)
{
	const struct rg *any = NULL;

	if (w->now_us < rules_of(w)->busy_us + QUIET_US)
		return NULL;
	for (const struct sim_node *n = &w->node[1]; n <= &w->node[w->n_nodes]; n++) {
		const struct rg *rg = n->d[SIM_RGM].core;

		if (!n->power || !n->d[SIM_RGM].up)
			continue;
		if (!member_rests(w, n) || (any && any->cluster.version != rg->cluster.version))
			return NULL;
		any = rg;
	}
	return any;
}

void sim_rehearsal_begin(struct sim_world *w, unsigned node, const struct clu_buf *document)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].up && at_rest(w) ? w->node[node].d[SIM_RGM].core : NULL;
	struct clu_buf errs = CLU_BUF_INIT;
	struct sim_rehearsal *x;

	sim_rehearsal_drop(w);
	note_work(w);
	if (!rg)
		return;
	x = rules_of(w)->rehearsal = calloc(1, sizeof(*x));
	if (!x || rg_ops.snapshot(rg, &x->snapshot) < 0 ||
		clu_conf_parse(document->data, document->len, "cluster.conf", &x->next, &errs) < 0)
		abort();
	x->begun_us = w->now_us;
	x->wall_us = rg->wall_us;
	if (clu_conf_version(x->next) != rg->cluster.version + 1)
		sim_rehearsal_drop(w);
}

/* ---- what happens ---- */

/* An earlier edit with the same version number has won. */
static bool is_other_document(const struct sim_rehearsal *x, const Hawser__RgMessage *m)
{
	size_t len = 0;
	const void *bytes = x && m->kind == RG_M_CONF ? clu_conf_bytes(x->next, &len) : NULL;

	return bytes && (len != m->document.len || memcmp(bytes, m->document.data, len) != 0);
}

void sim_rehearsal_heard(struct sim_world *w, const struct clu_event *ev)
{
	Hawser__RgMessage *m;

	if (ev->type == CLU_EV_VIEW || ev->type == CLU_EV_QUORUM || ev->type == CLU_EV_STATE || ev->type == CLU_EV_SHUTDOWN)
		sim_rehearsal_disturbed(w, false);
	/* A check may have hung since before the edit. The restart of an independent subtree then shows in no message. */
	if (ev->type == CLU_EV_CHILD && ev->u.child.timed_out)
		sim_rehearsal_disturbed(w, false);
	if (ev->type != CLU_EV_MESSAGE || !w->identities)
		return;
	m = hawser__rg_message__unpack(NULL, ev->u.message.len, ev->u.message.data);
	if (!m)
		return;
	if (m->kind == RG_M_OP || m->kind == RG_M_PROBE || m->kind == RG_M_LACKS || m->kind == RG_M_FENCED ||
		m->kind == RG_M_RETRY || is_other_document(rules_of(w)->rehearsal, m) ||
		(m->kind == RG_M_RESULT && (m->code == RG_O_REFUSED || m->code == RG_O_CHECK_FAILED)) ||
		(m->kind == RG_M_ANSWERS && m->obstacles.len) ||
		(m->kind == RG_M_INITED && m->v1_flag) ||
		(m->kind == RG_M_LOOKED && !(m->number & RG_LOOK_AT_ALL) && m->code != RG_SAW_NOTHING))
		sim_rehearsal_disturbed(w, false);
	else if (m->kind != RG_M_ALIVE && !m->position)
		note_work(w);
	hawser__rg_message__free_unpacked(m, NULL);
}

/* The first stop of a new service counts only if it ends something. */
void sim_rehearsal_agent(struct sim_world *w, unsigned node, const char *resource, uint64_t child, bool starts)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	struct sim_rehearsal *x = rules_of(w)->rehearsal;
	const char *service = x ? sim_run_service(rg, child) : NULL;
	const struct rg_op *op = service ? &rg_svc_find(&rg->cluster, service)->local->op : NULL;
	struct agent_run *r;

	note_work(w);
	if (!op || (!starts && op->first_stop && !sim_resource_active(w, node, resource)))
		return;
	if (x->n_runs == MAX_RUNS) {
		sim_fail(w, "rehearsal: an edit has made more than %d starts and stops", MAX_RUNS);
		return;
	}
	r = &x->run[x->n_runs++];
	*r = (struct agent_run){ .nodeid = w->node[node].nodeid, .starts = starts };
	snprintf(r->service, sizeof(r->service), "%s", service);
	snprintf(r->key, sizeof(r->key), "%s", op->plan.steps[op->at].inst->key);
}

/* ---- the comparison ---- */

static bool agents_fit(const struct sim_rehearsal *x, const struct rg_effect *e, struct clu_buf *why)
{
	struct clu_buf stops = CLU_BUF_INIT, starts = CLU_BUF_INIT;
	bool whole = rg_effect_touches(e) && e->kind != RG_EFFECT_CHANGES && e->kind != RG_EFFECT_MIGRATES;
	bool stopped_there = false, started_there = false, fits;

	for (const struct agent_run *r = x->run; r < x->run + x->n_runs; r++) {
		struct clu_buf *list = r->starts ? &starts : &stops;

		if (strcmp(r->service, e->name) != 0)
			continue;
		clu_buf_printf(list, "%s%s", list->len ? ", " : "", r->key);
		stopped_there = stopped_there || (!r->starts && r->nodeid == e->from);
		started_there = started_there || (r->starts && r->nodeid == e->to);
	}
	if (whole)
		fits = (stopped_there || !e->from) && (started_there || !e->to);
	else
		fits = !strcmp(clu_buf_text(&stops), clu_buf_text(&e->stops)) &&
		       !strcmp(clu_buf_text(&starts), clu_buf_text(&e->starts));
	if (!fits)
		clu_buf_printf(why, "%s has stopped [%s] and started [%s]; its rehearsal has effect %d, stops [%s] and starts [%s]", e->name,
			clu_buf_text(&stops), clu_buf_text(&starts), e->kind, clu_buf_text(&e->stops), clu_buf_text(&e->starts));
	clu_buf_free(&stops);
	clu_buf_free(&starts);
	return fits;
}

static bool all_fit(const struct sim_rehearsal *x, const struct rg_cluster *c, const struct rg_rehearsal *said,
	struct clu_buf *why)
{
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (!c->svcs[i]->gone && !rg_rehearsal_find(said, c->svcs[i]->name)) {
			clu_buf_printf(why, "%s is not in its rehearsal", c->svcs[i]->name);
			return false;
		}
	for (unsigned i = 0; i < said->n; i++) {
		const struct rg_effect *e = said->list[i];
		const struct rg_svc *s = rg_svc_find(c, e->name);
		uint32_t node = s && s->state == RG_STARTED ? s->owner : 0;

		if (node != e->to) {
			clu_buf_printf(why, "%s runs on node %u, and in its rehearsal on node %u", e->name, node, e->to);
			return false;
		}
		if (!agents_fit(x, e, why))
			return false;
	}
	return true;
}

static void judge(struct sim_world *w, const struct sim_rehearsal *x, const struct rg *rg)
{
	static const uint32_t has_all_agents = 2;
	const struct rg_registry registry = { sim_meta_lookup, (void *)&has_all_agents };
	const struct rg_rehearsal_in in = { { x->snapshot.data, x->snapshot.len, NULL, registry, x->wall_us }, x->next, false };
	struct clu_buf first = CLU_BUF_INIT, later = CLU_BUF_INIT;
	bool fits = false, in_doubt = false;
	unsigned order;

	for (order = 0; order < MORE_ORDERS && !fits && !in_doubt && !w->failure[0]; order++) {
		struct rg_rehearsal said;
		int r = rg_rehearse_order(&in, order, &said);

		if (r < 0)
			sim_fail(w, "rehearsal: it has failed: %s", strerror(-r));
		in_doubt = *said.outdated || *said.failed;
		fits = all_fit(x, &rg->cluster, &said, order ? &later : &first);
		rg_rehearsal_free(&said);
	}
	if (!fits && !in_doubt)
		sim_fail(w, "rehearsal: after version %llu, %s", (unsigned long long)rg->cluster.version, clu_buf_text(&first));
	if (fits && !in_doubt) {
		sim_trace(w, "the edit has done what its rehearsal said, in order %u", order - 1);
		w->stats.rehearsed++;
		w->stats.rehearsed_with_effect += x->n_runs != 0;
		w->stats.rehearsed_races += order > 1;
		w->stats.rehearsed_unforeseen += order > RG_REHEARSAL_ORDERS;
	}
	clu_buf_free(&first);
	clu_buf_free(&later);
}

void sim_promise_rehearsal(struct sim_world *w)
{
	const struct sim_rehearsal *x = rules_of(w)->rehearsal;
	const struct rg *rg = x ? at_rest(w) : NULL;

	if (rg && rg->cluster.version == clu_conf_version(x->next))
		judge(w, x, rg);
	else if (!x || !rg || w->now_us < x->begun_us + COMMIT_US)
		return;
	sim_rehearsal_drop(w);
}
