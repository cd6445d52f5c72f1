/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A flush whose result outlives a server that is killed (S8).
 *
 * A killed thread completes its fdatasync() and consumes the error, but never returns to record it. So a child process makes the
 * call. It shares the server's descriptors, so it holds the lock of serv_drain.h, and after a kill that of the pid file.
 */
#ifndef SERV_FLUSH_H
#define SERV_FLUSH_H

#include <stdatomic.h>

/*
 * 0 or negative errno. *in_doubt is set before the flush, and cleared when it has succeeded.
 * The calling thread must have all signals blocked. It gets the child's name.
 */
int serv_flush(int fd, atomic_bool *in_doubt);

#endif
