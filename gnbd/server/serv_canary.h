/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Notices that a file was truncated, even if it has grown again since, as after cp(1) or "qemu-img create" (S8).
 *
 * The canary is a random word in a private mapping of the file's last page. A truncation discards that private copy.
 * A write, a hole or memory pressure does not.
 */
#ifndef SERV_CANARY_H
#define SERV_CANARY_H

#include "serv_disk.h"

struct serv_canary {
	uint32_t *page; /* NULL: the disk is not watched */
	uint32_t value;
};

/* Reads a page, so it may wait for the disk. Only a local file is watched. 0 or negative errno. */
int serv_canary_set(struct serv_canary *c, const struct serv_disk *d);
bool serv_canary_lost(const struct serv_canary *c);
void serv_canary_free(struct serv_canary *c);

#endif
