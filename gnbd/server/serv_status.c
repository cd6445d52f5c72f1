/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_status.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

struct serv_status *serv_status_map(int fd)
{
	void *map = mmap(NULL, sizeof(struct serv_status), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	return map == MAP_FAILED ? NULL : map;
}

int serv_status_flush(struct serv_status *s, int disk)
{
	const bool earlier_failure = atomic_exchange(&s->in_doubt, true);

	if (fdatasync(disk) < 0)
		return -errno;
	atomic_store(&s->in_doubt, earlier_failure);
	return 0;
}
