/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What one node has seen makes all move or start services: a failback window, a verdict or an answer, a link that is back. */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "rg_machine_priv.h"

#define MAX_PAUSE_MS 3600000u

bool rg_may_fail_back(const struct rg_cluster *c, const struct rg_svc *s, uint32_t owner)
{
	return s->state == RG_STARTED && s->owner == owner && s->policy && !s->req_verb && !(s->flags & RG_FLAG_FROZEN) &&
	       rg_may_start(c);
}

void rg_apply_failback(struct rg *rg, uint32_t from, const Hawser__RgMessage *m)
{
	struct rg_svc *s = rg_svc_find(&rg->cluster, m->svc);
	struct clu_buf why = CLU_BUF_INIT;
	uint32_t node;

	if (!s || !rg_may_fail_back(&rg->cluster, s, from))
		return;
	clu_buf_str(&why, "its failback window is open: ");
	node = rg_better_node(&rg->cluster, s, &why);
	if (node) {
		rg_move_back(rg, s, node, clu_buf_text(&why));
		rg_plan_answers(rg, s);
	}
	clu_buf_free(&why);
}

/* An operator's stop leaves another `want`. */
bool rg_failed_everywhere(const struct rg_svc *s)
{
	return s->state == RG_STOPPED && s->want == RG_W_RECOVER && !s->armed && !s->gone;
}

/* On every member, so that nodes whose links return together share the attempts. */
static void count_attempt(struct rg_retry *r, uint64_t now_ms)
{
	r->attempts -= r->attempts != 0;
	r->pause_ms = r->pause_ms ? MIN(2 * r->pause_ms, MAX_PAUSE_MS) : RG_RETRY_PAUSE_MS;
	r->not_before_ms = now_ms + r->pause_ms;
}

void rg_retry(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why)
{
	if (!s || !rg_failed_everywhere(s))
		return;
	rg_svc_arm(s, true);
	count_attempt(&s->local->retry, rg->now_ms);
	clu_out_note(rg->out, nodeid == rg->self ? CLU_NOTICE : CLU_DEBUG, "rg.retry", s->name, "", "tried again", why, "node=%s",
		rg_node_name(rg, nodeid));
}

/* A change of members may have lost or dropped the last verdict: it is sent again if the replicated one still differs. */
void rg_probes_resend(struct rg *rg)
{
	rg->probe.sent = false;
}

/* A probe that comes or goes leaves every verdict in doubt. Else the first node to report would look unlike the others. */
void rg_probes_renew(struct rg *rg, const struct rg_rm *next)
{
	struct rg_cluster *c = &rg->cluster;

	if (!c->rm)
		return;
	rg->probe.outdated |= !rg_probe_same(&c->rm->probe, &next->probe);
	for (unsigned i = 0; i < c->n_nodes && !c->rm->probe.args[0] != !next->probe.args[0]; i++)
		c->nodes[i].wavering |= c->nodes[i].present;
}

/* On a node that passes again, services get the chance that they get when a node joins. */
void rg_apply_probe(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m)
{
	bool fails = m->code & RG_P_FAILS;

	n->wavering = m->code & RG_P_WAVERS;
	if (n->nodeid == rg->self)
		rg->probe.sent = false;
	if (n->failing == fails)
		return;
	n->failing = fails;
	if (fails) {
		rg_note_node(rg, CLU_WARNING, "rg.health", n->nodeid, "healthy", "unhealthy", m->why);
		return;
	}
	rg_note_node(rg, CLU_NOTICE, "rg.health", n->nodeid, "unhealthy", "healthy", "no health check fails there any more");
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		rg_retry(rg, rg->cluster.svcs[i], n->nodeid, "a node is healthy again");
	if (rg_takes_part(n))
		rg_failback(rg, n->nodeid);
}

static uint64_t weight_on(const struct rg_svc *s, uint32_t nodeid, enum rg_obstacle_kind first, enum rg_obstacle_kind end)
{
	uint64_t sum = 0;

	for (enum rg_obstacle_kind kind = first; kind < end; kind++)
		sum += rg_obstacle_weight(rg_obstacle_at(s, nodeid, kind));
	return sum;
}

/* The service gets the chance that it gets when the node joins. */
static void node_improves(struct rg *rg, struct rg_svc *s, uint32_t nodeid)
{
	rg_obstacles_drop(s, nodeid, RG_START_HAS_FAILED);
	rg_retry(rg, s, nodeid, "an obstacle to its start is gone");
	if (rg_state_active(s->state) && s->owner != nodeid && !s->req_verb && !(s->flags & RG_FLAG_FROZEN))
		rg_ids_add(&s->late, nodeid);
}

/* The message has all of the node's obstacles of the kinds from `first` to before `end`. */
static void replace_obstacles(struct rg *rg, uint32_t nodeid, const Hawser__RgMessage *m, enum rg_obstacle_kind first,
	enum rg_obstacle_kind end)
{
	const struct rg_cluster *c = &rg->cluster;
	uint64_t *before = calloc(c->n_svcs + 1, sizeof(*before));

	if (!before) {
		rg->error = -ENOMEM;
		return;
	}
	for (unsigned i = 0; i < c->n_svcs; i++) {
		before[i] = weight_on(c->svcs[i], nodeid, first, end);
		for (enum rg_obstacle_kind kind = first; kind < end; kind++)
			rg_obstacles_drop(c->svcs[i], nodeid, kind);
	}
	if (rg_obstacles_load(rg, &m->obstacles, nodeid, false) < 0)
		rg->stats.bad_messages++;
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (weight_on(c->svcs[i], nodeid, first, end) < before[i])
			node_improves(rg, c->svcs[i], nodeid);
	free(before);
}

void rg_apply_answers(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m)
{
	if (n->nodeid == rg->self && rg->answers_under_way)
		rg->answers_under_way--;
	if (m->code == RG_ANSWERS_ON) {
		n->answers = true;
	} else if (m->code == RG_ANSWERS_OFF) {
		rg_answers_void(rg, n, !m->number);
	} else if (m->code == RG_ANSWERS_TRACKED) {
		replace_obstacles(rg, n->nodeid, m, RG_TRACKED, RG_TRACKED + 1);
	} else if (m->code == RG_ANSWERS_CHECKED && n->answers && m->version == rg->cluster.version &&
		   m->number <= rg->cluster.round) {
		n->checked = true;
		n->unlisted.n = 0;
		n->round = m->number;
		replace_obstacles(rg, n->nodeid, m, 0, RG_NCHECKED);
	} else {
		rg->stats.stale_results++;
	}
}
