/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Admin requests. A request that changes something is answered at once with a
 * ticket and sent to all; the tool then asks for the ticket again and again, each
 * time answered when the operation has ended, or within a second.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "rg_priv.h"

#define MAX_USER 32

static const char *const verb_names[RG_NVERBS] = {
	[RG_V_NONE] = "", [RG_V_ENABLE] = "enable", [RG_V_DISABLE] = "disable", [RG_V_STOP] = "stop",
	[RG_V_RELOCATE] = "relocate", [RG_V_RESTART] = "restart", [RG_V_MIGRATE] = "migrate", [RG_V_FREEZE] = "freeze",
	[RG_V_UNFREEZE] = "unfreeze", [RG_V_CONVALESCE] = "convalesce", [RG_V_LOCK] = "lock", [RG_V_UNLOCK] = "unlock",
	[RG_V_DRAIN] = "drain", [RG_V_UNDRAIN] = "undrain", [RG_V_FAILBACK] = "failback",
};

const char *rg_verb_name(enum rg_verb verb)
{
	return verb_names[verb];
}

static struct rg_ticket *ticket_find(struct rg *rg, uint64_t ticket)
{
	for (unsigned i = 0; i < rg->n_tickets; i++)
		if (rg->tickets[i].ticket == ticket)
			return &rg->tickets[i];
	return NULL;
}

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

static void answer(struct rg *rg, uint64_t client, int code, const char *why)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;

	a.code = code;
	a.done = true;
	a.why = (char *)why;
	clu_out_reply_pb(rg->out, client, 0, &a.base);
}

static void answer_ticket(struct rg *rg, struct rg_ticket *t)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	const struct rg_svc *s = rg_svc_find(&rg->cluster, t->svc);
	struct clu_buf slow = CLU_BUF_INIT;

	a.ticket = t->ticket;
	a.done = t->done;
	a.code = t->code;
	a.owner = t->owner;
	a.owner_name = (char *)rg_node_name(rg, t->owner);
	a.why = t->why;
	a.state = s ? (char *)rg_state_name(s->state) : (char *)"";
	if (!t->done && s && rg_slow_text(rg, s, &slow) && !slow.error)
		a.why = slow.data;
	clu_out_reply_pb(rg->out, t->client, 0, &a.base);
	clu_buf_free(&slow);
	t->client = 0;
	t->wait_until_ms = 0;
}

static void finish_ticket(struct rg *rg, struct rg_ticket *t)
{
	t->done = true;
	if (t->client)
		answer_ticket(rg, t);
}

void rg_ticket_end(struct rg *rg, uint64_t ticket, int code, uint32_t owner, const char *why)
{
	struct rg_ticket *t = ticket_find(rg, ticket);

	if (!t || t->done || t->storing)
		return;
	t->code = code;
	t->owner = owner;
	snprintf(t->why, sizeof(t->why), "%s", why);
	t->storing = code == RG_ESUCCESS && t->decides;
	if (t->storing)
		t->deadline_ms = rg->now_ms + RG_KEEP_MS;
	else
		finish_ticket(rg, t);
}

/* Success promises that the decision outlives a power failure. */
static void finish_when_stored(struct rg *rg, struct rg_ticket *t)
{
	int r = rg_decisions_durable(rg);

	if (r == -EINPROGRESS && rg->now_ms < t->deadline_ms)
		return;
	if (r < 0) {
		t->code = RG_EWARNING;
		snprintf(t->why, sizeof(t->why), "the command was carried out, but this node could not write " RG_DECISIONS_FILE
			": a restart of all nodes may undo it; repair the file system");
	}
	t->storing = false;
	finish_ticket(rg, t);
}

void rg_tickets_abort(struct rg *rg, int code, const char *why)
{
	for (unsigned i = 0; i < rg->n_tickets; i++)
		rg_ticket_end(rg, rg->tickets[i].ticket, code, 0, why);
}

void rg_tickets_due(struct rg *rg)
{
	for (unsigned i = 0; i < rg->n_tickets; i++) {
		struct rg_ticket *t = &rg->tickets[i];

		if (t->storing)
			finish_when_stored(rg, t);
		if (!t->done && rg->now_ms >= t->deadline_ms)
			rg_ticket_end(rg, t->ticket, RG_EAGAIN, 0, "it takes longer than ten minutes; clustat tells how it goes on");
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
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	struct rg_ticket *t;

	m.kind = RG_M_OP;
	m.code = verb;
	m.svc = q->svc;
	m.nodeid = q->target ? q->target : *q->node && rg->cluster.rm ? clu_conf_node_id(rg->cluster.rm->conf, q->node) : 0;
	m.by_domain = q->by_domain;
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
		answer(rg, client, RG_EINVAL, "the reason is too long, or more than one line");
		return;
	}
	if (*q->node && !m.nodeid) {
		answer(rg, client, RG_ENODE, rg->cluster.rm ? "cluster.conf has no node of this name; clustat lists them" :
			"this node has not got cluster.conf from the cluster yet");
		return;
	}
	if (rg->corosync_gone || !rg->admitted || !rg->local_quorate) {
		answer(rg, client, RG_EQUORUM, "this node does not belong to a quorate cluster");
		return;
	}
	if (dry) {
		rg_dry_run(rg, client, &m);
		return;
	}
	t = ticket_new(rg);
	if (!t) {
		answer(rg, client, RG_EAGAIN, "too many operations at once");
		return;
	}
	snprintf(t->svc, sizeof(t->svc), "%s", q->svc);
	t->decides = rg->cluster.rm && rg->cluster.rm->persistent_states && rg_has(&rg->cluster, RG_F_DECISIONS) &&
		(verb == RG_V_ENABLE || verb == RG_V_DISABLE || verb == RG_V_FREEZE || verb == RG_V_UNFREEZE);
	m.number = t->ticket;
	rg_send(rg, &m);
	a.ticket = t->ticket;
	a.state = (char *)"asked";
	a.keeps_reasons = rg_has(&rg->cluster, RG_F_DECISIONS);
	clu_out_reply_pb(rg->out, client, 0, &a.base);
}

static void on_wait(struct rg *rg, uint64_t client, uint64_t ticket)
{
	struct rg_ticket *t = ticket_find(rg, ticket);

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
		if (!strcmp(q->op, verb_names[v]))
			verb = v;
	dry = !strcmp(q->verb, "dry_run");
	if (!strcmp(q->verb, "status"))
		rg_status(rg, r->client);
	else if (!strcmp(q->verb, "why"))
		rg_why(rg, r->client, q->svc);
	else if (!strcmp(q->verb, "history"))
		rg_history(rg, r->client, q->svc);
	else if (!strcmp(q->verb, "availability") || !strcmp(q->verb, "resources"))
		rg_availability(rg, r->client, q->svc, !strcmp(q->verb, "resources"));
	else if (!strcmp(q->verb, "wait"))
		on_wait(rg, r->client, q->ticket);
	else if ((strcmp(q->verb, "op") != 0 && !dry) || verb == RG_V_NONE)
		clu_out_reply(rg->out, r->client, -EINVAL, NULL, 0);
	else if (!r->admin && !r->operate && !dry)
		answer(rg, r->client, RG_EPERM, "only root and the groups haclient and hawser-operator may change services");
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

/* ---- delivered requests ---- */

static void done(struct rg *rg, uint32_t from, const Hawser__RgMessage *m, int code, uint32_t owner, const char *why)
{
	if (from == rg->self)
		rg_ticket_end(rg, m->number, code, owner, why);
}

/* The request is remembered in the service; what ends it calls rg_svc_answer. One that was there is told. */
static void hold(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	rg_svc_answer(rg, s, RG_EAGAIN, "another request came in between");
	s->late.n = 0;		/* an operator knows where it shall be */
	s->req_verb = m->code;
	s->req_node = from;
	s->req_asked = m->nodeid;
	s->req_ticket = m->number;
}

static int start_refused(struct rg *rg, struct rg_svc *s, const char **why)
{
	if (!rg->cluster.quorate) {
		*why = "there is no quorum";
		return RG_EQUORUM;
	}
	if (rg->cluster.locked) {
		*why = "services are locked (clusvcadm -u unlocks them)";
		return RG_EAGAIN;
	}
	if (rg_switched_off(&rg->cluster)) {
		*why = "cluster.conf says <rm disabled=\"1\">, so no service runs; remove the attribute first";
		return RG_EAGAIN;
	}
	if (rg_any_lost(&rg->cluster)) {
		*why = "a lost node is not known to be fenced (clustat tells which)";
		return RG_EFENCE;
	}
	if (!rg_may_start(&rg->cluster) || s->init_wait.n) {
		*why = s->init_wait.n ? "the service is new in cluster.conf, and not every node has stopped it once yet" :
			"members are just changing";
		return RG_EAGAIN;
	}
	if (!rg_depend_met(&rg->cluster, s)) {
		*why = "the service that it depends on is not started";
		return RG_EDEPEND;
	}
	return RG_ESUCCESS;
}

/* "n1 is drained": why a node that was named does not do. */
static const char *node_fault(const struct rg *rg, const struct rg_svc *s, uint32_t nodeid, enum rg_why_not fit,
	char ret[RG_WHY_MAX])
{
	snprintf(ret, RG_WHY_MAX, "%s %s", rg_node_name(rg, nodeid), fit == RG_NO_AGENT ? rg_lack_at(s, nodeid) : rg_why_not_text(fit));
	return ret;
}

static void op_enable(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	uint32_t target = m->by_domain ? 0 : m->nodeid ? m->nodeid : from;
	struct clu_buf why_not = CLU_BUF_INIT;
	const char *why = "";
	enum rg_why_not fit = RG_FITS;
	char text[RG_WHY_MAX];
	int code = start_refused(rg, s, &why);

	if (s->state == RG_STARTED) {
		done(rg, from, m, RG_ERUN, s->owner, "");
		return;
	}
	if (s->state == RG_FAILED) {
		done(rg, from, m, RG_EABORT, 0, "its stop failed; disable it first, after looking at the node");
		return;
	}
	if (code != RG_ESUCCESS) {
		done(rg, from, m, code, 0, why);
		return;
	}
	if (s->state != RG_STOPPED && s->state != RG_DISABLED && s->state != RG_RECOVERING) {
		done(rg, from, m, s->home || s->lenient ? RG_EDEADLCK : RG_EAGAIN, s->owner, "it is just changing");
		return;
	}
	rg_route_allow_all(s);
	rg_route_set_home(s, 0);
	if (target && rg_rate(&rg->cluster, s, target, &fit) == RG_ILLEGAL && (fit != RG_DRAINED || m->nodeid)) {
		done(rg, from, m, fit == RG_NOT_MEMBER || fit == RG_LEAVING || fit == RG_DRAINED ? RG_ENODE : RG_EFAIL, 0,
			node_fault(rg, s, target, fit, text));
		return;
	}
	if ((!target || fit != RG_FITS) && !rg_choose(&rg->cluster, s, NULL, &why_not) && !rg_outranked(&rg->cluster, s)) {
		done(rg, from, m, fit == RG_NOT_EMPTY || fit == RG_TAKEN ? RG_EEXCL : RG_EDOMAIN, 0, clu_buf_text(&why_not));
		clu_buf_free(&why_not);
		return;
	}
	clu_buf_free(&why_not);
	hold(rg, s, from, m);
	rg_decide(rg, s, &s->decision.disabled, false, m);
	rg_svc_want(s, RG_W_RECOVER);
	rg_route_aim(s, target);
	if (s->state == RG_DISABLED)
		rg_svc_apply(rg, s, RG_E_ENABLE, 0, "enabled by an operator");
	rg_svc_arm(s, true);
}

static void op_stop(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	bool disable = m->code == RG_V_DISABLE;
	enum rg_want want = disable ? RG_W_DISABLED : RG_W_STOPPED;
	const char *why = disable ? "disabled by an operator" : "stopped by an operator";
	const struct rg_node *last = rg_node_find(&rg->cluster, s->last_owner);
	uint32_t where = last && last->present ? s->last_owner : from;

	if (disable)
		rg_decide(rg, s, &s->decision.disabled, true, m);
	if (s->state == RG_FAILED && !disable) {
		done(rg, from, m, RG_EABORT, 0, "its stop failed; only disable is accepted");
	} else if (rg_state_active(s->state)) {
		hold(rg, s, from, m);
		rg_svc_stop(rg, s, want, why);
	} else if (s->state == RG_RECOVERING && s->moving) {
		hold(rg, s, from, m);
		rg_svc_want(s, want);
	} else if (s->state == RG_RECOVERING || s->state == RG_STOPPED) {
		hold(rg, s, from, m);
		rg_svc_want(s, want);
		rg_svc_apply(rg, s, disable ? RG_E_DISABLE : RG_E_HOLD, 0, "%s", why);
		rg_svc_answer(rg, s, RG_ESUCCESS, "");
	} else if (!disable) {
		done(rg, from, m, RG_ESUCCESS, 0, "");
	} else {
		/* Disabled or failed: the stop is run again, where it may still be active. */
		hold(rg, s, from, m);
		rg_route_begin(s, want);
		rg_svc_apply(rg, s, RG_E_STOP_AGAIN, where, "%s", why);
		s->lenient = s->local->excused = true;
	}
}

static int target_fault(struct rg *rg, struct rg_svc *s, uint32_t target, char text[RG_WHY_MAX], const char **why)
{
	const struct rg_node *n = rg_node_find(&rg->cluster, target);
	enum rg_why_not fit;
	enum rg_rating rating;

	if (!rg_takes_part(n)) {
		*why = "the target is no member with a ready rgmanager";
		return RG_ENODE;
	}
	rg_route_allow_all(s);
	rating = rg_rate(&rg->cluster, s, target, &fit);
	*why = node_fault(rg, s, target, fit, text);
	if (fit == RG_NOT_EMPTY || fit == RG_TAKEN || fit == RG_NOT_WITH || fit == RG_NOT_APART)
		return RG_EDEPEND;
	return rating == RG_ILLEGAL || fit == RG_NO_AGENT || fit == RG_UNHEALTHY ? RG_EDOMAIN : RG_ESUCCESS;
}

/* On a drained node it runs on only as long as nobody stops it. */
static int stays_or_ends(struct rg *rg, const struct rg_svc *s, const char **why)
{
	struct clu_buf why_not = CLU_BUF_INIT;
	bool holds = rg_drain_holds(&rg->cluster, s, &why_not);

	clu_buf_free(&why_not);
	if (holds)
		*why = "its node is drained, and no other one can run it: it would not start again (clusvcadm --undrain ends that)";
	return holds ? RG_EDOMAIN : RG_ESUCCESS;
}

static void op_relocate(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	char text[RG_WHY_MAX];
	const char *why = "";
	uint32_t target = m->nodeid;
	int code = start_refused(rg, s, &why);

	if (s->state == RG_DISABLED || s->state == RG_FAILED) {
		done(rg, from, m, s->state == RG_FAILED ? RG_EABORT : RG_EINVAL, 0, "it is disabled or failed");
		return;
	}
	if (code == RG_ESUCCESS && target && target != s->owner)
		code = target_fault(rg, s, target, text, &why);
	else if (code == RG_ESUCCESS)
		code = stays_or_ends(rg, s, &why);
	/* Offline: as if no target had been given. Illegal: the service stays where it is, without being restarted. */
	if (code == RG_ENODE) {
		target = 0;
		code = RG_ESUCCESS;
	}
	if (code == RG_EDOMAIN)
		code = s->state == RG_STARTED ? RG_ERELO : RG_EFAIL;
	if (code != RG_ESUCCESS) {
		done(rg, from, m, code, s->owner, why);
		return;
	}
	if (s->state == RG_STOPPED || s->state == RG_RECOVERING) {
		hold(rg, s, from, m);
		rg_route_clear(s);
		rg_route_aim(s, target);
		rg_svc_arm(s, true);
		return;
	}
	if (s->state != RG_STARTED) {
		done(rg, from, m, s->home || s->lenient ? RG_EDEADLCK : RG_EAGAIN, s->owner, "it is just changing");
		return;
	}
	hold(rg, s, from, m);
	rg_svc_stop(rg, s, RG_W_RELOCATE, "relocated by an operator");
	if (target == s->owner)
		rg_route_aim(s, target);
	else
		rg_route_leave(s, target);
}

static void op_restart(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	const char *why = "";
	int code = start_refused(rg, s, &why);

	if (code == RG_ESUCCESS)
		code = stays_or_ends(rg, s, &why);
	if (s->state == RG_STOPPED) {
		op_enable(rg, s, from, m);
	} else if (s->state != RG_STARTED) {
		done(rg, from, m, s->state == RG_FAILED ? RG_EABORT : s->state == RG_DISABLED ? RG_EINVAL : RG_EAGAIN, s->owner,
			"it is not started");
	} else if (code != RG_ESUCCESS) {
		done(rg, from, m, code, s->owner, why);
	} else {
		hold(rg, s, from, m);
		rg_svc_stop(rg, s, RG_W_RESTART, "restarted by an operator");
		rg_route_aim(s, s->owner);
	}
}

static void op_freeze(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	bool freeze = m->code == RG_V_FREEZE;
	const struct rg_node *owner = rg_node_find(&rg->cluster, s->owner);

	if (!freeze && rg_is_left_alone(s) && owner && (owner->leaving || owner->left_behind)) {
		done(rg, from, m, RG_EAGAIN, s->owner, "the rgmanager of its node has ended, or is about to, and leaves it running: "
			"start that one first, or cut the node off (fence_node)");
		return;
	}
	/* A frozen one that does not run any more waits for this. */
	if (s->state != RG_STOPPED && s->state != RG_STARTED && s->state != RG_DISABLED &&
		(freeze || s->state != RG_RECOVERING || !rg_has(&rg->cluster, RG_F_FROZEN_RECOVERING))) {
		done(rg, from, m, RG_EAGAIN, s->owner, "it is just changing");
		return;
	}
	if (freeze)
		s->flags |= RG_FLAG_FROZEN;
	else
		rg_svc_unfreeze(s);
	rg_decide(rg, s, &s->decision.frozen, freeze, m);
	clu_out_note(rg->out, CLU_NOTICE, "rg.frozen", s->name, freeze ? "" : "frozen", freeze ? "frozen" : "",
		"asked for by an operator", NULL);
	done(rg, from, m, RG_ESUCCESS, s->owner, "");
}

static void op_migrate(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	char text[RG_WHY_MAX];
	const char *why = "it is not started, or just changing";
	int code = s->state == RG_STARTED && !s->req_verb ? target_fault(rg, s, m->nodeid, text, &why) : RG_EAGAIN;

	if (code == RG_EDOMAIN)
		code = RG_EDEPEND;
	if (s->state == RG_STARTED && s->owner == m->nodeid)
		code = RG_ESUCCESS;
	if (code != RG_ESUCCESS || s->owner == m->nodeid) {
		done(rg, from, m, code, s->owner, why);
		return;
	}
	hold(rg, s, from, m);
	rg_svc_apply(rg, s, RG_E_TASK, s->owner, "migration asked for by an operator");
	s->moving = m->nodeid;
	rg_route_aim(s, m->nodeid);
}

/* A relocation, or the migration of a guest, to the node that the failover domain prefers. */
static void op_failback(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	Hawser__RgMessage move = *m;
	const char *why = "";
	int code = start_refused(rg, s, &why);

	if (!rg_has(&rg->cluster, RG_F_FAILBACK)) {
		done(rg, from, m, RG_EAGAIN, s->owner, "a member runs an earlier version of hawser; update it, or use clusvcadm -r");
		return;
	}
	if (s->state != RG_STARTED || s->req_verb) {
		done(rg, from, m, rg_state_active(s->state) ? RG_EAGAIN : RG_EINVAL, s->owner, "it is not started, or just changing");
		return;
	}
	move.nodeid = rg_better_node(&rg->cluster, s, NULL);
	if (code != RG_ESUCCESS || !move.nodeid) {
		done(rg, from, m, code, s->owner, code ? why : "no better node can run it; clusvcadm --why gives the reason for each");
	} else if (!strcmp(clu_node_name(s->policy->xml), "vm")) {
		move.code = RG_V_MIGRATE;
		op_migrate(rg, s, from, &move);
	} else {
		move.code = RG_V_RELOCATE;
		op_relocate(rg, s, from, &move);
	}
}

static void op_convalesce(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	if (s->state != RG_STARTED || s->req_verb) {
		done(rg, from, m, rg_state_active(s->state) ? RG_EAGAIN : RG_EINVAL, s->owner, "it is not started, or just changing");
	} else if (!(s->flags & RG_FLAG_PARTIAL)) {
		done(rg, from, m, RG_ERUN, s->owner, "nothing of it is switched off");
	} else {
		hold(rg, s, from, m);
		rg_svc_apply(rg, s, RG_E_TASK, s->owner, "convalescence asked for by an operator");
	}
}

void rg_apply_op(struct rg *rg, uint32_t from, const Hawser__RgMessage *m)
{
	struct rg_svc *s = rg_svc_find(&rg->cluster, m->svc);
	enum rg_verb verb = m->code < RG_NVERBS ? (enum rg_verb)m->code : RG_V_NONE;
	const char *why = "";
	int code;

	if (verb == RG_V_LOCK || verb == RG_V_UNLOCK) {
		rg->cluster.locked = verb == RG_V_LOCK;
		clu_out_note(rg->out, CLU_NOTICE, "rg.locked", "services", "", rg->cluster.locked ? "locked" : "unlocked",
			"asked for by an operator", NULL);
		done(rg, from, m, RG_ESUCCESS, 0, "");
		return;
	}
	if (verb == RG_V_DRAIN || verb == RG_V_UNDRAIN) {
		code = rg_apply_drain(rg, m->nodeid, verb == RG_V_DRAIN, &why);
		done(rg, from, m, code, 0, why);
		return;
	}
	/* One that was removed while it failed to stop is known until an operator has looked at it. */
	if (!s || (s->gone ? s->state != RG_FAILED || verb != RG_V_DISABLE : !rg_rm_policy(rg->cluster.rm, s->name))) {
		done(rg, from, m, RG_ENOSERVICE, 0, "cluster.conf names no such service");
		return;
	}
	if (rg->cluster.maintenance) {
		done(rg, from, m, RG_EFROZEN, s->owner, RG_WHY_MAINTENANCE);
		return;
	}
	if (s->flags & RG_FLAG_FROZEN && verb != RG_V_FREEZE && verb != RG_V_UNFREEZE) {
		done(rg, from, m, RG_EFROZEN, s->owner, "");
		return;
	}
	switch (verb) {
	case RG_V_ENABLE:
		op_enable(rg, s, from, m);
		break;
	case RG_V_DISABLE:
	case RG_V_STOP:
		op_stop(rg, s, from, m);
		break;
	case RG_V_RELOCATE:
		op_relocate(rg, s, from, m);
		break;
	case RG_V_RESTART:
		op_restart(rg, s, from, m);
		break;
	case RG_V_MIGRATE:
		op_migrate(rg, s, from, m);
		break;
	case RG_V_FREEZE:
	case RG_V_UNFREEZE:
		op_freeze(rg, s, from, m);
		break;
	case RG_V_FAILBACK:
		op_failback(rg, s, from, m);
		break;
	case RG_V_CONVALESCE:
		op_convalesce(rg, s, from, m);
		break;
	case RG_V_NONE:
	case RG_V_LOCK:
	case RG_V_UNLOCK:
	case RG_V_DRAIN:
	case RG_V_UNDRAIN:
	case RG_NVERBS:
		rg->stats.ignored++;
		done(rg, from, m, RG_EINVAL, 0, "no such operation");
		break;
	}
}
