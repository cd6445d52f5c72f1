/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The lock ids of this node's handles, and how many ids and locks a user other than root may occupy. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "dlm_state.h"

#define IDS_PER_USER (4u * DLM_IDS_PER_CLIENT) /* a slot's table does not shrink while it is in use */

static struct dlm_account *account_of(struct dlm *d, uint32_t uid)
{
	struct dlm_account *a = d->accounts;

	while (a && a->uid != uid)
		a = a->next;
	if (a)
		return a;
	a = dlm_alloc(d, sizeof(*a));
	if (!a)
		return NULL;
	a->uid = uid;
	a->next = d->accounts;
	d->accounts = a;
	return a;
}

void dlm_accounts_free(struct dlm *d)
{
	while (d->accounts) {
		struct dlm_account *a = d->accounts;

		d->accounts = a->next;
		free(a);
	}
}

/* ---- handles ---- */

static bool is_free(const struct dlm_slot *s)
{
	return !s->client && !s->used;
}

/* As with connections: one user gets a quarter of the slots, and the last quarter is kept for root. */
static bool may_take_another(const struct dlm_space *sp, const struct dlm_account *a)
{
	unsigned own = 0, unprivileged = 0;

	for (unsigned i = 0; a && i < sp->n_slots; i++)
		if (!is_free(&sp->slots[i])) {
			own += sp->slots[i].account == a;
			unprivileged += sp->slots[i].account != NULL;
		}
	return own < DLM_MAX_SLOTS / 4 && unprivileged < DLM_MAX_SLOTS / 4 * 3;
}

/* DLM_MAX_SLOTS: none. */
static unsigned free_slot(struct dlm *d, struct dlm_space *sp)
{
	struct dlm_slot *more;
	unsigned i = 0;

	while (i < sp->n_slots && !is_free(&sp->slots[i]))
		i++;
	if (i < sp->n_slots || i == DLM_MAX_SLOTS)
		return i;
	more = realloc(sp->slots, (i + 1) * sizeof(*more));
	if (!more) {
		d->error = -ENOMEM;
		return DLM_MAX_SLOTS;
	}
	sp->slots = more;
	sp->slots[sp->n_slots++] = (struct dlm_slot){ 0 };
	return i;
}

static uint32_t highest_id(const struct dlm_slot *s)
{
	uint32_t at = s->size ? s->size - 1 : 0;

	while (at && !s->lock[at])
		at--;
	return at;
}

/* A slot of this user's ended handles, with at least half of its ids above their locks. DLM_MAX_SLOTS: none. */
static unsigned abandoned_slot(const struct dlm_space *sp, const struct dlm_account *a)
{
	for (unsigned i = 0; i < sp->n_slots; i++) {
		const struct dlm_slot *s = &sp->slots[i];

		if (!s->client && s->used && s->account == a && s->size <= DLM_IDS_PER_CLIENT / 2)
			return i;
	}
	return DLM_MAX_SLOTS;
}

int dlm_slot_take(struct dlm *d, struct dlm_space *sp, struct dlm_client *c, uint32_t *ret_base)
{
	struct dlm_account *a = c->uid ? account_of(d, c->uid) : NULL;
	unsigned i;

	if (c->uid && !a)
		return ENOMEM;
	i = may_take_another(sp, a) ? free_slot(d, sp) : DLM_MAX_SLOTS;
	if (i == DLM_MAX_SLOTS)
		i = abandoned_slot(sp, a);
	if (i == DLM_MAX_SLOTS)
		return EMFILE;
	if (is_free(&sp->slots[i]))
		dlm_slot_clear(&sp->slots[i]);
	sp->slots[i].client = c;
	sp->slots[i].account = a;
	c->slot = i;
	*ret_base = i * DLM_IDS_PER_CLIENT + highest_id(&sp->slots[i]);
	return 0;
}

void dlm_slot_clear(struct dlm_slot *s)
{
	if (s->account) {
		s->account->locks -= s->used;
		s->account->ids -= s->size;
	}
	free(s->lock);
	*s = (struct dlm_slot){ 0 };
}

/* ---- locks ---- */

static uint32_t size_for(const struct dlm_slot *s, uint32_t id)
{
	uint32_t size = s->size ? s->size : 16;

	while (size <= id % DLM_IDS_PER_CLIENT)
		size *= 2;
	return size;
}

bool dlm_slot_admits(struct dlm *d, const struct dlm_client *c, uint32_t id)
{
	const struct dlm_slot *s = &c->sp->slots[c->slot];
	struct dlm_account *a = s->account;

	/* Cancelled requests leave unused resources, and a lock space that stands still forgets none. */
	if (!a || (a->locks < DLM_LOCKS_PER_USER && a->ids - s->size + size_for(s, id) <= IDS_PER_USER &&
			  c->sp->n_tossed < 2 * DLM_MAX_UNUSED))
		return true;
	if (!a->warned)
		clu_out_note(d->out, CLU_WARNING, "dlm.quota", c->sp->name, "", "",
			"a user has reached the limit of locks, and gets ENOLCK: give up locks, close handles or purge orphans",
			"uid=%u pid=%u locks=%u", a->uid, c->pid, a->locks);
	a->warned = true;
	return false;
}

bool dlm_slot_add(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	struct dlm_slot *s = &sp->slots[lk->id / DLM_IDS_PER_CLIENT];
	uint32_t size = size_for(s, lk->id);

	if (size > s->size) {
		struct dlm_lock **table = dlm_alloc(d, size * sizeof(struct dlm_lock *));

		if (!table)
			return false;
		if (s->size)
			memcpy(table, s->lock, s->size * sizeof(struct dlm_lock *));
		free(s->lock);
		s->lock = table;
	}
	if (s->account) {
		s->account->locks++;
		s->account->ids += size - s->size;
	}
	s->size = size;
	s->lock[lk->id % DLM_IDS_PER_CLIENT] = lk;
	s->used++;
	sp->n_locks++;
	return true;
}

void dlm_slot_remove(struct dlm_space *sp, const struct dlm_lock *lk)
{
	struct dlm_slot *s = &sp->slots[lk->id / DLM_IDS_PER_CLIENT];

	s->lock[lk->id % DLM_IDS_PER_CLIENT] = NULL;
	s->used--;
	sp->n_locks--;
	if (s->account)
		s->account->locks--;
	if (is_free(s))
		dlm_slot_clear(s);
}
