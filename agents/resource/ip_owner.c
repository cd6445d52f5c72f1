/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ip_owner.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "resource_run.h"

static const char *record_of(const struct hwip_addr *a, char ret[PATH_MAX])
{
	struct hwip_addr bare = *a;
	char text[HWIP_TEXT_MAX];

	bare.prefix = HWIP_NO_PREFIX;
	hwip_format(&bare, text);
	snprintf(ret, PATH_MAX, "%s/%s.address", resource_run_folder(), text);
	return ret;
}

int ip_belongs_to_node(struct hwip *h, const struct hwip_addr *a, char *why, size_t size)
{
	char path[PATH_MAX];
	int rank;

	if (access(record_of(a, path), F_OK) == 0)
		return 0;
	rank = hwip_rank_of(h, a, 0, why, size);
	return rank < 0 ? rank : rank >= HWIP_ALIAS;
}

int ip_record_floating(const struct hwip_addr *a)
{
	char path[PATH_MAX];
	int fd;

	if (mkdir(resource_run_folder(), 0755) < 0 && errno != EEXIST)
		return -errno;
	fd = open(record_of(a, path), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	return fd < 0 || close(fd) < 0 ? -errno : 0;
}

int ip_forget_floating(const struct hwip_addr *a)
{
	char path[PATH_MAX];

	return unlink(record_of(a, path)) < 0 && errno != ENOENT ? -errno : 0;
}
