/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk that this machine uses itself is not exported: two file systems on one disk destroy each other. */
#ifndef SERV_CLAIM_H
#define SERV_CLAIM_H

#include "serv_disk.h"

/*
 * 0, or -EBUSY and in why who uses the disk. The descriptor of a cached device is replaced by an exclusive one: it keeps others
 * out, and only through it does the kernel zero or discard what is cached. An uncached device may be used here as well, by a
 * cluster file system or a shared volume group.
 */
int serv_claim(struct serv_disk *d, const char *path, bool cached, struct clu_buf *why);

#endif
