/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Programs of an administrator that run when a node, a service or cluster.conf changes. They ask for what they want with
 * the commands that anybody has. One member runs them, the lowest that takes part (rg_event_run.c).
 * The queue is bounded: a program looks at the cluster, the event only says when.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_member.h"

/* Any state in which all hold the same: every member names the same one. */
static bool is_mine(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg_takes_part(&rg->cluster.nodes[i]))
			return rg->cluster.nodes[i].nodeid == rg->self;
	return false;
}

static void var(struct rg_event *e, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void var(struct rg_event *e, const char *fmt, ...)
{
	char text[RG_WHY_MAX + 32];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	clu_buf_append(&e->vars, text, strlen(text) + 1);
}

static void event_free(struct rg_event *e)
{
	clu_buf_free(&e->vars);
	free(e);
}

void rg_event_drop_first(struct rg_events *q)
{
	struct rg_event *e = q->first;

	q->first = e->next;
	q->n--;
	q->at = 0;
	event_free(e);
}

/* NULL: not for this node. */
static struct rg_event *event_new(struct rg *rg, const char *type, const char *name)
{
	struct rg_event *e;

	if (!rg->opt.event_program || !is_mine(rg) || rg->shutdown)
		return NULL;
	e = calloc(1, sizeof(*e));
	if (!e) {
		rg->error = -ENOMEM;
		return NULL;
	}
	snprintf(e->name, sizeof(e->name), "%s %s", type, name);
	var(e, "EVENT_TYPE=%s", type);
	var(e, "NODE_SELF=%s", rg_node_name(rg, rg->self));
	return e;
}

static void put(struct rg *rg, struct rg_event *e)
{
	struct rg_events *q = &rg->events;

	if (e->vars.error || q->n == RG_MAX_EVENTS) {
		if (!q->full)
			clu_out_note(rg->out, CLU_WARNING, "rg.event", e->name, "", "left out",
				"so many events wait for their programs that later ones are left out; see what the programs in the "
				"folder of events wait for",
				NULL);
		q->full = true;
		event_free(e);
		return;
	}
	if (q->first)
		q->last->next = e;
	else
		q->first = e;
	q->last = e;
	q->n++;
}

void rg_event_node(struct rg *rg, uint32_t nodeid, bool up, bool clean)
{
	struct rg_event *e = event_new(rg, "node", rg_node_name(rg, nodeid));

	if (!e)
		return;
	var(e, "NODE_NAME=%s", rg_node_name(rg, nodeid));
	var(e, "NODE_ID=%u", nodeid);
	var(e, "NODE_STATE=%s", up ? "up" : "down");
	var(e, "NODE_CLEAN=%d", clean);
	put(rg, e);
}

/* Of a service on its way only its arrival, and that it has lost its node. */
static bool is_told(const struct rg_svc *s)
{
	const struct rg_move *m = s->local->n_moves ? &s->local->moves[s->local->n_moves - 1] : NULL;

	return s->state == RG_STARTED || s->state == RG_FAILED || s->state == RG_DISABLED || s->state == RG_RECOVERING ||
	       (s->state == RG_STOPPED && !(m && m->goes_on));
}

void rg_event_service(struct rg *rg, const struct rg_svc *s)
{
	struct rg_event *e = is_told(s) ? event_new(rg, "service", s->name) : NULL;

	if (!e)
		return;
	var(e, "SERVICE_NAME=%s", s->name);
	var(e, "SERVICE_STATE=%s", rg_state_name(s->state));
	var(e, "SERVICE_OWNER=%s", s->owner ? rg_node_name(rg, s->owner) : "");
	var(e, "SERVICE_LAST_OWNER=%s", s->last_owner ? rg_node_name(rg, s->last_owner) : "");
	var(e, "USER_REQUEST=%s", rg_verb_name(s->req_verb));
	var(e, "EVENT_REASON=%s", s->why);
	put(rg, e);
}

void rg_event_config(struct rg *rg)
{
	struct rg_event *e = event_new(rg, "config", "cluster.conf");

	if (!e)
		return;
	var(e, "CONFIG_VERSION=%" PRIu64, rg->cluster.version);
	put(rg, e);
}

void rg_events_free(struct rg *rg)
{
	while (rg->events.first)
		rg_event_drop_first(&rg->events);
}
