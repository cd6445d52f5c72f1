/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The receiver is a part of a disk: writing dirty pages back needs it, up to the moment when the file system is unmounted. */
#include "config.h"

#include <errno.h>
#include <malloc.h>
#include <string.h>

#include "recv.h"

#define STACK_BYTES (256u * 1024) /* all of a stack gets locked */

void recv_process_detach(struct clu_buf *failed)
{
	/* The hierarchies in which systemd may keep track of processes. It stops no process in their roots with a unit. */
	static const char *const roots[] = { "/sys/fs/cgroup/cgroup.procs", "/sys/fs/cgroup/unified/cgroup.procs",
		"/sys/fs/cgroup/systemd/cgroup.procs" };
	pthread_attr_t attr;

	for (unsigned i = 0; i < sizeof(roots) / sizeof(*roots); i++) {
		const int r = gnbd_put(roots[i], "0");

		if (r < 0 && r != -ENOENT)
			clu_buf_printf(failed, "; it stays in the control group of its caller (%s)", strerror(-r));
	}
	gnbd_protect(failed);
	(void)mallopt(M_ARENA_MAX, 1);
	(void)pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, STACK_BYTES);
	(void)pthread_setattr_default_np(&attr);
	(void)pthread_attr_destroy(&attr);
}
