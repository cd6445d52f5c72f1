/* SPDX-License-Identifier: LGPL-2.1-or-later */
#ifndef GNBD_LINE_H
#define GNBD_LINE_H

#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

/* The first line of a file in /proc or /sys. False, with errno and an empty line: it cannot be opened. */
static inline bool gnbd_line(const char *path, char *ret, size_t size)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	const ssize_t n = fd < 0 ? 0 : read(fd, ret, size - 1);

	ret[n > 0 ? n : 0] = '\0';
	ret[strcspn(ret, "\n")] = '\0';
	return fd >= 0 && close(fd) == 0;
}

#endif
