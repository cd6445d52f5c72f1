/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Group commit: durable writes of one connection share a flush of the disk's cache. A flush covers only the writes that had
 * completed before it began. Pure.
 *
 * A lone write takes this way too. With RWF_DSYNC a failed flush, which may have lost other writes, looks like a failed write.
 */
#ifndef SERV_COMMIT_H
#define SERV_COMMIT_H

#include "serv_aio.h"

struct serv_commit {
	unsigned n_writing, n_written;
	struct serv_op *written; /* these wait for the next flush */
	struct serv_op *covered; /* these wait for `flush`; NULL: no flush is under way */
	struct serv_op flush;
};

/* Before a durable write is started. It becomes an ordinary write, and ends with a flush. */
void serv_commit_join(struct serv_commit *c, struct serv_op *write);

/*
 * Takes the list of operations that the disk has completed, and returns the list of those that have ended. A write that a flush
 * has covered comes back as SERV_SYNC, with the result of that flush.
 */
struct serv_op *serv_commit_completed(struct serv_commit *c, struct serv_op *completed);

/* After serv_commit_completed(): the flush that the caller must start now, or NULL. */
struct serv_op *serv_commit_next_flush(struct serv_commit *c);

#endif
