/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_cmand.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "clu_conf.h"
#include "cmand.pb-c.h"
#include "cmand_core_priv.h"
#include "sim_deaf.h"
#include "sim_parse.h"
#include "sim_tools.h"
#include "sim_types.h"

#define MS 1000u
#define SALT_OF_CMANDS 9
#define LOOK_FAILS 30		/* per mille: the disk is full, the program cannot be run */
#define RING_WAIT_US (100u * MS)	/* a request waits in corosync while its ring is none */

struct look {
	uint64_t version;
	bool tried, written;
};

struct place {
	uint64_t runs, file;
	bool looks, reloads;
	sim_nodes known;	/* to the one that is to ask corosync */
	uint64_t ring;		/* ... and in which it may ask */
	struct look look;
	uint64_t answerer;	/* id of the program, 0: none */
};

struct sim_cmand {
	struct place at[SIM_MAX_NODES + 1];
	uint64_t held, refused;	/* versions; 0: none */
};

static void *core_new(void *world, unsigned node)
{
	struct sim_world *w = world;
	struct place *p = &w->cmand->at[node];

	p->looks = p->reloads = false;
	p->answerer = 0;
	return cmand_core_new("/sim/cman_apply");
}

const struct sim_daemon_type sim_cmand_type = { &cmand_core_ops, core_new, cmand_core_free, true };

static uint64_t some_version(struct sim_dice *d)
{
	return (sim_dice_chance(d, 500) ? 2 : SIM_BURST_VERSION) + sim_dice_below(d, 4);
}

void sim_cmand_setup(struct sim_world *w)
{
	struct sim_cmand *c = w->cmand = calloc(1, sizeof(*c));
	struct sim_dice d;

	if (!c)
		abort();
	w->type[SIM_CMAND] = &sim_cmand_type;
	sim_dice_seed(&d, w->seed, SALT_OF_CMANDS);
	if (w->steady)
		return;
	c->held = sim_dice_chance(&d, 300) ? some_version(&d) : 0;
	c->refused = sim_dice_chance(&d, 300) ? some_version(&d) : 0;
}

void sim_cmand_free(struct sim_world *w)
{
	free(w->cmand);
	w->cmand = NULL;
}

void sim_cmand_node_up(struct sim_world *w, unsigned node)
{
	if (w->cmand)
		w->cmand->at[node].runs = w->cmand->at[node].file = sim_types_file_version(w, node);
}

void sim_cmand_look(const struct sim_world *w, unsigned node, struct sim_cmand_look *ret)
{
	const struct place *p = &w->cmand->at[node];

	*ret = (struct sim_cmand_look){ p->runs, p->file, 0, p->looks || p->reloads };
	if (w->node[node].d[SIM_CMAND].up && p->looks && !p->look.written)
		ret->writes = p->look.version;
}

bool sim_cmand_is_odd(const struct sim_world *w, uint64_t version)
{
	return version == w->cmand->held || version == w->cmand->refused;
}

/* ---- its programs ---- */

/* Goes on while the daemon hangs, and ends with it. */
static struct sim_event *program(struct sim_world *w, unsigned node, uint64_t in_us, sim_fire_fn *fire)
{
	struct sim_event *e = sim_at(w, in_us, fire, node, NULL, 0);

	e->daemon = SIM_CMAND;
	e->boot = w->node[node].boot;
	e->life = w->node[node].d[SIM_CMAND].life;
	e->on_time = true;
	return e;
}

static void fire_ended(struct sim_world *w, struct sim_event *e)
{
	struct place *p = &w->cmand->at[e->node];
	struct clu_event ev = { .type = CLU_EV_CHILD };

	if (e->id == CMAND_CHILD_LOOK)
		p->looks = false;
	else if (e->id == CMAND_CHILD_RELOAD)
		p->reloads = false;
	ev.u.child = (struct clu_child_end){ .id = e->id, .exit_code = e->value, .tail = e->value ? "simulated" : "" };
	sim_deliver(w, e->node, SIM_CMAND, &ev);
}

/* The daemon hears of it when it wakes. */
static void ends(struct sim_world *w, unsigned node, uint64_t id, int code)
{
	struct sim_event *e = program(w, node, 10 + sim_rnd(w, 2 * MS), fire_ended);

	e->on_time = false;
	e->id = id;
	e->value = code;
}

static void fire_write(struct sim_world *w, struct sim_event *e)
{
	struct place *p = &w->cmand->at[e->node];
	uint64_t v = p->look.version;

	p->look.written = true;
	if (p->runs == v) {
		p->file = v;
		ends(w, e->node, CMAND_CHILD_LOOK, CMAND_LOOK_RUNNING);
	} else if (v == w->cmand->held) {
		ends(w, e->node, CMAND_CHILD_LOOK, CMAND_LOOK_HELD);
	} else {
		p->file = v;
		sim_trace(w, "n%u: corosync.conf of version %" PRIu64 " is written", e->node, v);
		ends(w, e->node, CMAND_CHILD_LOOK, p->look.tried ? CMAND_LOOK_FAILED : CMAND_LOOK_STAGED);
	}
}

static void begin_look(struct sim_world *w, unsigned node, const struct clu_run *run)
{
	struct place *p = &w->cmand->at[node];
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *c = NULL;

	if (p->looks)
		sim_fail(w, "cman: cmand of node %u looks twice at once", node);
	if (sim_parse(w, run->input, run->input_len, &c, &errs) < 0)
		sim_fail(w, "cman: cmand of node %u hands on a document that does not parse: %s", node, clu_buf_text(&errs));
	clu_buf_free(&errs);
	p->looks = true;
	p->look = (struct look){ c ? clu_conf_version(c) : 0, run->argv[2] != NULL, false };
	clu_conf_unref(c);
	if (!w->calm && sim_chance(w, LOOK_FAILS))
		ends(w, node, CMAND_CHILD_LOOK, CMAND_LOOK_FAILED);
	else
		(void)program(w, node, (1 + sim_rnd(w, sim_chance(w, 100) ? 3000 : 60)) * MS, fire_write);
}

static void read_files(struct sim_world *w, unsigned by)
{
	sim_trace(w, "n%u: corosync reads the files of all", by);
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		struct sim_node *n = &w->node[i];
		struct place *p = &w->cmand->at[i];

		if (n->corosync && n->ring == w->node[by].ring && p->file != w->cmand->refused)
			p->runs = p->file;
	}
}

static void fire_ask(struct sim_world *w, struct sim_event *e)
{
	struct sim_node *n = &w->node[e->node];

	if (!n->corosync) {
		ends(w, e->node, CMAND_CHILD_RELOAD, 1);
		return;
	}
	if (!sim_ring_stands(n)) {
		(void)program(w, e->node, RING_WAIT_US, fire_ask);
		return;
	}
	if (sim_ring_id(n) > w->cmand->at[e->node].ring) {
		ends(w, e->node, CMAND_CHILD_RELOAD, 1);
		return;
	}
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (w->node[i].corosync && w->node[i].ring == n->ring && !(w->cmand->at[e->node].known >> i & 1)) {
			ends(w, e->node, CMAND_CHILD_RELOAD, 1);
			return;
		}
	sim_promise_cman_one_file(w, e->node);
	read_files(w, e->node);
	ends(w, e->node, CMAND_CHILD_RELOAD, 0);
}

static void fire_leave(struct sim_world *w, struct sim_event *e)
{
	sim_corosync_dies(w, e->node);
}

static void fire_links(struct sim_world *w, struct sim_event *e)
{
	ends(w, e->node, CMAND_CHILD_LINKS, sim_deaf_is_left_out(w, e->node) ? CMAND_LINKS_LEFT_OUT : CMAND_LINKS_FINE);
}

void sim_cmand_run(struct sim_world *w, unsigned node, const struct clu_run *run)
{
	struct place *p = &w->cmand->at[node];

	if (run->id == CMAND_CHILD_LOOK) {
		begin_look(w, node, run);
	} else if (run->id == CMAND_CHILD_RELOAD) {
		if (p->reloads)
			sim_fail(w, "cman: cmand of node %u has two reloads under way", node);
		p->reloads = true;
		p->known = 0;
		p->ring = run->argv[3] ? strtoull(run->argv[3], NULL, 10) : UINT64_MAX;
		for (const char *id = run->argv[2]; id; id = strchr(id, ',') ? strchr(id, ',') + 1 : NULL)
			p->known |= SIM_BIT(strtoul(id, NULL, 10));
		(void)program(w, node, (1 + sim_rnd(w, sim_chance(w, 150) ? 4000 : 40)) * MS, fire_ask);
	} else if (run->id == CMAND_CHILD_LINKS) {
		(void)program(w, node, (1 + sim_rnd(w, 40)) * MS, fire_links);
	} else if (run->id == CMAND_CHILD_LEAVE) {
		(void)program(w, node, (1 + sim_rnd(w, 40)) * MS, fire_leave);
	} else if (p->answerer) {
		sim_fail(w, "cman: cmand of node %u answers joining nodes twice", node);
	} else {
		p->answerer = run->id;
	}
}

void sim_cmand_kill(struct sim_world *w, unsigned node, uint64_t id)
{
	struct place *p = &w->cmand->at[node];

	if (p->answerer != id)
		return;
	p->answerer = 0;
	ends(w, node, id, 0);
}

/* ---- what befalls it ---- */

const char *const sim_cman_verbs[] = { "status", "wait", "apply", NULL };

bool sim_run_cman(struct sim_world *w, const struct sim_fault *f)
{
	Hawser__CmandRequest q = HAWSER__CMAND_REQUEST__INIT;
	uint8_t bytes[64];

	if (!w->node[f->node].d[SIM_CMAND].up)
		return false;
	q.verb = (char *)sim_cman_verbs[f->num[0]];
	q.version = w->cmand->at[f->node].file + (f->num[0] == 1);
	sim_trace(w, "n%u cman_tool: %s", f->node, q.verb);
	sim_client_may_die(w, f->node, SIM_CMAND,
		sim_request_as(w, f->node, SIM_CMAND, f->num[1] == 0, bytes, hawser__cmand_request__pack(&q, bytes)));
	return true;
}
