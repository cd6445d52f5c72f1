/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file behind a loop device. If it is truncated, the device keeps its size and reads zeroes there (S8). */
#ifndef SERV_LOOP_H
#define SERV_LOOP_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct serv_loop {
	uint64_t end; /* of the disk in the file. 0: the disk is no loop device, or its file cannot be reached */
	int fd; /* O_PATH */
};

/*
 * Opens the regular file behind a loop device; -1: it has none, or its path leads elsewhere now.
 * device_fd may be -1. The path is then taken on trust.
 */
int serv_loop_open_file(dev_t dev, int device_fd, int flags);

/* For any file or device. size: of its export. */
void serv_loop_open(struct serv_loop *l, int disk_fd, uint64_t size);
bool serv_loop_truncated(const struct serv_loop *l);
void serv_loop_close(struct serv_loop *l);

#endif
