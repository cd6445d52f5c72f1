/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_arena.h"

#include <stdalign.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#define BLOCK_BYTES 32768u
#define ALIGN alignof(max_align_t)

struct clu_arena_block {
	struct clu_arena_block *older;
	size_t used, size;
	alignas(ALIGN) unsigned char bytes[];
};

static void *allocate(void *arena, size_t size)
{
	struct clu_arena *a = arena;
	struct clu_arena_block *b = a->newest;

	if (size > SIZE_MAX / 2)
		return NULL;
	size = (size + ALIGN - 1) / ALIGN * ALIGN;
	if (!b || size > b->size - b->used) {
		size_t room = size > BLOCK_BYTES ? size : BLOCK_BYTES;

		b = malloc(sizeof(*b) + room);
		if (!b)
			return NULL;
		*b = (struct clu_arena_block){ .older = a->newest, .size = room };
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

void clu_arena_init(struct clu_arena *a)
{
	*a = (struct clu_arena){ .allocator = { allocate, keep, a } };
}

void clu_arena_free(struct clu_arena *a)
{
	while (a->newest) {
		struct clu_arena_block *b = a->newest;

		a->newest = b->older;
		free(b);
	}
}
