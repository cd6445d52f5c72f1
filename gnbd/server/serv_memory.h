/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Memory for the data of requests, from one budget for the whole server. Any thread may call these. */
#ifndef SERV_MEMORY_H
#define SERV_MEMORY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#define SERV_MEMORY_BYTES (512u * 1024 * 1024)
/* A connection that holds nothing gets so much beyond the budget: large requests of others cannot stall it. */
#define SERV_MEMORY_GRANTED (512u * 1024)
/*
 * From this size on, memory lies in huge pages. The unused part of the last one, under 2 MiB, is outside of the budget. The
 * kernel frees a part that was put back when the whole page is, or when it needs memory.
 */
#define SERV_MEMORY_LARGE (128u * 1024)

/*
 * Whole pages. first: the caller holds nothing, and waits for the budget until *cut is set. NULL: the budget or the machine's
 * memory is used up.
 */
void *serv_memory_get(size_t bytes, bool first, const atomic_bool *cut);
void serv_memory_put(void *memory, size_t bytes);
/* A connection waits for the budget: nobody should keep memory for later. */
bool serv_memory_wanted(void);

#endif
