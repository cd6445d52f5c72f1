/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file behind a loop device. If it is truncated, the device keeps its size and reads zeroes there (S8). */
#ifndef SERV_LOOP_H
#define SERV_LOOP_H

#include <stdbool.h>
#include <stdint.h>

struct serv_disk;

struct serv_loop {
	uint64_t end; /* of the disk in the file. 0: the disk is no loop device, or its file cannot be reached */
	int fd; /* O_PATH */
};

void serv_loop_open(struct serv_loop *l, const struct serv_disk *d);
bool serv_loop_truncated(const struct serv_loop *l);
void serv_loop_close(struct serv_loop *l);

#endif
