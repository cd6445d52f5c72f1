/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Admin requests. A request that changes something is answered at once with a
 * ticket and sent to all; the tool then asks for the ticket again and again, each
 * time answered when the operation has ended, or within a second.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "rg_preflight.h"
#include "rg_request_priv.h"

#define MAX_USER 32
#define HOLD_MS 3000u /* a check that hangs on one member does not hold a move up for longer */

/* A full table drops the oldest one that is done. */
static struct rg_ticket *ticket_new(struct rg *rg)
{
	unsigned at = rg->n_tickets;

	for (unsigned i = 0; at == RG_MAX_TICKETS && i < RG_MAX_TICKETS; i++)
		if (rg->tickets[i].done && !rg->tickets[i].client) {
			memmove(&rg->tickets[i], &rg->tickets[i + 1], (RG_MAX_TICKETS - 1 - i) * sizeof(rg->tickets[0]));
			at = RG_MAX_TICKETS - 1;
		}
	if (at == RG_MAX_TICKETS)
		return NULL;
	rg->n_tickets = at + 1;
	/* The node's name is in the number, so that an old tool never meets another one's ticket after a restart. */
	rg->tickets[at] = (struct rg_ticket){ .ticket = ((rg->seed & 0xffffff) << 24) + rg->next_ticket++,
		.deadline_ms = rg->now_ms + RG_OP_BOUND_MS };
	return &rg->tickets[at];
}

/* A client that has to go on waiting is told which agent takes so long. */
static void answer_ticket(struct rg *rg, struct rg_ticket *t)
{
	const struct rg_svc *s = rg_svc_find(&rg->cluster, t->svc);
	struct clu_buf slow = CLU_BUF_INIT;

	rg_ticket_answer(rg, t, !t->done && s && rg_slow_text(rg, s, &slow) && !slow.error ? slow.data : t->why);
	clu_buf_free(&slow);
}

/* The answer promises that the decision outlives a power failure, unless it says otherwise. */
static void finish_when_stored(struct rg *rg, struct rg_ticket *t)
{
	int r = t->drains ? rg_file_durable(rg, RG_FILE_LEFT) : rg_decisions_durable(rg);

	if (r == -EINPROGRESS && rg->now_ms < t->deadline_ms)
		return;
	if (r < 0 && t->code == RG_EWARNING) {
		static const char also[] = "; this node could not write " RG_DECISIONS_FILE ": repair the file system";

		memcpy(t->why + strnlen(t->why, sizeof(t->why) - sizeof(also)), also, sizeof(also));
	} else if (r < 0) {
		t->code = RG_EWARNING;
		snprintf(t->why, sizeof(t->why), "the command was carried out, but this node could not write %s: a restart of all nodes may undo it; repair the file system",
			t->drains ? RG_LEFT_FILE : RG_DECISIONS_FILE);
	}
	t->storing = false;
	rg_ticket_finish(rg, t);
}

/* A command that stops a running service, to start it again, is judged by fresh answers. The service serves meanwhile. */
static bool hold(struct rg *rg, struct rg_ticket *t, const Hawser__RgMessage *m)
{
	const struct rg_svc *s = rg_svc_find(&rg->cluster, m->svc);
	bool moves = m->code == RG_V_RELOCATE || m->code == RG_V_MIGRATE || m->code == RG_V_FAILBACK || m->code == RG_V_RESTART;

	if (!moves || !s || s->state != RG_STARTED || rg->cluster.maintenance || !rg_round_laggard(&rg->cluster, UINT64_MAX))
		return false;
	rg_preflight_ask_all(rg);
	t->held = m->code;
	t->held_until_ms = rg->now_ms + HOLD_MS;
	t->target = m->nodeid;
	t->force = m->force;
	return true;
}

static void release(struct rg *rg, struct rg_ticket *t)
{
	Hawser__RgMessage m = rg_message(RG_M_OP, NULL);

	m.code = t->held;
	m.svc = t->svc;
	m.nodeid = t->target;
	m.force = t->force;
	m.number = t->ticket;
	t->held = RG_V_NONE;
	if (!t->done)
		rg_send(rg, &m);
}

void rg_tickets_due(struct rg *rg)
{
	for (unsigned i = 0; i < rg->n_tickets; i++) {
		struct rg_ticket *t = &rg->tickets[i];

		if (t->held && (!rg_preflight_pending(rg) || rg->now_ms >= t->held_until_ms))
			release(rg, t);
		if (t->storing)
			finish_when_stored(rg, t);
		if (!t->done && rg->now_ms >= t->deadline_ms)
			rg_ticket_abort(rg, t, RG_EAGAIN, "it takes longer than ten minutes; clustat tells how it goes on");
		if (t->client && rg->now_ms >= t->wait_until_ms)
			answer_ticket(rg, t);
	}
}

uint64_t rg_tickets_deadline(const struct rg *rg)
{
	uint64_t t = CLU_NEVER;

	for (unsigned i = 0; i < rg->n_tickets; i++) {
		if (!rg->tickets[i].done && rg->tickets[i].deadline_ms < t)
			t = rg->tickets[i].deadline_ms;
		if (rg->tickets[i].held && rg->tickets[i].held_until_ms < t)
			t = rg->tickets[i].held_until_ms;
		if (rg->tickets[i].client && rg->tickets[i].wait_until_ms < t)
			t = rg->tickets[i].wait_until_ms;
	}
	return t;
}

static bool is_one_line(const char *text, size_t max)
{
	for (const char *c = text; *c; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			return false;
	return strlen(text) <= max;
}

static void send_op(struct rg *rg, const struct clu_request *r, enum rg_verb verb, const Hawser__RgRequest *q, bool dry)
{
	uint64_t client = r->client;
	char who[sizeof(((struct rg_decided *)NULL)->who)];
	Hawser__RgMessage m = rg_message(RG_M_OP, NULL);
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	struct rg_ticket *t;

	m.code = verb;
	m.svc = q->svc;
	m.nodeid = q->target ? q->target : *q->node && rg->cluster.rm ? clu_conf_node_id(rg->cluster.rm->conf, q->node)
								      : 0;
	m.by_domain = q->by_domain;
	m.force = q->force;
	/* The name is the client's claim. Only root may act for another user, so the uid of any other one is recorded too. */
	if (*q->user && is_one_line(q->user, MAX_USER) && r->uid)
		snprintf(who, sizeof(who), "%s (uid %u) on %.40s", q->user, r->uid, rg_node_name(rg, rg->self));
	else if (*q->user && is_one_line(q->user, MAX_USER))
		snprintf(who, sizeof(who), "%s on %.56s", q->user, rg_node_name(rg, rg->self));
	else
		snprintf(who, sizeof(who), "uid %u on %.56s", r->uid, rg_node_name(rg, rg->self));
	m.who = who;
	m.reason = q->reason;
	if (!is_one_line(q->reason, RG_REASON_MAX)) {
		rg_reply_code(rg, client, RG_EINVAL, "the reason is too long, or more than one line");
		return;
	}
	if (*q->node && !m.nodeid) {
		rg_reply_code(rg, client, RG_ENODE, rg->cluster.rm ? "cluster.conf has no node of this name; clustat lists them" : "this node has not got cluster.conf from the cluster yet");
		return;
	}
	if (rg->corosync_gone || !rg->admitted || !rg->local_quorate) {
		rg_reply_code(rg, client, RG_EQUORUM, "this node does not belong to a quorate cluster");
		return;
	}
	if (dry) {
		rg_dry_run(rg, client, &m);
		return;
	}
	t = ticket_new(rg);
	if (!t) {
		rg_reply_code(rg, client, RG_EAGAIN, "too many operations at once");
		return;
	}
	snprintf(t->svc, sizeof(t->svc), "%s", q->svc);
	t->decides = rg->cluster.rm && rg->cluster.rm->persistent_states &&
		     (verb == RG_V_ENABLE || verb == RG_V_ACCEPT_LOSS || verb == RG_V_DISABLE || verb == RG_V_FREEZE ||
			     verb == RG_V_UNFREEZE);
	t->drains = verb == RG_V_DRAIN || verb == RG_V_UNDRAIN;
	if (t->drains)
		rg->files[RG_FILE_LEFT].retry_ms = 0; /* the file system may have been repaired */
	m.number = t->ticket;
	if (!hold(rg, t, &m))
		rg_send(rg, &m);
	a.ticket = t->ticket;
	a.state = (char *)"asked";
	a.keeps_reasons = true;
	clu_out_reply_pb(rg->out, client, 0, &a.base);
}

static void dry_maintenance(struct rg *rg, uint64_t client, bool on)
{
	if (!rg->admitted || !rg->local_quorate || !rg->cluster.rm)
		rg_reply_code(rg, client, RG_EQUORUM, "this node does not belong to a quorate cluster");
	else
		rg_dry_maintenance(rg, client, on);
}

/* For the rehearsal of an update, which runs in the client. The state has the secrets of cluster.conf. */
static void give_snapshot(struct rg *rg, uint64_t client)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	struct clu_buf state = CLU_BUF_INIT;
	int r = rg->admitted && rg->cluster.rm ? rg_snapshot(rg, &state) : -ENODATA;

	a.snapshot = (ProtobufCBinaryData){ r ? 0 : state.len, (uint8_t *)state.data };
	a.agent_path = (char *)(rg->opt.agent_path ? rg->opt.agent_path : "");
	clu_out_reply_pb(rg->out, client, r, &a.base);
	clu_buf_free(&state);
}

static void on_wait(struct rg *rg, uint64_t client, uint64_t ticket)
{
	struct rg_ticket *t = rg_ticket_find(rg, ticket);

	if (!t || t->client) {
		clu_out_reply(rg->out, client, -ENOENT, NULL, 0);
		return;
	}
	t->client = client;
	t->wait_until_ms = rg->now_ms + RG_WAIT_MS;
	if (t->done)
		answer_ticket(rg, t);
}

void rg_on_request(struct rg *rg, const struct clu_request *r)
{
	Hawser__RgRequest *q = hawser__rg_request__unpack(NULL, r->len, r->data);
	enum rg_verb verb = RG_V_NONE;
	bool dry;

	if (!q) {
		clu_out_reply(rg->out, r->client, -EBADMSG, NULL, 0);
		return;
	}
	for (unsigned v = RG_V_ENABLE; v < RG_NVERBS; v++)
		if (!strcmp(q->op, rg_verb_name(v)))
			verb = v;
	dry = !strcmp(q->verb, "dry_run");
	if (!strcmp(q->verb, "preflight") && (r->admin || r->operate))
		rg_preflight_ask_all(rg);
	if (!strcmp(q->verb, "status"))
		rg_status(rg, r->client);
	else if (!strcmp(q->verb, "outlook") || !strcmp(q->verb, "preflight"))
		rg_outlook(rg, r->client);
	else if (!strcmp(q->verb, "loss"))
		rg_loss(rg, r->client, q->target);
	else if (!strcmp(q->verb, "why"))
		rg_why(rg, r->client, q->svc);
	else if (!strcmp(q->verb, "history"))
		rg_history(rg, r->client, q->svc);
	else if (!strcmp(q->verb, "availability") || !strcmp(q->verb, "resources"))
		rg_availability(rg, r->client, q->svc, !strcmp(q->verb, "resources"));
	else if ((!strcmp(q->verb, "snapshot") || !strcmp(q->verb, "applied")) && !r->admin)
		clu_out_reply(rg->out, r->client, -EACCES, NULL, 0);
	else if (!strcmp(q->verb, "snapshot"))
		give_snapshot(rg, r->client);
	else if (!strcmp(q->verb, "applied"))
		rg_applied_request(rg, r->client, q->version, q->under_way);
	else if (!strcmp(q->verb, "wait"))
		on_wait(rg, r->client, q->ticket);
	else if (dry && (!strcmp(q->op, "maintenance_on") || !strcmp(q->op, "maintenance_off")))
		dry_maintenance(rg, r->client, !strcmp(q->op, "maintenance_on"));
	else if ((strcmp(q->verb, "op") != 0 && !dry) || verb == RG_V_NONE)
		clu_out_reply(rg->out, r->client, -EINVAL, NULL, 0);
	else if (!r->admin && !r->operate && !dry)
		rg_reply_code(rg, r->client, RG_EPERM, "only root and the groups haclient and hawser-operator may change services");
	else
		send_op(rg, r, verb, q, dry);
	hawser__rg_request__free_unpacked(q, NULL);
}

void rg_on_client_gone(struct rg *rg, uint64_t client)
{
	for (unsigned i = 0; i < rg->n_tickets; i++)
		if (rg->tickets[i].client == client)
			rg->tickets[i].client = 0;
}
