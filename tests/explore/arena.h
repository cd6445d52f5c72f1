/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Memory that is saved and restored by one copy. The program is linked with --wrap for malloc and its relatives, so the
 * code under test needs no change: whatever it allocates while an arena is selected lies in that arena.
 */
#ifndef ARENA_H
#define ARENA_H

#include <stddef.h>

#define ARENAS 4

void arena_select(int arena); /* 0 to ARENAS - 1; -1: the C library's heap */
/* The arena's whole state. Copying these bytes back restores it. */
void *arena_bytes(int arena, size_t *ret_len);

#endif
