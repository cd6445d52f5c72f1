/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_memory.h"

#include <poll.h>
#include <sys/mman.h>

#define RETRY_MS 2

static atomic_size_t used;
static atomic_uint waiting;

static bool reserve(size_t bytes, bool granted)
{
	if (atomic_fetch_add(&used, bytes) + bytes <= SERV_MEMORY_BYTES || granted)
		return true;
	atomic_fetch_sub(&used, bytes);
	return false;
}

void *serv_memory_get(size_t bytes, bool first, const atomic_bool *cut)
{
	bool reserved = (first || !serv_memory_wanted()) && reserve(bytes, first && bytes <= SERV_MEMORY_GRANTED);
	void *memory;

	if (!reserved && first) {
		atomic_fetch_add(&waiting, 1);
		while (!atomic_load(cut) && !(reserved = reserve(bytes, false)))
			(void)poll(NULL, 0, RETRY_MS);
		atomic_fetch_sub(&waiting, 1);
	}
	if (!reserved)
		return NULL;
	memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (memory != MAP_FAILED)
		return memory;
	atomic_fetch_sub(&used, bytes);
	return NULL;
}

void serv_memory_put(void *memory, size_t bytes)
{
	if (!memory)
		return;
	(void)munmap(memory, bytes);
	atomic_fetch_sub(&used, bytes);
}

bool serv_memory_wanted(void)
{
	return atomic_load_explicit(&waiting, memory_order_relaxed) != 0;
}
