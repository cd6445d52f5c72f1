/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What the lock manager knows, as data for tools and as text. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dlm_query.h"

/* ---- locks ---- */

Hawser__DlmReport *dlm_report_new(void)
{
	Hawser__DlmReport *r = malloc(sizeof(*r));

	if (r)
		hawser__dlm_report__init(r);
	return r;
}

/* Made by hand in the way protobuf-c makes it: with malloc, each part by itself. */
void dlm_report_free(Hawser__DlmReport *r)
{
	if (r)
		hawser__dlm_report__free_unpacked(r, NULL);
}

static bool is_told(const struct dlm *d, const struct dlm_res *r, const struct dlm_lock *lk, enum dlm_show what)
{
	return what == DLM_SHOW_ALL || r->master == d->self || lk->queue == DLM_LOOKUP;
}

static void describe(const struct dlm *d, const struct dlm_lock *lk, Hawser__DlmLockInfo *i)
{
	hawser__dlm_lock_info__init(i);
	i->id = lk->id;
	i->node = lk->node;
	i->pid = lk->pid;
	i->granted = lk->gr;
	i->asked = lk->rq;
	i->queue = lk->queue;
	i->flags = lk->flags;
	i->orphan = lk->orphan;
	i->xid = lk->x ? lk->x->xid : 0;
	i->wait = lk->res->master == d->self ? 0 : lk->pend;
	i->op = lk->op;
	i->copy = lk->node != d->self;
}

static void *copy(const void *data, size_t len)
{
	void *p = malloc(len + 1);

	if (p)
		memcpy(p, data, len);
	return p;
}

static bool more_room(void ***list, size_t n)
{
	void **more;

	if (n & (n - 1))
		return true; /* it grows when n is a power of two, or none */
	more = realloc(*list, (n ? n * 2 : 1) * sizeof(*more));
	if (more)
		*list = more;
	return more != NULL;
}

static Hawser__DlmResourceInfo *resource(const struct dlm_space *sp, const struct dlm_res *r)
{
	Hawser__DlmResourceInfo *i = malloc(sizeof(*i));

	if (!i)
		return NULL;
	hawser__dlm_resource_info__init(i);
	i->master = r->asked ? 0 : r->master;
	i->directory = dlm_dir_node(sp, r->hash);
	i->unused = dlm_res_unused(r);
	i->name.data = copy(r->name, r->len);
	i->name.len = i->name.data ? r->len : 0;
	if (r->lvb) {
		i->lvb.data = copy(r->lvb->bytes, DLM_LVB_LEN);
		i->lvb.len = i->lvb.data ? DLM_LVB_LEN : 0;
		i->lvbseq = r->lvb->seq;
		i->lvb_invalid = r->lvb->invalid;
	}
	return i;
}

void dlm_report_add(struct dlm *d, const struct dlm_space *sp, Hawser__DlmReport *to, const struct dlm_res *r,
	enum dlm_show what, unsigned *budget)
{
	Hawser__DlmResourceInfo *i;

	if (!*budget || !more_room((void ***)&to->resources, to->n_resources)) {
		to->more = true;
		return;
	}
	i = resource(sp, r);
	if (!i)
		return;
	to->resources[to->n_resources++] = i;
	--*budget;
	for (unsigned q = 0; q < DLM_NQUEUES && !r->tossed; q++)
		for (const struct dlm_lock *lk = r->u.queue[q]; lk; lk = dlm_next(r, lk)) {
			Hawser__DlmLockInfo *l;

			if (!is_told(d, r, lk, what))
				continue;
			l = *budget && more_room((void ***)&i->locks, i->n_locks) ? malloc(sizeof(*l)) : NULL;
			if (!l) {
				to->more = true;
				return;
			}
			describe(d, lk, l);
			i->locks[i->n_locks++] = l;
			--*budget;
		}
}

/* ---- lock spaces and nodes ---- */

static uint32_t count_pending(const struct dlm_space *sp)
{
	uint32_t n = 0;

	for (const struct dlm_lock *lk = sp->pending; lk && (!n || lk != sp->pending); lk = lk->pnext)
		n++;
	return n;
}

/* What this lock space waits for, and what ends that. */
static void add_waits(struct dlm *d, const struct dlm_space *sp, Hawser__DlmSpaceInfo *i)
{
	char text[320], buf[256];
	const char *why = NULL;
	bool others = false;

	if (sp->phase == DLM_RUNNING && dlm_gate(d))
		return;
	i->waits = calloc(CLU_MAX_NODES + 2, sizeof(char *));
	if (!i->waits)
		return;
	if (sp->phase != DLM_REBUILD)
		why = dlm_recover_waits(d, sp, buf, sizeof(buf));
	if (why)
		i->waits[i->n_waits++] = strdup(why);
	for (unsigned k = 0; k < sp->members.n; k++) {
		uint32_t id = sp->members.id[k];

		if (sp->phase == DLM_RUNNING || dlm_ids_has(&sp->said, id) || id == d->self)
			continue;
		snprintf(text, sizeof(text),
			sp->phase == DLM_STOPPED ? "%s is not ready: dlm_tool why %s there says what it waits for"
						 : "%s is still telling its locks (%s)",
			dlm_node_name(d, id), sp->name);
		i->waits[i->n_waits++] = strdup(text);
		others = true;
	}
	if (!why && !others)
		i->waits[i->n_waits++] = strdup("nothing that can be seen from here: it is about to go on");
}

static void add_silent(struct dlm *d, const struct dlm_space *sp, Hawser__DlmSpaceInfo *i)
{
	char text[320];

	i->silent = calloc(CLU_MAX_NODES, sizeof(char *));
	for (unsigned k = 0; i->silent && k < sp->members.n; k++) {
		const struct dlm_node *n = dlm_node_find(d, sp->members.id[k]);

		if (!dlm_is_silent(n))
			continue;
		snprintf(text, sizeof(text),
			"the dlmd of %s has not answered for %u s: requests that need it wait, and after 30 s its node is fenced",
			dlm_node_name(d, n->nodeid), dlm_silent_seconds(n));
		i->silent[i->n_silent] = strdup(text);
		i->n_silent += i->silent[i->n_silent] != NULL;
	}
}

static Hawser__DlmChangeInfo *change_info(const struct dlm_change *c)
{
	Hawser__DlmChangeInfo *i = malloc(sizeof(*i));

	if (!i)
		return NULL;
	hawser__dlm_change_info__init(i);
	i->members = c->members;
	i->joined = c->joined;
	i->removed = c->removed;
	i->failed = c->failed;
	i->seq = c->seq;
	i->first_seq = c->first_seq;
	return i;
}

static void add_seen(const struct dlm_space *sp, Hawser__DlmSpaceInfo *i)
{
	i->seen = calloc(sp->n_seen + 1, sizeof(Hawser__DlmSeenInfo *));
	for (unsigned k = 0; i->seen && k < sp->n_seen; k++) {
		Hawser__DlmSeenInfo *s = malloc(sizeof(*s));

		if (!s)
			return;
		hawser__dlm_seen_info__init(s);
		s->nodeid = sp->seen[k].nodeid;
		s->added = sp->seen[k].added;
		s->removed = sp->seen[k].removed;
		s->how = sp->seen[k].how;
		i->seen[i->n_seen++] = s;
	}
}

#define MAX_CLIENT_PIDS 16

/* They lie behind *i. */
static void add_clients(const struct dlm *d, const struct dlm_space *sp, Hawser__DlmSpaceInfo *i)
{
	i->client_pids = (uint32_t *)(i + 1);
	for (const struct dlm_client *c = d->clients; c && i->n_client_pids < MAX_CLIENT_PIDS; c = c->next)
		if (c->sp == sp && (!i->n_client_pids || i->client_pids[i->n_client_pids - 1] != (uint32_t)c->pid))
			i->client_pids[i->n_client_pids++] = (uint32_t)c->pid;
}

static Hawser__DlmSpaceInfo *space_info(struct dlm *d, const struct dlm_space *sp)
{
	Hawser__DlmSpaceInfo *i = malloc(sizeof(*i) + MAX_CLIENT_PIDS * sizeof(uint32_t));
	char buf[256];

	if (!i)
		return NULL;
	hawser__dlm_space_info__init(i);
	i->name = (char *)sp->name;
	i->id = sp->id;
	i->epoch = sp->epoch;
	i->phase = (char *)dlm_phase_names[sp->phase];
	i->members = (uint32_t *)sp->members.id;
	i->n_members = sp->members.n;
	i->gone = (uint32_t *)sp->gone.id;
	i->n_gone = sp->gone.n;
	i->said = (uint32_t *)sp->said.id;
	i->n_said = sp->said.n;
	i->local = sp->local;
	i->users = sp->users;
	i->locks = sp->n_locks;
	i->copies = sp->n_copies;
	i->resources = sp->n_res;
	i->directory = sp->n_dir;
	i->pending = count_pending(sp);
	if (sp->phase != DLM_RUNNING)
		i->since_ms = d->now_ms - sp->stopped_ms;
	if (sp->local || sp->users)
		add_waits(d, sp, i);
	i->done = change_info(&sp->done);
	if (sp->now.members) {
		i->now = change_info(&sp->now);
		i->wait = (char *)(sp->phase != DLM_STOPPED || !dlm_recover_waits(d, sp, buf, sizeof(buf)) ? "messages"
				   : !dlm_gate(d)                                                          ? "quorum"
													   : "fencing");
	}
	add_clients(d, sp, i);
	add_seen(sp, i);
	add_silent(d, sp, i);
	return i;
}

void dlm_show_info(struct dlm *d, Hawser__DlmAnswer *a)
{
	size_t n = 0;

	a->quorate = dlm_gate(d);
	a->ring = d->view_ring.seq;
	a->now_ms = d->now_ms;
	a->names_clients = true;
	a->fence_known = d->fence && d->fence->complete && !d->fence->counting;
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		n++;
	a->spaces = calloc(n + 1, sizeof(Hawser__DlmSpaceInfo *));
	a->nodes = calloc(d->n_nodes + 1, sizeof(Hawser__DlmNodeInfo *));
	for (const struct dlm_space *sp = d->spaces; a->spaces && sp; sp = sp->next) {
		a->spaces[a->n_spaces] = space_info(d, sp);
		if (!a->spaces[a->n_spaces])
			return;
		a->n_spaces++;
	}
	for (unsigned i = 0; a->nodes && i < d->n_nodes; i++) {
		Hawser__DlmNodeInfo *o = malloc(sizeof(*o));

		if (!o)
			return;
		hawser__dlm_node_info__init(o);
		o->nodeid = d->nodes[i].nodeid;
		o->name = (char *)dlm_node_name(d, o->nodeid);
		o->present = d->nodes[i].present;
		o->lost = d->nodes[i].lost;
		o->fence_seq = d->nodes[i].fence_seq;
		o->process = d->nodes[i].lost && d->nodes[i].how == CLU_LEFT_PROCESS;
		o->added_ms = d->nodes[i].added_ms;
		o->removed_ms = d->nodes[i].removed_ms;
		o->failed_ms = d->nodes[i].failed_ms;
		o->fenced_ms = d->nodes[i].fenced_ms;
		o->fenced_wall_us = d->nodes[i].fenced_wall_us;
		a->nodes[a->n_nodes++] = o;
	}
}

void dlm_show_free(Hawser__DlmAnswer *a)
{
	for (size_t i = 0; i < a->n_spaces; i++) {
		for (size_t k = 0; k < a->spaces[i]->n_waits; k++)
			free(a->spaces[i]->waits[k]);
		free(a->spaces[i]->waits);
		for (size_t k = 0; k < a->spaces[i]->n_silent; k++)
			free(a->spaces[i]->silent[k]);
		free(a->spaces[i]->silent);
		for (size_t k = 0; k < a->spaces[i]->n_seen; k++)
			free(a->spaces[i]->seen[k]);
		free(a->spaces[i]->seen);
		free(a->spaces[i]->done);
		free(a->spaces[i]->now);
		free(a->spaces[i]);
	}
	for (size_t i = 0; i < a->n_nodes; i++)
		free(a->nodes[i]);
	free(a->spaces);
	free(a->nodes);
}

/* ---- text ---- */

static void dump_name(struct clu_buf *b, const char *name, unsigned len)
{
	for (unsigned i = 0; i < len; i++)
		if (name[i] > ' ' && name[i] < 127 && name[i] != '\\')
			clu_buf_append(b, &name[i], 1);
		else
			clu_buf_printf(b, "\\x%02x", (uint8_t)name[i]);
}

static void dump_ids(struct clu_buf *b, const char *what, const struct dlm_ids *s)
{
	clu_buf_printf(b, " %s", what);
	for (unsigned i = 0; i < s->n; i++)
		clu_buf_printf(b, "%s%u", i ? "," : " ", s->id[i]);
	if (!s->n)
		clu_buf_str(b, " -");
}

#define DUMP_LOCKS 20000u /* a dump is for people: a space with a million locks says how many it leaves out */

static void dump_space(const struct dlm_space *sp, struct clu_buf *b)
{
	unsigned left = DUMP_LOCKS, out = 0;

	clu_buf_printf(b, "space %s id %08x epoch %" PRIu64 " %s", sp->name, sp->id, sp->epoch, dlm_phase_names[sp->phase]);
	dump_ids(b, "members", &sp->members);
	dump_ids(b, "gone", &sp->gone);
	dump_ids(b, "said", &sp->said);
	dump_ids(b, "ends", &sp->ends);
	clu_buf_printf(b, " local %d users %u locks %u copies %u resources %u directory %u\n", sp->local, sp->users,
		sp->n_locks, sp->n_copies, sp->n_res, sp->n_dir);
	for (uint32_t i = 0; i < sp->res_size; i++)
		for (const struct dlm_res *r = sp->res[i]; r; r = r->hnext) {
			if (!left) {
				out++;
				continue;
			}
			left--;
			clu_buf_str(b, "  resource ");
			dump_name(b, r->name, r->len);
			clu_buf_printf(b, " master %u%s%s%s", r->master, r->tossed ? " unused" : "", r->asked ? " asked" : "",
				r->draining ? " draining" : "");
			if (r->lvb)
				clu_buf_printf(b, " lvb %u%s", r->lvb->seq, r->lvb->invalid ? " invalid" : "");
			clu_buf_str(b, "\n");
			for (unsigned q = 0; q < DLM_NQUEUES && !r->tossed; q++)
				for (const struct dlm_lock *lk = r->u.queue[q]; lk; lk = dlm_next(r, lk))
					clu_buf_printf(b, "    %s %u:%08x pid %u %s->%s op %u flags %x pend %u%s%s%s%s\n",
						(const char *const[]){ "granted", "convert", "waiting", "lookup" }[q],
						lk->node, lk->id, lk->pid, dlm_mode_name(lk->gr), dlm_mode_name(lk->rq),
						lk->op, lk->flags, lk->pend, lk->sent ? " sent" : "", lk->told ? " told" : "",
						lk->cancel ? " cancel" : "", lk->orphan ? " orphan" : "");
		}
	if (out)
		clu_buf_printf(b, "  and %u resources more\n", out);
}

void dlm_dump(const void *core, struct clu_buf *b)
{
	const struct dlm *d = core;

	clu_buf_printf(b,
		"dlmd node %u admitted %d quorate %d gate %d view ring %u.%" PRIu64 " quorum ring %u.%" PRIu64
		" epoch %" PRIu64 "\n",
		d->self, d->admitted, d->quorate, dlm_gate(d), d->view_ring.rep, d->view_ring.seq, d->quorum_ring.rep,
		d->quorum_ring.seq, d->epoch);
	clu_buf_printf(b,
		"requests %" PRIu64 " granted %" PRIu64 " queued %" PRIu64 " from others %" PRIu64 " messages %" PRIu64
		" stale %" PRIu64 " ignored %" PRIu64 " recoveries %" PRIu64 "\n",
		d->stats.requests, d->stats.granted, d->stats.queued, d->stats.remote, d->stats.messages, d->stats.stale,
		d->stats.ignored, d->stats.recoveries);
	for (unsigned i = 0; i < d->n_nodes; i++)
		clu_buf_printf(b, "node %u %s%s fence seq %" PRIu64 "%s\n", d->nodes[i].nodeid,
			d->nodes[i].present ? "present" : "away", d->nodes[i].lost ? " lost" : "", d->nodes[i].fence_seq,
			d->nodes[i].direct ? " linked" : "");
	for (const struct dlm_client *c = d->clients; c; c = c->next)
		clu_buf_printf(b, "client %" PRIu64 " pid %u space %s slot %u wants %d\n", c->id, c->pid,
			c->sp ? c->sp->name : "-", c->slot, (int)c->wants);
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		dump_space(sp, b);
}
