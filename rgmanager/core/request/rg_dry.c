/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusvcadm --dry-run: what a command would do. It is applied to a copy of the state that all members share, by the same
 * code that carries it out, and every program that it would run is taken to end well, unless another service's mount is in
 * its way. The record of the copy is the answer.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "rg_request_priv.h"

#define MAX_ROUNDS 64u /* a service that goes round for ever does so in the answer, too */

static void *duplicate(struct rg *c, const void *data, size_t len)
{
	void *copy = len ? malloc(len) : NULL;

	if (len && !copy)
		c->error = -ENOMEM;
	return copy ? memcpy(copy, data, len) : NULL;
}

static void copy_service(struct rg *c, const struct rg_svc *s)
{
	struct rg_svc *n = rg_svc_add(c, s->name);
	struct rg_local *local;

	if (!n)
		return;
	local = n->local;
	*n = *s;
	n->local = local;
	n->sync = duplicate(c, s->sync, s->sync ? sizeof(*s->sync) : 0);
	n->obstacles = duplicate(c, s->obstacles, s->n_obstacles * sizeof(*s->obstacles));
	n->lacks = duplicate(c, s->lacks, s->n_lacks * sizeof(*s->lacks));
	n->start_failures = duplicate(c, s->start_failures, s->n_start_failures * sizeof(*s->start_failures));
}

struct rg *rg_dry_free(struct rg *c)
{
	/* All else is the original's, or stays empty. */
	rg_svcs_free(c);
	clu_out_free(c->out);
	free(c);
	return NULL;
}

static struct rg *copy_new(const struct rg *rg)
{
	struct rg *c = malloc(sizeof(*c));

	if (!c)
		return NULL;
	*c = *rg;
	c->cluster.svcs = NULL;
	c->cluster.n_svcs = c->cluster.room_svcs = 0;
	c->cluster.by_name = NULL;
	c->cluster.claims.list = duplicate(c, c->cluster.claims.list, c->cluster.claims.n * sizeof(struct rg_entry));
	c->cluster.claims.n = c->cluster.claims.list ? c->cluster.claims.n : 0;
	c->conf = NULL;
	c->fence = NULL;
	memset(c->files, 0, sizeof(c->files));
	memset(&c->decisions, 0, sizeof(c->decisions));
	memset(&c->record, 0, sizeof(c->record));
	c->dry_run = true;
	memset(&c->events, 0, sizeof(c->events));
	c->opt.event_program = NULL;
	c->n_tickets = 0;
	c->out = clu_out_new();
	for (unsigned i = 0; i < rg->cluster.n_svcs && c->out && !c->error; i++)
		copy_service(c, rg->cluster.svcs[i]);
	return c->out && !c->error ? c : rg_dry_free(c);
}

static bool can_migrate(const struct rg *rg, const char *svc)
{
	const struct rg_svc *s = rg_svc_find(&rg->cluster, svc);
	const struct rg_inst *t = s ? s->local->tree : NULL;

	return t && !t->child && rg_inst_action(t, "migrate") >= 0;
}

/* What its owner would say of the service next; RG_NOUTCOMES: nothing. */
static enum rg_outcome outcome(const struct rg *rg, const struct rg_svc *s)
{
	if (s->state == RG_STOPPING || s->state == RG_RECOVERABLE)
		return RG_O_STOPPED;
	if (s->state == RG_STARTING)
		return RG_O_STARTED;
	if (s->state == RG_STARTED && s->req_verb == RG_V_MIGRATE)
		return can_migrate(rg, s->name) ? RG_O_MIGRATED : RG_O_RUN_REFUSED;
	return s->state == RG_STARTED && s->req_verb == RG_V_CONVALESCE ? RG_O_WHOLE : RG_NOUTCOMES;
}

bool rg_dry_all_end_well(const struct rg *rg, struct rg *c)
{
	bool any = false;

	for (unsigned i = 0; i < c->cluster.n_svcs; i++) {
		struct rg_svc *s = c->cluster.svcs[i];
		struct clu_buf fault = CLU_BUF_INIT;
		const struct rg_obstacle *own = rg_obstacle_at(s, s->owner, RG_ACTIVE_THERE);
		Hawser__RgMessage m = rg_message(RG_M_RESULT, s);

		m.code = outcome(rg, s);
		if (m.code == RG_NOUTCOMES || !rg_is_member(&c->cluster, s->owner))
			continue;
		m.txn = s->txn;
		if (m.code == RG_O_STARTED && rg_mounts_would_fail(rg, &c->cluster, s, &fault)) {
			m.code = RG_O_START_FAILED;
			m.why = (char *)clu_buf_text(&fault);
		}
		if (m.code == RG_O_RUN_REFUSED)
			m.why = (char *)"only services of one resource with a migrate action can migrate";
		if (m.code == RG_O_STOPPED && own && !own->outlasts_stop)
			rg_obstacles_drop(s, s->owner, RG_ACTIVE_THERE);
		for (unsigned k = 0; m.code == RG_O_STOPPED && !rg_is_wanted(s) && k < c->cluster.n_svcs; k++) {
			const struct rg_obstacle *covers = rg_obstacle_at(c->cluster.svcs[k], s->owner, RG_COVERS_FILES);

			if (covers && !strcmp(covers->services, s->name))
				rg_obstacles_drop(c->cluster.svcs[k], s->owner, RG_COVERS_FILES);
		}
		if (m.code == RG_O_STOPPED)
			rg_claims_release(&c->cluster.claims, s->name, s->owner);
		rg_apply(c, s->owner, &m);
		clu_buf_free(&fault);
		any = true;
	}
	return any;
}

/* A copy that the command starts gets in sync, and its primary may then fail back to it. */
static bool copies_catch_up(const struct rg *rg, struct rg *c)
{
	bool any = false;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *was = rg->cluster.svcs[i], *s = rg_svc_find(&c->cluster, was->name);

		if (s && s->state == RG_STARTED && s->txn != was->txn)
			any |= rg_assume_caught_up(c, s);
	}
	return any;
}

/* What was on its way before goes on without the command. */
static void forget_others(const struct rg *rg, struct rg *c, const char *svc)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *was = rg->cluster.svcs[i];
		bool moves = rg_state_active(was->state) && was->state != RG_STARTED && strcmp(was->name, svc) != 0;
		struct rg_svc *s = moves ? rg_svc_find(&c->cluster, was->name) : NULL;

		/* One that was starting, and ends elsewhere, is moved by the command. */
		if (s && (was->state != RG_STARTING || s->owner == was->owner))
			s->local->n_moves = 0;
	}
}

/* Names the first service that the command leaves on a drained node, because it would fail elsewhere or is pinned. */
static bool stays_on_drained(const struct rg *rg, const struct rg *c, struct clu_buf *ret)
{
	for (unsigned i = 0; i < c->cluster.n_svcs; i++) {
		const struct rg_svc *s = c->cluster.svcs[i];
		bool drains = rg_is_drained(&c->cluster, s->owner) && !rg_is_drained(&rg->cluster, s->owner);
		uint32_t node = drains ? rg_only_failing_node(&c->cluster, s) : 0;

		if (node && rg_move_obstacle(&c->cluster, s, node)->kind == RG_TIED) {
			clu_buf_printf(ret, "%s would stay on %s: %s", s->name, rg_node_name(rg, s->owner),
				rg_move_obstacle(&c->cluster, s, node)->why);
		} else if (node) {
			clu_buf_printf(ret, "%s would fail to start on %s: %s; so it stays on %s", s->name, rg_node_name(rg, node),
				rg_move_obstacle(&c->cluster, s, node)->why, rg_node_name(rg, s->owner));
		} else if (drains && rg_is_pinned(&c->cluster, s)) {
			clu_buf_printf(ret, "%s would stay on %s: ", s->name, rg_node_name(rg, s->owner));
			(void)rg_drain_holds(&c->cluster, s, ret);
		}
		if (ret->len)
			return !ret->error;
	}
	return false;
}

static void reply(struct rg *rg, struct rg *c, uint64_t client, const char *svc)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	const struct rg_ticket *t = &c->tickets[0];
	const struct rg_svc *s = rg_svc_find(&c->cluster, svc);
	struct clu_buf wait = CLU_BUF_INIT;
	struct clu_remedy remedy = { 0 };

	a.code = t->code;
	a.owner = t->owner;
	a.owner_name = (char *)rg_node_name(rg, t->owner);
	a.why = (char *)t->why;
	if (!t->done) {
		a.code = RG_EAGAIN;
		a.why = (char *)"it would not come to an end at present";
		if (s && rg_svc_waits(c, s, &wait, &remedy) && !wait.error)
			a.why = wait.data;
	} else if (stays_on_drained(rg, c, &wait)) {
		a.why = wait.data;
	}
	rg_history_reply(rg, c, NULL, client, &a);
	clu_buf_free(&wait);
	clu_buf_free(&remedy.text);
}

void rg_dry_run(struct rg *rg, uint64_t client, Hawser__RgMessage *m)
{
	struct rg *c = copy_new(rg);

	if (!c) {
		rg->error = -ENOMEM;
		return;
	}
	c->tickets[0] = (struct rg_ticket){ .ticket = 1 };
	c->n_tickets = 1;
	m->number = 1;
	rg_apply(c, c->self, m);
	rg_evaluate(c);
	for (unsigned i = 0; i < MAX_ROUNDS && (rg_dry_all_end_well(rg, c) || copies_catch_up(rg, c)); i++)
		rg_evaluate(c);
	forget_others(rg, c, m->svc);
	reply(rg, c, client, m->svc);
	rg->error = c->error ? c->error : rg->error;
	rg_dry_free(c);
}

/* ---- the loss of a node ---- */

struct rg *rg_dry_lose(const struct rg *rg, uint32_t nodeid)
{
	const struct clu_member_left left = { nodeid, CLU_LEFT_NODE };
	Hawser__RgMessage quorum = rg_message(RG_M_QUORUM, NULL), fenced = rg_message(RG_M_FENCED, NULL);
	struct rg *c = copy_new(rg);

	if (!c)
		return NULL;
	rg_on_view(c, &(struct clu_view){ .left = &left, .n_left = 1 });
	rg_evaluate(c);
	quorum.number = c->cluster.view_no;
	quorum.quorate = true;
	fenced.nodeid = nodeid;
	fenced.number = rg_node_find(&c->cluster, nodeid)->fence_seq + 1;
	fenced.how = (char *)"agent";
	for (unsigned i = 0; i < c->cluster.n_nodes; i++)
		if (rg_apply(c, c->cluster.nodes[i].nodeid, &quorum))
			(void)rg_apply(c, c->cluster.nodes[i].nodeid, &fenced);
	rg_evaluate(c);
	return c;
}

/* ---- maintenance mode ---- */

/* Each member that the phase waits for answers: it runs what it owns, and nothing else. */
static bool members_answer(struct rg *c, char **names)
{
	bool survey = c->cluster.maintenance == RG_MAINT_SURVEY;
	struct clu_buf held = CLU_BUF_INIT;
	bool may = survey ? rg_survey_may_run(&c->cluster) : c->cluster.maintenance == RG_MAINT_TAKEOVER;

	rg_handback_text(c, &held);
	may = may && !held.len;
	clu_buf_free(&held);
	for (struct rg_node *n = c->cluster.nodes; may && n < c->cluster.nodes + c->cluster.n_nodes; n++) {
		Hawser__RgMessage m = rg_message(RG_M_READY, NULL);

		m.version = c->cluster.version;
		m.number = c->cluster.survey;
		m.inherits = names;
		for (unsigned i = 0; i < c->cluster.n_svcs && n->present; i++) {
			struct rg_svc *s = c->cluster.svcs[i];
			bool runs = s->state == RG_STARTED && s->owner == n->nodeid;

			if (survey && rg_ledger_has(s, n->nodeid, 1u << RG_UNCHECKED))
				rg_ledger_sight(s, n->nodeid, runs ? RG_SEEN : RG_NO_ENTRY);
			if (runs)
				names[m.n_inherits++] = s->name;
		}
		n->surveyed = survey && n->present;
		if (!survey && n->present && !n->ready)
			(void)rg_apply(c, n->nodeid, &m);
	}
	return may;
}

static void reply_maintenance(struct rg *rg, const struct rg *c, uint64_t client, bool on)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	enum rg_maintenance wanted = on ? RG_MAINT_ON : RG_MAINT_OFF;
	struct clu_buf why = CLU_BUF_INIT;

	if (rg->cluster.maintenance == wanted) {
		clu_buf_printf(&why, "Maintenance mode is %s already", rg_maintenance_name(wanted));
	} else if (c->cluster.maintenance == wanted) {
		clu_buf_str(&why, on ? "Maintenance mode would begin" : "Maintenance mode would end");
	} else {
		a.code = RG_EAGAIN;
		clu_buf_str(&why, "clustat would show: Maintenance: ");
		rg_maintenance_text(&c->cluster, &c->up, &why);
		rg_handback_text(c, &why);
	}
	a.why = (char *)clu_buf_text(&why);
	rg_history_reply(rg, c, NULL, client, &a);
	clu_buf_free(&why);
}

void rg_dry_maintenance(struct rg *rg, uint64_t client, bool on)
{
	struct rg_rm rm = *rg->cluster.rm;
	char **names = calloc(rg->cluster.n_svcs + 1, sizeof(*names));
	struct rg *c = names ? copy_new(rg) : NULL;

	if (!c) {
		rg->error = -ENOMEM;
		free(names);
		return;
	}
	rm.maintenance = on;
	c->cluster.rm = &rm;
	rg_evaluate(c);
	for (unsigned i = 0; i < MAX_ROUNDS && (rg_dry_all_end_well(rg, c) || members_answer(c, names)); i++)
		rg_evaluate(c);
	forget_others(rg, c, "");
	reply_maintenance(rg, c, client, on);
	rg->error = c->error ? c->error : rg->error;
	rg_dry_free(c);
	free(names);
}
