/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The process gnbd_flush of a cached export, which sees the errors that a killed server would miss (S8).
 *
 * The kernel reliably reports a write-back error only to a file that was open when it happened. And a killed thread completes its
 * fdatasync() and consumes the error, but never returns to record it. So gnbd_flush keeps the disk open and runs every flush.
 * When the server has gone, it flushes once more, and leaves the result in the status file.
 *
 * A request on its socket is one byte. The reply is an int: 0 or negative errno.
 */
#ifndef SERV_FLUSH_H
#define SERV_FLUSH_H

#include "serv_status.h"

/* The descriptors that gnbd_flush is started with. */
#define SERV_FLUSH_SOCKET 3
#define SERV_FLUSH_DISK 4 /* also in agents/resource/gnbd_export.in */
#define SERV_FLUSH_STATUS 5

/* One call at a time. The server must ignore SIGCHLD, since nobody reaps the process. */
struct serv_flusher {
	const char *name; /* of the export */
	int disk, status_fd; /* borrowed */
	int socket; /* -1: no process runs */
};

/* 0 or negative errno. */
int serv_flusher_start(struct serv_flusher *f);
/* As serv_status_flush(). A process that has ended is replaced. Without one, the calling thread flushes. */
int serv_flusher_flush(struct serv_flusher *f, struct serv_status *status);
/* After the final flush. Waits until the process has closed the disk. */
void serv_flusher_stop(struct serv_flusher *f);

#endif
