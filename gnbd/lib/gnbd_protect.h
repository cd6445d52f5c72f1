/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Protects a process that is a part of a disk against a lack of memory. The kernel frees memory by writing dirty pages back, so
 * such a process must never wait for that. What could not be done is appended to `failed`.
 */
#ifndef GNBD_PROTECT_H
#define GNBD_PROTECT_H

#include <stdbool.h>

#include "clu_buf.h"

/* Against the OOM killer, and against allocations that wait for I/O. Later threads and children inherit it. */
void gnbd_protect(struct clu_buf *failed);
/* Against paging. Children do not inherit it. on_fault: later mappings take memory only as they are used. */
void gnbd_lock_memory(bool on_fault, struct clu_buf *failed);
/* Gives the pages of an anonymous mapping back, also if they are locked on fault. */
void gnbd_release_pages(void *at, size_t bytes);
/* Writes to a file of /proc or /sys. 0 or negative errno. */
int gnbd_put(const char *path, const char *text);

#endif
