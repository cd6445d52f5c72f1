/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_memory.h"

#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <sys/mman.h>

#define RETRY_MS 2
#define HUGE_PAGE ((size_t)2 * 1024 * 1024)

static atomic_size_t used;
static atomic_uint waiting;

/* What nobody has got yet of the last huge page. A part that was put back is unmapped, and never given out again. */
static struct {
	pthread_mutex_t lock;
	uint8_t *at;
	size_t bytes;
} rest = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void *map(size_t bytes)
{
	void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	return memory == MAP_FAILED ? NULL : memory;
}

/* With the lock held. */
static void drop_rest(void)
{
	if (rest.bytes)
		(void)munmap(rest.at, rest.bytes);
	rest.bytes = 0;
}

/* With the lock held. A kernel without transparent huge pages gives single pages. */
static void renew_rest(size_t bytes)
{
	const size_t size = (bytes + HUGE_PAGE - 1) & ~(HUGE_PAGE - 1);
	uint8_t *memory = map(size + HUGE_PAGE);
	const size_t before = -(uintptr_t)memory & (HUGE_PAGE - 1);

	drop_rest();
	if (!memory)
		return;
	if (before)
		(void)munmap(memory, before);
	(void)munmap(memory + before + size, HUGE_PAGE - before);
	rest.at = memory + before;
	rest.bytes = size;
	(void)madvise(rest.at, size, MADV_HUGEPAGE);
}

/* Direct I/O from a huge page is one segment for the disk; from single pages, one for each page. */
static void *map_contiguous(size_t bytes)
{
	void *memory = NULL;

	(void)pthread_mutex_lock(&rest.lock);
	if (rest.bytes < bytes)
		renew_rest(bytes);
	if (rest.bytes) {
		memory = rest.at;
		rest.at += bytes;
		rest.bytes -= bytes;
	}
	(void)pthread_mutex_unlock(&rest.lock);
	return memory;
}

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
	memory = bytes >= SERV_MEMORY_LARGE ? map_contiguous(bytes) : map(bytes);
	if (!memory)
		atomic_fetch_sub(&used, bytes);
	return memory;
}

void serv_memory_put(void *memory, size_t bytes)
{
	if (!memory)
		return;
	(void)munmap(memory, bytes);
	if (atomic_fetch_sub(&used, bytes) == bytes) {
		(void)pthread_mutex_lock(&rest.lock);
		drop_rest();
		(void)pthread_mutex_unlock(&rest.lock);
	}
}

bool serv_memory_wanted(void)
{
	return atomic_load_explicit(&waiting, memory_order_relaxed) != 0;
}
