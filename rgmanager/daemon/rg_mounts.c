/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include <qb/qbloop.h>

#include "clu_log.h"
#include "clu_shell.h"
#include "rg_device.h"

static qb_loop_t *main_loop;
static int table = -1;

/* The poll itself acknowledges the change. */
static int on_change(int32_t fd, int32_t revents, void *shell)
{
	clu_shell_device_said(shell, &(struct clu_device){ .what = RG_DEVICE_CHANGED });
	return 0;
}

void rg_mounts_open(struct clu_shell *s, void *loop)
{
	int r;

	main_loop = loop;
	table = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
	r = table < 0 ? -errno : qb_loop_poll_add(loop, QB_LOOP_LOW, table, POLLPRI, s, on_change);
	if (r < 0)
		clu_log(CLU_WARNING, "mounts cannot be watched (%s): a new one is noticed at the next preflight check",
			strerror(-r));
}

void rg_mounts_close(void)
{
	if (table < 0)
		return;
	(void)qb_loop_poll_del(main_loop, table);
	close(table);
	table = -1;
}
