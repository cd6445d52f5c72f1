/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * S4: two incompatible locks are never granted; a lock of a dead node stays until it is fenced. And who reads a value
 * block sees what was written last, or is told that it may not be that.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "sim_dlm.h"

#define WRITES 256

struct written {
	uint64_t value, begun_us, done_us; /* done 0: not yet, or never */
};

struct sim_dlm_history {
	struct {
		struct written w[WRITES]; /* in their order: only one program can write at a time */
		unsigned n;
		uint64_t unused_us; /* nobody kept it then */
		uint64_t died_us; /* a writer that had not written ended then */
		int8_t died_mode;
	} name[SIM_DLM_NAMES];
};

struct sim_dlm_history *sim_dlm_history_new(void)
{
	struct sim_dlm_history *h = calloc(1, sizeof(*h));

	if (!h)
		abort();
	return h;
}

/* S4: what is granted agrees with all that others use, on machines that run or are not known to be off. */
void sim_promise_s4_granted(struct sim_world *w, unsigned node, unsigned program, const struct sim_dlm_lock *l)
{
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct sim_dlm_lock *o;

		for (unsigned at = 0; (o = sim_dlm_next(w, i, &at)) != NULL;) {
			int other = sim_dlm_counts_as(o);

			if (o == l || o->name != l->name || dlm_compatible(other, sim_dlm_counts_as(l)))
				continue;
			sim_fail(w,
				"S4: %c is granted to program %u of node %u in %s, and node %u has it in %s (lock %08x)%s",
				'a' + l->name, program, node, dlm_mode_name(l->mode), i, dlm_mode_name(other), o->id,
				w->node[i].power ? ""
						 : "; that node failed "
						   "and is not known to be off");
			return;
		}
	}
}

/* S4: a dlmd that knows that quorum is lost grants nothing. callbacks: what that dlmd sends to a program just now. */
void sim_promise_s4_quorum_first(struct sim_world *w, unsigned node, const void *callbacks, size_t len)
{
	struct dlm_callback cb;

	for (size_t at = 0; at < len && !w->node[node].d[SIM_DLMD].told_quorate; at += sizeof(cb)) {
		memcpy(&cb, (const char *)callbacks + at, sizeof(cb));
		if (cb.kind == DLM_CB_DONE && !cb.status)
			sim_fail(w, "S4: node %u grants lock %08x in %s without quorum", node, cb.id, dlm_mode_name(cb.mode));
	}
}

void sim_promise_s4_writes(struct sim_world *w, const struct sim_dlm_lock *l)
{
	struct sim_dlm_history *h = sim_dlm_history(w);
	unsigned *n = &h->name[l->name].n;

	if (*n == WRITES) {
		memmove(h->name[l->name].w, h->name[l->name].w + WRITES / 2, WRITES / 2 * sizeof(struct written));
		*n = WRITES / 2;
	}
	h->name[l->name].w[(*n)++] = (struct written){ l->writes, w->now_us, 0 };
}

void sim_promise_s4_wrote(struct sim_world *w, const struct sim_dlm_lock *l)
{
	struct sim_dlm_history *h = sim_dlm_history(w);

	for (unsigned i = 0; i < h->name[l->name].n; i++)
		if (h->name[l->name].w[i].value == l->writes)
			h->name[l->name].w[i].done_us = w->now_us;
}

void sim_promise_s4_died(struct sim_world *w, const struct sim_dlm_lock *l)
{
	struct sim_dlm_history *h = sim_dlm_history(w);

	if (l->mode < DLM_PW || !l->master_has_valblk)
		return;
	h->name[l->name].died_us = w->now_us;
	sim_trace(w, "a writer of %c ends: lock %08x in %s", 'a' + l->name, l->id, dlm_mode_name(l->mode));
	h->name[l->name].died_mode = l->mode;
}

void sim_promise_s4_unused(struct sim_world *w, unsigned name)
{
	sim_dlm_history(w)->name[name].unused_us = w->now_us;
}

/* S4: a value that is called valid was the last one at some time since the read was asked for. */
void sim_promise_s4_read(struct sim_world *w, unsigned node, const struct sim_dlm_lock *l, const struct dlm_callback *cb)
{
	struct sim_dlm_history *h = sim_dlm_history(w);
	const struct written *x = h->name[l->name].w;
	uint64_t value, unused_us = h->name[l->name].unused_us;
	unsigned i, last = h->name[l->name].n;

	if (dlm_lvb_move(l->mode, cb->mode) != DLM_LVB_READ || cb->sbflags & DLM_S_VALNOTVALID)
		return;
	memcpy(&value, cb->lvb, sizeof(value));
	/* The last write that had ended before the read began: nothing older may be seen. */
	while (last && (!x[last - 1].done_us || x[last - 1].done_us >= l->since_us))
		last--;
	if (h->name[l->name].died_us && l->since_us > h->name[l->name].died_us &&
		!dlm_compatible(h->name[l->name].died_mode, cb->mode) && unused_us < h->name[l->name].died_us &&
		(!h->name[l->name].n || x[h->name[l->name].n - 1].begun_us < h->name[l->name].died_us)) {
		sim_fail(w, "S4: node %u reads %" PRIu64 " from %c as valid, though a writer has died", node, value,
			'a' + l->name);
		return;
	}
	if (!value) {
		if (last && unused_us < x[last - 1].begun_us)
			sim_fail(w, "S4: node %u reads nothing from %c, and %" PRIu64 " was written", node, 'a' + l->name,
				x[last - 1].value);
		return;
	}
	for (i = last ? last - 1 : 0; i < h->name[l->name].n; i++)
		if (x[i].value == value)
			return;
	sim_fail(w, "S4: node %u reads %" PRIu64 " from %c, and %" PRIu64 " was written last", node, value, 'a' + l->name,
		last ? x[last - 1].value : 0);
}
