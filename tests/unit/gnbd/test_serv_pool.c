/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An export's worker threads, at a disk whose operations end when the test says so. */
#include "config.h"

#include <errno.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cmocka.h>

#include "serv_pool.h"

#define HUNG_FD 98
#define DEADLINE_S 120

int __wrap_fdatasync(int fd);
int __wrap_fallocate(int fd, int mode, off_t offset, off_t length);
int __wrap_clock_gettime(clockid_t clock, struct timespec *ret);

static sem_t begun, may_end;
static atomic_uint n_flushes, losses_at_begin;
static atomic_int flush_error, elapsed_s;
static const struct serv_disk disk;
static struct serv_cache cache;
static int events[3];
static struct serv_pool *pool;
static struct serv_aio *a, *b; /* two connections */

static void hang(void)
{
	sem_post(&begun);
	sem_wait(&may_end);
}

int __wrap_fdatasync(int fd)
{
	n_flushes++;
	losses_at_begin = cache.losses;
	hang();
	errno = atomic_exchange(&flush_error, 0);
	return errno ? -1 : 0;
}

int __wrap_fallocate(int fd, int mode, off_t offset, off_t length)
{
	if (fd == HUNG_FD)
		hang();
	return 0;
}

/* The clock stands still, far ahead of the real one, so no idle worker wakes by itself. */
int __wrap_clock_gettime(clockid_t clock, struct timespec *ret)
{
	*ret = (struct timespec){ .tv_sec = INT32_MAX / 2 + elapsed_s };
	return 0;
}

static void await_begin(void)
{
	while (sem_wait(&begun))
		assert_int_equal(errno, EINTR);
}

static void start(struct serv_aio *aio, struct serv_op *op, enum serv_op_kind kind, int fd)
{
	*op = (struct serv_op){ .kind = kind, .fd = fd };
	serv_aio_start(aio, op);
}

static unsigned completed(struct serv_aio *aio, int error)
{
	unsigned n = 0;
	bool input;

	for (struct serv_op *op = serv_aio_wait(aio, false, 0, &input); op; op = op->next, n++)
		assert_int_equal(op->error, error);
	return n;
}

static int set_up(void **state)
{
	serv_cache_init(&cache, &disk);
	n_flushes = 0;
	pool = serv_pool_new(&cache);
	for (unsigned i = 0; i < 3; i++)
		events[i] = eventfd(0, EFD_NONBLOCK);
	a = serv_aio_new(-1, events[0], true, STDERR_FILENO, pool);
	b = serv_aio_new(-1, events[1], false, -1, pool);
	return !pool || !a || !b || sem_init(&begun, 0, 0) || sem_init(&may_end, 0, 0);
}

static int tear_down(void **state)
{
	serv_aio_free(a);
	serv_aio_free(b);
	serv_pool_free(pool);
	for (unsigned i = 0; i < 3; i++)
		close(events[i]);
	return 0;
}

static void later_requests_share_the_next_flush(void **state)
{
	struct serv_op ops[7];

	start(a, &ops[0], SERV_SYNC, -1);
	await_begin();
	for (unsigned i = 1; i < 7; i++)
		start(i % 2 ? a : b, &ops[i], SERV_SYNC, -1);
	sem_post(&may_end);
	assert_int_equal(completed(a, 0), 1);
	flush_error = ENOSPC;
	sem_post(&may_end);
	assert_int_equal(completed(a, -ENOSPC), 3);
	assert_int_equal(completed(b, -ENOSPC), 3);
	assert_int_equal(n_flushes, 2);
}

static void failed_flush_is_counted_before_the_next_begins(void **state)
{
	struct serv_op first, second, other;

	start(a, &first, SERV_SYNC, -1);
	await_begin();
	start(b, &second, SERV_SYNC, -1);
	start(b, &other, SERV_ALLOCATE, -1);
	assert_int_equal(completed(b, 0), 1);
	assert_int_equal(n_flushes, 1); /* although a worker is free */
	flush_error = EIO;
	sem_post(&may_end);
	await_begin();
	assert_int_equal(losses_at_begin, 1); /* although the first connection has not looked */
	sem_post(&may_end);
	assert_int_equal(completed(a, -EIO), 1);
	assert_int_equal(completed(b, 0), 1);
}

static void caller_flushes_only_an_idle_and_fast_disk(void **state)
{
	struct serv_op queued, own = { .kind = SERV_SYNC };

	for (int seconds = 0; seconds < 2; seconds++) {
		start(a, &queued, SERV_SYNC, -1);
		await_begin();
		assert_false(serv_pool_try_flush(pool, &own));
		elapsed_s += seconds;
		sem_post(&may_end);
		assert_int_equal(completed(a, 0), 1);
	}
	sem_post(&may_end);
	assert_false(serv_pool_try_flush(pool, &own));
}

static void *flush_in_caller(void *op)
{
	return serv_pool_try_flush(pool, op) ? op : NULL;
}

static void workers_wait_for_the_flush_of_a_caller(void **state)
{
	struct serv_op queued, other, own = { .kind = SERV_SYNC };
	pthread_t caller;
	void *flushed;

	start(a, &queued, SERV_SYNC, -1);
	await_begin();
	sem_post(&may_end);
	assert_int_equal(completed(a, 0), 1);
	assert_int_equal(pthread_create(&caller, NULL, flush_in_caller, &own), 0);
	await_begin();
	start(b, &queued, SERV_SYNC, -1);
	start(b, &other, SERV_ALLOCATE, -1);
	assert_int_equal(completed(b, 0), 1);
	assert_int_equal(n_flushes, 2);
	flush_error = EIO;
	sem_post(&may_end);
	assert_int_equal(pthread_join(caller, &flushed), 0);
	assert_ptr_equal(flushed, &own);
	assert_int_equal(own.error, -EIO);
	await_begin();
	assert_int_equal(losses_at_begin, 1);
	sem_post(&may_end);
	assert_int_equal(completed(b, 0), 1);
}

static void hung_disk_stops_no_other_export(void **state)
{
	struct serv_pool *healthy = serv_pool_new(&cache);
	struct serv_aio *c = serv_aio_new(-1, events[2], false, -1, healthy);
	struct serv_op ops[2 * SERV_POOL_THREADS], op;

	for (unsigned i = 0; i < 2 * SERV_POOL_THREADS; i++)
		start(b, &ops[i], SERV_ALLOCATE, HUNG_FD);
	for (unsigned i = 0; i < SERV_POOL_THREADS; i++)
		await_begin();
	start(c, &op, SERV_ALLOCATE, -1);
	assert_int_equal(completed(c, 0), 1);
	for (unsigned i = 0; i < 2 * SERV_POOL_THREADS; i++) {
		sem_post(&may_end);
		assert_int_equal(completed(b, 0), 1);
	}
	serv_aio_free(c);
	serv_pool_free(healthy);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(later_requests_share_the_next_flush, set_up, tear_down),
		cmocka_unit_test_setup_teardown(failed_flush_is_counted_before_the_next_begins, set_up, tear_down),
		cmocka_unit_test_setup_teardown(caller_flushes_only_an_idle_and_fast_disk, set_up, tear_down),
		cmocka_unit_test_setup_teardown(workers_wait_for_the_flush_of_a_caller, set_up, tear_down),
		cmocka_unit_test_setup_teardown(hung_disk_stops_no_other_export, set_up, tear_down),
	};

	alarm(DEADLINE_S);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
