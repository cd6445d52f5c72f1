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

void fdom_reports_outdate(struct fdom *d)
{
	for (unsigned i = 0; i < CLU_MAX_NODES; i++)
		drop(&d->exec->check.of_member[i]);
}

void fdom_reports_free(struct fdom *d)
{
	fdom_reports_outdate(d);
	if (d->local.check_report)
		hawser__fenced_check__free_unpacked(d->local.check_report, NULL);
	d->local.check_report = NULL;
}
