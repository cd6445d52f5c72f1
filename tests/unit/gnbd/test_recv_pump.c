/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pumps of an import, between a kernel and a server that are played here. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <gnutls/gnutls.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "nbd_tls.h"
#include "recv.h"

#define CONNECTIONS 3
#define REQUESTS 600u
#define LARGEST (2u * 1024 * 1024)
#define UPDATES 5 /* of each side; GnuTLS takes 8 in a second */
#define WAIT_MS 60000

static const uint8_t key[32] = { 7 };
static struct recv_pumps pumps;
static atomic_uint n_fua, n_flushes, n_bad;

ssize_t __real_gnutls_record_send(gnutls_session_t session, const void *data, size_t len);
ssize_t __wrap_gnutls_record_send(gnutls_session_t session, const void *data, size_t len);

/* GnuTLS updates its keys after 2^24 records; here much sooner. */
ssize_t __wrap_gnutls_record_send(gnutls_session_t session, const void *data, size_t len)
{
	static _Thread_local unsigned sends;

	if (++sends % 50 == 0 && sends <= 50 * UPDATES)
		n_bad += gnutls_session_key_update(session, 0) < 0;
	return __real_gnutls_record_send(session, data, len);
}

static int get(struct nbd_link *l, void *buf, size_t size)
{
	return nbd_link_recv_all(l, buf, size, nbd_now_ms() + WAIT_MS);
}

static int put(struct nbd_link *l, void *buf, size_t size)
{
	return nbd_link_send(l, &(struct iovec){ buf, size }, 1);
}

static bool all_are(const uint8_t *data, size_t len, uint8_t byte)
{
	return !len || (data[0] == byte && !memcmp(data, data + 1, len - 1));
}

/* ---- the server: all bytes of a request's data are the low byte of its offset ---- */

static unsigned find_key(void *ctx, const char *user, uint8_t ret[NBD_TLS_KEY_MAX])
{
	memcpy(ret, key, sizeof(key));
	return sizeof(key);
}

static void *serve(void *data)
{
	struct nbd_link link = { .fd = (int)(intptr_t)data };
	struct clu_buf why = CLU_BUF_INIT;
	uint8_t *buf = malloc(NBD_REQUEST_BYTES + LARGEST);
	struct nbd_request q;
	char user[8];

	n_bad += nbd_tls_accept(link.fd, find_key, NULL, nbd_now_ms() + WAIT_MS, &link.tls, user, sizeof(user), &why) < 0;
	while (!get(&link, buf, NBD_REQUEST_BYTES) && nbd_request_read(buf, &q)) {
		const size_t len = q.type == NBD_READ ? q.length : 0;

		if (q.type == NBD_WRITE)
			n_bad += get(&link, buf, q.length) || !all_are(buf, q.length, (uint8_t)q.offset);
		if (q.type == NBD_CACHE) /* stands for the removal of the export */
			(void)put(&link, buf, nbd_simple_write(buf, NBD_COOKIE_REMOVAL, NBD_ESHUTDOWN));
		n_fua += q.flags & NBD_FUA;
		n_flushes += q.type == NBD_FLUSH;
		memset(buf + NBD_SIMPLE_BYTES, (uint8_t)q.offset, len);
		(void)put(&link, buf, nbd_simple_write(buf, q.cookie, 0) + len);
	}
	nbd_tls_free(link.tls);
	close(link.fd);
	free(buf);
	return NULL;
}

/* ---- the kernel ---- */

static struct nbd_link kernel;
static pthread_t servers[CONNECTIONS];
static unsigned n_servers;

static void begin(unsigned connections, bool track)
{
	struct clu_buf why = CLU_BUF_INIT;

	memset(&pumps, 0, sizeof(pumps));
	pumps.track = track;
	pumps.write_through = !track;
	n_fua = n_flushes = 0;
	if (!connections)
		kernel.fd = recv_pump_add(&pumps, NULL);
	for (n_servers = 0; n_servers < connections; n_servers++) {
		struct gnbd_remote r = { 0 };
		int fds[2];

		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
		assert_int_equal(pthread_create(&servers[n_servers], NULL, serve, (void *)(intptr_t)fds[1]), 0);
		r.link.fd = fds[0];
		r.until_ms = nbd_now_ms() + WAIT_MS;
		assert_int_equal(nbd_tls_connect(fds[0], "u", key, sizeof(key), r.until_ms, &r.link.tls, &why), 0);
		kernel.fd = recv_pump_add(&pumps, &r);
	}
	assert_int_equal(recv_pumps_start(&pumps), 0);
}

static void end(void)
{
	recv_pumps_end(&pumps);
	close(kernel.fd);
	while (n_servers)
		(void)pthread_join(servers[--n_servers], NULL);
	assert_int_equal(n_bad, 0);
}

static void send_request(struct nbd_request q)
{
	static uint8_t buf[NBD_REQUEST_BYTES + LARGEST];
	const size_t len = q.type == NBD_WRITE ? q.length : 0;

	nbd_request_write(buf, &q);
	memset(buf + NBD_REQUEST_BYTES, (uint8_t)q.offset, len);
	n_bad += put(&kernel, buf, NBD_REQUEST_BYTES + len) < 0;
}

static uint32_t ask(uint16_t type, uint16_t flags, uint32_t length)
{
	uint8_t reply[NBD_SIMPLE_BYTES];

	send_request((struct nbd_request){ .type = type, .flags = flags, .length = length, .cookie = UINT64_MAX });
	assert_int_equal(get(&kernel, reply, sizeof(reply)), 0);
	assert_int_equal(nbd_get64(reply + 8), UINT64_MAX);
	return nbd_get32(reply + 4);
}

/* Sizes around those of the pumps' buffers, and beyond. */
static struct nbd_request numbered(uint64_t n)
{
	static const uint32_t lengths[] = { 512, 4096, 4096, 65508, 65536, 512, 524288, 16, 589796, 589808, 589824, 1, LARGEST };

	return (struct nbd_request){ .type = n / 3 % 2, .cookie = n, .offset = n, .length = lengths[n % 13] };
}

static void *send_all(void *data)
{
	for (uint64_t n = 0; n < REQUESTS; n++)
		send_request(numbered(n));
	return NULL;
}

static void test_every_byte_arrives_while_keys_change(void **state)
{
	static uint8_t buf[LARGEST];
	bool seen[REQUESTS] = { 0 };
	pthread_t sender;

	begin(CONNECTIONS, true);
	assert_int_equal(pthread_create(&sender, NULL, send_all, NULL), 0);
	for (unsigned i = 0; i < REQUESTS; i++) {
		uint64_t n;

		assert_int_equal(get(&kernel, buf, NBD_SIMPLE_BYTES), 0);
		assert_int_equal(nbd_get64(buf), (uint64_t)NBD_SIMPLE_MAGIC << 32);
		memcpy(&n, buf + 8, sizeof(n));
		assert_true(n < REQUESTS && !seen[n]);
		seen[n] = true;
		if (numbered(n).type != NBD_READ)
			continue;
		assert_int_equal(get(&kernel, buf, numbered(n).length), 0);
		assert_true(all_are(buf, numbered(n).length, (uint8_t)n));
	}
	(void)pthread_join(sender, NULL);
	end();
}

/* The kernel reads no reply until it has sent its writes, and the server reads no request while it waits to send. */
static void test_writes_pass_while_the_kernel_reads_no_reply(void **state)
{
	static uint8_t buf[NBD_SIMPLE_BYTES + LARGEST];
	const unsigned reads = 32, writes = 8;

	begin(1, false);
	if (setsockopt(kernel.fd, SOL_SOCKET, SO_SNDBUFFORCE, &(int){ 4096 }, sizeof(int)) < 0) { /* needs CAP_NET_ADMIN */
		end();
		skip();
	}
	assert_int_equal(setsockopt(kernel.fd, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){ .tv_sec = WAIT_MS / 1000 },
				 sizeof(struct timeval)),
		0);
	for (unsigned i = 0; i < reads + writes && !n_bad; i++)
		send_request((struct nbd_request){ .type = i < reads ? NBD_READ : NBD_WRITE, .length = LARGEST });
	assert_int_equal(n_bad, 0);
	for (unsigned i = 0; i < reads + writes; i++)
		assert_int_equal(get(&kernel, buf, NBD_SIMPLE_BYTES + (i < reads ? LARGEST : 0)), 0);
	end();
}

static void test_unflushed_writes_are_known(void **state)
{
	begin(2, true);
	assert_int_equal(ask(NBD_WRITE, NBD_FUA, 512), 0);
	assert_false(recv_pumps_dirty(&pumps));
	assert_int_equal(ask(NBD_WRITE, 0, 512), 0);
	assert_true(recv_pumps_dirty(&pumps));
	assert_int_equal(ask(NBD_FLUSH, 0, 0), 0);
	assert_false(recv_pumps_dirty(&pumps));
	/* What the kernel leaves unflushed the pump flushes, and the kernel sees no reply to that. */
	assert_int_equal(ask(NBD_TRIM, 0, 512), 0);
	(void)pthread_mutex_lock(&pumps.lock);
	pumps.flush_ms = 1;
	(void)pthread_mutex_unlock(&pumps.lock);
	for (unsigned waited = 0; recv_pumps_dirty(&pumps) && waited < WAIT_MS; waited += 10)
		(void)poll(NULL, 0, 10);
	assert_int_equal(n_flushes, 2);
	assert_int_equal(ask(NBD_WRITE, 0, 512), 0);
	end();
	assert_true(recv_pumps_dirty(&pumps));
}

static void test_removal_leaves_nothing_unflushed(void **state)
{
	uint8_t reply[NBD_SIMPLE_BYTES];

	begin(2, true);
	assert_int_equal(ask(NBD_WRITE, 0, 512), 0);
	assert_int_equal(ask(NBD_CACHE, 0, 512), 0);
	/* Writes until the pumps end: none of them may be at risk then. */
	do {
		uint8_t request[NBD_REQUEST_BYTES];

		nbd_request_write(request, &(struct nbd_request){ .type = NBD_WRITE_ZEROES, .length = 512 });
		(void)put(&kernel, request, sizeof(request));
	} while (!get(&kernel, reply, sizeof(reply)));
	end();
	assert_true(n_fua > 0);
	assert_false(recv_pumps_dirty(&pumps));
}

static void test_write_through(void **state)
{
	begin(1, false);
	assert_int_equal(ask(NBD_WRITE, 0, 512), 0);
	assert_int_equal(n_fua, 1);
	assert_false(recv_pumps_dirty(&pumps));
	end();
}

static void test_refusal(void **state)
{
	begin(0, true);
	assert_int_equal(ask(NBD_WRITE, 0, LARGEST), NBD_EIO);
	assert_int_equal(ask(NBD_READ, 0, 4096), NBD_EIO);
	assert_int_equal(ask(NBD_FLUSH, 0, 0), NBD_EIO);
	end();
}

static int queued(int fd, unsigned long which)
{
	int bytes = 0;

	assert_int_equal(ioctl(fd, which, &bytes), 0);
	return bytes;
}

/* A server that does not read stands in for a link that is cut. */
static void test_write_that_was_given_up_is_not_delivered(void **state)
{
	const int small = 1, large = 200 * 1024, length = 32 * 1024, total = (int)NBD_REQUEST_BYTES + length;
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(at);
	const int listener = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
	struct gnbd_remote r = { .link.fd = client };
	struct nbd_link server = { 0 };
	static uint8_t buf[LARGEST];

	assert_int_equal(setsockopt(listener, SOL_SOCKET, SO_RCVBUF, &small, sizeof(small)), 0);
	assert_int_equal(setsockopt(client, SOL_SOCKET, SO_SNDBUF, &large, sizeof(large)), 0);
	assert_int_equal(bind(listener, (struct sockaddr *)&at, len), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &len), 0);
	assert_int_equal(connect(client, (struct sockaddr *)&at, len), 0);
	server.fd = accept(listener, NULL, NULL);
	memset(&pumps, 0, sizeof(pumps));
	kernel.fd = recv_pump_add(&pumps, &r);
	assert_int_equal(recv_pumps_start(&pumps), 0);
	send_request((struct nbd_request){ .type = NBD_WRITE, .length = length });
	for (unsigned waited = 0; queued(server.fd, SIOCINQ) + queued(client, SIOCOUTQ) < total; waited++) {
		assert_true(waited < WAIT_MS);
		(void)poll(NULL, 0, 1);
	}
	end();
	assert_true(get(&server, buf, total) < 0);
	close(server.fd);
	close(listener);
}

/* ---- one connection without TLS, whose server the test plays step by step ---- */

static struct nbd_link begin_by_steps(void)
{
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	assert_int_equal(setsockopt(fds[0], SOL_SOCKET, SO_SNDBUF, &(int){ 1 }, sizeof(int)), 0);
	memset(&pumps, 0, sizeof(pumps));
	pumps.track = true;
	kernel.fd = recv_pump_add(&pumps, &(struct gnbd_remote){ .link.fd = fds[0] });
	assert_int_equal(recv_pumps_start(&pumps), 0);
	return (struct nbd_link){ .fd = fds[1] };
}

/* The request as the server gets it. */
static struct nbd_request pass(struct nbd_link *server, uint16_t type, uint32_t length)
{
	uint8_t buf[NBD_REQUEST_BYTES];
	struct nbd_request q;

	send_request((struct nbd_request){ .type = type, .length = length });
	assert_int_equal(get(server, buf, sizeof(buf)), 0);
	assert_true(nbd_request_read(buf, &q));
	return q;
}

/* A reply with `len` bytes of data, which have the low byte of `len`. */
static void answer(struct nbd_link *server, struct nbd_request q, size_t len)
{
	static uint8_t buf[NBD_SIMPLE_BYTES + LARGEST];

	memset(buf + NBD_SIMPLE_BYTES, (uint8_t)len, len);
	assert_int_equal(put(server, buf, nbd_simple_write(buf, q.cookie, 0) + len), 0);
}

static void expect_reply(size_t len)
{
	static uint8_t buf[NBD_SIMPLE_BYTES + LARGEST];

	assert_int_equal(get(&kernel, buf, NBD_SIMPLE_BYTES + len), 0);
	assert_int_equal(nbd_get64(buf), (uint64_t)NBD_SIMPLE_MAGIC << 32);
	assert_true(all_are(buf + NBD_SIMPLE_BYTES, len, (uint8_t)len));
}

static bool readable(const struct nbd_link *l, int ms)
{
	return poll(&(struct pollfd){ .fd = l->fd, .events = POLLIN }, 1, ms) > 0;
}

/* The thread that sends also carries the replies to small requests. A server may read no request until its replies are taken. */
static void test_replies_arrive_while_a_send_is_stuck(void **state)
{
	struct nbd_link server = begin_by_steps();
	struct nbd_request reads[3];
	uint8_t buf[1];

	for (unsigned i = 0; i < 3; i++)
		reads[i] = pass(&server, NBD_READ, 0);
	send_request((struct nbd_request){ .type = NBD_WRITE, .length = 60 * 1024 });
	assert_int_equal(get(&server, buf, 1), 0);
	for (unsigned i = 0; i < 3; i++) {
		answer(&server, reads[i], 0);
		expect_reply(0);
	}
	end();
	close(server.fd);
}

/* The kernel may read no reply until its request is taken. */
static void test_requests_arrive_while_a_reply_is_stuck(void **state)
{
	struct nbd_link server = begin_by_steps();
	const struct nbd_request first = pass(&server, NBD_READ, 60001), second = pass(&server, NBD_READ, 514);

	assert_int_equal(setsockopt(pumps.kernel, SOL_SOCKET, SO_SNDBUF, &(int){ 1 }, sizeof(int)), 0);
	answer(&server, first, first.length);
	assert_true(readable(&kernel, WAIT_MS));
	answer(&server, second, second.length);
	for (unsigned i = 0; i < 3; i++)
		(void)pass(&server, NBD_READ, 512);
	expect_reply(first.length);
	expect_reply(second.length);
	end();
	close(server.fd);
}

/* A slow disk works a queue off, and the kernel sends nothing new. */
static void test_flush_is_sent_while_replies_trickle(void **state)
{
	struct nbd_link server = begin_by_steps();
	struct nbd_request trims[128], q;
	uint8_t buf[NBD_REQUEST_BYTES];

	for (unsigned i = 0; i < 128; i++)
		trims[i] = pass(&server, NBD_TRIM, 512);
	answer(&server, (struct nbd_request){ .cookie = NBD_COOKIE_REMOVAL }, 0);
	for (unsigned i = 0; !readable(&server, 100); i++) {
		assert_true(i < 128);
		answer(&server, trims[i], 0);
		expect_reply(0);
	}
	assert_int_equal(get(&server, buf, sizeof(buf)), 0);
	assert_true(nbd_request_read(buf, &q));
	assert_int_equal(q.type, NBD_FLUSH);
	end();
	close(server.fd);
}

/* The server ends while one thread has begun a reply that the other must complete, and a second reply is half there. */
static void test_server_ends_inside_a_reply(void **state)
{
	static uint8_t buf[LARGEST];
	struct nbd_link server = begin_by_steps();
	const struct nbd_request first = pass(&server, NBD_READ, 60001), second = pass(&server, NBD_READ, 4096);

	assert_int_equal(setsockopt(pumps.kernel, SOL_SOCKET, SO_SNDBUF, &(int){ 1 }, sizeof(int)), 0);
	answer(&server, first, first.length);
	answer(&server, second, 100);
	close(server.fd);
	expect_reply(first.length);
	assert_int_equal(get(&kernel, buf, 1), -EPIPE);
	end();
}

static void test_disconnect_is_seen_while_a_reply_is_stuck(void **state)
{
	struct nbd_link server = begin_by_steps();
	uint8_t buf[1];

	assert_int_equal(setsockopt(pumps.kernel, SOL_SOCKET, SO_SNDBUF, &(int){ 1 }, sizeof(int)), 0);
	answer(&server, pass(&server, NBD_READ, 60001), 60001);
	assert_true(readable(&kernel, WAIT_MS));
	send_request((struct nbd_request){ .type = NBD_DISC });
	assert_int_equal(get(&server, buf, 1), -EPIPE);
	assert_true(pumps.disconnected);
	end();
	close(server.fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_byte_arrives_while_keys_change),
		cmocka_unit_test(test_writes_pass_while_the_kernel_reads_no_reply),
		cmocka_unit_test(test_unflushed_writes_are_known),
		cmocka_unit_test(test_removal_leaves_nothing_unflushed),
		cmocka_unit_test(test_write_through),
		cmocka_unit_test(test_refusal),
		cmocka_unit_test(test_write_that_was_given_up_is_not_delivered),
		cmocka_unit_test(test_replies_arrive_while_a_send_is_stuck),
		cmocka_unit_test(test_requests_arrive_while_a_reply_is_stuck),
		cmocka_unit_test(test_flush_is_sent_while_replies_trickle),
		cmocka_unit_test(test_server_ends_inside_a_reply),
		cmocka_unit_test(test_disconnect_is_seen_while_a_reply_is_stuck),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
