/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Where would the services go if a node failed now? A copy of the state gets the view, the quorum and the fencing that the
 * real one would get. Every start succeeds, except on a node whose preflight check has found a fault for that service,
 * or where another service's mount is in the way.
 */
#include <errno.h>
#include <stdlib.h>

#include "rg_preflight.h"
#include "rg_request_priv.h"

#define MAX_ROUNDS (4 * RG_MAX_NODES) /* a start may fail on each node */
#define KEEP_MS 10000u /* while services move, an answer is given again for this long */

/* Consoles ask for every node after every change. */
struct rg_losses {
	struct kept {
		uint32_t nodeid;
		uint64_t changes, at_ms;
		struct clu_buf answer;
	} of[RG_MAX_NODES]; /* in the order of cluster.nodes */
};

void rg_losses_free(struct rg *rg)
{
	for (unsigned i = 0; rg->losses && i < RG_MAX_NODES; i++)
		clu_buf_free(&rg->losses->of[i].answer);
	free(rg->losses);
}

/* A definition that the owner has refused is taken to fail on every node. */
static const char *start_fault(const struct rg *rg, const struct rg_svc *was, uint32_t nodeid)
{
	const char *fault = rg_preflight_fault(rg, was->name, nodeid);
	const struct rg_obstacle *o = rg_worst_obstacle(was, nodeid);

	if (!fault && o && o->ability == RG_UNABLE)
		return o->why;
	return fault ? fault : rg_refusal(was);
}

/* whys: one for each service, in their order. */
static void fail_starts(const struct rg *rg, struct rg *c, struct clu_buf *whys)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg_svc_find_at(&c->cluster, rg->cluster.svcs[i]->name, i);
		Hawser__RgMessage m = rg_message(RG_M_RESULT, s);
		struct clu_buf mount = CLU_BUF_INIT;
		const char *fault;

		if (!s || s->state != RG_STARTING)
			continue;
		fault = start_fault(rg, rg->cluster.svcs[i], s->owner);
		if (!fault && !rg_mounts_would_fail(rg, &c->cluster, s, &mount))
			continue;
		fault = fault ?: clu_buf_text(&mount);
		if (!whys[i].len)
			clu_buf_printf(&whys[i], "its start would fail on %s: %s", rg_node_name(rg, s->owner), fault);
		m.code = RG_O_START_FAILED;
		m.txn = s->txn;
		m.why = (char *)fault;
		rg_apply(c, s->owner, &m);
		clu_buf_free(&mount);
	}
}

static uint32_t place_of(const struct rg_cluster *c, const struct rg_svc *s)
{
	return s && (s->state == RG_STARTED || s->state == RG_STARTING) && rg_is_member(c, s->owner) ? s->owner : 0;
}

/* Appends the fate of the service to an RgAnswer, if the loss concerns it. */
static void add_fate(const struct rg *rg, struct rg *c, const struct rg_svc *was, uint32_t lost, struct clu_buf *why,
	struct clu_buf *ret)
{
	const struct rg_svc *s = rg_svc_find(&c->cluster, was->name);
	uint32_t from = place_of(&rg->cluster, was), to = place_of(&c->cluster, s);
	const char *dead_link = to ? rg_preflight_dead_link(rg, was->name, to) : NULL;
	struct clu_buf wait = CLU_BUF_INIT;
	struct clu_remedy remedy = { 0 };
	Hawser__RgFate f = HAWSER__RG_FATE__INIT;
	unsigned at = 0;

	if (!s || from == to || (!from && !rg_is_spare(&rg->cluster, was)))
		return;
	f.svc = (char *)was->name;
	f.from = from;
	f.to = to;
	f.proven = rg_ids_has(&was->local->uptime.ran_on, to);
	if (to && !why->len && rg_obstacle_at(was, to, RG_FILES_COVERED))
		clu_buf_str(why, rg_obstacle_at(was, to, RG_FILES_COVERED)->why);
	for (unsigned i = 0; to && i < s->n_obstacles && !why->len; i++)
		if (s->obstacles[i].ability == RG_UNABLE && s->obstacles[i].nodeid != to)
			clu_buf_printf(why, "its start would fail on %s: %s", rg_node_name(rg, s->obstacles[i].nodeid),
				s->obstacles[i].why);
	if (dead_link && why->len)
		clu_buf_printf(why, "; no client could reach it on %s: %s", rg_node_name(rg, to), dead_link);
	else if (dead_link)
		clu_buf_printf(why, "no client could reach it there: %s", dead_link);
	if (!to && !why->len) {
		f.expected = s->flags & RG_FLAG_FROZEN || rg_ends_with_node(&rg->cluster, was, lost) ||
			     (!s->sync && (!rg_depend_met(&c->cluster, s) || rg_next_needed_on(&rg->cluster, was, from, &at)));
		if (s->flags & RG_FLAG_FROZEN)
			clu_buf_str(why, c->cluster.maintenance ? "maintenance mode is on" : "it is frozen");
		else if (!rg_has_member(&c->cluster, 0))
			clu_buf_str(why, "no other node runs rgmanager");
		else if (was->policy && was->policy->recovery != RG_MANUAL && rg_ends_with_node(&rg->cluster, was, lost))
			clu_buf_str(why, "it may run on no other node");
		else if (rg_svc_waits(c, s, &wait, &remedy))
			clu_buf_printf(why, "it would wait for %s", clu_buf_text(&wait));
		else
			clu_buf_str(why, s->why);
	}
	f.why = (char *)clu_buf_text(why);
	clu_pb_add(ret, CLU_PB_FIELD(rg_answer, fates), &f.base, NULL);
	clu_buf_free(&wait);
	clu_buf_free(&remedy.text);
}

/* Packs an RgAnswer. An error here ends the request, not the daemon. */
static int simulate(const struct rg *rg, uint32_t nodeid, struct clu_buf *ret)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	struct clu_buf *whys = calloc(rg->cluster.n_svcs + 1, sizeof(*whys));
	struct rg *c = whys ? rg_dry_lose(rg, nodeid) : NULL;
	int r;

	if (!c) {
		free(whys);
		return -ENOMEM;
	}
	for (unsigned i = 0; i < MAX_ROUNDS; i++) {
		fail_starts(rg, c, whys);
		if (!rg_dry_all_end_well(rg, c))
			break;
		rg_evaluate(c);
	}
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		add_fate(rg, c, rg->cluster.svcs[i], nodeid, &whys[i], ret);
		clu_buf_free(&whys[i]);
	}
	a.done = true;
	clu_pb_pack(ret, &a.base);
	r = c->error ? c->error : ret->error;
	rg_dry_free(c);
	free(whys);
	return r;
}

static bool is_good_enough(const struct rg *rg, const struct kept *k, uint32_t nodeid)
{
	if (k->nodeid != nodeid)
		return false;
	for (unsigned i = 0; i < rg->cluster.n_svcs && rg->now_ms < k->at_ms + KEEP_MS; i++)
		if (rg_state_active(rg->cluster.svcs[i]->state) && rg->cluster.svcs[i]->state != RG_STARTED)
			return true;
	return k->changes == rg->changes;
}

void rg_loss(struct rg *rg, uint64_t client, uint32_t nodeid)
{
	const struct rg_node *n = rg_node_find(&rg->cluster, nodeid);
	struct kept *k;
	int r = 0;

	if (!rg->losses)
		rg->losses = calloc(1, sizeof(*rg->losses));
	if (!rg->losses || !n || !n->present) {
		clu_out_reply(rg->out, client, rg->losses ? -ENOENT : -ENOMEM, NULL, 0);
		return;
	}
	/* A real failover is not kept waiting for an imagined one. */
	if (!rg->admitted || !rg->local_quorate || !rg->cluster.rm || rg_any_lost(&rg->cluster)) {
		clu_out_reply(rg->out, client, -EBUSY, NULL, 0);
		return;
	}
	k = &rg->losses->of[n - rg->cluster.nodes];
	if (!is_good_enough(rg, k, nodeid)) {
		clu_buf_free(&k->answer);
		r = simulate(rg, nodeid, &k->answer);
		*k = (struct kept){ r < 0 ? 0 : nodeid, rg->changes, rg->now_ms, k->answer };
	}
	clu_out_reply(rg->out, client, r, k->answer.data, r < 0 ? 0 : k->answer.len);
}
