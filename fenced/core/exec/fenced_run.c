/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The master's part: runs the methods of each victim, one program at a time per victim. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_fence_reason.h"
#include "fenced_exec_priv.h"

static void run_log(struct fdom_run *r, const struct fence_step *s, const char *what, const char *detail)
{
	const struct fence_method *m = &r->plan->methods[r->method];
	size_t len = strlen(r->log);
	char off[160];

	fence_method_switched(m, off, sizeof(off));
	snprintf(r->log + len, sizeof(r->log) - len, "%smethod %s%s%s%s%s%s: %s%s%s", len ? "; " : "",
		m->name ? m->name : "?", *off ? " (has switched off " : "", off, *off ? ")" : "", s ? " device " : "",
		s && s->device ? s->device : "", what, *detail ? ": " : "", detail);
}

/* A method that cannot reach its end switches nothing. Logs why not. */
static bool method_can_run(struct fdom *d, struct fdom_run *r)
{
	const struct fence_method *m = &r->plan->methods[r->method];
	char path[4096];

	if (m->error) {
		run_log(r, NULL, fence_error_text(m->error), m->flaw);
		return false;
	}
	if (fdom_evidence_bars(&d->exec->evidence, r->nodeid, m)) {
		run_log(r, NULL, FDOM_FALSE_REBOOT, "");
		return false;
	}
	/* fenced_lease.c waits for a watchdog, beside the methods that follow. */
	if (m->cuts == FENCE_CUTS_WATCHDOG) {
		r->by_lease = fdom_run_victim(d, r) && fdom_lease_wait(d, fdom_run_victim(d, r));
		if (!r->by_lease)
			run_log(r, m->steps, "fence_watchdog", "the node has not armed its watchdog");
		return false;
	}
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps && !s->restore; s++) {
		if (s->error) {
			run_log(r, s, fence_error_text(s->error), "");
			return false;
		}
		if (d->opt.find_agent(s->agent, d->settings.agent_path, path, sizeof(path)) < 0) {
			run_log(r, s, s->agent, "no such fence agent on this node");
			return false;
		}
	}
	return true;
}

/* Stays at the present step, or moves to the next method that can run. false: no method is left. */
static bool run_seek(struct fdom *d, struct fdom_run *r)
{
	while (r->method < r->plan->n_methods && !r->step && !method_can_run(d, r))
		r->method++;
	return r->method < r->plan->n_methods;
}

static bool run_is_blocked(const struct fdom *d, const struct fdom_run *r)
{
	return r->method < r->plan->n_methods && fdom_device_in_use(d, fdom_run_step(r));
}

/* Starts the present step. false: no method is left. */
static bool run_advance(struct fdom *d, struct fdom_run *r)
{
	char path[4096];

	if (r->method == r->plan->n_methods)
		return false;
	if (d->opt.find_agent(fdom_run_step(r)->agent, d->settings.agent_path, path, sizeof(path)) < 0) {
		run_log(r, fdom_run_step(r), fdom_run_step(r)->agent, "no such fence agent on this node");
		return false;
	}
	r->child = fdom_prepared_open(d, r);
	if (!r->child)
		r->child = fdom_run_agent(d, fdom_run_step(r), path);
	return true;
}

static void run_succeeded(struct fdom *d, const struct fdom_run *r, const struct fdom_node *victim)
{
	const struct fence_method *method = &r->plan->methods[r->method];
	struct fdom_done *s = &victim->local->v.success;
	size_t len = 0;

	*s = (struct fdom_done){ .how = FDOM_H_AGENT, .started_us = r->begun_us, .took_ms = (uint32_t)(d->now_ms - r->begun_ms) };
	for (unsigned i = 0; i < method->n_steps && len < sizeof(s->agent); i++) {
		const char *base;

		if (!method->steps[i].cuts)
			continue;
		base = strrchr(method->steps[i].agent, '/');
		len += (size_t)snprintf(s->agent + len, sizeof(s->agent) - len, "%s%s", len ? "+" : "",
			base ? base + 1 : method->steps[i].agent);
	}
	fence_method_power(method, s->power, sizeof(s->power));
	if (*r->log)
		clu_out_note(d->out, CLU_WARNING, "fdom.method", fdom_name(d, r->nodeid), "", "", r->log, NULL);
	fdom_confirm(d, victim);
}

static void send_fail(struct fdom *d, struct fdom_run *r, const char *text, bool aborted)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	m.kind = HAWSER__FDOM_KIND__FDOM_FAIL;
	m.nodeid = r->nodeid;
	m.victim_seq = r->victim_seq;
	m.why = (char *)text;
	m.aborted = aborted;
	m.switched = fdom_run_victim(d, r)->local->v.switched.target;
	m.n_switched = fdom_run_victim(d, r)->local->v.switched.n;
	m.started_us = r->begun_us;
	m.done_us = d->wall_us;
	m.took_ms = (uint32_t)(d->now_ms - r->begun_ms);
	fdom_send(d, &m);
}

/*
 * The run is over without success: said to all, so that every member knows why the victim still waits. What it has switched
 * off stays off: an "on" that took effect late could fall between two cuts of the next attempt.
 */
static void run_report(struct fdom *d, struct fdom_run *r, const char *text, bool aborted)
{
	char off[FDOM_TEXT];

	for (unsigned i = 0; r->plan && aborted && i < r->plan->n_methods; i++) {
		fence_method_switched(&r->plan->methods[i], off, sizeof(off));
		if (*off)
			clu_out_note(d->out, CLU_WARNING, "fdom.left_off", fdom_name(d, r->nodeid), "", "",
				"the fencing was stopped half-way; switch these on when the node is no victim any more",
				"devices=\"%s\"", off);
	}
	if (fdom_run_victim(d, r) && fdom_is_member(d))
		send_fail(d, r, text, aborted);
}

static void run_failed(struct fdom *d, struct fdom_run *r, const char *text, bool aborted)
{
	run_report(d, r, text, aborted);
	fdom_run_free(r);
}

/*
 * The stopped agent may have cut the power all the same, and the victim's vote may be the one that is missing now. So the
 * method's last cut is undone. That is safe at any time: another master switches the same outlet off last.
 */
static void run_stopped(struct fdom *d, struct fdom_run *r)
{
	const struct fence_method *m = &r->plan->methods[r->method];
	const struct fence_step *cut = fdom_run_step(r), *on = cut + 1, *end = m->steps + m->n_steps;

	run_report(d, r, "the fence agent was stopped", true);
	while (on < end && on->restore && on->target != cut->target)
		on++;
	if (d->local.ring.quorate || !(cut->cuts & FENCE_CUTS_POWER) || on == end || !on->restore) {
		fdom_run_free(r);
		return;
	}
	r->restoring = true;
	r->outlets[0] = (struct fdom_outlet){ .step = on };
}

static bool is_ours(const struct fdom *d, const struct fdom_verdict *v)
{
	return v->by == d->self && fdom_is_member(d) && !d->local.leave.wanted;
}

static void run_begin(struct fdom *d, struct fdom_run *r)
{
	r->held = false;
	if (!run_advance(d, r) && (!r->by_lease || *r->log))
		run_failed(d, r, r->log, false);
}

/*
 * An agent begins in the very step in which its master hears its own word that it will. A node that hung may find
 * a view and the quorum of it in its queue, though the others have long gone on without it; what it says after that
 * comes back to it only in a ring that lives, behind all that has happened in between.
 */
static void run_say(struct fdom *d, struct fdom_run *r)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	m.kind = HAWSER__FDOM_KIND__FDOM_START;
	m.nodeid = r->nodeid;
	m.victim_seq = r->victim_seq;
	m.started_us = r->begun_us;
	m.token = r->word = d->local.next_token++;
	r->said_ms = d->now_ms;
	fdom_send(d, &m);
}

/*
 * One that took so long to come back may itself have waited for us while we hung: it is said again. So is one that comes
 * back beside a node of which this state knows nothing yet: it may be the former master, which hung, and whose agents still
 * run. When it is a member it says so (fenced_yield.c); when it does not get that far, it is not waited for longer than for that.
 */
void fdom_run_heard(struct fdom *d, uint64_t word, bool merging)
{
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++) {
		struct fdom_run *r = &d->exec->runs[i];

		if (!r->used || !r->held || r->word != word)
			continue;
		r->word = 0;
		r->early = merging && d->now_ms < r->begun_ms + FDOM_YIELD_MS;
		r->heard = !r->early && d->now_ms <= r->said_ms + FDOM_HUNG_MS;
	}
}

void fdom_runs_disown(struct fdom *d)
{
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++)
		d->exec->runs[i].victim_seq = 0;
}

void fdom_runs_again(struct fdom *d)
{
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++)
		d->exec->runs[i].early = false;
}

/* Begins the next program if its START was heard in this step, or sends that (again). */
static void run_proceed(struct fdom *d, struct fdom_run *r, bool heard)
{
	const struct fdom_node *n = fdom_run_victim(d, r);
	struct fdom_verdict v;

	if (!n) {
		run_failed(d, r, "it is no victim any more", true);
		return;
	}
	v = fdom_verdict(d, n, r->step ? FDOM_STAGE_DEVICE : FDOM_STAGE_METHOD);
	/* With no method left, the run only has to report its failure. */
	if (v.wait == FDOM_WAIT_TURN && r->method == r->plan->n_methods)
		v.wait = FDOM_WAIT_NONE;
	if (!is_ours(d, &v) || fdom_wait_pauses(v.wait) || run_is_blocked(d, r))
		return;
	/* Since the START was sent the victim, or another node, may have come from another side of a split. */
	if (heard && v.wait != FDOM_WAIT_NONE)
		run_failed(d, r, "it has to wait again: a node came back from another side of a split", true);
	else if (heard)
		run_begin(d, r);
	else if (!r->word && !r->early)
		run_say(d, r);
}

static void runs_proceed(struct fdom *d)
{
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++) {
		struct fdom_run *r = &d->exec->runs[i];
		bool heard = r->heard;

		r->heard = false;
		if (r->used && r->held)
			run_proceed(d, r, heard);
		if (r->used && r->child && fdom_run_victim(d, r))
			fdom_run_victim(d, r)->local->v.shot_ms = d->now_ms;
	}
}

/* The next agent of a run that has begun. */
static void run_next(struct fdom *d, struct fdom_run *r)
{
	r->held = run_seek(d, r);
	if (!r->held)
		run_begin(d, r);
}

static struct fdom_run *run_of_child(struct fdom *d, uint64_t child)
{
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++)
		if (d->exec->runs[i].used && d->exec->runs[i].child == child)
			return &d->exec->runs[i];
	return NULL;
}

/* A cut has succeeded. An outlet that an earlier attempt has switched off is ours, although this agent found it off. */
static void note_cut(struct fdom *d, struct fdom_run *r, const struct clu_child_end *c)
{
	const struct fdom_node *n = fdom_run_victim(d, r);
	uint64_t target = fdom_run_step(r)->target;

	if (fence_found_off(c) && !(n && fdom_targets_have(&n->local->v.switched, target)))
		fdom_targets_add(&r->found_off, target);
	else if (n && fdom_run_step(r)->leaves_off)
		fdom_targets_add(&n->local->v.switched, target);
}

/* Why the method does not count although its agents have succeeded; NULL: it counts. */
static const char *doubt_of(const struct fdom *d, const struct fdom_run *r)
{
	/* One wrong outlet of two leaves the node its power. */
	if (!fdom_targets_power(&r->found_off, &r->plan->methods[r->method]))
		return NULL;
	return fdom_proof_doubt(d, r);
}

static void method_failed(struct fdom *d, struct fdom_run *r, const char *why)
{
	run_log(r, fdom_run_step(r), fdom_run_step(r)->agent, why);
	r->method++;
	r->step = 0;
	run_next(d, r);
}

/* All that cuts the node off has succeeded: that is a fact, also when we had asked for the agent's end. */
static void method_ended(struct fdom *d, struct fdom_run *r)
{
	const struct fdom_node *n = fdom_run_victim(d, r);

	if (n)
		run_succeeded(d, r, n);
	fdom_restore_begin(d, r, n && fdom_verdict(d, n, FDOM_STAGE_DEVICE).leave_off);
}

void fdom_on_child(struct fdom *d, const struct clu_child_end *c)
{
	struct fdom_run *r = run_of_child(d, c->id);
	struct fence_method *m;
	bool ok = fence_exited_with(c, 0);
	char text[FDOM_TEXT];
	bool last;

	if (!r) {
		if (!fdom_restore_ended(d, c, ok) && !fdom_prepared_ended(d, c) && !fdom_check_ended(d, c) &&
			!fdom_describe_ended(d, c) && !fdom_probe_ended(d, c) && !fdom_inquiry_ended(d, c))
			d->local.ignored++;
		return;
	}
	r->child = 0;
	d->changed = true;
	m = &r->plan->methods[r->method];
	if (!ok && r->killed) {
		run_stopped(d, r);
		return;
	}
	if (!ok) {
		fence_reason(fdom_run_step(r), c, text, sizeof(text));
		method_failed(d, r, text);
		return;
	}
	if (fdom_run_step(r)->cuts)
		note_cut(d, r, c);
	last = r->step + 1 == m->n_steps || m->steps[r->step + 1].restore;
	if (last && doubt_of(d, r)) {
		const struct fdom_node *n = fdom_run_victim(d, r);

		m->n_done = n && fdom_targets_power(&n->local->v.switched, m) ? r->step + 1 : 0;
		if (r->killed)
			run_failed(d, r, "the fence agent was stopped", true);
		else
			method_failed(d, r, doubt_of(d, r));
		return;
	}
	m->n_done = ++r->step;
	if (last)
		method_ended(d, r);
	else if (r->killed)
		run_failed(d, r, "the fence agent was stopped", true);
	else
		run_next(d, r);
}

/* A new cluster.conf has taken away the watchdog that the run waits for. */
static bool waits_in_vain(struct fdom *d, const struct fdom_run *r)
{
	return !r->held && !r->child && !fdom_lease_wait(d, fdom_run_victim(d, r));
}

/* The victim is back, and no agent is at work: the run is between two methods, or waits for a watchdog. */
static bool is_needless(const struct fdom *d, const struct fdom_run *r)
{
	const struct fdom_node *n = fdom_run_victim(d, r);

	if (r->child || r->step)
		return false;
	return n->v.report == FDOM_REPORT_RESTARTED || (n->v.report == FDOM_REPORT_STOPPED && n->v.reason != FDOM_R_REQUEST);
}

/* The agent's "off" may be under way. No other node would switch the victim on again, or expect its loss. */
static bool delays_leave(const struct fdom *d, struct fdom_run *r)
{
	if (!r->leave_ms)
		r->leave_ms = d->now_ms;
	return r->child && d->now_ms < r->leave_ms + FDOM_YIELD_MS;
}

void fdom_runs_check(struct fdom *d)
{
	bool may = fdom_is_master(d) && d->local.ring.quorate && !d->local.overtaken;

	for (unsigned i = 0; i < FDOM_MAX_NODES; i++) {
		struct fdom_run *r = &d->exec->runs[i];

		if (!r->used || r->killed || r->restoring ||
			(may && fdom_run_victim(d, r) && (!d->local.leave.wanted || delays_leave(d, r)) && !waits_in_vain(d, r) &&
				!is_needless(d, r)))
			continue;
		r->killed = true;
		if (!r->child)
			run_failed(d, r, "the fence agent was stopped", true);
		else
			clu_out_kill(d->out, r->child);
	}
}

/* Victims are fenced side by side, but none begins on a device that the present method of another one needs. */
static bool device_busy(struct fdom *d, const struct fence_plan *p)
{
	for (const struct fdom_run *r = d->exec->runs; p->n_methods && r < d->exec->runs + FDOM_MAX_NODES; r++)
		if (r->used && !r->restoring && r->method < r->plan->n_methods && !p->methods[0].error &&
			fence_method_uses(&r->plan->methods[r->method], &p->methods[0].steps[0]))
			return true;
	return false;
}

/* NULL: the plan has a method. */
static const char *why_nothing_runs(int error, const struct fence_plan *plan)
{
	if (error == -ENOENT)
		return "the node is not in cluster.conf";
	if (error == -E2BIG)
		return "too many fence methods or devices in cluster.conf";
	return !error && !plan->n_methods ? "no fence method is configured for it" : NULL;
}

static void run_start(struct fdom *d, const struct fdom_node *n)
{
	struct fence_plan *plan = NULL;
	struct fdom_run *r = NULL;
	int e = fdom_plan(d, n->nodeid, FENCE_PLAN_RECOVER, &plan);
	const char *nothing = why_nothing_runs(e, plan);

	if (e == -ENOMEM) {
		d->error = e;
		return;
	}
	if (plan && (device_busy(d, plan) || fdom_describe_awaited(d, plan))) {
		fence_plan_free(plan);
		return;
	}
	for (unsigned i = 0; i < FDOM_MAX_NODES && !r; i++)
		if (!d->exec->runs[i].used)
			r = &d->exec->runs[i];
	if (!r) {
		fence_plan_free(plan);
		return;
	}
	*r = (struct fdom_run){ .used = true,
		.nodeid = n->nodeid,
		.victim_seq = n->v.seq,
		.plan = plan,
		.held = true,
		.begun_ms = d->now_ms,
		.begun_us = d->wall_us };
	n->local->v.begun = true;
	d->changed = true;
	/* When there is nothing to run, START and FAIL still follow each other, so that all members see the attempt. */
	run_say(d, r);
	if (nothing)
		run_failed(d, r, nothing, false);
	else
		(void)run_seek(d, r);
}

static bool may_run(struct fdom *d, const struct fdom_node *n)
{
	struct fdom_verdict v;

	if ((n->v.state != FDOM_V_WAITING && n->v.state != FDOM_V_FAILED) || n->local->v.begun || n->v.proof.how != FDOM_H_NONE)
		return false;
	v = fdom_verdict(d, n, FDOM_STAGE_ATTEMPT);
	return is_ours(d, &v) && v.wait == FDOM_WAIT_NONE && !fdom_run_of(d, n->nodeid);
}

/*
 * Whoever was tried least comes first: on a device that serves one at a time, victims
 * that cannot be fenced would else take turns for ever, and one that can would never have its own.
 */
static void runs_start_due(struct fdom *d)
{
	bool looked_at[FDOM_MAX_NODES] = { false };

	for (;;) {
		unsigned next = FDOM_MAX_NODES;

		for (unsigned i = 0; i < d->domain.n_nodes; i++)
			if (!looked_at[i] && may_run(d, &d->domain.nodes[i]) &&
				(next == FDOM_MAX_NODES || d->domain.nodes[i].v.attempts < d->domain.nodes[next].v.attempts))
				next = i;
		if (next == FDOM_MAX_NODES)
			return;
		looked_at[next] = true;
		run_start(d, &d->domain.nodes[next]);
	}
}

void fdom_runs_start(struct fdom *d)
{
	fdom_check_progress(d);
	runs_proceed(d);
	runs_start_due(d);
	fdom_restore_progress(d);
}
