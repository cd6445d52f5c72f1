/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The transmission phase, as a client that sends anything and goes: the server's own loop on a small disk in memory. The
 * first byte says what was agreed in the handshake, and what kind of disk it is.
 */
#include "config.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "serv_transmit.h"

#define SIZE (1u << 20)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
bool __wrap_serv_disk_gone(const struct serv_disk *d);

/* A memfd has no link, so the server would take it for a deleted file and fail every request. */
bool __wrap_serv_disk_gone(const struct serv_disk *d)
{
	return false;
}

static void *serve(void *t)
{
	serv_transmit(t);
	(void)shutdown(((struct serv_transmit *)t)->link->fd, SHUT_RDWR);
	return NULL;
}

/* Sends all, and reads what comes until the server has ended. */
static void play(int fd, const uint8_t *data, size_t size)
{
	static char sink[1 << 16];

	for (;;) {
		struct pollfd p = { fd, (short)(POLLIN | (size ? POLLOUT : 0)), 0 };

		(void)poll(&p, 1, -1);
		if ((p.revents & POLLOUT) && size) {
			ssize_t n = send(fd, data, size, MSG_NOSIGNAL | MSG_DONTWAIT);

			size = n < 0 ? 0 : size - (size_t)n;
			data += n > 0 ? n : 0;
			if (!size)
				(void)shutdown(fd, SHUT_WR);
		}
		if ((p.revents & (POLLIN | POLLHUP)) && recv(fd, sink, sizeof(sink), MSG_DONTWAIT) == 0)
			return;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct serv_disk disk = {
		.fd = -1, .size = SIZE, .in_memory = true, .align = 1, .zero_align = 1, .zeroes_fast = true
	};
	static struct serv_cache cache;
	static const atomic_bool cut;
	struct serv_transmit t = { .disk = &disk, .cache = &cache, .cut = &cut };
	struct nbd_link link = { 0 };
	pthread_t thread;
	int fds[2];

	if (size < 2 || socketpair(AF_UNIX, SOCK_STREAM, 0, fds) < 0)
		return 0;
	if (disk.fd < 0) {
		disk.fd = memfd_create("disk", MFD_CLOEXEC);
		if (disk.fd < 0 || ftruncate(disk.fd, SIZE) < 0)
			abort();
	}
	link.fd = fds[0];
	t.link = &link;
	t.uring = data[0] & 8;
	t.drain = disk.fd;
	disk.direct = data[0] & 16;
	disk.native_fua = disk.direct && (data[0] & 32);
	t.session = (struct nbd_session){
		.size = SIZE,
		.flags = NBD_HAS_FLAGS | NBD_SEND_FLUSH | NBD_SEND_FUA | NBD_SEND_TRIM | NBD_SEND_WRITE_ZEROES | NBD_SEND_CACHE |
			 NBD_SEND_FAST_ZERO | (data[0] & 1 ? NBD_READ_ONLY : 0),
		.min_block = data[0] & 2 ? 512 : 1,
		.structured = data[0] & 4,
		.allocation = data[0] & 4,
	};
	serv_cache_init(&cache, &disk);
	t.pool = serv_pool_new(&cache);
	t.event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (!t.pool || t.event < 0 || pthread_create(&thread, NULL, serve, &t))
		abort();
	play(fds[1], data + 1, size - 1);
	(void)pthread_join(thread, NULL);
	serv_pool_free(t.pool);
	if (atomic_load(&cache.gone))
		abort();
	close(t.event);
	close(fds[0]);
	close(fds[1]);
	return 0;
}
