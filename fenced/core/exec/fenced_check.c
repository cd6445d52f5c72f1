/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fence_check: every device of every method is asked for its status, one at a time. Any member does so on request. The master
 * does so on a schedule, and then each other member in turn.
 * A round of fenced_proof.c is a check of some methods, without a report. It gives way to every other check.
 * A check ends at once when a node fails or is suspected, so that it never holds a device's only session.
 * The report is advice, not replicated state: it is sent to all, and each member keeps the last one.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "clu_fence_reason.h"
#include "fenced_exec_priv.h"

#define NEW_TARGET_MS 2000u /* time for the other members to get the file, and for the agents' metadata */

struct result {
	Hawser__FencedCheckedMethod m;
	char why[FDOM_TEXT];
	Hawser__FdomEvidence evidence; /* key 0: none */
};

enum occasion {
	SCHEDULED,
	ASKED, /* by an operator */
	PROOF,
};

struct fdom_check_run {
	struct clu_conf *conf;
	enum occasion occasion;
	bool incomplete; /* a proof is still missing */
	uint64_t client; /* 0: nobody waits for the answer */
	struct clu_conf_node nodes[FDOM_MAX_NODES];
	unsigned n_nodes, node, method, step;
	struct fence_plan *fence, *status; /* of the present node */
	unsigned n_on, n_off; /* power devices of the present method */
	uint64_t child;
	bool stopped;
	struct result *results;
	unsigned n_results;
};

static void drop_plans(struct fdom_check_run *r)
{
	r->fence = fence_plan_free(r->fence);
	r->status = fence_plan_free(r->status);
}

static void run_free(struct fdom *d)
{
	struct fdom_check_run *r = d->exec->check.run;

	if (!r)
		return;
	drop_plans(r);
	clu_conf_unref(r->conf);
	free(r->results);
	free(r);
	d->exec->check.run = NULL;
}

void fdom_check_free(struct fdom *d)
{
	run_free(d);
	fdom_reports_free(d);
}

static void schedule(struct fdom *d, bool soon)
{
	uint64_t ms = d->exec->check.interval_s * UINT64_C(1000);

	d->exec->check.due_ms = ms ? d->now_ms + (soon && ms > FDOM_CHECK_SOON_MS ? FDOM_CHECK_SOON_MS : ms) : 0;
}

/* ---- the report ---- */

static void take_report(struct fdom *d, uint32_t from, const Hawser__FencedCheck *report)
{
	bool failed = false;

	fdom_reports_take(d, from, report);
	for (size_t i = 0; d->local.check_report && i < d->local.check_report->n_methods; i++)
		failed |= d->local.check_report->methods[i]->failed;
	schedule(d, failed);
}

void fdom_check_view(struct fdom *d, const struct clu_view *v)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	d->exec->proof.unheard = 0; /* a merge may drop messages */
	m.kind = HAWSER__FDOM_KIND__FDOM_CHECK;
	m.check = d->local.check_report;
	if (m.check && v->n_joined && fdom_is_master(d))
		fdom_send(d, &m);
}

static void publish(struct fdom *d, struct fdom_check_run *r, Hawser__FdomMessage *m)
{
	for (struct result *o = r->results; o < r->results + r->n_results; o++) {
		o->m.why = o->why;
		m->check->methods[m->check->n_methods++] = &o->m;
		if (o->evidence.key)
			m->evidence[m->n_evidence++] = &o->evidence;
		if (o->m.failed)
			clu_out_note(d->out, CLU_WARNING, "fdom.check", o->m.node, "", "would fail", o->why, "method=%u",
				o->m.number);
	}
	take_report(d, d->self, m->check);
	if (d->local.admitted)
		fdom_send(d, m);
	if (r->client)
		fdom_news_reply_check(d, r->client, m->check);
}

static void publish_report(struct fdom *d, struct fdom_check_run *r)
{
	Hawser__FencedCheck report = HAWSER__FENCED_CHECK__INIT;
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	report.by = (char *)fdom_name(d, d->self);
	report.wall_us = d->wall_us;
	report.methods = calloc(r->n_results + 1, sizeof(*report.methods));
	m.kind = HAWSER__FDOM_KIND__FDOM_CHECK;
	m.check = &report;
	m.scheduled = r->occasion == SCHEDULED;
	m.evidence = calloc(r->n_results + 1, sizeof(*m.evidence));
	if (report.methods && m.evidence)
		publish(d, r, &m);
	else
		d->error = -ENOMEM;
	free(report.methods);
	free(m.evidence);
}

/* ---- one method ---- */

static struct result *result_add(struct fdom_check_run *r, unsigned number, const char *name)
{
	struct result *o = &r->results[r->n_results++];

	hawser__fenced_checked_method__init(&o->m);
	o->m.node = (char *)r->nodes[r->node].name;
	o->m.number = number;
	o->m.name = (char *)(name ? name : "");
	r->n_on = r->n_off = 0;
	return o;
}

static struct result *present(struct fdom_check_run *r)
{
	return &r->results[r->n_results - 1];
}

static void fail(struct result *o, const struct fence_step *s, const char *why)
{
	o->m.failed = true;
	snprintf(o->why, sizeof(o->why), "%s%s%s%.400s", s ? "device " : "", s ? s->label : "", s ? ": " : "", why);
}

static void method_begin(struct fdom *d, struct fdom_check_run *r)
{
	const struct fence_method *m = &r->fence->methods[r->method];
	struct result *o = result_add(r, r->method + 1, m->name);
	const struct fdom_node *n = fdom_find(d, r->nodes[r->node].nodeid);
	char path[PATH_MAX], why[FDOM_TEXT];

	if (m->error)
		fail(o, NULL, *m->flaw ? m->flaw : "it has no device");
	else if (m->cuts & FENCE_CUTS_WATCHDOG && n && n->present && !(n->member && fdom_lease_wait(d, n)))
		fail(o, NULL, "the node has not armed its watchdog; run fence_tool ls on it");
	for (const struct fence_step *s = m->steps; !o->m.failed && s < m->steps + m->n_steps && !s->restore; s++) {
		if (s->error) {
			fail(o, s, fence_error_text(s->error));
		} else if (s->traits.kind != FENCE_AGENT_WATCHDOG &&
			   d->opt.find_agent(s->agent, d->settings.agent_path, path, sizeof(path)) < 0) {
			snprintf(why, sizeof(why), "%.200s is not installed", s->agent);
			fail(o, s, why);
		}
	}
}

/* Only what the method cuts, and each target once. */
static bool is_worth_asking(const struct fdom_check_run *r, const struct fence_step *s)
{
	return fdom_cuts_with(&r->fence->methods[r->method], s) && !s->error && s->traits.kind != FENCE_AGENT_WATCHDOG;
}

static void ask(struct fdom *d, struct fdom_check_run *r, const struct fence_step *s)
{
	char path[PATH_MAX];
	bool try_anyway = s->traits.kind == FENCE_AGENT_KDUMP || (s->traits.kind == FENCE_AGENT_UNKNOWN && r->occasion == ASKED);

	if (s->traits.flags & FENCE_NO_STATUS && !try_anyway) {
		/* A site's script may ignore its action: it never runs unasked. */
		present(r)->m.unchecked = true;
		snprintf(present(r)->why, FDOM_TEXT, "device %s: %.200s is not known to have the action status", s->label, s->agent);
	} else if (d->opt.find_agent(s->agent, d->settings.agent_path, path, sizeof(path)) < 0) {
		fail(present(r), s, "its agent is not installed");
	} else {
		r->child = fdom_status_agent(d, s, path);
	}
}

static void judge(struct fdom *d, struct fdom_check_run *r, const struct fence_step *s, const struct clu_child_end *c)
{
	const struct fdom_node *n = fdom_find(d, r->nodes[r->node].nodeid);
	char why[FDOM_TEXT];

	if (fence_exited_with(c, 0)) {
		r->n_on += n && n->member && s->traits.kind != FENCE_AGENT_FABRIC && s->traits.kind != FENCE_AGENT_KDUMP;
	} else if (!fence_exited_with(c, FDOM_STATUS_OFF) || strcmp(s->action, "status")) {
		fence_reason(s, c, why, sizeof(why));
		fail(present(r), s, why);
	} else if (n && n->member && s->traits.kind == FENCE_AGENT_FABRIC) {
		fail(present(r), s, "it is off while the node runs; correct its port or key, or run fence_node -U on the node");
	} else if (n && n->member) {
		r->n_off++;
		snprintf(present(r)->why, FDOM_TEXT, "device %s: it is off while the node runs; check its port, and the cable",
			s->label);
	}
}

static void note_evidence(struct fdom_check_run *r)
{
	Hawser__FdomEvidence *e = &present(r)->evidence;

	hawser__fdom_evidence__init(e);
	e->nodeid = r->nodes[r->node].nodeid;
	e->key = fdom_evidence_key(e->nodeid, &r->fence->methods[r->method]);
	e->on = !r->n_off;
}

/* At once, since the node may fail before the other methods have answered. */
static void send_proof(struct fdom *d, struct fdom_check_run *r)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;
	Hawser__FdomEvidence *e = &present(r)->evidence;

	m.kind = HAWSER__FDOM_KIND__FDOM_CHECK;
	m.evidence = &e;
	m.n_evidence = 1;
	r->incomplete |= !e->key;
	if (!e->key || !d->local.admitted)
		return;
	fdom_send(d, &m);
	d->exec->proof.unheard++;
}

static bool is_skipped(const struct fdom *d, struct fdom_check_run *r)
{
	uint32_t nodeid = r->nodes[r->node].nodeid;

	if (r->occasion != PROOF)
		return false;
	if (!fdom_proof_is_missing(d, nodeid, &r->fence->methods[r->method]))
		return true;
	r->incomplete |= !fdom_proof_is_our_turn(d, nodeid);
	return !fdom_proof_is_our_turn(d, nodeid);
}

/* Starts the method's next agent, if it has one. */
static void method_go_on(struct fdom *d, struct fdom_check_run *r)
{
	const struct fence_method *m = &r->status->methods[r->method];

	if (!r->step && is_skipped(d, r)) {
		r->method++;
		return;
	}
	if (!r->step)
		method_begin(d, r);
	for (; !r->child && !present(r)->m.failed && r->step < m->n_steps; r->step++)
		if (is_worth_asking(r, &m->steps[r->step]))
			ask(d, r, &m->steps[r->step]);
	if (r->child)
		return;
	if (r->n_off || (r->n_on && !present(r)->m.failed))
		note_evidence(r);
	if (r->occasion == PROOF)
		send_proof(d, r);
	present(r)->m.failed |= r->n_off != 0;
	r->method++;
	r->step = 0;
}

/* ---- all nodes ---- */

static void node_begin(struct fdom *d, struct fdom_check_run *r)
{
	uint32_t nodeid = r->nodes[r->node].nodeid;
	int e = fdom_plan(d, nodeid, FENCE_PLAN_RECOVER, &r->fence);

	e = e ? e : fdom_plan(d, nodeid, FENCE_PLAN_STATUS, &r->status);
	r->method = r->step = 0;
	if (e == -ENOMEM)
		d->error = e;
	else if (e)
		fail(result_add(r, 0, NULL), NULL, "its methods cannot be read; run ccs_config_validate");
	else if (!r->fence->n_methods && r->n_nodes > 1)
		fail(result_add(r, 0, NULL), NULL, "it has no fence method");
}

static void go_on(struct fdom *d, struct fdom_check_run *r)
{
	for (; r->node < r->n_nodes; r->node++) {
		if (!r->status)
			node_begin(d, r);
		while (r->status && r->method < r->status->n_methods && !r->child)
			method_go_on(d, r);
		if (r->child)
			return;
		drop_plans(r);
	}
	if (r->occasion != PROOF)
		publish_report(d, r);
	else if (r->incomplete)
		fdom_proof_again_later(d);
	run_free(d);
}

static bool is_checking(const struct fdom *d)
{
	return d->exec->check.run && d->exec->check.run->occasion != PROOF;
}

static void give_up(struct fdom *d)
{
	d->exec->proof.due |= d->exec->check.run && !is_checking(d);
	run_free(d);
}

static void begin(struct fdom *d, enum occasion occasion, uint64_t client)
{
	struct fdom_check_run *r = d->exec->check.run;
	size_t room = 1;

	if (r && r->child && !r->stopped)
		clu_out_kill(d->out, r->child);
	give_up(d);
	r = d->exec->check.run = calloc(1, sizeof(*r));
	if (r) {
		r->conf = clu_conf_ref(d->conf);
		r->occasion = occasion;
		r->client = client;
		r->n_nodes = clu_conf_nodes(d->conf, r->nodes, FDOM_MAX_NODES);
		for (unsigned i = 0; i < r->n_nodes; i++)
			room += 1 + fence_method_count(d->conf, r->nodes[i].name);
		r->results = calloc(room, sizeof(*r->results));
	}
	if (r && r->results) {
		go_on(d, r);
		return;
	}
	run_free(d);
	d->error = -ENOMEM;
}

static const char *obstacle(const struct fdom *d)
{
	if (fdom_victim_count(&d->domain) || fdom_runs_any(d))
		return "a fencing is in progress; see fence_tool ls";
	if (d->local.n_silent)
		return "a node is silent, and may have to be fenced; try again";
	if (!d->conf || d->local.shutdown)
		return "fenced is starting or ending; try again";
	return NULL;
}

void fdom_on_check(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	fdom_evidence_learn(d, m);
	if (!m->check && from == d->self && d->exec->proof.unheard)
		d->exec->proof.unheard--;
	/* A proof has found a false method: a whole check reports it. */
	if (!m->check && m->n_evidence && !m->evidence[0]->on && d->exec->check.due_ms)
		d->exec->check.due_ms = MIN(d->exec->check.due_ms, d->now_ms + NEW_TARGET_MS);
	if (!m->check || from == d->self)
		return;
	/* One that is repeated for a newcomer does not move the schedule. */
	if (m->scheduled || !d->local.check_report || d->local.check_report->wall_us != m->check->wall_us)
		take_report(d, from, m->check);
	if (m->scheduled && from < d->self && fdom_next_member(&d->domain, from) == d->self && !is_checking(d) && !obstacle(d))
		begin(d, SCHEDULED, 0);
}

void fdom_check_request(struct fdom *d, uint64_t client, bool force)
{
	if (is_checking(d))
		fdom_news_reply(d, client, -EALREADY, "another check is running; try again");
	else if (obstacle(d))
		fdom_news_reply(d, client, -EBUSY, obstacle(d));
	else if (!force && !d->local.ring.quorate)
		fdom_news_reply(d, client, -EBUSY, "the cluster has no quorum; -f checks all the same");
	else if (!force && !fdom_is_member(d))
		fdom_news_reply(d, client, -EBUSY, "this node is not in the fence domain; -f checks all the same");
	else
		begin(d, ASKED, client);
}

void fdom_check_client_gone(struct fdom *d, uint64_t client)
{
	if (d->exec->check.run && d->exec->check.run->client == client)
		d->exec->check.run->client = 0;
}

/* NULL: the methods cannot be read. The caller frees it. */
static struct fence_plan *plan_in(const struct fdom *d, struct clu_conf *conf, uint32_t nodeid)
{
	const char *name = conf ? clu_conf_node_name(conf, nodeid) : NULL;
	struct fence_plan *plan = NULL;

	if (!name || fence_plan_build(conf, name, FENCE_PLAN_FENCE, d->settings.timing.agent_timeout_s, &plan) < 0)
		return NULL;
	return plan;
}

static bool has_target(const struct fence_plan *plan, uint32_t nodeid, uint64_t key)
{
	for (unsigned i = 0; plan && i < plan->n_methods; i++)
		if (fdom_evidence_key(nodeid, &plan->methods[i]) == key)
			return true;
	return false;
}

/* A method of a member switches something that none of its methods in `old` did. */
static bool has_new_target(const struct fdom *d, struct clu_conf *old)
{
	bool found = false;

	for (const struct fdom_node *n = d->domain.nodes; !found && n < d->domain.nodes + d->domain.n_nodes; n++) {
		struct fence_plan *before, *now;

		if (!n->member)
			continue;
		before = plan_in(d, old, n->nodeid);
		now = plan_in(d, d->conf, n->nodeid);
		for (unsigned i = 0; now && i < now->n_methods; i++) {
			uint64_t key = fdom_evidence_key(n->nodeid, &now->methods[i]);

			found |= key && !has_target(before, n->nodeid, key);
		}
		fence_plan_free(before);
		fence_plan_free(now);
	}
	return found;
}

void fdom_check_config(struct fdom *d, struct clu_conf *old, uint32_t interval_s)
{
	const uint64_t was_due_ms = d->exec->check.due_ms, prompt_ms = d->now_ms + NEW_TARGET_MS;

	d->exec->check.interval_s = d->opt.no_scheduled_check ? 0 : interval_s;
	fdom_reports_outdate(d, old);
	fdom_proof_restart(d);
	schedule(d, true);
	if (!d->exec->check.due_ms)
		return;
	/* The operator learns at once whether a new target works. A further update does not put that off. */
	if ((old && has_new_target(d, old)) || (was_due_ms && was_due_ms <= prompt_ms))
		d->exec->check.due_ms = MIN(d->exec->check.due_ms, prompt_ms);
}

static void stop_if_in_the_way(struct fdom *d, struct fdom_check_run *r)
{
	const char *why = r->conf != d->conf ? "cluster.conf has changed; try again" : obstacle(d);

	if (!why || r->stopped)
		return;
	r->stopped = true;
	if (r->client)
		fdom_news_reply(d, r->client, -EBUSY, why);
	r->client = 0;
	if (r->child)
		clu_out_kill(d->out, r->child);
}

bool fdom_check_ended(struct fdom *d, const struct clu_child_end *c)
{
	struct fdom_check_run *r = d->exec->check.run;

	if (!r || r->child != c->id)
		return false;
	r->child = 0;
	stop_if_in_the_way(d, r);
	if (r->stopped) {
		give_up(d);
		return true;
	}
	judge(d, r, &r->status->methods[r->method].steps[r->step - 1], c);
	go_on(d, r);
	return true;
}

bool fdom_check_uses(const struct fdom *d, const struct fence_step *s)
{
	const struct fdom_check_run *r = d->exec->check.run;

	return r && r->child && s->channel && r->status->methods[r->method].steps[r->step - 1].channel == s->channel;
}

void fdom_check_progress(struct fdom *d)
{
	if (d->exec->check.run)
		stop_if_in_the_way(d, d->exec->check.run);
	if (d->exec->check.due_ms && d->exec->check.due_ms <= d->now_ms) {
		schedule(d, true);
		if (!is_checking(d) && !obstacle(d) && fdom_is_master(d) && d->local.ring.quorate)
			begin(d, SCHEDULED, 0);
	}
	if (fdom_proof_is_due(d) && !d->exec->check.run && !obstacle(d)) {
		d->exec->proof.due = false;
		begin(d, PROOF, 0);
	}
}
