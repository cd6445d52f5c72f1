/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which writes wait, and which are dropped. One thread plays all connections; each wait takes a second of a virtual clock. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "serv_barrier.h"
#include "gnbd_thread.h"

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret);
int __wrap_pthread_cond_clockwait(pthread_cond_t *c, pthread_mutex_t *lock, clockid_t clock, const struct timespec *until);

struct connection {
	struct serv_member m;
	atomic_bool cut;
	int client; /* -1: closed */
	bool left;
};

static struct connection old, new;
static time_t now_s = 100;
static unsigned n_waits;

int gnbd_thread_start(void *(*run)(void *), void *data, pthread_t *ret)
{
	return 0;
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret)
{
	*ret = (struct timespec){ .tv_sec = now_s };
	return 0;
}

static void leave(struct connection *c)
{
	if (!c->left)
		serv_barrier_leave(&c->m);
	c->left = true;
}

/* The old connection's last write lands when it has been cut off. */
int __wrap_pthread_cond_clockwait(pthread_cond_t *c, pthread_mutex_t *lock, clockid_t clock, const struct timespec *until)
{
	now_s++;
	pthread_mutex_unlock(lock);
	assert_in_range(++n_waits, 1, 10);
	if (old.cut)
		leave(&old);
	return pthread_mutex_lock(lock);
}

static void join(struct connection *c, dev_t disk, bool import)
{
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	*c = (struct connection){ .m = { .fd = fds[0], .import = import, .cut = &c->cut }, .client = fds[1] };
	c->m.barrier = serv_barrier_get(&(struct serv_range){ .dev = disk });
	serv_barrier_join(&c->m);
}

static void reset(struct connection *c)
{
	close(c->client);
	c->client = -1;
}

static int tear_down(void **state)
{
	struct connection *const both[] = { &old, &new };

	for (unsigned i = 0; i < 2; i++) {
		leave(both[i]);
		serv_barrier_put(both[i]->m.barrier);
		reset(both[i]);
		close(both[i]->m.fd);
	}
	n_waits = 0;
	return 0;
}

static void a_write_waits_for_an_ended_writer(void **state)
{
	join(&old, 1, false);
	join(&new, 1, false);
	assert_true(serv_barrier_pass(&old.m) && serv_barrier_pass(&new.m));
	assert_int_equal(n_waits, 0);
	reset(&old);
	assert_true(serv_barrier_pass(&new.m));
	assert_true(old.left);
	assert_int_equal(n_waits, 1);
}

static void another_disk_does_not_wait(void **state)
{
	join(&old, 1, true);
	join(&new, 2, true);
	assert_true(serv_barrier_pass(&old.m));
	reset(&old);
	assert_true(serv_barrier_pass(&new.m));
	assert_int_equal(n_waits, 0);
}

static void an_ended_import_starts_no_write_and_holds_up_none(void **state)
{
	join(&old, 1, true);
	join(&new, 1, true);
	shutdown(old.client, SHUT_WR);
	assert_true(serv_barrier_pass(&new.m));
	assert_false(serv_barrier_pass(&old.m));
	assert_int_equal(n_waits, 0);
}

static void half_closed_clients_write_in_turn(void **state)
{
	join(&old, 1, false);
	join(&new, 1, false);
	shutdown(old.client, SHUT_WR);
	assert_true(serv_barrier_pass(&old.m));
	shutdown(new.client, SHUT_WR);
	assert_true(serv_barrier_pass(&old.m));
	assert_int_equal(n_waits, 0);
	assert_true(serv_barrier_pass(&new.m));
	assert_int_equal(n_waits, SERV_HALF_CLOSED_MS / 1000 + 1);
}

static void a_stall_ends_imports_only(void **state)
{
	join(&old, 1, true);
	join(&new, 1, false);
	assert_true(serv_barrier_pass(&old.m));
	now_s += SERV_CONTACT_MS / 1000;
	assert_true(serv_barrier_pass(&new.m));
	assert_true(old.left && old.m.stalled && !new.m.stalled);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(a_write_waits_for_an_ended_writer, tear_down),
		cmocka_unit_test_teardown(another_disk_does_not_wait, tear_down),
		cmocka_unit_test_teardown(an_ended_import_starts_no_write_and_holds_up_none, tear_down),
		cmocka_unit_test_teardown(half_closed_clients_write_in_turn, tear_down),
		cmocka_unit_test_teardown(a_stall_ends_imports_only, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
