/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_arena.h"

#include <stdalign.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#define BLOCK_BYTES 32768u
#define ALIGN alignof(max_align_t)

struct rg_arena_block {
	struct rg_arena_block *older;
	size_t used, size;
	alignas(ALIGN) unsigned char bytes[];
};

static void *allocate(void *arena, size_t size)
{
	struct rg_arena *a = arena;
	struct rg_arena_block *b = a->newest;

	if (size > SIZE_MAX / 2)
		return NULL;
	size = (size + ALIGN - 1) / ALIGN * ALIGN;
	if (!b || size > b->size - b->used) {
		size_t room = size > BLOCK_BYTES ? size : BLOCK_BYTES;

		b = malloc(sizeof(*b) + room);
		if (!b)
			return NULL;
		*b = (struct rg_arena_block){ .older = a->newest, .size = room };
		a->newest = b;
	}
	b->used += size;
	return b->bytes + b->used - size;
}

static void keep(void *arena, void *piece)
{
	(void)arena;
	(void)piece;
}

void rg_arena_init(struct rg_arena *a)
{
	*a = (struct rg_arena){ .allocator = { allocate, keep, a } };
}

void rg_arena_free(struct rg_arena *a)
{
	while (a->newest) {
		struct rg_arena_block *b = a->newest;

		a->newest = b->older;
		free(b);
	}
}
