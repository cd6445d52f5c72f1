/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "gnbd_protect.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

int gnbd_put(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC), r = fd < 0 || write(fd, text, strlen(text)) < 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	return r;
}

void gnbd_protect(struct clu_buf *failed)
{
	const int r = gnbd_put("/proc/self/oom_score_adj", "-1000");

	if (r < 0)
		clu_buf_printf(failed, "; the OOM killer may end it (%s)", strerror(-r));
	if (prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0) < 0)
		clu_buf_printf(failed, "; its allocations may wait for its own device (PR_SET_IO_FLUSHER: %s)", strerror(errno));
}

/* Under a limit, MCL_FUTURE would make mappings fail as the load grows. */
static int lock_on_fault(void)
{
	static const struct rlimit none = { RLIM_INFINITY, RLIM_INFINITY };

	return mlockall(MCL_CURRENT) < 0 || setrlimit(RLIMIT_MEMLOCK, &none) < 0 ? -1 : mlockall(MCL_FUTURE | MCL_ONFAULT);
}

void gnbd_lock_memory(bool on_fault, struct clu_buf *failed)
{
	if ((on_fault ? lock_on_fault() : mlockall(MCL_CURRENT | MCL_FUTURE)) < 0)
		clu_buf_printf(failed, "; its memory is not locked (%s)", strerror(errno));
}

/* MADV_DONTNEED_LOCKED needs Linux 5.18. */
void gnbd_release_pages(void *at, size_t bytes)
{
	if (madvise(at, bytes, MADV_DONTNEED) == 0 || munlock(at, bytes) < 0)
		return;
	(void)madvise(at, bytes, MADV_DONTNEED);
	(void)mlock2(at, bytes, MLOCK_ONFAULT);
}
