/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which clients of an export have unflushed writes, and who must still be told of a loss (S8).
 *
 * An import finds out by itself: it compares cache epochs, or writes through. Any other NBD client may reconnect without a word,
 * so its next flush must fail. The table has no pointers, since it lies in the status file. All zeroes is an empty table.
 * A client is a TLS user at an address. Programs that share both share one error, and a broken link can lose it.
 * A client without unflushed writes is not told when a server dies: it reads what the disk has.
 */
#ifndef GNBD_WRITERS_H
#define GNBD_WRITERS_H

#include <stdbool.h>
#include <stdint.h>

#define GNBD_MAX_WRITERS 128u
#define GNBD_WRITER_IMPORT 0u /* the client id of every import */

struct gnbd_writer {
	uint64_t client;
	uint64_t flush; /* the number of the first flush that covers its writes */
	bool lost; /* its next flush fails */
	bool untold; /* ... and none of its requests has failed yet */
};

struct gnbd_writers {
	uint64_t begun; /* the number of the last flush, or loss */
	uint64_t ended; /* up to this number, writes are durable or count as lost */
	uint64_t needed; /* the first flush that covers the writes of all clients */
	bool unseen; /* a writer is lost, and no client was told: it may come back from another address */
	bool unreported; /* no flush was answered since the last loss */
	bool closing;
	struct gnbd_writer writers[GNBD_MAX_WRITERS + 1]; /* those that find no room share the last one */
};

/* A new export takes the table over. */
void gnbd_writers_open(struct gnbd_writers *t);
/* Before a write is acknowledged that is not durable yet. lost: a loss since the write began may have taken it. */
void gnbd_writers_wrote(struct gnbd_writers *t, uint64_t client, bool lost);
/* One flush at a time. A flush that fails ends with gnbd_writers_loss(). */
void gnbd_writers_flush_begins(struct gnbd_writers *t);
void gnbd_writers_flushed(struct gnbd_writers *t);
/* Any unflushed write may be lost. */
void gnbd_writers_loss(struct gnbd_writers *t);
bool gnbd_writers_unflushed(const struct gnbd_writers *t);
bool gnbd_writers_any_lost(const struct gnbd_writers *t);
void gnbd_writers_move_lost(struct gnbd_writers *to, struct gnbd_writers *from);
/* True: every request of a new connection of this client must fail, or it would read old data without a warning. */
bool gnbd_writers_untold(struct gnbd_writers *t, uint64_t client);
/* A request of the client has failed because of a loss. */
void gnbd_writers_told(struct gnbd_writers *t, uint64_t client);
/* For each flush that is answered. True: it must fail. */
bool gnbd_writers_flush_fails(struct gnbd_writers *t, uint64_t client);
/* A removal begins, or is given up. Meanwhile a loss is for the administrator, whoever else is told. */
void gnbd_writers_closing(struct gnbd_writers *t, bool closing);
bool gnbd_writers_close_fails(const struct gnbd_writers *t);

#endif
