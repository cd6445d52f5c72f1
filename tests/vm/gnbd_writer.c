/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_writer DEVICE AREA FILE: writes numbered blocks to its area of an import, flushes now and then, and reads them back.
 * FILE keeps what it knows for the next writer; FILE.count shows its progress.
 *
 * Exit 1: the device fails. Exit 2: S8 is broken.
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
#define FLUSH_EVERY 12
#define MOST_ERRORS 10 /* in a row */

struct known {
	uint64_t last; /* number of the last write */
	uint64_t issued[BLOCKS], acknowledged[BLOCKS], durable[BLOCKS];
};

static uint64_t words[WORDS] __attribute__((aligned(4096)));
static struct known *k;
static off_t area;
static int fd;

static bool put(unsigned block)
{
	k->issued[block] = ++k->last;
	for (unsigned i = 0; i < WORDS; i++)
		words[i] = k->last;
	if (pwrite(fd, words, sizeof(words), area + (off_t)(block * sizeof(words))) != (ssize_t)sizeof(words))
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
static bool check(unsigned block)
{
	if (pread(fd, words, sizeof(words), area + (off_t)(block * sizeof(words))) != (ssize_t)sizeof(words))
		return false;
	for (unsigned i = 0; i < WORDS; i++) {
		if (words[i] >= k->acknowledged[block] && words[i] <= k->issued[block])
			continue;
		printf("S8: block %u holds write %" PRIu64 "; %" PRIu64 " was acknowledged, %" PRIu64 " issued\n", block,
			words[i], k->acknowledged[block], k->issued[block]);
		exit(2);
	}
	return true;
}

int main(int argc, char **argv)
{
	char path[256];
	int file, count;

	if (argc != 4)
		return 3;
	snprintf(path, sizeof(path), "%s.count", argv[3]);
	fd = open(argv[1], O_RDWR | O_DIRECT);
	area = atoi(argv[2]) * (off_t)(BLOCKS * sizeof(words));
	file = open(argv[3], O_RDWR | O_CREAT, 0600);
	count = open(path, O_WRONLY | O_CREAT, 0600);
	if (fd < 0 || file < 0 || count < 0 || ftruncate(file, sizeof(*k)) < 0)
		return 3;
	k = mmap(NULL, sizeof(*k), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
	if (k == MAP_FAILED)
		return 3;
	/* The last writer's device has failed: a new import owes only what was flushed. */
	memcpy(k->acknowledged, k->durable, sizeof(k->acknowledged));
	srand((unsigned)k->last);
	/* A round reads one block, so BLOCKS rounds have read them all. */
	for (unsigned round = 0, errors = 0; errors < MOST_ERRORS; round++) {
		bool ok = check(round % BLOCKS);

		ok &= put((unsigned)rand() % BLOCKS);
		ok &= rand() % FLUSH_EVERY || flush();
		errors = ok ? 0 : errors + 1;
		if (ok && pwrite(count, path, (size_t)snprintf(path, sizeof(path), "%" PRIu64 "\n", k->last), 0) < 0)
			return 3;
		usleep(50000);
	}
	return 1;
}
