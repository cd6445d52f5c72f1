/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The last report of fence_check from each member, and their summary. Any member may have to fence, so a method counts as
 * failing when it fails from one of them. What a node finds about its own methods counts only if no other node has looked.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fenced_exec_priv.h"

struct summary_entry {
	Hawser__FencedCheckedMethod m;
	char why[FDOM_TEXT];
};

static void replace(struct fdom *d, Hawser__FencedCheck **slot, const Hawser__FencedCheck *report)
{
	struct clu_buf bytes = CLU_BUF_INIT;
	void *room = clu_buf_grow(&bytes, hawser__fenced_check__get_packed_size(report));
	Hawser__FencedCheck *copy = NULL;

	if (room)
		copy = hawser__fenced_check__unpack(NULL, hawser__fenced_check__pack(report, room), room);
	if (bytes.error)
		d->error = bytes.error;
	clu_buf_free(&bytes);
	if (*slot)
		hawser__fenced_check__free_unpacked(*slot, NULL);
	*slot = copy;
}

static const Hawser__FencedCheckedMethod *same_method(const Hawser__FencedCheck *report, const Hawser__FencedCheckedMethod *m)
{
	for (size_t i = 0; i < report->n_methods; i++)
		if (report->methods[i]->number == m->number && !strcmp(report->methods[i]->node, m->node))
			return report->methods[i];
	return NULL;
}

/* ret->m comes from the newest report. */
static void add_others(const struct fdom *d, const Hawser__FencedCheck *newest, struct summary_entry *ret)
{
	bool own = !strcmp(newest->by, ret->m.node);

	for (const struct fdom_member_report *r = d->exec->check.of_member; r < d->exec->check.of_member + CLU_MAX_NODES; r++) {
		const Hawser__FencedCheckedMethod *other = r->report ? same_method(r->report, &ret->m) : NULL;

		if (!other || !strcmp(r->report->by, ret->m.node) || !(own || (other->failed && !ret->m.failed)))
			continue;
		own = false;
		ret->m = *other;
		if (!other->failed)
			continue;
		snprintf(ret->why, sizeof(ret->why), "from %s: %s", r->report->by, other->why);
		ret->m.why = ret->why;
	}
}

static bool passes_from(const Hawser__FencedCheck *report, const Hawser__FencedCheckedMethod *m)
{
	const Hawser__FencedCheckedMethod *there = report ? same_method(report, m) : NULL;

	return there && (there->passes_elsewhere || (!there->failed && strcmp(report->by, m->node) != 0));
}

static bool passes_anywhere(const struct fdom *d, const Hawser__FencedCheck *newest, const Hawser__FencedCheckedMethod *m)
{
	for (unsigned i = 0; i < CLU_MAX_NODES; i++)
		if (passes_from(d->exec->check.of_member[i].report, m))
			return true;
	return passes_from(newest, m);
}

static void summarize(struct fdom *d, const Hawser__FencedCheck *newest)
{
	Hawser__FencedCheck summary = *newest;
	struct summary_entry *entries = calloc(newest->n_methods + 1, sizeof(*entries));

	summary.methods = calloc(newest->n_methods + 1, sizeof(*summary.methods));
	for (size_t i = 0; entries && summary.methods && i < newest->n_methods; i++) {
		entries[i].m = *newest->methods[i];
		add_others(d, newest, &entries[i]);
		entries[i].m.passes_elsewhere = entries[i].m.failed && passes_anywhere(d, newest, &entries[i].m);
		summary.methods[i] = &entries[i].m;
	}
	if (entries && summary.methods)
		replace(d, &d->local.check_report, &summary);
	else
		d->error = -ENOMEM;
	free(summary.methods);
	free(entries);
}

static void drop(struct fdom_member_report *r)
{
	if (r->report)
		hawser__fenced_check__free_unpacked(r->report, NULL);
	*r = (struct fdom_member_report){ 0 };
}

void fdom_reports_take(struct fdom *d, uint32_t from, const Hawser__FencedCheck *report)
{
	struct fdom_member_report *slot = NULL;

	for (struct fdom_member_report *r = d->exec->check.of_member; r < d->exec->check.of_member + CLU_MAX_NODES; r++) {
		const struct fdom_node *n = fdom_find(d, r->nodeid);

		if (r->nodeid == from || !n || !n->member)
			drop(r);
		if (!slot && !r->report)
			slot = r;
	}
	summarize(d, report);
	if (!slot)
		return;
	slot->nodeid = from;
	replace(d, &slot->report, report);
}

static void drop_all(struct fdom *d)
{
	for (unsigned i = 0; i < CLU_MAX_NODES; i++)
		drop(&d->exec->check.of_member[i]);
}

static bool are_alike(const struct fence_method *a, const struct fence_method *b)
{
	if (a->error != b->error || a->n_steps != b->n_steps)
		return false;
	for (const struct fence_step *x = a->steps, *y = b->steps; x < a->steps + a->n_steps; x++, y++)
		if (x->error != y->error || strcmp(x->agent ? x->agent : "", y->agent ? y->agent : "") != 0 ||
			x->input_len != y->input_len || (x->input_len && memcmp(x->input, y->input, x->input_len) != 0))
			return false;
	return true;
}

/* Whether a check of the method would ask the same under both versions. */
static bool is_unchanged(struct clu_conf *old, struct clu_conf *now, const Hawser__FencedCheckedMethod *m)
{
	const struct fence_plan_options o = { .kind = FENCE_PLAN_STATUS };
	struct fence_plan *a = NULL, *b = NULL;
	bool same = fence_plan_make(old, m->node, &o, &a) == 0 && fence_plan_make(now, m->node, &o, &b) == 0;

	if (same && !m->number)
		same = !a->n_methods && !b->n_methods;
	else if (same)
		same = m->number <= a->n_methods && m->number <= b->n_methods &&
		       are_alike(&a->methods[m->number - 1], &b->methods[m->number - 1]);
	fence_plan_free(a);
	fence_plan_free(b);
	return same;
}

void fdom_reports_outdate(struct fdom *d, struct clu_conf *old)
{
	const Hawser__FencedCheck *summary = d->local.check_report;

	drop_all(d);
	for (size_t i = 0; old && summary && i < summary->n_methods; i++) {
		Hawser__FencedCheckedMethod *m = summary->methods[i];
		char *why;

		if (is_unchanged(old, d->conf, m))
			continue;
		m->failed = m->passes_elsewhere = false;
		m->unchecked = true;
		why = strdup("it has changed since the last check");
		if (!why) {
			d->error = -ENOMEM;
			return;
		}
		/* An empty string of an unpacked message may be the library's own. */
		if (m->why != protobuf_c_empty_string)
			free(m->why);
		m->why = why;
	}
}

void fdom_reports_free(struct fdom *d)
{
	drop_all(d);
	if (d->local.check_report)
		hawser__fenced_check__free_unpacked(d->local.check_report, NULL);
	d->local.check_report = NULL;
}
