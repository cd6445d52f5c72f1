/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_writer DEVICE AREA FILE: writes numbered blocks to its area of an import, flushes now and then, and reads them back.
 * FILE keeps what it knows for the next writer; it also shows the progress.
 *
 * Exit 1: the device fails. Exit 2: S8 is broken.
 *
 * gnbd_writer FILE: waits until that writer has read all its blocks again (exit 0), or has left its status in FILE.rc (exit 1).
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define BLOCKS 16u /* of an area */
#define WORDS 512u /* of a block; each holds the number of the write */
#define BLOCK_BYTES (WORDS * 8)
#define FLUSH_EVERY 12
#ifndef ROUND_US
#define ROUND_US 200000 /* more requests would keep an emulated machine busy */
#endif
#define CHECK_EVERY 4
#define MOST_ERRORS 5 /* in a row */
#define WAIT_ROUNDS 2400

struct known {
	uint64_t last; /* number of the last write */
	volatile uint64_t checks; /* rounds in which all blocks were read, and nothing failed */
	uint64_t issued[BLOCKS], acknowledged[BLOCKS], durable[BLOCKS];
};

static uint64_t words[BLOCKS * WORDS] __attribute__((aligned(4096)));
static struct known *k;
static off_t area;
static int fd;

static bool put(unsigned block)
{
	k->issued[block] = ++k->last;
	for (unsigned i = 0; i < WORDS; i++)
		words[i] = k->last;
	if (pwrite(fd, words, BLOCK_BYTES, area + (off_t)block * BLOCK_BYTES) != BLOCK_BYTES)
		return false;
	k->acknowledged[block] = k->last;
	return true;
}

static bool flush(void)
{
	if (fdatasync(fd) < 0)
		return false;
	memcpy(k->durable, k->acknowledged, sizeof(k->durable));
	return true;
}

/* A write that has failed may have landed, also in part. */
static bool check(void)
{
	if (pread(fd, words, sizeof(words), area) != (ssize_t)sizeof(words))
		return false;
	for (unsigned i = 0; i < BLOCKS * WORDS; i++) {
		const unsigned block = i / WORDS;

		if (words[i] >= k->acknowledged[block] && words[i] <= k->issued[block])
			continue;
		printf("S8: block %u holds write %" PRIu64 "; %" PRIu64 " was acknowledged, %" PRIu64 " issued\n", block,
			words[i], k->acknowledged[block], k->issued[block]);
		exit(2);
	}
	return true;
}

/* The first check may have begun before this call. */
static int wait_for_check(const char *file)
{
	const uint64_t before = k->checks;
	char path[256];

	snprintf(path, sizeof(path), "%s.rc", file);
	for (unsigned i = 0; i < WAIT_ROUNDS; i++) {
		if (!access(path, F_OK))
			return 1;
		if (k->checks >= before + 2)
			return 0;
		usleep(ROUND_US);
	}
	return 3;
}

int main(int argc, char **argv)
{
	int file = argc == 2 || argc == 4 ? open(argv[argc - 1], O_RDWR | O_CREAT, 0600) : -1;

	if (file < 0 || ftruncate(file, sizeof(*k)) < 0)
		return 3;
	k = mmap(NULL, sizeof(*k), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
	if (k == MAP_FAILED)
		return 3;
	if (argc == 2)
		return wait_for_check(argv[1]);
	fd = open(argv[1], O_RDWR | O_DIRECT);
	area = atoi(argv[2]) * (off_t)sizeof(words);
	if (fd < 0)
		return 3;
	/* The last writer's device has failed: a new import owes only what was flushed. */
	memcpy(k->acknowledged, k->durable, sizeof(k->acknowledged));
	srand((unsigned)k->last);
	for (unsigned round = 0, errors = 0; errors < MOST_ERRORS; round++) {
		const bool checks = errors || round % CHECK_EVERY == 0;
		bool ok = !checks || check();

		ok &= put((unsigned)rand() % BLOCKS);
		ok &= rand() % FLUSH_EVERY || flush();
		errors = ok ? 0 : errors + 1;
		k->checks += ok && checks;
		usleep(ROUND_US);
	}
	return 1;
}
