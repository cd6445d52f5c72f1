/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the domain tells: state of every node and, per victim, what is waited for and what ends the wait. */
#include <stdio.h>

#include "fenced_status.h"

#define MAX_REMEDY 300

static const char *wait_state(const struct fdom *d)
{
	if (d->local.join.wanted && !fdom_is_member(d))
		return "messages";
	if (!fdom_is_member(d))
		return "none";
	if (!fdom_gate(d))
		return "quorum";
	return fdom_victim_count(&d->domain) ? "fencing" : "none";
}

/*
 * Backing store of one Hawser__FencedNews; too large for a stack frame that also packs it, hence one place.
 * news_fill() sets what it counts in and nothing else: most of it is room for nodes that are not there.
 */
struct news {
	Hawser__FencedNews n;
	uint32_t members[FDOM_MAX_NODES], kept_out[FDOM_MAX_NODES];
	Hawser__FencedVictim victim[FDOM_MAX_NODES], *victims[FDOM_MAX_NODES];
	Hawser__FencedDone done[FDOM_MAX_NODES], *dones[FDOM_MAX_NODES];
	Hawser__FencedNode node[FDOM_MAX_NODES], *nodes[FDOM_MAX_NODES];
	char why[FDOM_MAX_NODES][FDOM_TEXT + 200];
	char remedy[FDOM_MAX_NODES][MAX_REMEDY];
	char name[FDOM_MAX_NODES][24];
};

static void news_victim(const struct fdom *d, struct news *w, const struct fdom_node *n, char *name)
{
	size_t i = w->n.n_victims++;
	Hawser__FencedVictim *v = w->victims[i] = &w->victim[i];
	struct clu_buf why = CLU_BUF_INIT;

	hawser__fenced_victim__init(v);
	fdom_wait_text(d, n, &why);
	snprintf(w->why[i], sizeof(w->why[i]), "%s", clu_buf_text(&why));
	clu_buf_free(&why);
	snprintf(w->remedy[i], sizeof(w->remedy[i]), "fence_ack_manual %s", name);
	v->nodeid = n->nodeid;
	v->name = name;
	v->state = (char *)fdom_vstate_names[n->v.state];
	v->reason = (char *)fdom_reason_names[n->v.reason];
	v->why = w->why[i];
	/* A node that is stopping its services is not off, and needs no help. */
	v->remedy = n->v.report == FDOM_REPORT_STOPPING ? (char *)"" : w->remedy[i];
	v->since_us = n->v.since_us;
	v->attempts = n->v.attempts;
	v->fencer = n->v.fencer;
	v->seq = n->v.seq;
	v->proven = n->v.proof.how != FDOM_H_NONE;
	v->off = n->local->v.off;
	v->turn_in_ms = (uint32_t)(fdom_verdict(d, n, FDOM_STAGE_ATTEMPT).own_turn_ms - d->now_ms);
	if (!w->n.victim_now && (n->v.state == FDOM_V_FENCING || n->v.state == FDOM_V_FAILED))
		w->n.victim_now = n->nodeid;
}

static void news_done(struct news *w, const struct fdom_node *n, char *name)
{
	size_t i = w->n.n_done++;
	Hawser__FencedDone *o = w->dones[i] = &w->done[i];

	hawser__fenced_done__init(o);
	o->nodeid = n->nodeid;
	o->name = name;
	o->master = n->done.master;
	o->how = (char *)fdom_how_names[n->done.how];
	o->wall_us = n->done.done_us;
	o->seq = n->done.seq;
	o->took_ms = n->done.took_ms;
	o->agent = (char *)n->done.agent;
	o->detected_us = n->done.detected_us;
	o->started_us = n->done.started_us;
	o->standing = n->standing;
	o->stopped = n->done.stopped;
}

static void news_node(const struct fdom *d, struct news *w, uint32_t nodeid, const struct fdom_node *n,
	const char *conf_name)
{
	size_t i = w->n.n_nodes++;
	Hawser__FencedNode *o = w->nodes[i] = &w->node[i];
	char *name = (char *)conf_name;

	if (!name) {
		snprintf(w->name[i], sizeof(w->name[i]), "node%u", nodeid);
		name = w->name[i];
	}
	hawser__fenced_node__init(o);
	o->nodeid = nodeid;
	o->name = name;
	if (!n)
		return;
	o->member = n->member;
	o->present = n->present;
	o->has_services = n->services != 0;
	o->left = n->left;
	o->storage_stopped = n->local->stopped_serving || (n->member && n->present && !n->serves);
	o->heard_ms = n->local->heard_ms ? n->local->heard_ms : 1;
	o->watchdog_ms = n->member || n->v.state != FDOM_V_NONE ? fdom_lease_longest_wait(d, n) : 0;
	o->attempts_ok = n->local->attempts_ok;
	o->attempts_failed = n->local->attempts_failed;
	o->alarm = (char *)n->alarm;
	o->victim = n->v.state != FDOM_V_NONE;
	if (n->member)
		w->members[w->n.n_members++] = nodeid;
	else if (n->manual_fencer)
		w->kept_out[w->n.n_kept_out++] = nodeid;
	if (o->victim)
		news_victim(d, w, n, name);
	if (n->done.how != FDOM_H_NONE)
		news_done(w, n, name);
}

static void news_fill(const struct fdom *d, struct news *w, const char *why)
{
	struct clu_conf_node conf[FDOM_MAX_NODES];
	unsigned n_conf = d->conf ? clu_conf_nodes(d->conf, conf, FDOM_MAX_NODES) : 0;

	hawser__fenced_news__init(&w->n);
	w->n.members = w->members;
	w->n.kept_out = w->kept_out;
	w->n.victims = w->victims;
	w->n.done = w->dones;
	w->n.nodes = w->nodes;
	/* Configured and seen nodes together, by ascending id. */
	for (uint32_t last = 0; w->n.n_nodes < FDOM_MAX_NODES;) {
		const struct fdom_node *n = NULL;
		uint32_t next = UINT32_MAX;

		for (unsigned i = 0; i < n_conf && i < FDOM_MAX_NODES; i++)
			if (conf[i].nodeid > last && conf[i].nodeid < next)
				next = conf[i].nodeid;
		for (unsigned i = 0; i < d->domain.n_nodes; i++) {
			if (d->domain.nodes[i].nodeid > last && d->domain.nodes[i].nodeid <= next) {
				next = d->domain.nodes[i].nodeid;
				n = &d->domain.nodes[i];
				break;
			}
		}
		if (next == UINT32_MAX)
			break;
		news_node(d, w, next, n, d->conf ? clu_conf_node_name(d->conf, next) : NULL);
		last = next;
	}
	w->n.silent = (uint32_t *)d->local.silent;
	w->n.token_ms = d->local.last_token_ms;
	w->n.n_silent = d->local.n_silent;
	w->n.joined = fdom_is_member(d);
	w->n.master = d->domain.master;
	w->n.first = fdom_pair_first(d);
	w->n.fitness = d->local.services.fitness;
	if (!w->n.fitness && (d->now_ms < d->local.pair.stalled_until_ms || d->now_ms < d->local.pair.unplugged_until_ms))
		w->n.fitness = CLU_IMPAIRED;
	w->n.wait_state = (char *)wait_state(d);
	w->n.quorate = d->local.ring.quorate;
	w->n.quorum_seq = d->local.ring.quorum.seq;
	w->n.counting = d->local.absent.counting || !fdom_gate(d) || fdom_lease_obstacle(d);
	w->n.watchdog = (char *)fdom_lease_trouble(d);
	w->n.complete = d->domain.complete;
	w->n.origin = d->local.origin;
	w->n.nodeid = d->self;
	w->n.why = (char *)(why ? why : "");
}

void fdom_news_notify(struct fdom *d)
{
	struct news w;

	news_fill(d, &w, NULL);
	clu_out_notify_pb(d->out, &w.n.base);
}

void fdom_news_reply(struct fdom *d, uint64_t client, int error, const char *why)
{
	struct news w;

	news_fill(d, &w, why);
	w.n.check = d->local.check_report;
	clu_out_reply_pb(d->out, client, error, &w.n.base);
}

void fdom_news_reply_check(struct fdom *d, uint64_t client, Hawser__FencedCheck *report)
{
	struct news w;

	news_fill(d, &w, NULL);
	w.n.check = report;
	clu_out_reply_pb(d->out, client, 0, &w.n.base);
}
