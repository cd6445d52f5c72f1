/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the domain tells: state of every node and, per victim, what is waited for and what ends the wait. */
#include <stdio.h>

#include "fenced_priv.h"

#define MAX_REMEDY 300

static const char *wait_state(const struct fdom *d)
{
	if (d->want_member && !fdom_is_member(d))
		return "messages";
	if (!fdom_is_member(d))
		return "none";
	if (!fdom_gate(d))
		return "quorum";
	return fdom_victim_count(d) ? "fencing" : "none";
}

/*
 * Backing store of one Hawser__FencedNews; too large for a stack frame that also packs it, hence one place.
 * news_fill() sets what it counts in and nothing else: most of it is room for nodes that are not there.
 */
struct news {
	Hawser__FencedNews n;
	uint32_t members[FDOM_MAX_NODES];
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
	v->remedy = w->remedy[i];
	v->since_us = n->v.since_us;
	v->attempts = n->v.attempts;
	v->fencer = n->v.fencer;
	v->seq = n->v.seq;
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
	o->storage_stopped = n->stopped_serving || (n->member && n->present && !n->serves);
	o->heard_ms = n->heard_ms ? n->heard_ms : 1;
	o->watchdog_ms = n->member || n->v.state != FDOM_V_NONE ? fdom_lease_wait(d, n) : 0;
	o->attempts_ok = n->attempts_ok;
	o->attempts_failed = n->attempts_failed;
	o->alarm = (char *)n->alarm;
	o->victim = n->v.state != FDOM_V_NONE;
	if (n->member)
		w->members[w->n.n_members++] = nodeid;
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
		for (unsigned i = 0; i < d->n_nodes; i++) {
			if (d->nodes[i].nodeid > last && d->nodes[i].nodeid <= next) {
				next = d->nodes[i].nodeid;
				n = &d->nodes[i];
				break;
			}
		}
		if (next == UINT32_MAX)
			break;
		news_node(d, w, next, n, d->conf ? clu_conf_node_name(d->conf, next) : NULL);
		last = next;
	}
	w->n.silent = (uint32_t *)d->silent;
	w->n.n_silent = d->n_silent;
	w->n.joined = fdom_is_member(d);
	w->n.master = d->master;
	w->n.first = fdom_pair_first(d);
	w->n.fitness = !d->services.fitness && d->now_ms < d->pair.stalled_until_ms ? CLU_IMPAIRED : d->services.fitness;
	w->n.wait_state = (char *)wait_state(d);
	w->n.quorate = d->quorate;
	w->n.quorum_seq = d->quorum_ring.seq;
	w->n.counting = d->counting || !fdom_gate(d) || fdom_lease_obstacle(d);
	w->n.watchdog = (char *)(fdom_is_member(d) && fdom_lease_obstacle(d) ? fdom_lease_obstacle(d) : d->lease.error);
	w->n.complete = d->complete;
	w->n.origin = d->origin;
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
	w.n.check = d->check.report;
	clu_out_reply_pb(d->out, client, error, &w.n.base);
}

void fdom_news_reply_check(struct fdom *d, uint64_t client, Hawser__FencedCheck *report)
{
	struct news w;

	news_fill(d, &w, NULL);
	w.n.check = report;
	clu_out_reply_pb(d->out, client, 0, &w.n.base);
}

static void dump_verdict(const struct fdom *d, const struct fdom_node *n, struct clu_buf *ret)
{
	const struct fdom_verdict v = fdom_verdict(d, n, FDOM_STAGE_ATTEMPT);

	clu_buf_printf(ret, "due %u in_ms=%lld begun=%d wait=%d\n", n->nodeid,
		v.at_ms == CLU_NEVER ? -1LL : (long long)(v.at_ms - d->now_ms), n->v.begun, (int)v.wait);
}

static void dump_node(const struct fdom_node *n, struct clu_buf *ret)
{
	clu_buf_printf(ret, "node %u present=%d member=%d external=%d standing=%d yields=%d incarnation=%llx\n",
		n->nodeid, n->present, n->member, n->external, n->standing, n->yields, (unsigned long long)n->incarnation);
	if (n->v.state != FDOM_V_NONE)
		clu_buf_printf(ret, "victim %u state=%s reason=%s seq=%llu gone=%d fencer=%u attempts=%u text=\"%s\"\n",
			n->nodeid, fdom_vstate_names[n->v.state], fdom_reason_names[n->v.reason],
			(unsigned long long)n->v.seq, n->v.gone, n->v.fencer, n->v.attempts, n->v.text);
	if (n->done.how != FDOM_H_NONE)
		clu_buf_printf(ret, "done %u how=%s master=%u seq=%llu took_ms=%u agent=%s\n", n->nodeid,
			fdom_how_names[n->done.how], n->done.master, (unsigned long long)n->done.seq,
			n->done.took_ms, *n->done.agent ? n->done.agent : "none");
}

/* First the replicated part, equal on all members; behind "local" what only this node knows. */
void fdom_dump(const void *core, struct clu_buf *ret)
{
	const struct fdom *d = core;

	clu_buf_printf(ret, "domain master=%u seq=%llu complete=%d\n", d->master,
		(unsigned long long)d->seq, d->complete);
	for (unsigned i = 0; i < d->n_nodes; i++)
		dump_node(&d->nodes[i], ret);
	clu_buf_printf(ret, "local self=%u admitted=%d quorate=%d view_ring=%u/%llu quorum_ring=%u/%llu want_member=%d "
		"stateful=%d leaving=%d shutdown=%d post_join_delay=%lld post_fail_delay=%lld agent_timeout=%u conf=%d "
		"ignored=%llu\n", d->self, d->admitted, d->quorate, d->view_ring.rep,
		(unsigned long long)d->view_ring.seq, d->quorum_ring.rep, (unsigned long long)d->quorum_ring.seq,
		d->want_member, d->stateful, d->leaving, d->shutdown, (long long)d->timing.post_join_s,
		(long long)d->timing.post_fail_s, d->timing.agent_timeout_s, d->conf != NULL, (unsigned long long)d->ignored);
	if (d->lease.bound)
		clu_buf_printf(ret, "lease state=%d wanted=%d expired=%d left_ms=%lld\n", (int)d->lease.state, d->lease.wanted,
			d->lease.expired, (long long)(d->lease.until_ms - d->now_ms));
	if (d->pair.on)
		clu_buf_printf(ret, "pair first=%u give=%d services=%u fitness=%d\n", d->first, (int)d->pair.give,
			d->services.count, (int)d->services.fitness);
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].expel.why)
			clu_buf_printf(ret, "expel %u why=\"%s\"\n", d->nodes[i].nodeid, d->nodes[i].expel.why);
	for (unsigned i = 0; i < d->n_nodes; i++)
		clu_buf_printf(ret, "name %u %s\n", d->nodes[i].nodeid, fdom_name(d, d->nodes[i].nodeid));
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].v.state != FDOM_V_NONE)
			dump_verdict(d, &d->nodes[i], ret);
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].serves)
			clu_buf_printf(ret, "storage %u cut_seq=%llu\n", d->nodes[i].nodeid,
				(unsigned long long)d->nodes[i].cut_seq);
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++)
		if (d->runs[i].used)
			clu_buf_printf(ret, "run %u child=%llu method=%u step=%u killed=%d held=%d restoring=%d\n",
				d->runs[i].nodeid, (unsigned long long)d->runs[i].child, d->runs[i].method,
				d->runs[i].step, d->runs[i].killed, d->runs[i].held, d->runs[i].restoring);
}
