/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What dlm_tool asks: at once where this node knows it, else with the help of the lock space's members. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dlm_query.h"

#define PAGE_LOCKS 2000u
#define MAX_QUERIES 64
#define MAX_VICTIMS 64

struct dlm_query {
	struct dlm_query *next;
	uint64_t client;
	uint32_t token;
	bool deadlock;
	char space[DLM_NAME_MAX + 1];
	bool begun; /* our own question came back in the order: who answers is known */
	struct dlm_ids awaited;
	Hawser__DlmReport *reports[CLU_MAX_NODES];
	unsigned n_reports;
};

static void answer(struct dlm *d, uint64_t client, int error, Hawser__DlmAnswer *a, const char *why)
{
	a->nodeid = d->self;
	a->why = (char *)(why ? why : "");
	clu_out_reply_pb(d->out, client, error, &a->base);
}

static void refuse(struct dlm *d, uint64_t client, int error, const char *why)
{
	Hawser__DlmAnswer a = HAWSER__DLM_ANSWER__INIT;

	answer(d, client, error, &a, why);
}

/* ---- what this node knows ---- */

static void info(struct dlm *d, uint64_t client)
{
	Hawser__DlmAnswer a = HAWSER__DLM_ANSWER__INIT;

	dlm_show_info(d, &a);
	answer(d, client, 0, &a, NULL);
	dlm_show_free(&a);
}

static uint32_t reversed(uint32_t v)
{
	uint32_t r = 0;

	for (unsigned i = 0; i < 32; i++)
		r |= (v >> i & 1) << (31 - i);
	return r;
}

/* Counts buckets from the highest bit down: a table that grows between two questions repeats and leaves out nothing. */
static uint32_t next_bucket(uint32_t at, uint32_t size)
{
	return reversed(reversed(at | ~(size - 1)) + 1);
}

static void locks(struct dlm *d, uint64_t client, const Hawser__DlmRequest *q)
{
	Hawser__DlmAnswer a = HAWSER__DLM_ANSWER__INIT;
	struct dlm_space *sp = dlm_space_find(d, q->space);
	unsigned budget = PAGE_LOCKS;
	uint32_t at = q->cursor;

	if (!sp || !sp->local) {
		refuse(d, client, -ENOENT, "this node is not in such a lock space: dlm_tool ls lists those it is in");
		return;
	}
	a.report = dlm_report_new();
	if (!a.report) {
		d->error = -ENOMEM;
		return;
	}
	while (sp->res_size) {
		for (const struct dlm_res *r = sp->res[at & (sp->res_size - 1)]; r; r = r->hnext)
			dlm_report_add(d, sp, a.report, r, DLM_SHOW_ALL, &budget);
		at = next_bucket(at, sp->res_size);
		/* A bucket is told whole: the budget has room for the longest that are usual. */
		if (!at || budget < PAGE_LOCKS / 2)
			break;
	}
	a.cursor = sp->res_size ? at : 0;
	answer(d, client, 0, &a, NULL);
	dlm_report_free(a.report);
}

/* ---- what all know together ---- */

static void free_query(struct dlm *d, struct dlm_query *q)
{
	struct dlm_query **at = &d->queries;

	while (*at != q)
		at = &(*at)->next;
	*at = q->next;
	for (unsigned i = 0; i < q->n_reports; i++)
		dlm_report_free(q->reports[i]);
	free(q);
}

static void ask_all(struct dlm *d, uint64_t client, const Hawser__DlmRequest *r, bool deadlock)
{
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;
	struct dlm_space *sp = dlm_space_find(d, r->space);
	struct dlm_query *q;
	unsigned n = 0;

	for (q = d->queries; q; q = q->next)
		n++;
	if (!sp || !sp->members.n) {
		refuse(d, client, -ENOENT, "no node is in such a lock space: dlm_tool ls lists them");
		return;
	}
	if (r->resource.len > DLM_NAME_MAX) {
		refuse(d, client, -EINVAL, "the name of a resource has at most 64 bytes");
		return;
	}
	if (n >= MAX_QUERIES || !d->admitted) {
		refuse(d, client, -EBUSY, "too many questions are open, or this node is not in the cluster yet; try again");
		return;
	}
	q = dlm_alloc(d, sizeof(*q));
	if (!q)
		return;
	q->client = client;
	q->token = ++d->next_query;
	q->deadlock = deadlock;
	snprintf(q->space, sizeof(q->space), "%s", r->space);
	q->next = d->queries;
	d->queries = q;
	m.kind = HAWSER__DLM_KIND__DLM_ASK;
	m.space = r->space;
	m.data = r->resource;
	m.token = q->token;
	m.old = !deadlock;
	dlm_send(d, &m);
}

/* To cancel a lock costs its program a repetition; the circle would cost it everything. */
static void break_circles(struct dlm *d, struct dlm_query *q, Hawser__DlmAnswer *a)
{
	struct dlm_victim victims[MAX_VICTIMS];

	a->cancelled = dlm_deadlock_find(q->reports, q->n_reports, victims, MAX_VICTIMS);
	for (unsigned i = 0; i < a->cancelled && i < MAX_VICTIMS; i++) {
		Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

		m.kind = HAWSER__DLM_KIND__DLM_BREAK;
		m.space = q->space;
		m.nodeid = victims[i].node;
		m.lkid = victims[i].id;
		m.token = q->token;
		dlm_send(d, &m);
	}
}

/* Without one member's locks the answer would mislead. true: the query has ended. */
static bool refuse_if_silent(struct dlm *d, struct dlm_query *q)
{
	char why[256];

	for (unsigned i = 0; i < q->awaited.n; i++)
		if (dlm_is_silent(dlm_node_find(d, q->awaited.id[i]))) {
			snprintf(why, sizeof(why), "the dlmd of %s does not answer: see dlm_tool why",
				dlm_node_name(d, q->awaited.id[i]));
			refuse(d, q->client, -EHOSTDOWN, why);
			free_query(d, q);
			return true;
		}
	return false;
}

static void finish(struct dlm *d, struct dlm_query *q)
{
	Hawser__DlmAnswer a = HAWSER__DLM_ANSWER__INIT;
	Hawser__DlmReport all = HAWSER__DLM_REPORT__INIT;
	size_t n = 0;

	if (!q->begun || refuse_if_silent(d, q) || q->awaited.n)
		return;
	for (unsigned i = 0; i < q->n_reports; i++)
		n += q->reports[i]->n_resources;
	all.resources = dlm_alloc(d, (n + 1) * sizeof(Hawser__DlmResourceInfo *));
	if (!all.resources)
		return;
	for (unsigned i = 0; i < q->n_reports; i++) {
		all.more |= q->reports[i]->more;
		for (size_t k = 0; k < q->reports[i]->n_resources; k++)
			all.resources[all.n_resources++] = q->reports[i]->resources[k];
	}
	a.report = &all;
	if (q->deadlock)
		break_circles(d, q, &a);
	answer(d, q->client, 0, &a, NULL);
	free(all.resources);
	free_query(d, q);
}

static void on_ask(struct dlm *d, uint32_t from, const Hawser__DlmMessage *m)
{
	struct dlm_space *sp = dlm_space_find(d, m->space);
	Hawser__DlmMessage t = HAWSER__DLM_MESSAGE__INIT;
	unsigned budget = PAGE_LOCKS;

	for (struct dlm_query *q = d->queries, *next; q && from == d->self; q = next) {
		next = q->next;
		if (q->token != m->token)
			continue;
		q->begun = true;
		if (sp)
			q->awaited = sp->members;
		finish(d, q);
	}
	if (!sp || !sp->local)
		return;
	t.report = dlm_report_new();
	if (!t.report) {
		d->error = -ENOMEM;
		return;
	}
	if (m->old) {
		const struct dlm_res *r = dlm_res_find(
			sp, dlm_hash(m->data.data, (unsigned)m->data.len), (char *)m->data.data, (unsigned)m->data.len);

		if (r)
			dlm_report_add(d, sp, t.report, r, DLM_SHOW_MASTER, &budget);
	} else {
		for (uint32_t i = 0; i < sp->res_size; i++)
			for (const struct dlm_res *r = sp->res[i]; r; r = r->hnext)
				if (!r->tossed && r->master == d->self &&
					(r->u.queue[DLM_CONVERT] || r->u.queue[DLM_WAITING]))
					dlm_report_add(d, sp, t.report, r, DLM_SHOW_MASTER, &budget);
	}
	t.kind = HAWSER__DLM_KIND__DLM_TELL;
	t.space = m->space;
	t.nodeid = from;
	t.token = m->token;
	dlm_send(d, &t);
	dlm_report_free(t.report);
}

static void on_tell(struct dlm *d, uint32_t from, Hawser__DlmMessage *m)
{
	struct dlm_query *q = d->queries;

	while (q && q->token != m->token)
		q = q->next;
	if (m->nodeid != d->self || !q || !dlm_ids_del(&q->awaited, from))
		return;
	if (m->report && q->n_reports < CLU_MAX_NODES) {
		q->reports[q->n_reports++] = m->report;
		m->report = NULL;
	}
	finish(d, q);
}

static void on_break(struct dlm *d, const Hawser__DlmMessage *m)
{
	for (struct dlm_space *sp = d->spaces; sp && m->nodeid == d->self; sp = sp->next) {
		struct dlm_lock *lk = strcmp(sp->name, m->space) ? NULL : dlm_owner_find(sp, m->lkid);

		if (lk)
			dlm_owner_cancel(d, sp, lk, EDEADLK);
	}
}

void dlm_admin_message(struct dlm *d, uint32_t from, Hawser__DlmMessage *m)
{
	if (m->kind == HAWSER__DLM_KIND__DLM_ASK)
		on_ask(d, from, m);
	else if (m->kind == HAWSER__DLM_KIND__DLM_TELL)
		on_tell(d, from, m);
	else
		on_break(d, m);
}

void dlm_admin_view(struct dlm *d)
{
	for (struct dlm_query *q = d->queries, *next; q; q = next) {
		next = q->next;
		for (unsigned i = q->awaited.n; i--;) {
			const struct dlm_node *n = dlm_node_find(d, q->awaited.id[i]);

			if (!n || !n->present)
				(void)dlm_ids_del(&q->awaited, q->awaited.id[i]);
		}
		finish(d, q);
	}
}

void dlm_admin_gone(struct dlm *d, uint64_t client)
{
	for (struct dlm_query *q = d->queries; q; q = q->next)
		if (q->client == client) {
			free_query(d, q);
			return;
		}
}

void dlm_admin_reset(struct dlm *d)
{
	while (d->queries) {
		refuse(d, d->queries->client, -EAGAIN, "this node has just met other nodes of the cluster; ask again");
		free_query(d, d->queries);
	}
}

void dlm_admin_free(struct dlm *d)
{
	while (d->queries)
		free_query(d, d->queries);
}

void dlm_on_request(struct dlm *d, const struct clu_request *r)
{
	Hawser__DlmRequest *q = hawser__dlm_request__unpack(NULL, r->len, r->data);

	if (!q)
		refuse(d, r->client, -EBADMSG, "the request was not understood");
	else if (!strcmp(q->verb, "info"))
		info(d, r->client);
	else if (!strcmp(q->verb, "locks"))
		locks(d, r->client, q);
	else if (!strcmp(q->verb, "holders"))
		ask_all(d, r->client, q, false);
	else if (strcmp(q->verb, "deadlock") != 0)
		refuse(d, r->client, -EOPNOTSUPP, "this dlmd does not know the request: it may be older than dlm_tool");
	else if (!r->admin)
		refuse(d, r->client, -EPERM, "only root and members of the group haclient may cancel locks");
	else
		ask_all(d, r->client, q, true);
	if (q)
		hawser__dlm_request__free_unpacked(q, NULL);
}
