/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_ipc_server.h"
#include "clu_running.h"

static void remove_tree(int dir, const char *name)
{
	int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct dirent *e;
	DIR *d;

	if (fd < 0) {
		(void)unlinkat(dir, name, 0);
		return;
	}
	d = fdopendir(fd);
	if (!d) {
		close(fd);
		return;
	}
	while ((e = readdir(d)) != NULL)
		(void)unlinkat(fd, e->d_name, 0);	/* libqb makes no folders in it; "." and ".." are refused */
	closedir(d);
	(void)unlinkat(dir, name, AT_REMOVEDIR);
}

void clu_ipc_sweep(const char *daemon, int32_t pid)
{
	char buffers[32], box[128];
	struct dirent *e;
	DIR *d;

	if (pid <= 1 || !clu_running_ended(pid))
		return;
	d = opendir("/dev/shm");
	if (!d)
		return;
	snprintf(buffers, sizeof(buffers), "qb-%d-", (int)pid);
	snprintf(box, sizeof(box), "qb-%s-%d-blackbox-", daemon, (int)pid);
	while ((e = readdir(d)) != NULL)
		if (!strncmp(e->d_name, buffers, strlen(buffers)) || !strncmp(e->d_name, box, strlen(box)))
			remove_tree(dirfd(d), e->d_name);
	closedir(d);
}
