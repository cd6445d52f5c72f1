/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lvs_world.h"

struct lvs_conf *lw_conf_of(const char *text)
{
	struct clu_buf errs = CLU_BUF_INIT, warns = CLU_BUF_INIT;
	struct lvs_conf *c = NULL;

	if (lvs_conf_parse("lvs.cf", text, strlen(text), false, &c, &errs, &warns) ||
		lvs_conf_check("lvs.cf", c, &errs, &warns))
		fail_msg("%s", clu_buf_text(&errs));
	clu_buf_free(&errs);
	clu_buf_free(&warns);
	return c;
}

void lw_step(struct world *w, struct lvs_event ev)
{
	unsigned from = w->actions.n;

	ev.now_ms = w->now;
	ev.wall_ms = w->now + 1000000;
	assert_int_equal(lvs_core_step(w->core, &ev, &w->actions, w->notes), 0);
	for (unsigned i = from; i < w->actions.n; i++) {
		if (w->actions.list[i].type == LVS_ACT_APPLY) {
			w->applied++;
			lw_step(w, (struct lvs_event){ .type = LVS_EV_APPLIED,
					   .u.applied = { w->refuse, "the kernel says no" } });
		}
	}
}

void lw_configure(struct world *w, const char *text)
{
	lw_step(w, (struct lvs_event){ .type = LVS_EV_CONFIG, .u.conf = lw_conf_of(text) });
}

void lw_check_ends(struct world *w, const char *rip, bool ok)
{
	struct lvs_addr a;

	assert_int_equal(lvs_addr_parse(rip, &a), 0);
	for (unsigned i = w->actions.n; i-- > 0;) {
		struct lvs_action *x = &w->actions.list[i];

		if (x->type != LVS_ACT_CHECK || lvs_addr_cmp(&x->addr, &a))
			continue;
		lw_step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { x->id, ok, ok ? "fine" : "refused" } });
		return;
	}
	fail_msg("no check of %s was started", rip);
}

void lw_next_round(struct world *w)
{
	unsigned before = w->actions.n;

	while (w->actions.n == before) {
		w->now = lvs_core_deadline(w->core);
		assert_true(w->now != UINT64_MAX);
		lw_step(w, (struct lvs_event){ .type = LVS_EV_TIMER });
	}
}

int lw_weight(const struct world *w, const char *rip)
{
	const struct lvs_table *t = lvs_core_have(w->core);
	struct lvs_addr a;

	assert_int_equal(lvs_addr_parse(rip, &a), 0);
	for (unsigned i = 0; i < t->n_svcs; i++) {
		for (unsigned k = 0; k < t->svcs[i].n_dests; k++) {
			if (!lvs_addr_cmp(&t->svcs[i].dests[k].addr, &a))
				return (int)t->svcs[i].dests[k].weight;
		}
	}
	return -1;
}

unsigned lw_count(const struct world *w, enum lvs_action_type type)
{
	unsigned n = 0;

	for (unsigned i = 0; i < w->actions.n; i++)
		n += w->actions.list[i].type == type;
	return n;
}

int lw_setup(void **state)
{
	struct world *w = calloc(1, sizeof(*w));

	w->core = lvs_core_new();
	w->notes = clu_out_new();
	w->now = 1000;
	*state = w;
	return 0;
}

int lw_teardown(void **state)
{
	struct world *w = *state;

	lvs_core_free(w->core);
	clu_out_free(w->notes);
	free(w->actions.list);
	free(w);
	return 0;
}

void lw_kernel_says(struct world *w, struct lvs_counts counts)
{
	struct lvs_table t;

	assert_int_equal(lvs_table_copy(lvs_core_have(w->core), &t), 0);
	for (unsigned i = 0; i < t.n_svcs; i++) {
		for (unsigned k = 0; k < t.svcs[i].n_dests; k++)
			t.svcs[i].dests[k].counts = counts;
	}
	lw_step(w, (struct lvs_event){ .type = LVS_EV_KERNEL, .u.kernel = &t });
	lvs_table_done(&t);
}
