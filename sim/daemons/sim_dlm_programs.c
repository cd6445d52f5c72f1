/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The programs that take locks: what they ask of dlmd, and what they make of its callbacks. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "dlm_space.h"
#include "sim_dlm_priv.h"
#include "sim_shell.h"
#include "sim_trace.h"

#define SPACE "s"
#define ALL SIM_DLM_LOCKS
#define FOR_RACES 2 /* locks of a program, and names */
#define RACE_CALLS 8 /* of a node in one race */

static void fire_act(struct sim_world *w, struct sim_event *e);

/* ---- calls ---- */

int sim_dlm_counts_as(const struct sim_dlm_lock *l)
{
	if (!l->used || l->op == DLM_REQ_LOCK || l->op == DLM_REQ_UNLOCK)
		return DLM_IV;
	if (l->op != DLM_REQ_CONVERT)
		return l->mode;
	if (l->flags & DLM_F_CONVDEADLK)
		return DLM_NL;
	if (dlm_is_middle(l->mode, l->asked))
		return DLM_CR;
	return dlm_is_down(l->mode, l->asked) ? l->asked : l->mode;
}

const struct sim_dlm_lock *sim_dlm_next(const struct sim_world *w, unsigned node, unsigned *at)
{
	const struct place *p = &w->dlm->at[node];

	for (; *at < SIM_DLM_PROGRAMS * ALL + LEFT_BEHIND; ++*at) {
		const struct sim_dlm_lock *l = *at < SIM_DLM_PROGRAMS * ALL ? &p->program[*at / ALL].lock[*at % ALL]
									    : &p->orphan[*at - SIM_DLM_PROGRAMS * ALL];

		if (l->used) {
			++*at;
			return l;
		}
	}
	return NULL;
}

/* Nobody on a machine that runs has it any more: its value may be forgotten. */
static void look_for_users(struct sim_world *w)
{
	unsigned used = 0;

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct sim_dlm_lock *l;

		for (unsigned at = 0; w->node[i].power && (l = sim_dlm_next(w, i, &at)) != NULL;)
			if (l->mode != DLM_IV && l->op != DLM_REQ_UNLOCK)
				used |= 1u << l->name;
	}
	for (unsigned i = 0; i < SIM_DLM_NAMES; i++)
		if (!(used & 1u << i))
			sim_promise_s4_unused(w, i);
}

static void fire_master_dies(struct sim_world *w, struct sim_event *e)
{
	if (!w->calm && w->now_us >= w->quiet_until_us && w->node[e->node].power)
		sim_node_reset(w, e->node);
}

/* Now and then the master dies with what it is about to hear, or has just carried out. */
static void threaten_master(struct sim_world *w, unsigned node, char name)
{
	struct dlm_space *sp = dlm_space_find(w->node[node].d[SIM_DLMD].core, SPACE);
	const struct dlm_res *r = sp && sp->res_size ? dlm_res_find(sp, dlm_hash(&name, 1), &name, 1) : NULL;
	unsigned master = r && r->master ? sim_node_index(w, r->master) : node;
	struct sim_event *e;

	if (master == node)
		return;
	e = sim_at(w, 20 + sim_rnd(w, 1000), fire_master_dies, master, NULL, 0);
	e->boot = w->node[master].boot;
}

static void request(struct sim_world *w, unsigned node, struct sim_dlm_program *p, struct sim_dlm_lock *l,
	enum dlm_request_op op, int mode, uint32_t flags)
{
	struct dlm_request q = { .id = l->id,
		.op = (uint8_t)op,
		.mode = (int8_t)mode,
		.flags = flags,
		.len = 1,
		.bast = 1,
		.timeout_cs = 100 + (uint32_t)sim_rnd(w, 1000) };

	q.name[0] = (char)('a' + l->name);
	/* As the library does: who was last given a value block to write writes it, unless something else is under way. */
	if (op == DLM_REQ_UNLOCK && !(flags & DLM_F_CANCEL) && l->op)
		flags &= ~DLM_F_VALBLK;
	else if (op == DLM_REQ_UNLOCK && !(flags & DLM_F_CANCEL) && l->flags & DLM_F_VALBLK)
		flags |= DLM_F_VALBLK;
	q.flags = flags;
	l->writes = 0;
	if (flags & DLM_F_VALBLK && l->mode >= DLM_PW && op != DLM_REQ_LOCK && !(flags & DLM_F_CANCEL) &&
		(op == DLM_REQ_UNLOCK || dlm_lvb_move(l->mode, mode) == DLM_LVB_WRITE)) {
		l->writes = ++w->dlm->values;
		memcpy(q.lvb, &l->writes, sizeof(l->writes));
	}
	if (flags & DLM_F_CANCEL) {
		l->cancelled = true;
	} else {
		l->overtaken = l->op != 0;
		l->op = (uint8_t)op;
		l->asked = (int8_t)mode;
		l->flags = flags;
		l->since_us = w->now_us;
		l->cancelled = false;
	}
	sim_trace(w, "n%u program %" PRIu64 ": %s %c %08x %s->%s flags %x%s", node, p->id,
		flags & DLM_F_CANCEL    ? "cancels"
		: op == DLM_REQ_LOCK    ? "locks"
		: op == DLM_REQ_CONVERT ? "converts"
					: "unlocks",
		q.name[0], l->id, dlm_mode_name(l->mode), dlm_mode_name(mode), flags, l->writes ? " writes" : "");
	if (l->writes)
		sim_promise_s4_writes(w, l);
	sim_dlm_say(w, node, DLM_SAID_REQUESTS, p->id, &q, sizeof(q));
	if (!w->calm && sim_chance(w, 2))
		threaten_master(w, node, q.name[0]);
	look_for_users(w);
}

/* As with libdlm, an id is used again as soon as its lock has ended. */
static uint32_t free_id(const struct sim_dlm_program *p)
{
	uint32_t taken = 0;

	for (const struct sim_dlm_lock *l = p->lock; l < p->lock + ALL; l++)
		taken |= l->used ? 1u << (l->id - p->base - 1) : 0;
	return p->base + 1 + (uint32_t)__builtin_ctz(~taken);
}

static void lock_something(struct sim_world *w, unsigned node, struct sim_dlm_program *p, struct sim_dlm_lock *l)
{
	static const uint32_t flags[] = { 0, 0, 0, DLM_F_NOQUEUE, DLM_F_NOQUEUE | DLM_F_NOQUEUEBAST, DLM_F_NOORDER,
		DLM_F_TIMEOUT, DLM_F_HEADQUE, DLM_F_ALTPR };
	uint32_t f = flags[sim_rnd(w, sizeof(flags) / sizeof(flags[0]))];
	int mode = (int)sim_rnd(w, DLM_NMODES);
	unsigned name = (unsigned)sim_rnd(w, SIM_DLM_NAMES - FOR_RACES);

	*l = (struct sim_dlm_lock){ .used = true, .id = free_id(p), .name = name, .mode = DLM_IV };
	l->valblk = sim_chance(w, 600);
	l->persistent = sim_chance(w, 100);
	l->stubborn = sim_chance(w, 200);
	f |= (l->valblk ? DLM_F_VALBLK : 0) | (l->persistent ? DLM_F_PERSISTENT : 0);
	request(w, node, p, l, DLM_REQ_LOCK, mode, f);
}

static void change(struct sim_world *w, unsigned node, struct sim_dlm_program *p, struct sim_dlm_lock *l)
{
	static const uint32_t flags[] = { 0, 0, 0, DLM_F_NOQUEUE, DLM_F_CONVDEADLK, DLM_F_TIMEOUT, DLM_F_NOORDER };
	uint32_t f = flags[sim_rnd(w, sizeof(flags) / sizeof(flags[0]))] | DLM_F_CONVERT;
	bool up = !w->calm && sim_chance(w, 600);

	f |= (l->valblk && sim_chance(w, 700) ? DLM_F_VALBLK : 0) | (l->persistent ? DLM_F_PERSISTENT : 0);
	if (up)
		request(w, node, p, l, DLM_REQ_CONVERT, (int)sim_rnd(w, DLM_NMODES), f);
	else
		request(w, node, p, l, DLM_REQ_UNLOCK, DLM_IV, l->valblk && sim_chance(w, 500) ? DLM_F_VALBLK : 0);
}

static void die(struct sim_world *w, unsigned node, struct sim_dlm_program *p)
{
	struct place *at = &w->dlm->at[node];

	sim_trace(w, "n%u program %" PRIu64 " dies", node, p->id);
	sim_dlm_say(w, node, DLM_SAID_GONE, p->id, NULL, 0);
	for (unsigned i = 0; i < ALL; i++) {
		struct sim_dlm_lock *l = &p->lock[i];
		unsigned o = 0;

		if (!l->used)
			continue;
		if (l->persistent && l->mode != DLM_IV && !l->op) {
			while (o < LEFT_BEHIND - 1 && at->orphan[o].used)
				o++;
			at->orphan[o] = *l;
		} else if (!l->op) {
			sim_promise_s4_died(w, l);
		}
		l->used = false;
	}
	*p = (struct sim_dlm_program){ 0 };
	look_for_users(w);
}

/* Somebody tidies up. */
static void purge(struct sim_world *w, unsigned node, struct sim_dlm_program *p)
{
	struct dlm_call q = { .op = DLM_CALL_PURGE, .caller_pid = (uint32_t)p->id };
	struct place *at = &w->dlm->at[node];

	for (unsigned i = 0; i < LEFT_BEHIND; i++) {
		if (at->orphan[i].used)
			sim_promise_s4_died(w, &at->orphan[i]);
		at->orphan[i].used = false;
	}
	sim_dlm_say(w, node, DLM_SAID_CALL, p->id, &q, sizeof(q));
	look_for_users(w);
}

/* The node is to leave the cluster: programs end, then an administrator has it leave the lock space. */
static void leave(struct sim_world *w, unsigned node, struct sim_dlm_program *p)
{
	struct dlm_call q = { .op = DLM_CALL_RELEASE, .flags = 1, .len = 1, .name = SPACE };
	struct place *at = &w->dlm->at[node];

	if (p->up && !p->leaves) {
		die(w, node, p);
		return;
	}
	for (unsigned i = 0; i < SIM_DLM_PROGRAMS; i++)
		if (at->program[i].up)
			return;
	if (!at->used)
		return;
	for (unsigned i = 0; i < LEFT_BEHIND; i++) {
		if (at->orphan[i].used)
			sim_promise_s4_died(w, &at->orphan[i]);
		at->orphan[i].used = false;
	}
	look_for_users(w);
	p->up = p->leaves = true;
	p->id = ++w->dlm->ids;
	sim_dlm_say(w, node, DLM_SAID_CALL, p->id, &q, sizeof(q));
}

static void act(struct sim_world *w, unsigned node, struct sim_dlm_program *p)
{
	struct dlm_call q = { .op = DLM_CALL_NEW, .len = 1, .name = SPACE };
	struct sim_dlm_lock *l = &p->lock[sim_rnd(w, ALL)];

	if (!w->node[node].d[SIM_DLMD].up)
		return;
	if (w->node[node].leaving || w->dlm->at[node].stops) {
		leave(w, node, p);
		return;
	}
	if (p->leaves)
		return;
	if (!p->up) {
		p->up = true;
		p->id = ++w->dlm->ids;
	}
	if (!p->open) {
		q.caller_pid = (uint32_t)p->id;
		if (!p->asked)
			sim_dlm_say(w, node, DLM_SAID_CALL, p->id, &q, sizeof(q));
		p->asked = true;
		return;
	}
	if (!w->calm && sim_chance(w, 15)) {
		die(w, node, p);
	} else if (sim_chance(w, w->calm ? 100 : 10)) {
		purge(w, node, p);
	} else if (!l->used) {
		if (!w->calm && l < p->lock + ALL - FOR_RACES)
			lock_something(w, node, p, l);
	} else if (!l->op) {
		if (!l->stubborn || l->in_the_way)
			change(w, node, p, l);
	} else if (l->op != DLM_REQ_UNLOCK && !l->cancelled && !w->calm && sim_chance(w, 100)) {
		if (sim_chance(w, 500))
			request(w, node, p, l, DLM_REQ_UNLOCK, l->asked, DLM_F_CANCEL);
		else
			request(w, node, p, l, DLM_REQ_UNLOCK, DLM_IV, DLM_F_FORCEUNLOCK);
	}
}

static void act_in(struct sim_world *w, unsigned node, unsigned program, uint64_t in_us)
{
	struct sim_event *e = sim_at(w, in_us, fire_act, node, NULL, 0);

	e->boot = w->node[node].boot;
	e->value = (int)program;
}

static void fire_act(struct sim_world *w, struct sim_event *e)
{
	act(w, e->node, &w->dlm->at[e->node].program[e->value]);
	act_in(w, e->node, (unsigned)e->value, (10 + sim_rnd(w, sim_chance(w, 500) ? 100 : 2000)) * MS);
}

/* ---- races ---- */

static void race_call(struct sim_world *w, unsigned node, struct sim_dlm_program *p, struct sim_dlm_lock *l, unsigned name)
{
	int mode = sim_chance(w, 600) ? DLM_EX : (int)sim_rnd(w, DLM_NMODES);

	if (!l->used) {
		*l = (struct sim_dlm_lock){ .used = true, .id = free_id(p), .name = name, .mode = DLM_IV, .valblk = true };
		request(w, node, p, l, DLM_REQ_LOCK, mode, DLM_F_VALBLK | (sim_chance(w, 500) ? DLM_F_NOQUEUE : 0));
	} else if (!l->op) {
		change(w, node, p, l);
	} else if (l->op != DLM_REQ_UNLOCK && !l->cancelled && sim_chance(w, 300)) {
		request(w, node, p, l, DLM_REQ_UNLOCK, DLM_IV, DLM_F_FORCEUNLOCK);
	}
}

static struct sim_dlm_program *racer(struct sim_world *w, unsigned node)
{
	struct sim_dlm_program *p = w->dlm->at[node].program;

	return w->node[node].power && w->node[node].d[SIM_DLMD].up && p->open && !p->leaves ? p : NULL;
}

static void fire_race_call(struct sim_world *w, struct sim_event *e)
{
	struct sim_dlm_program *p = racer(w, e->node);

	if (p && !w->calm)
		race_call(w, e->node, p, &p->lock[ALL - 1 - sim_rnd(w, FOR_RACES)], (unsigned)e->value);
}

static void fire_race_ends(struct sim_world *w, struct sim_event *e)
{
	struct sim_dlm_program *p = racer(w, e->node);

	for (unsigned i = ALL - FOR_RACES; p && i < ALL; i++) {
		struct sim_dlm_lock *l = &p->lock[i];

		if (l->used && l->op != DLM_REQ_UNLOCK && !l->cancelled)
			request(w, e->node, p, l, DLM_REQ_UNLOCK, DLM_IV, l->op ? DLM_F_FORCEUNLOCK : 0);
	}
}

static void race_in(struct sim_world *w, unsigned node, uint64_t in_us, sim_fire_fn *fire, int name)
{
	struct sim_event *e = sim_at(w, in_us, fire, node, NULL, 0);

	e->boot = w->node[node].boot;
	e->value = name;
}

/* The next race for a name begins when some nodes have forgotten it, and others still know its former master. */
static void fire_race(struct sim_world *w, struct sim_event *e)
{
	if (w->calm)
		return;
	for (unsigned node = 1; node <= w->n_nodes; node++) {
		if (!racer(w, node) || sim_chance(w, 300))
			continue;
		for (unsigned i = 0; i < RACE_CALLS; i++)
			race_in(w, node, 1 + sim_rnd(w, 3 * MS), fire_race_call, e->value);
		race_in(w, node, 4 * MS + sim_rnd(w, 1000 * MS), fire_race_ends, e->value);
	}
	sim_at(w, (DLM_TOSS_MS + 500 + sim_rnd(w, 1000)) * MS, fire_race, 0, NULL, 0)->value = e->value;
}

static void start_races(struct sim_world *w)
{
	for (int i = 1; i <= FOR_RACES && !w->dlm->races; i++)
		sim_at(w, (uint64_t)i * 5000 * MS, fire_race, 0, NULL, 0)->value = SIM_DLM_NAMES - i;
	w->dlm->races = true;
}

/* ---- what the daemon says to them ---- */

static struct sim_dlm_program *program_of(struct sim_world *w, unsigned node, uint64_t id)
{
	struct sim_dlm_program *p = w->dlm->at[node].program;

	for (unsigned i = 0; i < SIM_DLM_PROGRAMS; i++)
		if (p[i].up && p[i].id == id)
			return &p[i];
	return NULL;
}

static void on_callback(struct sim_world *w, unsigned node, struct sim_dlm_program *p, const struct dlm_callback *cb)
{
	struct sim_dlm_lock *l = p->lock, before;

	while (l < p->lock + ALL && (!l->used || l->id != cb->id))
		l++;
	if (l == p->lock + ALL) {
		if (cb->kind == DLM_CB_DONE)
			sim_fail(w, "S4: node %u: program %" PRIu64 " is told of its lock %08x, which has ended", node, p->id,
				cb->id);
		return;
	}
	if (cb->kind == DLM_CB_BLOCKS) {
		l->in_the_way = true;
		sim_trace(w, "n%u program %" PRIu64 ": %08x is in the way of %s", node, p->id, cb->id, dlm_mode_name(cb->mode));
		return;
	}
	sim_trace(w, "n%u program %" PRIu64 ": %08x ends with %d, has %s", node, p->id, cb->id, cb->status,
		dlm_mode_name(cb->mode));
	if (!l->op) {
		sim_fail(w, "S4: node %u: lock %08x of program %" PRIu64 " ends an operation twice", node, cb->id, p->id);
		return;
	}
	/* Its daemon had done that before it heard of the unlock. */
	if (l->overtaken && cb->status != DLM_EUNLOCK) {
		l->overtaken = false;
		l->mode = cb->mode;
		l->used = cb->mode != DLM_IV; /* else there is nothing left to unlock */
		look_for_users(w);
		return;
	}
	before = *l;
	/* A conversion that was called off may never have left this node. */
	l->master_has_valblk =
		l->flags & DLM_F_VALBLK && (l->master_has_valblk || (cb->status != DLM_ECANCEL && cb->status != ETIMEDOUT));
	if (l->writes && (!cb->status || cb->status == DLM_EUNLOCK))
		sim_promise_s4_wrote(w, l);
	l->op = 0;
	l->asked = DLM_IV;
	l->mode = cb->mode;
	/* Whoever is granted something is told anew. */
	l->in_the_way = l->in_the_way && cb->status;
	if (cb->mode == DLM_IV)
		l->used = false;
	else
		sim_promise_s4_granted(w, node, (unsigned)(p - w->dlm->at[node].program), l);
	if (!cb->status && cb->has_lvb)
		sim_promise_s4_read(w, node, &before, cb);
	look_for_users(w);
}

void sim_dlm_fire_callbacks(struct sim_world *w, struct sim_event *e)
{
	struct sim_dlm_program *p = program_of(w, e->node, e->id);
	const char *data = e->data;

	if (!p)
		return;
	if (e->value == DLM_ASK_ANSWER) {
		struct dlm_answer a;

		memcpy(&a, data, sizeof(a));
		if (p->leaves) {
			sim_dlm_say(w, e->node, DLM_SAID_GONE, p->id, NULL, 0);
			*p = (struct sim_dlm_program){ 0 };
			return;
		}
		if (p->open)
			return;
		/* dlmd was told to end, and does when nobody uses it any more. */
		if (a.error == ESHUTDOWN) {
			w->dlm->at[e->node].stops = true;
			*p = (struct sim_dlm_program){ 0 };
			return;
		}
		if (a.error)
			sim_fail(w, "S4: node %u: the lock space cannot be opened: %d", e->node, a.error);
		p->open = true;
		p->base = a.value;
		return;
	}
	for (size_t at = 0; at < e->len && !w->failure[0]; at += sizeof(struct dlm_callback)) {
		struct dlm_callback cb;

		memcpy(&cb, data + at, sizeof(cb));
		on_callback(w, e->node, p, &cb);
	}
}

/* ---- life ---- */

void sim_dlm_programs_start(struct sim_world *w, unsigned node)
{
	for (unsigned i = 0; i < SIM_DLM_PROGRAMS; i++)
		act_in(w, node, i, (10 + sim_rnd(w, 2000)) * MS);
	start_races(w);
}

void sim_dlm_node_off(struct sim_world *w, unsigned node)
{
	const struct sim_dlm_lock *l;

	if (!w->dlm || w->dlm->at[node].off)
		return;
	w->dlm->at[node].off = true;
	for (unsigned at = 0; (l = sim_dlm_next(w, node, &at)) != NULL;)
		if (!l->op)
			sim_promise_s4_died(w, l);
	look_for_users(w);
}

/* S4: every request ends, and nothing is left of what has ended. */
void sim_dlm_at_rest(struct sim_world *w)
{
	for (unsigned i = 1; w->dlm && i <= w->n_nodes; i++) {
		const struct dlm *d = w->node[i].d[SIM_DLMD].core;
		const struct sim_dlm_lock *l;
		unsigned n = 0;

		for (unsigned k = 0; k < SIM_DLM_PROGRAMS; k++) {
			const struct sim_dlm_program *p = &w->dlm->at[i].program[k];

			if (p->asked && !p->open)
				sim_fail(w, "S4: node %u: program %" PRIu64 " still waits for the lock space", i, p->id);
		}
		for (unsigned at = 0; (l = sim_dlm_next(w, i, &at)) != NULL; n++)
			if (l->op)
				sim_fail(w, "S4: node %u: a request for %c (lock %08x, to %s) never ends", i, 'a' + l->name,
					l->id, dlm_mode_name(l->asked));
		for (const struct dlm_space *sp = d ? d->spaces : NULL; sp; sp = sp->next)
			if (sp->local && sp->n_locks > n)
				sim_fail(
					w, "S4: node %u: its dlmd has %u locks, and its programs have %u", i, sp->n_locks, n);
	}
}
