/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The writes of a gnbd_serv that was killed outlive it: the kernel ends an io_uring only when its requests have ended. So each
 * server locks RUN/gnbd_serv.writes and registers that file with every ring. The lock is free when the last write has landed.
 * A cluster's server also holds a shared record lock on the file, by which fenced waits for those writes.
 * The file is not empty while a new server waits for the lock. The resource agent's stop waits by that and by the lock.
 */
#ifndef SERV_DRAIN_H
#define SERV_DRAIN_H

#include <stdbool.h>

#include "clu_buf.h"

/* The descriptor of the lock file, without the exclusive lock yet; or negative errno and the reason in why. */
int serv_drain_open(bool cluster, struct clu_buf *why);
/* True: the lock is ours, and no write of an earlier server can land any more. */
bool serv_drain_try(int fd, unsigned wait_ms);

#endif
