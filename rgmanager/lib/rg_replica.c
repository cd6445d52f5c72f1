/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_replica.h"

#include <errno.h>
#include <string.h>

#include "clu_mix.h"
#include "rg_v7.h"

#define START_MS 1000000u
#define IDLE_MS 150u /* longer than a start waits for a shared disk, shorter than any check's interval */
#define IDLE_ROUNDS 2u
#define MAX_ROUNDS 20000u
#define MANY_SERVICES 64u /* from here on, events that come together share one evaluation */
#define NOT_RUNNING 7

struct queued {
	uint32_t from;
	size_t len; /* of the message that follows */
};

static uint64_t roll(struct rg_replicas *r)
{
	return clu_mix64(++r->dice) >> 1;
}

static void enqueue(struct rg_replicas *r, uint32_t from, const void *data, size_t len)
{
	struct queued head = { from, len };

	clu_buf_append(&r->queue, &head, sizeof(head));
	clu_buf_append(&r->queue, data, len);
}

static void take_actions(struct rg_replicas *r, struct rg *rg)
{
	for (unsigned i = 0; i < clu_out_count(r->out); i++) {
		const struct clu_action *a = clu_out_get(r->out, i);

		if (a->type == CLU_ACT_SEND)
			enqueue(r, rg->self, a->u.bytes.data, a->u.bytes.len);
		else if (a->type == CLU_ACT_NOTE && rg == r->core[0] && r->observer.note)
			r->observer.note(r->observer.ctx, a);
	}
	if (!r->error && (rg->error || r->queue.error || clu_out_error(r->out)))
		r->error = -ENOMEM;
	clu_out_reset(r->out);
}

static void step(struct rg_replicas *r, struct rg *rg, struct clu_event ev)
{
	ev.now_ms = r->now_ms;
	ev.wall_us = r->wall_us;
	(void)rg_ops.step(rg, &ev, r->out);
	take_actions(r, rg);
}

static void step_all(struct rg_replicas *r, struct clu_event ev)
{
	unsigned first = r->order ? (unsigned)(roll(r) % r->n) : 0;

	for (unsigned i = 0; i < r->n; i++)
		step(r, r->core[(first + i) % r->n], ev);
}

static bool is_large(const struct rg_replicas *r)
{
	return r->core[0]->cluster.n_svcs >= MANY_SERVICES;
}

/* ---- messages ---- */

/* The real members have decided about failback for the cluster.conf in force. The new one comes from rg_replicas_update(). */
static bool is_dropped(const struct rg_replicas *r, const Hawser__RgMessage *m)
{
	return !r->updated && (m->kind == RG_M_CONF || m->kind == RG_M_FAILBACK);
}

static void apply_unevaluated(struct rg_replicas *r, uint32_t from, Hawser__RgMessage known)
{
	rg_wire_take_flag(&known);
	(void)rg_proto_filter(r->core[0], &known);
	for (unsigned i = 0; i < r->n; i++) {
		r->core[i]->out = r->out;
		(void)rg_apply(r->core[i], from, &known);
		take_actions(r, r->core[i]);
	}
}

/* A step looks at every service, so a step for each result would take quadratic time. */
static void deliver_one(struct rg_replicas *r, struct clu_message msg, bool more_follow)
{
	Hawser__RgMessage *m = hawser__rg_message__unpack(NULL, msg.len, msg.data);

	if (!m) {
		r->error = -ENOMEM;
		return;
	}
	if (more_follow && is_large(r) && (m->kind == RG_M_RESULT || m->kind == RG_M_INITED))
		apply_unevaluated(r, msg.from, *m);
	else if (!is_dropped(r, m))
		step_all(r, (struct clu_event){ .type = CLU_EV_MESSAGE, .u.message = msg });
	hawser__rg_message__free_unpacked(m, NULL);
}

static void deliver(struct rg_replicas *r)
{
	struct clu_buf batch = r->queue;

	r->queue = (struct clu_buf)CLU_BUF_INIT;
	for (size_t at = 0; at < batch.len && !r->error;) {
		struct queued head;

		memcpy(&head, batch.data + at, sizeof(head));
		at += sizeof(head) + head.len;
		deliver_one(r, (struct clu_message){ head.from, batch.data + at - head.len, head.len, false }, at < batch.len);
	}
	clu_buf_free(&batch);
}

/* ---- programs ---- */

static struct clu_child_end agent_end(const struct rg_replicas *r, const struct rg_svc *s)
{
	const struct rg_op *op = &s->local->op;
	const struct rg_step *st = &op->plan.steps[op->at];
	bool absent = st->kind == RG_STEP_CHECK && !s->local->active;

	if (r->observer.agent)
		r->observer.agent(r->observer.ctx, s, st);
	return (struct clu_child_end){ .id = op->child, .exit_code = absent ? NOT_RUNNING : 0, .tail = "" };
}

static bool end_probe(struct rg_replicas *r, unsigned member)
{
	struct rg *rg = r->core[member];
	struct clu_child_end e = { .id = rg->probe.child, .exit_code = r->failing[member], .tail = "" };

	if (e.id)
		step(r, rg, (struct clu_event){ .type = CLU_EV_CHILD, .u.child = e });
	return e.id;
}

static bool end_running_agents(struct rg_replicas *r, struct rg *rg)
{
	uint64_t next_child = rg->next_child;
	bool any = false;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];
		struct clu_child_end e;

		if (!s->local->op.kind || !s->local->op.child || s->local->op.child >= next_child)
			continue;
		e = agent_end(r, s);
		rg_on_child(rg, &e);
		any = true;
	}
	return any;
}

/* In a large cluster each member finishes all that it can before the others hear of it. */
static bool end_all_agents(struct rg_replicas *r, struct rg *rg)
{
	rg->out = r->out;
	if (!end_running_agents(r, rg))
		return false;
	while (is_large(r) && !r->error) {
		rg_local_act(rg);
		take_actions(r, rg);
		if (!end_running_agents(r, rg))
			break;
	}
	step(r, rg, (struct clu_event){ .type = CLU_EV_TIMER });
	return true;
}

/* In each order, some services are much slower than others on some nodes. */
static bool end_one_agent(struct rg_replicas *r)
{
	const struct rg_svc *next = NULL;
	uint64_t soonest = UINT64_MAX;
	struct rg *at = NULL;

	for (unsigned k = 0; k < r->n; k++)
		for (unsigned i = 0; i < r->core[k]->cluster.n_svcs; i++) {
			const struct rg_svc *s = r->core[k]->cluster.svcs[i];
			unsigned speed = clu_mix64((uint64_t)r->order << 32 | (i * RG_MAX_NODES + k)) % 4;
			uint64_t ends = s->local->op.kind && s->local->op.child ? roll(r) >> speed * 2 : UINT64_MAX;

			if (ends >= soonest)
				continue;
			soonest = ends;
			next = s;
			at = r->core[k];
		}
	if (next)
		step(r, at, (struct clu_event){ .type = CLU_EV_CHILD, .u.child = agent_end(r, next) });
	return next != NULL;
}

static bool end_programs(struct rg_replicas *r)
{
	bool any = r->order && end_one_agent(r);

	for (unsigned i = 0; i < r->n; i++) {
		any = end_probe(r, i) || any;
		any = (!r->order && end_all_agents(r, r->core[i])) || any;
	}
	return any;
}

/* Messages are mostly faster than agents. */
static int run(struct rg_replicas *r)
{
	for (unsigned rounds = 0, idle = 0; idle <= IDLE_ROUNDS && !r->error; rounds++) {
		if (rounds == MAX_ROUNDS)
			return -ELOOP;
		if (r->queue.len && (!r->order || roll(r) % 8)) {
			deliver(r);
			idle = 0;
		} else if (end_programs(r) || r->queue.len) {
			idle = 0;
		} else if (idle++ < IDLE_ROUNDS) {
			r->now_ms += IDLE_MS;
			step_all(r, (struct clu_event){ .type = CLU_EV_TIMER });
		}
	}
	return r->error;
}

/* ---- what a member knows beside the snapshot ---- */

static void seed_service(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	bool owns = s->owner == rg->self && rg_state_active(s->state);

	s->init_wait.n = 0;
	l->inited = true;
	l->stop_failed = !owns && s->state == RG_FAILED && rg_ledger_has(s, rg->self, RG_UNATTENDED);
	l->active = l->stop_failed || (owns && s->state != RG_STARTING);
	rg_text_set(rg, &l->lack_said, l->lack);
	for (struct rg_inst *i = l->tree; i && l->active; i = rg_inst_walk(l->tree, i))
		rg_mark_started(rg, i);
}

static void seed_member(struct rg *rg)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].present)
			rg_ids_add(&rg->up, rg->cluster.nodes[i].nodeid);
	rg->admitted = rg->init_done = rg->saw_work = rg->ledger.said = true;
	rg->ring_quorate = rg->local_quorate = rg->said_quorate = rg->cluster.quorate && me->quorum != 1;
	rg->said_quorum_view = me->quorum ? rg->cluster.view_no + 1 : 0;
	rg->ready_sent = me->ready;
	rg->heartbeat.next_ms = CLU_NEVER;
	rg->probe = (struct rg_probe_run){ .known = true, .fails = me->failing };
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		seed_service(rg, rg->cluster.svcs[i]);
}

static int add_member(struct rg_replicas *r, const struct rg_replicas_in *in, const Hawser__RgNodeState *node)
{
	const struct rg_options opt = {
		.registry = in->registry,
		.shell = "/bin/sh",
		.libexec = "",
		.assumes_copies = true,
		.assumes_answers = true,
	};
	struct rg *rg = rg_new(&opt);
	int e;

	if (!rg)
		return -ENOMEM;
	r->failing[r->n] = node->failing;
	r->core[r->n++] = rg;
	rg->self = node->nodeid;
	rg->conf = in->conf ? clu_conf_ref(in->conf) : NULL;
	rg->out = r->out;
	rg->now_ms = r->now_ms;
	rg->wall_us = r->wall_us;
	e = rg_load(rg, in->snapshot, in->snapshot_len);
	if (e < 0 || !rg->cluster.rm)
		return e < 0 ? e : -ENODATA;
	rg_trees_renew(rg);
	seed_member(rg);
	clu_out_reset(r->out);
	return rg->error;
}

/* All members are in the fence domain, and nobody waits to be fenced. */
static void tell_fenced(struct rg_replicas *r)
{
	Hawser__FencedNews news = HAWSER__FENCED_NEWS__INIT;
	uint8_t bytes[16];
	struct clu_peer peer = { CLU_PEER_FENCED, true, bytes, 0 };

	news.joined = true;
	peer.len = hawser__fenced_news__pack(&news, bytes);
	step_all(r, (struct clu_event){ .type = CLU_EV_PEER, .u.peer = peer });
}

/* An update that waits for a fencing takes effect after it. */
static void fence_lost_nodes(struct rg_replicas *r)
{
	struct rg *first = r->core[0];

	for (const struct rg_node *n = first->cluster.nodes; n < first->cluster.nodes + first->cluster.n_nodes; n++) {
		Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;

		if (!n->lost || n->present || !first->local_quorate)
			continue;
		m.kind = RG_M_FENCED;
		m.nodeid = r->unfenced = n->nodeid;
		m.number = n->fence_seq + 1;
		m.how = (char *)"agent";
		first->out = r->out;
		rg_send(first, &m);
		take_actions(r, first);
	}
}

static void evaluate_all(struct rg_replicas *r)
{
	for (unsigned i = 0; i < r->n; i++) {
		r->core[i]->out = r->out;
		rg_evaluate(r->core[i]);
		take_actions(r, r->core[i]);
	}
}

int rg_replicas_load(struct rg_replicas *r, const struct rg_replicas_in *in, struct rg_observer observer)
{
	Hawser__RgSnapshot *snap = hawser__rg_snapshot__unpack(NULL, in->snapshot_len, in->snapshot);
	int e = snap ? 0 : -EBADMSG;

	*r = (struct rg_replicas){ .observer = observer, .out = clu_out_new(), .now_ms = START_MS, .wall_us = in->wall_us };
	if (!r->out)
		e = -ENOMEM;
	for (size_t i = 0; e == 0 && i < snap->n_nodes && r->n < RG_MAX_NODES; i++)
		if (snap->nodes[i]->present)
			e = add_member(r, in, snap->nodes[i]);
	if (snap)
		hawser__rg_snapshot__free_unpacked(snap, NULL);
	if (e < 0 || !r->n)
		return e < 0 ? e : -ENODATA;
	evaluate_all(r);
	tell_fenced(r);
	fence_lost_nodes(r);
	return run(r);
}

/* Each member would stop each new service once. That changes nothing, and takes time. */
static void skip_first_stops(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		s->init_wait.n = 0;
		s->local->inited = s->local->inited || !s->local->op.kind;
	}
}

int rg_replicas_update(struct rg_replicas *r, struct clu_conf *conf, bool ends_quorum, unsigned order)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;
	struct rg *first = r->core[0];

	r->updated = true;
	r->order = order;
	r->dice = clu_mix64(order);
	m.kind = RG_M_CONF;
	m.version = clu_conf_version(conf) > first->cluster.version ? clu_conf_version(conf) : first->cluster.version + 1;
	m.document.data = (uint8_t *)clu_conf_bytes(conf, &m.document.len);
	for (unsigned i = 0; i < r->n; i++)
		rg_on_config(r->core[i], &(struct clu_config){ conf, m.version });
	first->out = r->out;
	rg_send(first, &m);
	take_actions(r, first);
	deliver(r);
	if (is_large(r) && !first->cluster.maintenance) {
		for (unsigned i = 0; i < r->n; i++)
			skip_first_stops(r->core[i]);
		evaluate_all(r);
	}
	if (ends_quorum)
		step_all(r, (struct clu_event){ .type = CLU_EV_QUORUM, .u.quorum = { .nodes = NULL } });
	return run(r);
}

void rg_replicas_free(struct rg_replicas *r)
{
	while (r->n)
		rg_free(r->core[--r->n]);
	r->out = clu_out_free(r->out);
	clu_buf_free(&r->queue);
}

struct rg *rg_replica_of(const struct rg_replicas *r, uint32_t nodeid)
{
	for (unsigned i = 0; i < r->n; i++)
		if (r->core[i]->self == nodeid)
			return r->core[i];
	return NULL;
}
