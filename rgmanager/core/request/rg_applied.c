/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Is a version of cluster.conf in force for every service? Only its owner knows whether a running service has taken its new
 * definition. So a client's request sends a question to all members, and is answered with what they have replied so far. The
 * client repeats it until all is done. None of this is replicated state.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "rg_request_priv.h"

#define MAX_LINES 10u /* of one member */
#define MAX_TEXT 8192

/* The code of RG_M_APPLIED. A higher one is further from the end. */
enum progress {
	DONE,
	APPLYING, /* agents stop or start */
	CHECKING, /* it is not known yet whether the resources accept their definitions */
	QUESTION,
};

struct rg_applied {
	uint32_t nodeid;
	uint64_t version;
	enum progress progress;
	char text[MAX_TEXT]; /* a line for each service that keeps a former definition */
};

struct report {
	enum progress progress;
	struct clu_buf text;
	unsigned lines;
};

static void raise_to(struct report *r, enum progress progress)
{
	r->progress = progress > r->progress ? progress : r->progress;
}

static bool has_room(struct report *r)
{
	if (r->lines == MAX_LINES)
		clu_buf_str(&r->text, "more such services are not named here\n");
	return r->lines++ < MAX_LINES;
}

/* ---- each member ---- */

static void report_kept(struct rg *rg, const struct rg_svc *s, struct report *r)
{
	const struct rg_svc *frozen = rg_frozen_user(&rg->cluster, s);
	const struct rg_entry *claim = rg_claim_against(&rg->cluster, s, rg->self);

	if (!frozen && claim && !rg_lasting_claim(&rg->cluster, claim)) {
		raise_to(r, APPLYING);
		return;
	}
	/* A check that runs holds the change back. */
	if (!frozen && !claim && (s->local->op.kind || rg_change_awaits_answers(rg, s)) && s->local->change) {
		raise_to(r, CHECKING);
		return;
	}
	if (!has_room(r))
		return;
	clu_buf_printf(&r->text, "%s runs on %s by its former definition: ", s->name, rg_node_name(rg, rg->self));
	if (rg->cluster.maintenance) {
		clu_buf_str(&r->text, "maintenance mode is on");
	} else if (frozen) {
		clu_buf_printf(&r->text, "%s is frozen", frozen->name);
	} else if (claim) {
		clu_buf_str(&r->text, "it waits for ");
		rg_entry_text(&rg->cluster, claim, &r->text);
	} else if (rg_start_blocker(rg, s)) {
		clu_buf_str(&r->text, rg_start_blocker(rg, s)->why);
	} else if (s->local->refusal.len || *s->local->lack) {
		clu_buf_str(&r->text, s->local->refusal.len ? s->local->refusal.data : s->local->lack);
	} else {
		clu_buf_str(&r->text, "it waits for a lost node to be fenced");
	}
	clu_buf_str(&r->text, "\n");
}

static void report_service(struct rg *rg, const struct rg_svc *s, struct report *r)
{
	const struct rg_local *l = s->local;

	if (s->state != RG_STARTED || s->owner != rg->self)
		return;
	if (l->op.kind == RG_OP_DELTA)
		raise_to(r, APPLYING);
	else if (l->op.kind == RG_OP_VALIDATE || l->rebuild)
		raise_to(r, CHECKING);
	else if (s->gone || *l->lack || (l->tree && l->next && (l->refusal.len || l->next_differs)))
		report_kept(rg, s, r);
}

static bool maintenance_ends(const struct rg *rg)
{
	return rg->cluster.maintenance && !rg_maintenance_asked(&rg->cluster);
}

static void send_report(struct rg *rg, uint32_t asker)
{
	Hawser__RgMessage m = rg_message(RG_M_APPLIED, NULL);
	struct report r = { .progress = DONE };

	if (maintenance_ends(rg))
		raise_to(&r, CHECKING);
	for (unsigned i = 0; i < rg->cluster.n_svcs && !maintenance_ends(rg); i++)
		report_service(rg, rg->cluster.svcs[i], &r);
	m.code = r.progress;
	m.nodeid = asker;
	m.version = rg->cluster.version;
	m.why = (char *)clu_buf_text(&r.text);
	rg_send(rg, &m);
	clu_buf_free(&r.text);
}

/* ---- the member that was asked by a client ---- */

void rg_on_applied(struct rg *rg, uint32_t from, const Hawser__RgMessage *m)
{
	const struct rg_node *n = rg_node_find(&rg->cluster, from);
	struct rg_applied *a = n && rg->applied ? &rg->applied[n - rg->cluster.nodes] : NULL;

	if (m->code == QUESTION) {
		send_report(rg, from);
	} else if (a && m->nodeid == rg->self && m->code < QUESTION) {
		*a = (struct rg_applied){ .nodeid = from, .version = m->version, .progress = m->code };
		snprintf(a->text, sizeof(a->text), "%s", m->why);
	}
}

static void add_member(const struct rg *rg, const struct rg_node *n, uint64_t version, bool under_way, struct report *r)
{
	const struct rg_applied *a = &rg->applied[n - rg->cluster.nodes];

	if (a->nodeid != n->nodeid || a->version < version) {
		raise_to(r, CHECKING);
		clu_buf_printf(&r->text, "rgmanager on %s has not confirmed version %" PRIu64 "\n", rg_node_name(rg, n->nodeid), version);
		return;
	}
	raise_to(r, a->progress);
	clu_buf_str(&r->text, a->text);
	if (under_way && a->progress != DONE && !maintenance_ends(rg))
		clu_buf_printf(&r->text, "%s still changes resources of its services\n", rg_node_name(rg, n->nodeid));
}

/* A drain, or restricted domains, say that a cluster member is meant to be without services. A stopped daemon alone does not. */
static void add_absent(const struct rg *rg, uint32_t nodeid, struct report *r)
{
	const struct rg_cluster *c = &rg->cluster;
	const char *name = rg_node_name(rg, nodeid);
	bool owns = false, may_run = false;

	if (rg_is_member(c, nodeid))
		return;
	for (struct rg_svc *const *s = c->svcs; s < c->svcs + c->n_svcs; s++) {
		owns |= (*s)->owner == nodeid && rg_state_active((*s)->state);
		may_run |= (*s)->policy && !rg_is_drained(c, nodeid) && !rg_domain_forbids(c->rm, (*s)->policy, nodeid);
	}
	if (!owns && !may_run)
		return;
	clu_buf_printf(&r->text, "%s runs no rgmanager, so no service follows this version there: start it", name);
	if (!owns)
		clu_buf_printf(&r->text, ", or drain the node with \"clusvcadm --drain %s\"", name);
	clu_buf_str(&r->text, "\n");
}

static bool has_moved_since_update(const struct rg *rg, const struct rg_svc *s)
{
	return s->local->n_moves && s->local->moves[s->local->n_moves - 1].when_ms >= (int64_t)rg->conf_ms;
}

static void add_service(const struct rg *rg, const struct rg_svc *s, bool under_way, struct report *r)
{
	bool moves = (rg_state_active(s->state) && s->state != RG_STARTED) || s->state == RG_RECOVERING || s->moving ||
		     (s->init_wait.n && !rg_hands_off(&rg->cluster) && !rg_start_blocker(rg, s)) ||
		     rg_guest_unchecked_on(s) || s->round;
	bool is_down = s->state == RG_FAILED || rg_failed_everywhere(s) || (s->state == RG_DISABLED && s->n_start_failures);
	const struct rg_obstacle *blocker = s->state == RG_STARTED || s->state == RG_DISABLED ? NULL : rg_start_blocker(rg, s);

	if (blocker) {
		if ((blocker->kind != RG_COVERS_FILES || !s->last_owner || has_moved_since_update(rg, s)) && has_room(r))
			clu_buf_printf(&r->text, "%s cannot start: %s reports that %s\n", s->name,
				rg_node_name(rg, blocker->nodeid), blocker->why);
		return;
	}
	if (moves)
		raise_to(r, APPLYING);
	if (!moves && s->state == RG_STOPPED && s->armed && s->policy && rg_lacked_everywhere(&rg->cluster, s) && has_room(r))
		clu_buf_printf(&r->text, "%s cannot start: %s %s\n", s->name, rg_node_name(rg, s->lacks[0].nodeid),
			s->lacks[0].why);
	if (!(moves ? under_way : is_down && has_moved_since_update(rg, s)) || !has_room(r))
		return;
	clu_buf_printf(&r->text, "%s is %s%s: %s", s->name, moves ? "still " : "", rg_state_name(s->state), s->why);
	for (unsigned i = 0; i < s->n_start_failures; i++)
		if (!moves || rg_ids_has(&s->tried, s->start_failures[i].nodeid))
			clu_buf_printf(&r->text, "; on %s, %s", rg_node_name(rg, s->start_failures[i].nodeid),
				s->start_failures[i].why);
	clu_buf_str(&r->text, "\n");
}

void rg_applied_request(struct rg *rg, uint64_t client, uint64_t version, bool under_way)
{
	static const char *const names[] = { [DONE] = "done", [APPLYING] = "applying", [CHECKING] = "checking" };
	Hawser__RgMessage question = rg_message(RG_M_APPLIED, NULL);
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	struct report r = { .progress = DONE };

	question.code = QUESTION;
	if (!rg->applied)
		rg->applied = calloc(RG_MAX_NODES, sizeof(*rg->applied));
	if (!rg->applied || !rg->admitted) {
		clu_out_reply(rg->out, client, !rg->applied ? -ENOMEM : -ENOTCONN, NULL, 0);
		return;
	}
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].present)
			add_member(rg, &rg->cluster.nodes[i], version, under_way, &r);
	for (unsigned i = 0; i < rg->up.n; i++)
		add_absent(rg, rg->up.id[i], &r);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		add_service(rg, rg->cluster.svcs[i], under_way, &r);
	if (under_way && maintenance_ends(rg)) {
		clu_buf_str(&r.text, "maintenance mode: ");
		rg_maintenance_text(&rg->cluster, &rg->up, &r.text);
		clu_buf_str(&r.text, "\n");
	}
	a.done = r.progress == DONE;
	a.state = (char *)names[r.progress];
	a.why = (char *)clu_buf_text(&r.text);
	if (!a.done)
		rg_send(rg, &question);
	clu_out_reply_pb(rg->out, client, 0, &a.base);
	clu_buf_free(&r.text);
}
