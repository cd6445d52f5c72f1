/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_drain.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "clu_path.h"

#define RETRY_MS 5u

int serv_drain_open(bool cluster, struct clu_buf *why)
{
	char path[PATH_MAX];
	int fd, error;

	snprintf(path, sizeof(path), "%s/gnbd_serv.writes", clu_path(CLU_PATH_RUN));
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd >= 0 && ftruncate(fd, 1) == 0 &&
		(!cluster || fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_RDLCK }) == 0))
		return fd;
	error = errno;
	if (fd >= 0)
		close(fd);
	clu_buf_printf(why, "%s cannot be opened and locked (%s); make room in its folder", path, strerror(error));
	return -error;
}

bool serv_drain_try(int fd, unsigned wait_ms)
{
	for (unsigned waited = 0; flock(fd, LOCK_EX | LOCK_NB) < 0; waited += RETRY_MS) {
		if (waited >= wait_ms)
			return false;
		(void)poll(NULL, 0, RETRY_MS);
	}
	return ftruncate(fd, 0) == 0;
}
