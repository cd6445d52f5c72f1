/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * While a node of a pair waits to fence its peer, it asks the peer's fence devices for their status, and after a boot also the
 * peer's addresses for an echo. The answers go to fdom_decide(). A probe switches nothing, and sends nothing to the group.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "clu_fence_reason.h"
#include "clu_resource.h"
#include "fenced_exec_priv.h"

#define PAUSE_MS 5000
#define PING_MS 60000 /* includes the name service */
#define MAX_ADDRESSES 256
#define NOBODY_ANSWERS 2 /* exit code of fenced_ping */

/* ---- devices ---- */

static void round_end(struct fdom *d, bool reachable, bool off)
{
	struct fdom_probe *p = &d->exec->probe;

	if (reachable && !d->local.peer.signs.reachable) {
		d->local.peer.signs.reachable_ms = p->round_ms;
		d->local.peer.signs.answered_ms = d->now_ms;
	}
	d->changed |= d->local.peer.signs.reachable != reachable || d->local.peer.signs.off != off;
	d->local.peer.signs.reachable = reachable;
	d->local.peer.signs.off = off;
	p->fence = fence_plan_free(p->fence);
	p->status = fence_plan_free(p->status);
	p->next_round_ms = d->now_ms + PAUSE_MS;
}

static void next_method(struct fdom_probe *p)
{
	p->method++;
	p->step = 0;
	p->method_on = false;
}

static bool is_worth_probing(const struct fdom *d, const struct fence_method *m)
{
	return !m->error && m->cuts & ~(FENCE_CUTS_KDUMP | FENCE_CUTS_WATCHDOG) &&
	       fdom_evidence_of(d, d->local.peer.nodeid, m) != FDOM_SAID_OFF;
}

/* Starts the method's next agent. false: none is left. A device that cannot be asked counts as reachable, and as on. */
static bool ask_next(struct fdom *d)
{
	struct fdom_probe *p = &d->exec->probe;
	const struct fence_method *m = &p->status->methods[p->method];
	char path[PATH_MAX];

	for (; p->step < m->n_steps; p->step++) {
		const struct fence_step *s = &m->steps[p->step];

		if (!fdom_cuts_with(&p->fence->methods[p->method], s))
			continue;
		if (s->error || s->traits.flags & FENCE_NO_STATUS ||
			d->opt.find_agent(s->agent, d->settings.agent_path, path, sizeof(path)) < 0) {
			p->method_on = true;
			continue;
		}
		p->child = fdom_status_agent(d, s, path);
		return true;
	}
	return false;
}

static void round_go_on(struct fdom *d)
{
	struct fdom_probe *p = &d->exec->probe;

	for (; p->method < p->fence->n_methods; next_method(p)) {
		const struct fence_method *m = &p->fence->methods[p->method];

		if (!is_worth_probing(d, m))
			continue;
		if (ask_next(d))
			return;
		p->answered = true;
		if (p->method_on ||
			(m->cuts == FENCE_CUTS_POWER && fdom_evidence_of(d, d->local.peer.nodeid, m) == FDOM_SAID_ON)) {
			round_end(d, true, !p->method_on);
			return;
		}
	}
	/* Without a method to ask there is nothing to wait for: the attempt reports what is wrong. */
	round_end(d, p->answered || !p->failed, false);
}

static void round_begin(struct fdom *d)
{
	struct fdom_probe *p = &d->exec->probe;
	int e = fdom_plan(d, d->local.peer.nodeid, FENCE_PLAN_RECOVER, &p->fence);

	e = e ? e : fdom_plan(d, d->local.peer.nodeid, FENCE_PLAN_STATUS, &p->status);
	p->round_ms = d->now_ms;
	p->method = p->step = 0;
	p->method_on = p->answered = p->failed = false;
	if (e == -ENOMEM)
		d->error = e;
	if (e)
		round_end(d, true, false);
	else
		round_go_on(d);
}

static void device_ended(struct fdom *d, const struct clu_child_end *c)
{
	struct fdom_probe *p = &d->exec->probe;
	const struct fence_step *s = &p->status->methods[p->method].steps[p->step++];
	char why[FDOM_TEXT];

	if (fence_exited_with(c, 0)) {
		p->method_on = true;
	} else if (!fence_exited_with(c, FDOM_STATUS_OFF)) {
		fence_reason(s, c, why, sizeof(why));
		d->changed |= !*d->local.peer.device_error;
		snprintf(d->local.peer.device_error, sizeof(d->local.peer.device_error), "device %s: %.200s", s->label, why);
		p->failed = true;
		next_method(p);
	}
	round_go_on(d);
}

/* ---- addresses ---- */

struct addresses {
	const char *argv[1 + MAX_ADDRESSES + 1];
	unsigned n;
};

static void add(struct addresses *a, const char *address)
{
	if (address && *address && a->n <= MAX_ADDRESSES)
		a->argv[a->n++] = address;
}

static void add_floating(struct addresses *a, const struct clu_node *parent)
{
	for (const struct clu_node *n = clu_node_child(parent, NULL); n; n = clu_node_next(n, NULL)) {
		const struct clu_res res = clu_res_of(n, NULL);

		if (clu_res_is_exclusive(&res))
			add(a, clu_res_address(&res));
		add_floating(a, n);
	}
}

static void ping_begin(struct fdom *d)
{
	struct addresses a = { .argv = { d->opt.ping_program }, .n = 1 };
	const char *env[] = { NULL };
	struct clu_run run = { .id = d->exec->next_child++, .argv = a.argv, .env = env, .deadline_ms = PING_MS };
	struct clu_conf_node nodes[2];
	unsigned n_nodes = clu_conf_nodes(d->conf, nodes, 2);

	for (unsigned i = 0; i < n_nodes && i < 2; i++) {
		if (nodes[i].nodeid != d->local.peer.nodeid)
			continue;
		add(&a, nodes[i].name);
		for (const struct clu_node *n = clu_node_child(nodes[i].xml, "altname"); n; n = clu_node_next(n, "altname"))
			add(&a, clu_node_attr(n, "name"));
	}
	add_floating(&a, clu_node_child(clu_conf_root(d->conf), "rm"));
	clu_out_run(d->out, &run);
	d->exec->probe.ping = run.id;
}

static void ping_ended(struct fdom *d, const struct clu_child_end *c)
{
	struct fdom_probe *p = &d->exec->probe;
	enum fdom_addresses found = FDOM_ADDRESSES_UNKNOWN;
	char text[sizeof(d->local.peer.ping_text)];

	if (fence_exited_with(c, 0) || fence_exited_with(c, NOBODY_ANSWERS)) {
		found = c->exit_code ? FDOM_ADDRESSES_SILENT : FDOM_ADDRESSES_ANSWER;
		snprintf(text, sizeof(text), "%.*s", (int)strcspn(c->tail, "\n"), c->tail);
	} else {
		fence_reason(NULL, c, text, sizeof(text));
	}
	if (strcmp(text, d->local.peer.ping_text) != 0)
		clu_out_note(d->out, CLU_NOTICE, "fdom.ping", fdom_name(d, d->local.peer.nodeid), "", "", text, NULL);
	d->changed |= found != d->local.peer.signs.addresses || strcmp(text, d->local.peer.ping_text) != 0;
	memcpy(d->local.peer.ping_text, text, sizeof(text));
	d->local.peer.signs.addresses = found;
	p->next_ping_ms = d->now_ms + PAUSE_MS;
}

/* ---- both ---- */

void fdom_probe_free(struct fdom_probe *p)
{
	p->fence = fence_plan_free(p->fence);
	p->status = fence_plan_free(p->status);
}

/* The signs stay, since the attempt that follows relies on them. */
static void stop(struct fdom *d)
{
	struct fdom_probe *p = &d->exec->probe;

	if (p->child && !p->dismissed)
		clu_out_kill(d->out, p->child);
	if (p->ping && !p->ping_dismissed)
		clu_out_kill(d->out, p->ping);
	p->dismissed = p->child != 0;
	p->ping_dismissed = p->ping != 0;
}

bool fdom_probe_ended(struct fdom *d, const struct clu_child_end *c)
{
	struct fdom_probe *p = &d->exec->probe;

	if (p->child && p->child == c->id) {
		p->child = 0;
		if (p->dismissed)
			fdom_probe_free(p);
		else
			device_ended(d, c);
		p->dismissed = false;
		return true;
	}
	if (!p->ping || p->ping != c->id)
		return false;
	if (!p->ping_dismissed)
		ping_ended(d, c);
	p->ping = 0;
	p->ping_dismissed = false;
	return true;
}

bool fdom_probe_uses(const struct fdom *d, const struct fence_step *s)
{
	const struct fdom_probe *p = &d->exec->probe;

	return p->child && s->channel && p->status->methods[p->method].steps[p->step].channel == s->channel;
}

void fdom_probe_progress(struct fdom *d)
{
	struct fdom_probe *p = &d->exec->probe;
	const struct fdom_node *n = fdom_find(d, d->local.peer.nodeid);
	struct fdom_verdict v = { 0 };

	if (d->local.peer.forgotten) {
		d->local.peer.forgotten = false;
		p->next_round_ms = p->next_ping_ms = 0;
		stop(d);
	}
	if (n && n->local->v.race.kind != FDOM_RACE_NONE && !n->local->v.begun && fdom_is_master(d) &&
		!d->local.leave.wanted && d->conf)
		v = fdom_verdict(d, n, FDOM_STAGE_ATTEMPT);
	if (!v.probe_devices || v.wait == FDOM_WAIT_NONE) {
		stop(d);
		return;
	}
	/* A prepared agent holds a session, and some devices have only one. */
	fdom_prepared_dismiss(d, "this node does not fence first");
	if (!p->child && d->now_ms >= p->next_round_ms && !d->exec->check.run && !fdom_runs_any(d))
		round_begin(d);
	if (v.probe_addresses && !p->ping && d->now_ms >= p->next_ping_ms && d->opt.ping_program)
		ping_begin(d);
}
