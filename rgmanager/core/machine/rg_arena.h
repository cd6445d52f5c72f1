/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An allocator for protobuf-c whose memory is freed all at once. A snapshot has some ten small pieces for each service:
 * a malloc() and a free() for each would take a fifth of the time in which it is loaded.
 */
#ifndef RG_ARENA_H
#define RG_ARENA_H

#include <protobuf-c/protobuf-c.h>

struct rg_arena {
	ProtobufCAllocator allocator;
	struct rg_arena_block *newest;
};

void rg_arena_init(struct rg_arena *a);
/* Ends every message that was unpacked with a->allocator. */
void rg_arena_free(struct rg_arena *a);

#endif
