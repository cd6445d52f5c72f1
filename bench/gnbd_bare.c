/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_bare FILE PORT PSK_FILE cached|uncached|null: the least that an NBD server with TLS can do, as a yardstick for bench/gnbd.
 * It makes one system call for the storage of a request, checks nothing, and does not sleep while its client is active.
 * It carries one request out at a time, and takes only small ones. It listens on loopback.
 * With "null" it has no storage: it drops what is written, and reads zeroes.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "gnbd_key.h"
#include "nbd_greet.h"
#include "nbd_link.h"
#include "nbd_tls.h"

#define BLOCK 4096u
#define ROOM (256u * 1024)
#define POLL_MS 3
#define GREET_MS 10000

struct client {
	_Alignas(BLOCK) uint8_t block[BLOCK];
	uint8_t in[ROOM], out[ROOM];
	size_t n_out;
	struct nbd_link link;
	struct nbd_greet greet;
};

static int disk;
static bool has_storage;
static const char *psk_file;

static unsigned find_key(void *ctx, const char *user, uint8_t key[NBD_TLS_KEY_MAX])
{
	struct clu_buf why = CLU_BUF_INIT;
	int len = gnbd_key_find(psk_file, user, key, &why);

	clu_buf_free(&why);
	return len > 0 ? (unsigned)len : 0;
}

static enum nbd_greet_found find_export(void *ctx, const char *name, struct nbd_greet_export *ret, struct clu_buf *why)
{
	const uint16_t flags = NBD_HAS_FLAGS | NBD_SEND_FLUSH | NBD_SEND_FUA;

	*ret = (struct nbd_greet_export){ (uint64_t)lseek(disk, 0, SEEK_END), flags, BLOCK, BLOCK, false, NULL };
	return NBD_FOUND;
}

static bool send_bytes(struct client *c, void *data, size_t len)
{
	return !len || nbd_link_send(&c->link, &(struct iovec){ data, len }, 1) == 0;
}

static bool shake_hands(struct client *c)
{
	static const struct nbd_greet_world world = { .find = find_export, .tls_offered = true, .tls_forced = true };
	const uint64_t until_ms = nbd_now_ms() + GREET_MS;
	enum nbd_greet_next next = NBD_GREET_MORE;
	struct clu_buf out = CLU_BUF_INIT;
	char user[8];

	nbd_greet_start(&c->greet, &world, &out);
	while (send_bytes(c, out.data, out.len) && next != NBD_GREET_GO && next != NBD_GREET_END) {
		if (next == NBD_GREET_TLS) {
			if (nbd_tls_accept(c->link.fd, find_key, NULL, until_ms, &c->link.tls, user, sizeof(user), &out) < 0)
				break;
			nbd_greet_secured(&c->greet);
		}
		clu_buf_free(&out);
		if (nbd_link_recv_all(&c->link, c->in, nbd_greet_need(&c->greet), until_ms) < 0)
			break;
		next = nbd_greet_take(&c->greet, c->in, &out);
	}
	clu_buf_free(&out);
	return next == NBD_GREET_GO;
}

static bool flush_replies(struct client *c)
{
	const size_t len = c->n_out;

	c->n_out = 0;
	return send_bytes(c, c->out, len);
}

static bool use_storage(struct client *c, const struct nbd_request *q, const uint8_t *data)
{
	const struct iovec v = { c->block, q->length };

	if (q->type == NBD_FLUSH)
		return fdatasync(disk) == 0;
	if (q->type != NBD_WRITE)
		return q->type == NBD_READ && pread(disk, c->block, q->length, (off_t)q->offset) == q->length;
	memcpy(c->block, data, q->length);
	return pwritev2(disk, &v, 1, (off_t)q->offset, q->flags & NBD_FUA ? RWF_DSYNC : 0) == q->length;
}

static bool carry_out(struct client *c, const struct nbd_request *q, const uint8_t *data)
{
	uint8_t *at = c->out + c->n_out;

	if (has_storage && !use_storage(c, q, data))
		return false;
	if (q->type == NBD_READ && c->greet.session.structured) {
		at += nbd_chunk_write(at, q->cookie, NBD_CHUNK_DONE, NBD_CHUNK_DATA, q->length + 8);
		nbd_put64(at, q->offset);
		at += 8;
	} else {
		at += nbd_simple_write(at, q->cookie, 0);
	}
	if (q->type == NBD_READ)
		at = mempcpy(at, c->block, q->length);
	c->n_out = (size_t)(at - c->out);
	return c->n_out < ROOM - 2 * BLOCK || flush_replies(c);
}

static void transmit(struct client *c)
{
	for (size_t end = 0;;) {
		const uint64_t until_ms = nbd_now_ms() + POLL_MS;
		struct nbd_request q;
		size_t at = 0;
		int64_t n;

		while ((n = nbd_link_recv(&c->link, c->in + end, ROOM - end, nbd_now_ms() >= until_ms)) == -EAGAIN)
			sched_yield();
		if (n <= 0)
			return;
		for (end += (size_t)n; end - at >= NBD_REQUEST_BYTES; at += (size_t)n) {
			if (!nbd_request_read(c->in + at, &q) || q.length > BLOCK)
				return;
			n = NBD_REQUEST_BYTES + (q.type == NBD_WRITE ? q.length : 0);
			if (end - at < (size_t)n)
				break;
			if (!carry_out(c, &q, c->in + at + NBD_REQUEST_BYTES))
				return;
		}
		if (!flush_replies(c))
			return;
		end -= at;
		memmove(c->in, c->in + at, end);
	}
}

static void *serve(void *fd)
{
	struct client c = { .link.fd = (int)(intptr_t)fd };

	(void)setsockopt(c.link.fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	if (shake_hands(&c))
		transmit(&c);
	nbd_tls_free(c.link.tls);
	close(c.link.fd);
	return NULL;
}

int main(int argc, char **argv)
{
	struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int listener = socket(AF_INET, SOCK_STREAM, 0), fd;
	pthread_t thread;

	if (argc != 5) {
		fprintf(stderr, "gnbd_bare is started by bench/gnbd\n");
		return 2;
	}
	address.sin_port = htons((uint16_t)atoi(argv[2]));
	psk_file = argv[3];
	has_storage = strcmp(argv[4], "null") != 0;
	disk = open(argv[1], O_RDWR | (strcmp(argv[4], "uncached") ? 0 : O_DIRECT));
	(void)signal(SIGPIPE, SIG_IGN);
	if (disk >= 0 && bind(listener, (struct sockaddr *)&address, sizeof(address)) == 0 && listen(listener, 8) == 0)
		while ((fd = accept(listener, NULL, NULL)) >= 0 &&
			!(errno = pthread_create(&thread, NULL, serve, (void *)(intptr_t)fd)))
			(void)pthread_detach(thread);
	perror("gnbd_bare");
	return 1;
}
