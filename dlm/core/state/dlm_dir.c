/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The directory: for each name, the node that its hash gives knows who is master. */
#include <stdlib.h>
#include <string.h>

#include "dlm_state.h"

/*
 * The member with the highest value for this name: when a node comes or goes, only the names that it has, or gets, move.
 */
uint32_t dlm_dir_node(const struct dlm_space *sp, uint32_t hash)
{
	uint32_t best = 0, node = 0;

	for (unsigned i = 0; i < sp->members.n; i++) {
		uint32_t v = (hash ^ (sp->members.id[i] * 0x9e3779b1u)) * 0x85ebca6bu;

		v = (v ^ (v >> 15)) * 0xc2b2ae35u;
		v ^= v >> 16;
		if (!node || v > best) {
			best = v;
			node = sp->members.id[i];
		}
	}
	return node;
}

static struct dlm_dirent **find(struct dlm_space *sp, uint32_t hash, const char *name, unsigned len)
{
	struct dlm_dirent **at = &sp->dir[hash & (sp->dir_size - 1)];

	while (*at && ((*at)->hash != hash || (*at)->len != len || memcmp((*at)->name, name, len) != 0))
		at = &(*at)->next;
	return at;
}

static void grow(struct dlm *d, struct dlm_space *sp)
{
	uint32_t size = sp->dir_size ? sp->dir_size * 2 : 64;
	struct dlm_dirent **table = dlm_alloc(d, size * sizeof(struct dlm_dirent *));

	if (!table)
		return;
	for (uint32_t i = 0; i < sp->dir_size; i++)
		while (sp->dir[i]) {
			struct dlm_dirent *e = sp->dir[i];

			sp->dir[i] = e->next;
			e->next = table[e->hash & (size - 1)];
			table[e->hash & (size - 1)] = e;
		}
	free(sp->dir);
	sp->dir = table;
	sp->dir_size = size;
}

uint32_t dlm_dir_lookup(struct dlm *d, struct dlm_space *sp, uint32_t hash, const char *name, unsigned len, uint32_t asker)
{
	struct dlm_res *r = dlm_res_find(sp, hash, name, len);
	struct dlm_dirent **at, *e;

	if (r && r->master == d->self)
		return d->self;
	if (sp->n_dir >= sp->dir_size)
		grow(d, sp);
	if (!sp->dir_size)
		return 0;
	at = find(sp, hash, name, len);
	if (*at)
		return (*at)->master;
	if (asker == d->self)
		return asker; /* its resource itself says so */
	e = dlm_alloc(d, sizeof(*e) + len);
	if (!e)
		return 0;
	e->hash = hash;
	e->master = asker;
	e->len = (uint8_t)len;
	memcpy(e->name, name, len);
	*at = e;
	sp->n_dir++;
	return asker;
}

void dlm_dir_remove(struct dlm_space *sp, uint32_t hash, const char *name, unsigned len, uint32_t master)
{
	struct dlm_dirent **at, *e;

	if (!sp->dir_size)
		return;
	at = find(sp, hash, name, len);
	e = *at;
	if (!e || e->master != master)
		return;
	*at = e->next;
	free(e);
	sp->n_dir--;
}

void dlm_dir_clear(struct dlm_space *sp)
{
	for (uint32_t i = 0; i < sp->dir_size; i++)
		while (sp->dir[i]) {
			struct dlm_dirent *e = sp->dir[i];

			sp->dir[i] = e->next;
			free(e);
		}
	sp->n_dir = 0;
}
