/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Lock spaces: who takes part in which, as all nodes agree. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dlm_space.h"

/* As tools have always shown it: the CRC-32 of "dlm:ls:NAME" with its final NUL. */
static uint32_t space_id(const char *name)
{
	char text[DLM_NAME_MAX + 16];
	uint32_t crc = ~0u;
	int len = snprintf(text, sizeof(text), "dlm:ls:%s", name);

	for (int i = 0; i <= len; i++) {
		crc ^= (uint8_t)text[i];
		for (int b = 0; b < 8; b++)
			crc = crc >> 1 ^ (crc & 1 ? 0xedb88320u : 0);
	}
	return ~crc;
}

struct dlm_space *dlm_space_get(struct dlm *d, const char *name)
{
	struct dlm_space *sp = dlm_space_find(d, name), **at = &d->spaces;
	uint32_t id = space_id(name);
	unsigned n = 0;

	if (sp)
		return sp;
	for (sp = d->spaces; sp; sp = sp->next)
		n++;
	/* Two names with one id could not be told apart in messages. */
	if (n >= DLM_MAX_SPACES || strlen(name) > DLM_NAME_MAX || dlm_space_by_id(d, id))
		return NULL;
	sp = dlm_alloc(d, sizeof(*sp));
	if (!sp)
		return NULL;
	snprintf(sp->name, sizeof(sp->name), "%s", name);
	sp->id = id;
	sp->due_ms = CLU_NEVER;
	while (*at && strcmp((*at)->name, name) < 0)
		at = &(*at)->next;
	sp->next = *at;
	*at = sp;
	return sp;
}

void dlm_space_free(struct dlm *d, struct dlm_space *sp)
{
	struct dlm_space **at = &d->spaces;

	while (*at != sp)
		at = &(*at)->next;
	*at = sp->next;
	dlm_space_free_locks(d, sp);
	dlm_peer_drop(sp);
	free(sp);
}

void dlm_spaces_sweep(struct dlm *d)
{
	struct dlm_space *sp = d->spaces, *next;

	for (; sp; sp = next) {
		next = sp->next;
		if (!sp->members.n && !sp->users && !sp->join_sent && !sp->leave_sent)
			dlm_space_free(d, sp);
	}
}

/* For who looks for it outside: which nodes are in it, as far as this one is. */
static void tell_members(struct dlm *d, const struct dlm_space *sp)
{
	struct clu_buf b = CLU_BUF_INIT;
	unsigned n = sp->local ? sp->members.n : 0;

	clu_buf_append(&b, sp->members.id, n * sizeof(sp->members.id[0]));
	clu_buf_append(&b, sp->name, strlen(sp->name));
	if (b.error)
		d->error = b.error;
	else
		clu_out_device(d->out, DLM_ASK_MEMBERS, n, b.data, b.len);
	clu_buf_free(&b);
}

/* ---- phases ---- */

void dlm_space_phase(struct dlm *d, struct dlm_space *sp, enum dlm_phase to, const char *why)
{
	if (sp->local && sp->phase != to)
		clu_out_note(d->out, CLU_INFO, "dlm.phase", sp->name, dlm_phase_names[sp->phase], dlm_phase_names[to], why,
			"epoch=%" PRIu64 " members=%u locks=%u", sp->epoch, sp->members.n, sp->n_locks);
	if (sp->phase == DLM_RUNNING && to != DLM_RUNNING)
		sp->stopped_ms = d->now_ms;
	sp->phase = to;
	sp->said.n = 0;
	sp->word_sent = false;
}

void dlm_space_changed(struct dlm *d, struct dlm_space *sp, const char *why)
{
	sp->epoch = ++d->epoch;
	sp->ends.n = 0;
	if (sp->local)
		tell_members(d, sp);
	dlm_space_phase(d, sp, DLM_STOPPED, why);
	dlm_peer_release(d, sp); /* drops what is too old now */
}

static void said(struct dlm *d, struct dlm_space *sp)
{
	if (!sp->members.n || !dlm_ids_equal(&sp->said, &sp->members))
		return;
	if (sp->phase == DLM_STOPPED) {
		dlm_space_phase(d, sp, DLM_REBUILD, "all members are ready");
		if (sp->local)
			dlm_recover_rebuild(d, sp);
	} else if (sp->phase == DLM_REBUILD) {
		dlm_space_phase(d, sp, DLM_RUNNING, "each resource has its master");
		sp->gone.n = 0;
		if (sp->now.members)
			sp->done = sp->now;
		sp->now.members = 0;
		if (sp->local)
			dlm_recover_run(d, sp);
	}
}

/* ---- members ---- */

/* For tools: what has changed since it ran last. how: 0 joined, else enum clu_left + 1. */
static void note_change(struct dlm_space *sp, uint32_t nodeid, unsigned how)
{
	struct dlm_change *c = &sp->now;
	unsigned i = 0;

	if (!c->members)
		*c = (struct dlm_change){ .seq = sp->done.seq, .first_seq = sp->done.seq + 1 };
	c->seq++;
	c->members = sp->members.n;
	c->joined += !how;
	c->removed += how != 0;
	c->failed += how > CLU_LEFT_CLEAN + 1;
	while (i < sp->n_seen && sp->seen[i].nodeid != nodeid)
		i++;
	if (i == CLU_MAX_NODES)
		return;
	if (i == sp->n_seen)
		sp->seen[sp->n_seen++] = (struct dlm_seen){ .nodeid = nodeid };
	if (how)
		sp->seen[i].removed = c->seq;
	else
		sp->seen[i].added = c->seq;
	sp->seen[i].how = (uint8_t)how;
}

static void left_here(struct dlm *d, struct dlm_space *sp)
{
	sp->local = sp->join_sent = sp->leave_sent = false;
	tell_members(d, sp);
	dlm_space_free_locks(d, sp);
	dlm_peer_drop(sp);
	dlm_clients_left(d, sp);
}

static void remove_member(struct dlm *d, struct dlm_space *sp, uint32_t nodeid, enum clu_left how)
{
	if (!dlm_ids_del(&sp->members, nodeid))
		return;
	(void)dlm_ids_add(&sp->gone, nodeid);
	note_change(sp, nodeid, (unsigned)how + 1);
	if (nodeid == d->self)
		left_here(d, sp);
	if (sp->members.n) {
		dlm_space_changed(d, sp, how == CLU_LEFT_CLEAN ? "a node leaves" : "a node failed");
	} else {
		sp->gone.n = 0;
		sp->phase = DLM_STOPPED;
	}
}

void dlm_space_drop_node(struct dlm *d, uint32_t nodeid, enum clu_left how)
{
	for (struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		remove_member(d, sp, nodeid, how);
}

static void on_join(struct dlm *d, uint32_t from, const char *name)
{
	struct dlm_space *sp = dlm_space_get(d, name);

	if (!sp)
		return;
	(void)dlm_ids_add(&sp->members, from);
	if (from == d->self) {
		sp->local = true;
		sp->done = sp->now = (struct dlm_change){ 0 };
		sp->n_seen = 0;
	}
	note_change(sp, from, 0);
	dlm_space_changed(d, sp, from == d->self ? "this node joins" : "a node joins");
}

/* Where messages between two members may be lost everybody says again what has no answer. */
static void on_again(struct dlm *d, uint32_t a, uint32_t b, bool up)
{
	struct dlm_node *n = dlm_node_find(d, a == d->self ? b : a);

	if (n && a == d->self)
		n->direct = n->link;
	else if (n && b == d->self)
		n->back = up;
	for (struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		if (dlm_ids_has(&sp->members, a) && dlm_ids_has(&sp->members, b))
			dlm_space_changed(d, sp, "the connection between two nodes was made anew");
}

void dlm_space_message(struct dlm *d, uint32_t from, const Hawser__DlmMessage *m)
{
	struct dlm_space *sp;

	if (m->kind == HAWSER__DLM_KIND__DLM_JOIN) {
		on_join(d, from, m->space);
		return;
	}
	if (m->kind == HAWSER__DLM_KIND__DLM_AGAIN) {
		on_again(d, from, m->nodeid, !m->old);
		return;
	}
	sp = dlm_space_find(d, m->space);
	if (!sp) {
		d->stats.ignored++;
	} else if (m->kind == HAWSER__DLM_KIND__DLM_LEAVE) {
		remove_member(d, sp, from, CLU_LEFT_CLEAN);
	} else if (m->epoch == sp->epoch && m->phase == (uint32_t)sp->phase && dlm_ids_has(&sp->members, from)) {
		(void)dlm_ids_add(&sp->said, from);
		said(d, sp);
	}
}

/* Each connection that is made behind the join has the lock space begin anew: they are waited for, if not for long. */
static bool connects(const struct dlm *d)
{
	for (unsigned i = 0; i < d->n_nodes && d->now_ms < d->connect_ms; i++) {
		const struct dlm_node *n = &d->nodes[i];

		if (n->present && n->nodeid != d->self && (!n->direct || !n->back))
			return true;
	}
	return false;
}

static bool is_to_join(const struct dlm *d, const struct dlm_space *sp)
{
	return !sp->local && !sp->join_sent && !sp->leave_sent && d->admitted && sp->users;
}

uint64_t dlm_space_due(const struct dlm *d)
{
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		if (is_to_join(d, sp))
			return d->connect_ms;
	return CLU_NEVER;
}

void dlm_space_join(struct dlm *d, struct dlm_space *sp)
{
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

	if (!is_to_join(d, sp) || connects(d))
		return;
	if (!d->used)
		clu_out_device(d->out, DLM_ASK_USED, 1, NULL, 0);
	d->used = true;
	m.kind = HAWSER__DLM_KIND__DLM_JOIN;
	m.space = sp->name;
	dlm_send(d, &m);
	sp->join_sent = true;
}

void dlm_space_leave(struct dlm *d, struct dlm_space *sp)
{
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

	if (sp->leave_sent)
		return;
	if (!sp->local && !sp->join_sent) {
		dlm_space_free_locks(d, sp);
		dlm_clients_left(d, sp);
		return;
	}
	m.kind = HAWSER__DLM_KIND__DLM_LEAVE;
	m.space = sp->name;
	dlm_send(d, &m);
	sp->leave_sent = true;
}

/* ---- the replicated state ---- */

int dlm_snapshot(const void *core, struct clu_buf *ret)
{
	const struct dlm *d = core;
	Hawser__DlmSnapshot s = HAWSER__DLM_SNAPSHOT__INIT;
	Hawser__DlmNodeState nodes[CLU_MAX_NODES], *node_list[CLU_MAX_NODES];
	Hawser__DlmSpaceState *spaces = NULL, **space_list = NULL;
	size_t n = 0, len;
	void *to;

	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		n++;
	spaces = calloc(n + 1, sizeof(*spaces));
	space_list = calloc(n + 1, sizeof(Hawser__DlmSpaceState *));
	if (!spaces || !space_list) {
		free(spaces);
		free(space_list);
		return -ENOMEM;
	}
	s.epoch = d->epoch;
	s.nodes = node_list;
	s.n_nodes = d->n_nodes;
	for (unsigned i = 0; i < d->n_nodes; i++) {
		const struct dlm_node *o = &d->nodes[i];

		hawser__dlm_node_state__init(&nodes[i]);
		nodes[i].nodeid = o->nodeid;
		nodes[i].present = o->present;
		nodes[i].lost = o->lost;
		nodes[i].how = (uint32_t)o->how;
		nodes[i].incarnation = o->incarnation;
		nodes[i].fence_seq = o->fence_seq;
		node_list[i] = &nodes[i];
	}
	s.spaces = space_list;
	for (struct dlm_space *sp = d->spaces; sp; sp = sp->next) {
		Hawser__DlmSpaceState *o = &spaces[s.n_spaces];

		if (!sp->members.n)
			continue;
		hawser__dlm_space_state__init(o);
		o->name = sp->name;
		o->epoch = sp->epoch;
		o->phase = (uint32_t)sp->phase;
		o->members = sp->members.id;
		o->n_members = sp->members.n;
		o->gone = sp->gone.id;
		o->n_gone = sp->gone.n;
		o->said = sp->said.id;
		o->n_said = sp->said.n;
		space_list[s.n_spaces++] = o;
	}
	len = hawser__dlm_snapshot__get_packed_size(&s);
	to = clu_buf_grow(ret, len);
	if (to)
		(void)hawser__dlm_snapshot__pack(&s, to);
	free(spaces);
	free(space_list);
	return ret->error;
}

static void take_ids(struct dlm_ids *to, const uint32_t *id, size_t n)
{
	to->n = 0;
	for (size_t i = 0; i < n && to->n < CLU_MAX_NODES; i++)
		(void)dlm_ids_add(to, id[i]);
}

static void take_snapshot(struct dlm *d, const Hawser__DlmSnapshot *s)
{
	d->epoch = s->epoch;
	for (size_t i = 0; i < s->n_nodes; i++) {
		struct dlm_node *n = dlm_node_get(d, s->nodes[i]->nodeid);

		if (!n)
			continue;
		n->present = s->nodes[i]->present;
		n->lost = s->nodes[i]->lost;
		n->how = (enum clu_left)s->nodes[i]->how;
		n->incarnation = s->nodes[i]->incarnation;
		n->fence_seq = s->nodes[i]->fence_seq;
	}
	for (size_t i = 0; i < s->n_spaces; i++) {
		struct dlm_space *sp = dlm_space_get(d, s->spaces[i]->name);

		if (!sp)
			continue;
		sp->epoch = s->spaces[i]->epoch;
		sp->phase = s->spaces[i]->phase < DLM_NPHASES ? (enum dlm_phase)s->spaces[i]->phase : DLM_STOPPED;
		take_ids(&sp->members, s->spaces[i]->members, s->spaces[i]->n_members);
		take_ids(&sp->gone, s->spaces[i]->gone, s->spaces[i]->n_gone);
		take_ids(&sp->said, s->spaces[i]->said, s->spaces[i]->n_said);
	}
}

/* No program relies on a lock that it has given up, even if the unlock still waits for quorum. */
static bool is_held(const struct dlm_lock *lk)
{
	return lk && lk->gr != DLM_IV && lk->pend != DLM_P_UNLOCK;
}

static bool holds_locks(const struct dlm *d)
{
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		for (unsigned i = 0; i < sp->n_slots; i++)
			for (uint32_t k = 0; k < sp->slots[i].size; k++)
				if (is_held(sp->slots[i].lock[k]))
					return true;
	return false;
}

static bool has_handles(const struct dlm *d)
{
	for (const struct dlm_client *c = d->clients; c; c = c->next)
		if (c->sp)
			return true;
	return false;
}

static bool has_orphans(const struct dlm *d)
{
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		if (dlm_count_locks(sp).orphans)
			return true;
	return false;
}

/* The search is slow. It is needed only in a lock space that waits: one that runs completes its unlocks. */
static bool may_hold_locks(const struct dlm *d)
{
	bool any = false;

	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next) {
		if (sp->n_locks && dlm_space_runs(d, sp))
			return true;
		any = any || sp->n_locks;
	}
	return any && (holds_locks(d) || has_orphans(d));
}

/* A new lock needs a handle from an earlier step. */
void dlm_spaces_tell_idle(struct dlm *d)
{
	const bool idle = d->used && !has_handles(d) && (d->idle || !may_hold_locks(d));

	if (d->used && idle != d->idle)
		clu_out_device(d->out, DLM_ASK_IDLE, idle, NULL, 0);
	d->idle = idle;
}

void dlm_on_state(struct dlm *d, const struct clu_message *m)
{
	Hawser__DlmSnapshot *s = m->len ? hawser__dlm_snapshot__unpack(NULL, m->len, m->data) : NULL;
	if (m->len && !s) {
		d->error = -EBADMSG;
		return;
	}
	/* Until the machine is off nobody may take it for clean. */
	d->clean_due = !holds_locks(d);
	if (!d->clean_due) {
		/* The others have gone on without this node: somebody else may have these locks by now. */
		clu_out_fatal(d->out, CLU_FATAL_RESET,
			"programs of this node hold locks that the cluster may have given to others "
			"while this node was away from it: the machine is reset");
	}
	dlm_admin_reset(d);
	dlm_purges_reset(d);
	for (struct dlm_space *sp = d->spaces; sp; sp = sp->next) {
		if (sp->leave_sent)
			left_here(d, sp);
		sp->members.n = sp->gone.n = sp->said.n = sp->ends.n = 0;
		sp->epoch = 0;
		sp->phase = DLM_STOPPED;
		sp->local = sp->join_sent = sp->leave_sent = sp->word_sent = false;
		tell_members(d, sp);
		dlm_peer_drop(sp);
		dlm_recover_forget(d, sp);
	}
	for (unsigned i = 0; i < d->n_nodes; i++)
		clu_buf_free(&d->nodes[i].out);
	memset(d->nodes, 0, sizeof(d->nodes));
	d->n_nodes = 0;
	d->epoch = 0;
	if (s) {
		take_snapshot(d, s);
		hawser__dlm_snapshot__free_unpacked(s, NULL);
	}
}
