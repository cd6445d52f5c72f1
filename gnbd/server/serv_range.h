/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where a disk's bytes lie, below its partition table and its loop device. */
#ifndef SERV_RANGE_H
#define SERV_RANGE_H

#include "serv_disk.h"

struct serv_range {
	dev_t dev;
	ino_t ino; /* 0: the device itself, not a file on it */
	uint64_t start, size;
};

/* May wait for the file of a loop device. */
struct serv_range serv_range_of(const struct serv_disk *d);
bool serv_range_overlap(const struct serv_range *a, const struct serv_range *b);

#endif
