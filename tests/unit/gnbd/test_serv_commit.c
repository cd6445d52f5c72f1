/* SPDX-License-Identifier: GPL-2.0-or-later */
/* S8 for FUA writes: the server's requests on a model of a disk with a volatile cache, which completes them in any order. */
#include "config.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "serv_requests.h"

#define BLOCK 4096u
#define BLOCKS 200u /* each is used by one request */

void __wrap_serv_aio_start(struct serv_aio *a, struct serv_op *op);
struct serv_op *__wrap_serv_aio_wait(struct serv_aio *a, bool want_input, uint64_t poll_until_ns, bool *ret_input);
void __wrap_serv_answer(struct serv_work *w, const struct nbd_request *q, uint32_t error);
bool __wrap_serv_disk_gone(const struct serv_disk *d);

static struct {
	struct {
		struct serv_op *op;
		unsigned started;
	} queue[BLOCKS];
	struct {
		unsigned cached; /* since when; 0: not in the cache */
		bool durable, answered;
	} blocks[BLOCKS];
	unsigned n_queued, now, n_flushes, n_acknowledged, n_failed;
	struct serv_op *completed;
	struct serv_disk disk;
	struct serv_cache cache;
	struct nbd_link link;
	struct serv_transmit t;
	struct serv_work w;
} m;

void __wrap_serv_aio_start(struct serv_aio *a, struct serv_op *op)
{
	assert_int_equal(op->fd, m.disk.fd);
	m.queue[m.n_queued].op = op;
	m.queue[m.n_queued++].started = ++m.now;
}

struct serv_op *__wrap_serv_aio_wait(struct serv_aio *a, bool want_input, uint64_t poll_until_ns, bool *ret_input)
{
	struct serv_op *completed = m.completed;

	m.completed = NULL;
	*ret_input = false;
	return completed;
}

void __wrap_serv_answer(struct serv_work *w, const struct nbd_request *q, uint32_t error)
{
	assert_false(m.blocks[q->cookie].answered);
	m.blocks[q->cookie].answered = true;
	if (!error && (q->flags & NBD_FUA))
		assert_true(m.blocks[q->cookie].durable);
	m.n_acknowledged += !error;
	m.n_failed += !!error;
}

bool __wrap_serv_disk_gone(const struct serv_disk *d)
{
	return false;
}

static void connect_client(bool group_commit)
{
	serv_requests_release(&m.w);
	memset(&m, 0, sizeof(m));
	m.disk = (struct serv_disk){ .fd = 99, .direct = true, .group_commit = group_commit };
	m.cache = (struct serv_cache){ .disk = &m.disk, .witness = -1 };
	m.t = (struct serv_transmit){ .link = &m.link, .disk = &m.disk, .cache = &m.cache };
	m.w.t = &m.t;
}

static void write_block(uint64_t n, uint16_t flags)
{
	const struct nbd_request q = { .type = NBD_WRITE, .flags = flags, .cookie = n, .offset = n * BLOCK, .length = BLOCK };
	struct serv_req *r = serv_requests_new(&m.w, &q, BLOCK);

	assert_non_null(r);
	serv_requests_start(&m.w, r);
}

/* A flush that fails loses the whole cache. */
static void flush_cache(unsigned started, int error)
{
	m.n_flushes++;
	for (unsigned i = 0; i < BLOCKS; i++) {
		if (error)
			m.blocks[i].cached = 0;
		m.blocks[i].durable |= m.blocks[i].cached && m.blocks[i].cached < started;
	}
}

static void complete(unsigned index, int error)
{
	struct serv_op *op = m.queue[index].op;

	assert_true(index < m.n_queued);
	if (op->kind == SERV_SYNC) {
		flush_cache(m.queue[index].started, error);
	} else {
		m.blocks[op->offset / BLOCK].cached = error ? 0 : ++m.now;
		if (op->durable)
			flush_cache(++m.now, error);
	}
	op->error = error;
	op->next = m.completed;
	m.completed = op;
	memmove(&m.queue[index], &m.queue[index + 1], (--m.n_queued - index) * sizeof(*m.queue));
}

static void complete_and_answer(unsigned index, int error)
{
	complete(index, error);
	(void)serv_requests_wait(&m.w, false, 0);
}

static unsigned flushes_for(unsigned writes, bool group_commit)
{
	connect_client(group_commit);
	for (unsigned i = 0; i < writes; i++)
		write_block(i, NBD_FUA);
	while (m.w.n_waiting)
		complete_and_answer(0, 0);
	assert_int_equal(m.n_acknowledged, writes);
	return m.n_flushes;
}

static void queued_writes_share_flushes(void **state)
{
	assert_int_equal(flushes_for(32, true), 2);
	assert_int_equal(flushes_for(32, false), 32);
}

static void failed_flush_is_a_loss_for_all_clients(void **state)
{
	connect_client(true);
	write_block(0, NBD_FUA);
	complete_and_answer(0, 0);
	complete_and_answer(0, -EIO);
	assert_int_equal(m.n_failed, 1);
	assert_int_not_equal(serv_cache_losses(&m.cache, false), 0);
}

static void durable_write_waits_for_no_ordinary_request(void **state)
{
	connect_client(true);
	for (unsigned i = 0; i < 4; i++)
		write_block(i, i == 3 ? NBD_FUA : 0);
	complete_and_answer(3, 0);
	complete_and_answer(3, 0);
	assert_true(m.blocks[3].answered);
}

static void failed_write_fails_no_other(void **state)
{
	connect_client(true);
	for (unsigned i = 0; i < 8; i++)
		write_block(i, NBD_FUA);
	complete_and_answer(5, -ENOSPC);
	while (m.w.n_waiting)
		complete_and_answer(0, 0);
	assert_int_equal(m.n_failed, 1);
	assert_int_equal(m.n_acknowledged, 7);
}

static void run_history(unsigned seed)
{
	const unsigned depth = 1 + seed % 32;
	const bool faults = seed % 3;

	connect_client(true);
	for (unsigned sent = 0; sent < BLOCKS || m.w.n_waiting;) {
		const unsigned dice = (unsigned)rand_r(&seed);

		if (sent < BLOCKS && m.w.n_waiting < depth && dice % 3 == 0) {
			write_block(sent++, dice % 5 ? NBD_FUA : 0);
		} else if (m.n_queued && dice % 3 == 1) {
			complete((unsigned)rand_r(&seed) % m.n_queued, faults && dice % 20 == 0 ? -EIO : 0);
		} else {
			(void)serv_requests_wait(&m.w, false, 0);
			assert_int_equal(!m.w.n_waiting, !m.n_queued);
		}
	}
	assert_int_equal(m.n_acknowledged + (faults ? m.n_failed : 0), BLOCKS);
}

static void acknowledged_writes_are_durable_in_any_order(void **state)
{
	for (unsigned seed = 1; seed <= 3000; seed++)
		run_history(seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(queued_writes_share_flushes),
		cmocka_unit_test(failed_flush_is_a_loss_for_all_clients),
		cmocka_unit_test(durable_write_waits_for_no_ordinary_request),
		cmocka_unit_test(failed_write_fails_no_other),
		cmocka_unit_test(acknowledged_writes_are_durable_in_any_order),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
