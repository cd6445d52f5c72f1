/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the programs know, and what must be true for them. Only the final check for leftovers looks into a core. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "dlm_model.h"

#define FINISH_STEPS 5000
#define EACH_LOCK(node, l)                                    \
	for (unsigned node = 1; node <= bounds.nodes; node++) \
		for (struct model_lock *l = model.is.program[node].lock; l < model.is.program[node].lock + MODEL_LOCKS; l++)

void model_fail(const char *fault)
{
	if (!model.fault)
		model.fault = fault;
}

/* The strongest mode that the program may use, whichever way its open operation ends. */
static int usable(const struct model_lock *l)
{
	int mode = l->mode, other = dlm_alternative(l->flags, l->asked);

	if (!l->id || l->forced || l->op == DLM_REQ_LOCK || l->op == DLM_REQ_UNLOCK)
		return DLM_IV;
	if (!l->op)
		return mode;
	if (l->flags & DLM_F_CONVDEADLK)
		return DLM_NL;
	if (dlm_is_middle(mode, l->asked) || dlm_is_middle(mode, other))
		return l->asked == DLM_NL ? DLM_NL : DLM_CR;
	if (l->asked <= mode)
		return l->asked;
	return other != DLM_IV && other < mode ? other : mode;
}

/* ---- value blocks ---- */

static void begin_write(struct model_lock *l, struct dlm_request *q)
{
	struct model_value *v = &model.is.value[l->name];

	l->floor_before = v->floor;
	q->lvb[0] = l->writes = v->floor = ++v->last;
	v->may_be_lost = v->spoiled = false;
}

/* The value before counts again. */
static void doubt_write(struct model_lock *l)
{
	struct model_value *v = &model.is.value[l->name];

	if (l->writes && v->floor == l->writes) {
		v->floor = l->floor_before;
		v->may_be_lost = true;
	}
}

/* From CW on, no writer can hold the resource beside the reader. */
static void check_read(const struct model_lock *l, const struct dlm_callback *cb)
{
	const struct model_value *v = &model.is.value[l->name];
	unsigned value = cb->has_lvb ? cb->lvb[0] : 0;

	if (!(l->flags & DLM_F_VALBLK) || cb->mode < DLM_CW || dlm_lvb_move(l->mode, cb->mode) != DLM_LVB_READ ||
		cb->sbflags & DLM_S_VALNOTVALID)
		return;
	if (v->spoiled)
		model_fail("an invalidated value block is called valid");
	else if (value ? value < v->floor : v->floor && !v->may_be_lost)
		model_fail("an old value block is called valid");
	else if (value > v->last || v->refused >> value & 1)
		model_fail("a value that was never written is called valid");
}

void model_note_unused(void)
{
	unsigned used = 0;

	EACH_LOCK(node, l)
	{
		if (model_is_up(node) && usable(l) != DLM_IV)
			used |= 1u << l->name;
	}
	for (unsigned name = 0; name < bounds.names; name++)
		if (!(used >> name & 1)) {
			model.is.value[name].may_be_lost = true;
			model.is.value[name].spoiled = false;
		}
}

/* ---- calls and callbacks ---- */

void model_call(struct step s, struct dlm_request *q)
{
	struct model_program *p = &model.is.program[s.node];
	struct model_lock *l = &p->lock[s.other];

	if (s.kind == STEP_LOCK) {
		l->id = p->base + s.other + 1;
		l->name = s.name;
		l->mode = DLM_IV;
	}
	q->id = l->id;
	q->op = s.kind == STEP_LOCK ? DLM_REQ_LOCK : s.kind == STEP_CONVERT ? DLM_REQ_CONVERT
									    : DLM_REQ_UNLOCK;
	q->mode = s.mode;
	q->flags = s.flags;
	if (s.kind == STEP_CANCEL) {
		l->cancelled = true;
	} else if (s.kind == STEP_FORCE) {
		l->forced = true;
		doubt_write(l);
	} else {
		l->op = q->op;
		l->asked = s.mode;
		l->flags = s.flags;
		if ((s.flags & (DLM_F_VALBLK | DLM_F_IVVALBLK)) == DLM_F_VALBLK && dlm_lvb_move(l->mode, s.mode) == DLM_LVB_WRITE)
			begin_write(l, q);
	}
}

/* A program sees the status and the flags, and infers its mode from them. */
static int inferred_mode(const struct model_lock *l, const struct dlm_callback *cb)
{
	if (cb->status == DLM_EUNLOCK)
		return DLM_IV;
	if (cb->status)
		return cb->sbflags & DLM_S_DEMOTED ? DLM_NL : l->mode;
	return cb->sbflags & DLM_S_ALTMODE ? dlm_alternative(l->flags, l->asked) : l->asked;
}

static bool is_expected(const struct model_lock *l, const struct dlm_callback *cb)
{
	if (cb->sbflags & DLM_S_DEMOTED && !(l->flags & DLM_F_CONVDEADLK))
		return false;
	if (l->op == DLM_REQ_UNLOCK || l->forced)
		return cb->status == DLM_EUNLOCK;
	return !cb->status || (cb->status == EAGAIN && l->flags & DLM_F_NOQUEUE) ||
	       (cb->status == DLM_ECANCEL && l->cancelled) || (cb->status == EDEADLK && l->op == DLM_REQ_CONVERT);
}

static void complete(unsigned node, struct model_lock *l, const struct dlm_callback *cb)
{
	struct model_lock after = { .id = l->id, .name = l->name, .mode = cb->mode, .notified = l->notified && cb->status };
	struct model_value *v = &model.is.value[l->name];

	if (!is_expected(l, cb))
		model_fail("an operation ends with a status that cannot be its own");
	if (cb->mode != inferred_mode(l, cb))
		model_fail("a lock holds another mode than its program believes");
	if (!cb->status && model.is.inquorate >> node & 1)
		model_fail("a lock is granted without quorum");
	if (!cb->status)
		check_read(l, cb);
	if (!cb->status && l->flags & DLM_F_IVVALBLK && cb->mode >= DLM_CW && dlm_lvb_move(l->mode, l->asked) == DLM_LVB_WRITE)
		v->spoiled = true;
	if (l->writes && cb->status && cb->status != DLM_EUNLOCK) {
		doubt_write(l);
		v->refused |= 1ull << l->writes;
	}
	memset(l, 0, sizeof(*l));
	if (cb->mode == DLM_IV)
		return;
	l->id = after.id;
	l->name = after.name;
	l->mode = after.mode;
	l->notified = after.notified;
	EACH_LOCK(n, other)
	{
		if (other != l && other->name == l->name && !dlm_compatible(usable(other), l->mode))
			model_fail("two programs hold modes that exclude each other");
	}
}

void model_callback(unsigned node, const struct dlm_callback *cb)
{
	struct model_program *p = &model.is.program[node];
	uint32_t i = cb->id - p->base - 1;
	struct model_lock *l = i < MODEL_LOCKS && p->lock[i].id ? &p->lock[i] : NULL;

	if (model_trace)
		printf("        callback: lock %u %s, status %x, mode %s, flags %x, value %u\n", i + 1,
			cb->kind == DLM_CB_DONE ? "done" : "blocks", (unsigned)cb->status, dlm_mode_name(cb->mode),
			cb->sbflags, cb->lvb[0]);
	if (cb->kind == DLM_CB_DONE && l && l->op)
		complete(node, l, cb);
	else if (cb->kind == DLM_CB_DONE)
		model_fail("a completion comes that nobody waits for");
	else if (l && !dlm_compatible(l->mode, cb->mode)) /* libdlm drops the others */
		l->notified = true;
}

void model_program_dies(unsigned node)
{
	struct model_program *p = &model.is.program[node];

	for (struct model_lock *l = p->lock; l < p->lock + MODEL_LOCKS; l++)
		if (l->id && !l->op && l->mode >= DLM_PW && bounds.api >= API_CONVERT)
			model.is.value[l->name].spoiled = true;
	memset(p->lock, 0, sizeof(p->lock));
	p->state = CLOSED;
}

/* ---- at rest ---- */

static bool blocks_somebody(const struct model_lock *holder)
{
	EACH_LOCK(node, l)
	{
		if (l->op && l->name == holder->name && !dlm_compatible(holder->mode, l->asked))
			return true;
	}
	return false;
}

static bool unlock_one(void)
{
	struct step s = { .kind = STEP_KINDS };

	EACH_LOCK(node, l)
	{
		if (!l->id || l->op)
			continue;
		if (!l->notified && blocks_somebody(l))
			model_fail("a holder gets no blocking callback");
		s = (struct step){ STEP_UNLOCK, (uint8_t)node, (uint8_t)(l - model.is.program[node].lock), l->name, DLM_IV, 0 };
		s.flags = bounds.api >= API_CONVERT ? DLM_F_VALBLK : 0;
	}
	if (s.kind == STEP_UNLOCK && !model.fault)
		model_take(s);
	return s.kind == STEP_UNLOCK;
}

static void run_out(void)
{
	struct step s[MODEL_STEPS];

	for (unsigned turn = 0; !model.fault; turn++) {
		unsigned n = model_deliveries(s);

		if (turn == FINISH_STEPS)
			model_fail("messages without end");
		else if (n)
			model_take(s[turn % n]);
		else if (!unlock_one())
			return;
	}
}

void model_finish(void)
{
	run_out();
	EACH_LOCK(node, l)
	{
		if (l->id || model.is.program[node].state == OPENING || (model_is_up(node) && model.is.program[node].releases))
			model_fail("a request never ends");
	}
	for (uint8_t n = 1; n <= bounds.nodes && !model.fault; n++)
		if (model_is_up(n))
			model_take((struct step){ .kind = STEP_TOSS, .node = n });
	run_out();
	for (unsigned n = 1; n <= bounds.nodes; n++) {
		const struct dlm_space *sp = model_is_up(n) ? model_core[n]->spaces : NULL;

		if (sp && (sp->n_locks || sp->n_copies))
			model_fail("a lock is left that no program has");
		if (sp && (sp->n_res || sp->n_dir))
			model_fail("a resource or a directory entry is never forgotten");
	}
}
