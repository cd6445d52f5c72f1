/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Only system calls touch the page: beyond the end of the file they fail with EFAULT, where a load would raise SIGBUS. */
#include "config.h"

#include "serv_canary.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "serv_identity.h"

int serv_canary_set(struct serv_canary *c, const struct serv_disk *d)
{
	const size_t size = (size_t)getpagesize();
	const off_t at = (off_t)((d->size - 1) / size * size);
	struct iovec from = { &c->value, sizeof(c->value) }, to = from;
	int r;

	if (!d->local_file)
		return 0;
	/* Waits here for a hole that is being punched. The page fault would do so with the address space locked. */
	(void)posix_fadvise(d->fd, at, (off_t)size, POSIX_FADV_WILLNEED);
	to.iov_base = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE, d->fd, at);
	if (to.iov_base == MAP_FAILED)
		return -errno;
	c->page = to.iov_base;
	c->value = (uint32_t)serv_identity_random();
	(void)madvise(c->page, size, MADV_RANDOM); /* no readahead */
	r = process_vm_readv(getpid(), &to, 1, &from, 1, 0) < 0 ? -errno : 0;
	if (d->direct)
		(void)posix_fadvise(d->fd, at, (off_t)size, POSIX_FADV_DONTNEED);
	if (r < 0)
		serv_canary_free(c);
	return r;
}

/* With no waiter to wake or move, this futex operation only compares. It is the cheapest call that does. */
bool serv_canary_lost(const struct serv_canary *c)
{
	return c->page && syscall(SYS_futex, c->page, FUTEX_CMP_REQUEUE_PRIVATE, 0, NULL, c->page + 1, c->value) < 0 &&
	       (errno == EAGAIN || errno == EFAULT);
}

void serv_canary_free(struct serv_canary *c)
{
	if (c->page)
		(void)munmap(c->page, (size_t)getpagesize());
	c->page = NULL;
}
