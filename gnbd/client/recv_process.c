/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The receiver is a part of a disk: writing dirty pages back needs it, up to the moment when the file system is unmounted. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "recv.h"

#define STACK_BYTES (256u * 1024) /* all of a stack gets locked */

static int put(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC), r = fd < 0 || write(fd, text, strlen(text)) < 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	return r;
}

void recv_process_detach(struct clu_buf *failed)
{
	/* The hierarchies in which systemd may keep track of processes. It stops no process in their roots with a unit. */
	static const char *const roots[] = { "/sys/fs/cgroup/cgroup.procs", "/sys/fs/cgroup/unified/cgroup.procs",
		"/sys/fs/cgroup/systemd/cgroup.procs" };
	pthread_attr_t attr;
	int r;

	for (unsigned i = 0; i < sizeof(roots) / sizeof(*roots); i++) {
		r = put(roots[i], "0");
		if (r < 0 && r != -ENOENT)
			clu_buf_printf(failed, "; it stays in the control group of its caller (%s)", strerror(-r));
	}
	r = put("/proc/self/oom_score_adj", "-1000");
	if (r < 0)
		clu_buf_printf(failed, "; the OOM killer may end it (%s)", strerror(-r));
	if (prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0) < 0)
		clu_buf_printf(failed, "; its allocations may wait for its own device (PR_SET_IO_FLUSHER: %s)", strerror(errno));
	(void)mallopt(M_ARENA_MAX, 1);
	(void)pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, STACK_BYTES);
	(void)pthread_setattr_default_np(&attr);
	(void)pthread_attr_destroy(&attr);
}

void recv_process_lock_memory(struct clu_buf *failed)
{
	if (mlockall(MCL_CURRENT | MCL_FUTURE) < 0)
		clu_buf_printf(failed, "; its memory is not locked (%s)", strerror(errno));
}
