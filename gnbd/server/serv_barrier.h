/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * No write starts at a disk while an ended connection may still write to it (S8).
 *
 * A client ends its connection before it fails a write, and only then can a newer write be sent. So each writer asks the kernel
 * whether a connection to its disk has ended, and waits until that one has left. It cannot rely on that connection's thread,
 * which may be blocked at the disk. An ended connection starts no further write.
 *
 * An import's reset may be lost. So its connection also ends when the import has been silent, or this process has stood still,
 * for SERV_CONTACT_MS. The import connects again, and repeats the requests that it has not failed.
 */
#ifndef SERV_BARRIER_H
#define SERV_BARRIER_H

#include <stdatomic.h>

#include "serv_range.h"

#define SERV_CONTACT_MS 2000u
/* A client that is no import may half-close after NBD_DISC, and still expect replies. It may hold up other writers this long. */
#define SERV_HALF_CLOSED_MS 5000u

/* One connection to a writable export. */
struct serv_member {
	/* Set before the join. */
	struct serv_barrier *barrier;
	int fd;
	bool import;
	atomic_bool *cut; /* the barrier sets it, and shuts the socket down */

	bool stalled; /* it was cut off after a stall; valid after the leave */
	bool writes;
	uint64_t rank, ended_ms; /* ended connections write in the order of their ends; 0: no end was seen */
	struct serv_member *next;
};

/* All exports of one disk or file share a barrier, since they may overlap. NULL: out of memory, descriptors or threads. */
struct serv_barrier *serv_barrier_get(const struct serv_range *range);
void serv_barrier_put(struct serv_barrier *b); /* NULL is accepted */

void serv_barrier_join(struct serv_member *m);
/* Waits until the writes that were received so far may start. False: the connection has ended, and must drop them. */
bool serv_barrier_pass(struct serv_member *m);
/* When no request of the connection can reach the disk any more. */
void serv_barrier_leave(struct serv_member *m);

#endif
