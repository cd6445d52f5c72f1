/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The status file of a writable export: what a killed server and its gnbd_flush leave to the next server (S8).
 *
 * It lies in RUN and is mapped, so no update waits for a disk, or fails. Its flock(2) is held until both processes are done with
 * the disk. During an upgrade two releases share the file, so fields may only be appended.
 */
#ifndef SERV_STATUS_H
#define SERV_STATUS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "gnbd_writers.h"
#include "serv_range.h"

struct serv_status {
	_Atomic uint64_t epoch; /* 0: it has ended, or the record in STATE has it */
	atomic_bool in_doubt; /* a flush has begun, and has neither succeeded nor been counted as a loss */
	atomic_bool lost_pages; /* the page cache may hold data that did not reach the disk */
	atomic_bool dirty; /* the export was opened, and its final flush has not ended */
	atomic_bool gone; /* the disk has vanished or shrunk, which drops dirty pages without an error */
	_Atomic uint64_t size; /* of the export */
	struct gnbd_writers writers; /* under the lock of struct serv_cache */
	struct serv_range range; /* set before dirty */
	dev_t device; /* likewise; 0: the disk is a file */
};

/* NULL: it cannot be mapped. */
struct serv_status *serv_status_map(int fd);
/* fdatasync(2), which leaves in_doubt set unless it succeeds. 0 or negative errno. */
int serv_status_flush(struct serv_status *s, int disk);

#endif
