/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_agents.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "rg_core.h"
#include "sim_by_hand.h"
#include "sim_copies.h"
#include "sim_identity.h"
#include "sim_power.h"
#include "sim_tracks.h"

#define MS 1000u
#define DEFAULT_GRACE_MS 5000
#define BAD_ARGUMENTS 2
#define NOT_INSTALLED 5
#define LEFTOVER_MS 8000	/* what a start left behind becomes active within this time, or never */

/* A resource on one node. */
struct sim_res {
	struct sim_res *next;
	char name[128];
	uint64_t busy_us;	/* until then no stop ends it */
	uint64_t downs;		/* counts what ended it: an activation from before that is void */
};

static struct sim_child *child_find(struct sim_node *n, enum sim_daemon_kind k, uint64_t id)
{
	for (unsigned i = 0; i < SIM_MAX_CHILDREN; i++)
		if (n->child[i].used && n->child[i].daemon == k && n->child[i].id == id)
			return &n->child[i];
	return NULL;
}

void sim_agents_set(struct sim_world *w, unsigned node, enum sim_agents_state state)
{
	static const char *const names[SIM_NAGENTS_STATES] = { "well", "slow", "failing", "stuck", "without room", "sound" };

	if (w->node[node].agents == state)
		return;
	w->node[node].agents = state;
	sim_trace(w, "resource agents of n%u are %s", node, names[state]);
}

/* ---- resources ---- */

static struct sim_res *res_get(struct sim_node *n, const char *name)
{
	struct sim_res *r = n->res;

	while (r && strcmp(r->name, name) != 0)
		r = r->next;
	if (r)
		return r;
	r = calloc(1, sizeof(*r));
	if (!r)
		abort();
	snprintf(r->name, sizeof(r->name), "%s", name);
	r->next = n->res;
	n->res = r;
	return r;
}

void sim_agents_free(struct sim_node *n)
{
	n->gated = clu_out_free(n->gated);
	while (n->res) {
		struct sim_res *r = n->res;

		n->res = r->next;
		free(r);
	}
}

static void goes_down(struct sim_world *w, unsigned node, const char *name)
{
	res_get(&w->node[node], name)->downs++;
	w->observer->resource(w, node, name, false);
}

static void fire_down(struct sim_world *w, struct sim_event *e)
{
	goes_down(w, e->node, e->data);
}

static void fire_active(struct sim_world *w, struct sim_event *e)
{
	if (res_get(&w->node[e->node], e->data)->downs == e->id)
		w->observer->resource(w, e->node, e->data, true);
}

/* Whoever began it may be gone then; only the node's power, or a stop that goes well, prevents it. */
static void active_in(struct sim_world *w, unsigned node, const char *name, uint64_t in_us)
{
	struct sim_event *e = sim_at(w, in_us, fire_active, node, name, strlen(name) + 1);

	e->boot = w->node[node].boot;
	e->id = res_get(&w->node[node], name)->downs;
}

bool sim_resource_dies(struct sim_world *w, const char *name)
{
	bool any = false;

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		if (!w->node[i].power || !sim_resource_active(w, i, name))
			continue;
		sim_trace(w, "n%u %s dies by itself", i, name);
		w->observer->resource(w, i, name, false);
		any = true;
	}
	return any;
}

bool sim_resource_is_kept_busy(struct sim_world *w, const char *name, uint64_t for_us)
{
	bool any = false;

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		if (!sim_resource_active(w, i, name))
			continue;
		sim_trace(w, "n%u %s is busy", i, name);
		res_get(&w->node[i], name)->busy_us = w->now_us + for_us;
		any = true;
	}
	return any;
}

static bool is_busy(struct sim_world *w, unsigned node, const char *name)
{
	return !w->calm && w->now_us < res_get(&w->node[node], name)->busy_us && sim_resource_active(w, node, name);
}

/* ---- the end of a program ---- */

/* Of two outlets, the first that is off has cut nothing yet. */
static bool was_cut(const struct sim_world *w, const struct sim_ending *end)
{
	const struct sim_node *v = &w->node[end->victim];

	return (!end->is_outlet && !end->found_off) || !v->power || v->boot != end->victim_boot;
}

/* A migration needs both machines until its very end; one that fails leaves the resource where it was. */
static void migrate(struct sim_world *w, unsigned node, struct sim_ending *end)
{
	const struct sim_node *to = &w->node[end->migrate_to];

	if (!to->power || to->hung || to->side != w->node[node].side || !sim_resource_active(w, node, end->resource)) {
		end->exit_code = 1;
		return;
	}
	goes_down(w, node, end->resource);
	w->observer->resource(w, end->migrate_to, end->resource, true);
}

static void fire_child_end(struct sim_world *w, struct sim_event *e)
{
	struct sim_node *n = &w->node[e->node];
	struct sim_child *c = child_find(n, e->daemon, e->id);
	struct sim_ending *end = e->data;
	struct clu_event ev = { .type = CLU_EV_CHILD };

	if (!c || c->gen != end->gen)
		return;
	if (end->victim) {
		if (!end->is_over)
			end->has_cut = end->exit_code == 0 && was_cut(w, end);
		w->observer->fence_end(w, e->node, end->victim, end->has_cut);
		if (end->has_cut)
			w->fenced_by[end->victim] |= SIM_BIT(e->node);
	}
	if (end->migrate_to && end->exit_code == 0)
		migrate(w, e->node, end);
	if (end->goes_down)
		goes_down(w, e->node, end->resource);
	if (n->d[e->daemon].hung && n->d[e->daemon].hung_until > w->now_us) {
		struct sim_event *told;

		/* It has ended; who had it run hears of that when it goes on. */
		end->is_over = true;
		end->migrate_to = 0;
		end->goes_down = false;
		told = sim_at(w, n->d[e->daemon].hung_until - w->now_us, fire_child_end, e->node, end, sizeof(*end));
		told->daemon = e->daemon;
		told->id = e->id;
		told->boot = e->boot;
		told->life = e->life;
		return;
	}
	c->used = false;
	ev.u.child.id = e->id;
	ev.u.child.exit_code = end->exit_code;
	ev.u.child.term_signal = end->term_signal;
	ev.u.child.timed_out = end->timed_out;
	ev.u.child.start_error = end->start_error;
	ev.u.child.ran_ms = end->ran_ms;
	ev.u.child.tail = end->exit_code != 0 ? "simulated failure" : end->found_off ? "Success: Already OFF" : end->output;
	sim_deliver(w, e->node, e->daemon, &ev);
}

static void end_in(struct sim_world *w, unsigned node, enum sim_daemon_kind k, uint64_t id, uint64_t in_us,
	struct sim_ending *end)
{
	struct sim_event *e;

	end->ran_ms = (uint32_t)(in_us / MS);
	e = sim_at(w, in_us, fire_child_end, node, end, sizeof(*end));
	e->daemon = k;
	e->id = id;
	e->boot = w->node[node].boot;
	e->life = w->node[node].d[k].life;
	e->on_time = true;
}

void sim_ended_by_signal(struct sim_world *w, uint32_t grace_ms, struct sim_ending *end, uint64_t *ret_took_us,
	uint64_t at_us)
{
	bool heeds = sim_chance(w, 700);

	end->exit_code = -1;
	end->term_signal = heeds ? 15 : 9;
	*ret_took_us = at_us + (heeds ? 1000 + sim_rnd(w, 20000) : (grace_ms ? grace_ms : DEFAULT_GRACE_MS) * MS);
}

/* ---- resource agents ---- */

static const char *env_value(const struct clu_run *run, const char *name)
{
	size_t n = strlen(name);

	for (unsigned i = 0; run->env && run->env[i]; i++)
		if (strncmp(run->env[i], name, n) == 0 && run->env[i][n] == '=')
			return run->env[i] + n + 1;
	return NULL;
}

const char *sim_agent_param(const void *run, const char *param)
{
	char name[64];

	snprintf(name, sizeof(name), "OCF_RESKEY_%s", param);
	return env_value(run, name);
}

/* What a mistake in cluster.conf, or a busy resource, makes an agent return at once; -1: neither is in its way. */
static int fixed_result(struct sim_world *w, unsigned node, const struct clu_run *run, const char *name, const char *op)
{
	bool stop = strcmp(op, "stop") == 0, applies = strcmp(op, "start") == 0 || strcmp(op, "reconfig") == 0;

	applies = applies || strcmp(op, "validate-all") == 0;
	if (!sim_resource_exists(&w->node[node], name))
		return strncmp(name, "script:", 7) == 0 ? NOT_INSTALLED : stop ? 0 : 1;
	for (unsigned i = 0; applies && run->env[i]; i++)
		if (strstr(run->env[i], "=typo"))
			return BAD_ARGUMENTS;
	return stop && is_busy(w, node, name) ? 1 : -1;
}

/* A resource with an identity does not say whose it is, so the failure is remembered for the service too. */
static void has_failed(struct sim_world *w, unsigned node, const struct clu_run *run, const char *name, const char *op)
{
	/* An <ocf> inherits no parameter, and after a rename the parameter has the former name. */
	const char *service = w->identities ? sim_run_service(w->node[node].d[SIM_RGM].core, run->id) : NULL;
	char root[SIM_RESOURCE_NAME_MAX];

	w->observer->agent_failed(w, node, name, op);
	if (!service)
		return;
	snprintf(root, sizeof(root), "%.*s", (int)strcspn(service, "@"), service);
	w->observer->agent_failed(w, node, root, op);
}

enum luck { LUCK_GOOD, LUCK_FAILS, LUCK_HANGS };

static enum luck luck_of(struct sim_world *w, const struct sim_node *n, unsigned fails_per_mille)
{
	unsigned luck = (unsigned)sim_rnd(w, 1000);
	unsigned hangs = n->agents == SIM_AGENTS_STUCK ? 200 : 10;

	if (w->calm || n->agents == SIM_AGENTS_SOUND)
		return LUCK_GOOD;
	if (n->agents == SIM_AGENTS_FAILING)
		fails_per_mille = 250;
	return luck < fails_per_mille ? LUCK_FAILS : luck >= 1000 - hangs ? LUCK_HANGS : LUCK_GOOD;
}

static void run_start(struct sim_world *w, unsigned node, struct sim_ending *end, uint64_t took_us, enum luck luck)
{
	const char *name = end->resource;
	unsigned how = (unsigned)sim_rnd(w, 100);

	w->stats.starts++;
	if (luck == LUCK_GOOD ? how < 80 : how < 50)
		w->observer->resource(w, node, name, true);
	else if (luck == LUCK_GOOD)
		active_in(w, node, name, sim_rnd(w, took_us));
	else if (how < 75)	/* what it began goes on without it */
		active_in(w, node, name, took_us + sim_rnd(w, LEFTOVER_MS) * MS);
}

static void run_stop(struct sim_world *w, unsigned node, struct sim_ending *end, uint64_t took_us, enum luck luck)
{
	unsigned how = (unsigned)sim_rnd(w, 100);

	w->stats.stops++;
	/* One that fails has stopped it nevertheless, or not. */
	end->goes_down = luck == LUCK_GOOD || how < 50;
	if (end->goes_down && how < 20) {
		struct sim_event *e = sim_at(w, sim_rnd(w, took_us), fire_down, node, end->resource,
			strlen(end->resource) + 1);

		e->boot = w->node[node].boot;
	}
}

/* 0: no such node. */
static unsigned named(const struct sim_world *w, const char *name)
{
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (name && strcmp(w->node[i].name, name) == 0)
			return i;
	return 0;
}

static void run_resource_agent(struct sim_world *w, unsigned node, const struct clu_run *run, struct sim_ending *end,
	uint64_t *took_us)
{
	const char *as = !run->argv[1] ? "" : w->copies ? sim_copy_action(w, node, run) : run->argv[1];
	const char *op = as ? as : run->argv[1];
	const char *type = env_value(run, "OCF_RESOURCE_TYPE");
	const struct sim_node *n = &w->node[node];
	bool start = strcmp(op, "start") == 0, stop = strcmp(op, "stop") == 0;
	enum luck luck = luck_of(w, n, start ? 40 : stop ? 10 : 3);
	int fixed;

	sim_resource_name(w, type ? type : "?", sim_agent_param, run, end->resource);
	*took_us = 1000 + sim_rnd(w, start || stop ? 200000 : 50000);
	if (n->agents == SIM_AGENTS_NO_ROOM) {
		end->exit_code = -1;
		end->start_error = -EMFILE;
		return;
	}
	fixed = fixed_result(w, node, run, end->resource, op);
	if (fixed >= 0) {
		end->exit_code = fixed;
		if (stop)
			w->observer->stop(w, node, end->resource, run->id);
		if (fixed > 1 && (strcmp(op, "validate-all") == 0 || strcmp(op, "reconfig") == 0))
			return;
		if (fixed && !(stop && fixed == NOT_INSTALLED))
			has_failed(w, node, run, end->resource, op);
		return;
	}
	if (n->agents == SIM_AGENTS_SLOW)
		*took_us += sim_rnd(w, run->deadline_ms + run->deadline_ms / 8) * MS;
	if (*took_us >= (uint64_t)run->deadline_ms * MS)
		luck = LUCK_HANGS;
	if (luck == LUCK_HANGS) {
		end->timed_out = true;
		sim_ended_by_signal(w, run->grace_ms, end, took_us, (uint64_t)run->deadline_ms * MS);
		if (n->agents == SIM_AGENTS_STUCK) {
			end->term_signal = 9;
			*took_us = (uint64_t)(run->deadline_ms + (run->grace_ms ? run->grace_ms : DEFAULT_GRACE_MS)) * MS;
		}
	}
	if (luck != LUCK_GOOD)
		w->stats.agent_failures++;
	if (luck == LUCK_FAILS)
		end->exit_code = 1;
	if (!as) {
		sim_copy_agent(w, node, run, end, took_us);
	} else if (start) {
		w->observer->start(w, node, end->resource, run->id);
		run_start(w, node, end, *took_us, luck);
	} else if (stop) {
		w->observer->stop(w, node, end->resource, run->id);
		run_stop(w, node, end, *took_us, luck);
		/* Odd nodes demote as PostgreSQL does, and even ones as DRBD. */
		if (!end->exit_code && node % 2 && strcmp(run->argv[1], "demote") == 0)
			snprintf(end->output, sizeof(end->output), "restarts: yes\n");
	} else if (strcmp(op, "migrate") == 0) {
		end->migrate_to = named(w, run->argv[2]);
		end->exit_code = end->migrate_to ? end->exit_code : 1;
	} else if (luck == LUCK_GOOD && strcmp(op, "recover") == 0 && type && strcmp(type, "service") == 0) {
		w->observer->resource(w, node, end->resource, true);
	} else if (luck == LUCK_GOOD) {
		end->exit_code = sim_resource_active(w, node, end->resource) ? 0 : 7;
	}
	if (end->exit_code != 0)
		has_failed(w, node, run, end->resource, op);
}

/* ---- programs ---- */

void sim_run_program(struct sim_world *w, unsigned node, enum sim_daemon_kind k, const struct clu_run *run)
{
	struct sim_node *n = &w->node[node];
	struct sim_ending end = { 0 };
	uint64_t took_us;

	if (!run->argv || !run->argv[0] || run->deadline_ms == 0) {
		sim_fail(w, "node %u: a program was to be run without a name or a deadline", node);
		return;
	}
	if (w->hooks && w->hooks->run) {
		w->hooks->run(w->hooks->ctx, node, k, run);
		return;
	}
	if (child_find(n, k, run->id)) {
		sim_fail(w, "node %u: child id %" PRIu64 " is in use", node, run->id);
		return;
	}
	for (unsigned i = 0; i < SIM_MAX_CHILDREN; i++) {
		struct sim_child *c = &n->child[i];

		if (c->used)
			continue;
		end.gen = ++w->seq;
		*c = (struct sim_child){ .used = true, .id = run->id, .gen = end.gen, .daemon = k, .grace_ms = run->grace_ms };
		if (k == SIM_FENCED && !strcmp(run->argv[0], SIM_PING)) {
			end.exit_code = sim_power_ping(w, node, &took_us);
		} else if (k == SIM_FENCED) {
			end.victim = c->victim = sim_power_agent(w, node, run, &end, &took_us);
			if (end.victim)
				w->observer->fence_begin(w, node, end.victim);
		} else if (!strcmp(run->argv[0], SIM_PREFLIGHT)) {
			sim_preflight(w, node, run, &end);
			took_us = MS + sim_rnd(w, 60 * MS);
		} else if (env_value(run, "HAWSER_TRACK")) {
			end.exit_code = sim_track_fails(w, node);
			took_us = 10 * MS;
		} else if (rg_same_text(run->name, RG_PROBE_NAME)) {
			/* While faults last, each node is unhealthy for 20 s of every minute. */
			end.exit_code = !w->calm && (w->now_us / (20000 * MS) + node) % 3 == 0;
			took_us = 10 * MS;
		} else {
			run_resource_agent(w, node, run, &end, &took_us);
			c->res = res_get(n, end.resource);
			c->stops = run->argv[1] && strcmp(run->argv[1], "stop") == 0;
		}
		if (!w->failure[0])
			end_in(w, node, k, run->id, took_us, &end);
		return;
	}
	sim_fail(w, "node %u: more than %d programs run at once", node, SIM_MAX_CHILDREN);
}

bool sim_program_runs(struct sim_world *w, unsigned node, enum sim_daemon_kind k, uint64_t id)
{
	const struct sim_child *c = child_find(&w->node[node], k, id);

	return c && !c->killed;
}

void sim_kill_program(struct sim_world *w, unsigned node, enum sim_daemon_kind k, uint64_t id)
{
	struct sim_child *c = child_find(&w->node[node], k, id);
	struct sim_ending end = { .exit_code = -1 };
	uint64_t took_us;

	if (w->hooks && w->hooks->kill)
		w->hooks->kill(w->hooks->ctx, node, k, id);
	if (!c || c->killed)
		return;
	/* Its earlier end no longer counts; what it began to do to the world may still happen. */
	c->killed = true;
	end.gen = c->gen = ++w->seq;
	if (c->victim)
		w->observer->fence_end(w, node, c->victim, false);
	if (c->res)
		snprintf(end.resource, sizeof(end.resource), "%s", c->res->name);
	end.goes_down = c->stops && sim_chance(w, 500) && !is_busy(w, node, end.resource);
	sim_ended_by_signal(w, c->grace_ms, &end, &took_us, 0);
	end_in(w, node, k, id, took_us, &end);
}
