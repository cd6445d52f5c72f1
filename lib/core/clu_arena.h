/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * An allocator for protobuf-c whose memory is freed all at once. rgmanager's snapshot has some ten small pieces for each service:
 * a malloc() and a free() for each would take a fifth of the time in which it is loaded.
 */
#ifndef CLU_ARENA_H
#define CLU_ARENA_H

#include <protobuf-c/protobuf-c.h>

struct clu_arena {
	ProtobufCAllocator allocator;
	struct clu_arena_block *newest;
};

void clu_arena_init(struct clu_arena *a);
/* Ends every message that was unpacked with a->allocator. */
void clu_arena_free(struct clu_arena *a);

#endif
