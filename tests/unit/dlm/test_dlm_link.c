/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libdlm's calls to a dlmd that is slow, or has ended; and when a handle needs its mutex. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "dlm_handle.h"
#include "libdlm_thread.h"

static int daemon_end = -1;
static bool cancels; /* the calling thread ends while it waits */

int __wrap_poll(struct pollfd *p, nfds_t n, int timeout);
int __wrap___poll_chk(struct pollfd *p, nfds_t n, int timeout, size_t size);

/* This dlmd takes longer than any time limit. It answers with the call's value. */
int __wrap_poll(struct pollfd *p, nfds_t n, int timeout)
{
	struct dlm_answer a = { 0 };
	struct dlm_call q;

	if (daemon_end < 0)
		return 1;
	if (cancels)
		pthread_exit(NULL);
	if (timeout >= 0)
		return 0;
	assert_int_equal(read(daemon_end, &q, sizeof(q)), sizeof(q));
	a.value = q.value;
	assert_int_equal(write(daemon_end, &a, sizeof(a)), sizeof(a));
	return 1;
}

int __wrap___poll_chk(struct pollfd *p, nfds_t n, int timeout, size_t size)
{
	return __wrap_poll(p, n, timeout);
}

static void only_the_end_of_dlmd_loses_a_handle(void **state)
{
	static struct dlm_shm shm = { .req.awake = 1 };
	static struct dlm_table table;
	struct dlm_handle h = { .shm = &shm, .table = &table };
	struct dlm_answer a;
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
	h.socket = ends[0];
	daemon_end = ends[1];
	for (uint32_t i = 1; i <= 2; i++) {
		assert_int_equal(dlm_handle_call(&h, &(struct dlm_call){ .op = DLM_CALL_PURGE, .value = i }, &a), 0);
		assert_int_equal(a.value, i);
		assert_int_equal(dlm_handle_post(&h, &(struct dlm_request){ .op = DLM_REQ_UNLOCK }), 0);
	}
	close(daemon_end);
	daemon_end = -1;
	assert_int_equal(dlm_handle_call(&h, &(struct dlm_call){ .op = DLM_CALL_PURGE }, &a), -1);
	assert_int_equal(errno, EUNATCH);
	close(h.socket);
}

static void *call_and_end(void *h)
{
	struct dlm_answer a;

	(void)dlm_handle_call(h, &(struct dlm_call){ .op = DLM_CALL_ADOPT, .value = 1 }, &a);
	return NULL;
}

static void the_answer_to_a_cancelled_call_goes_to_nobody_else(void **state)
{
	static struct dlm_table table;
	struct dlm_handle h = { .table = &table };
	struct dlm_answer a;
	pthread_t thread;
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
	h.socket = ends[0];
	daemon_end = ends[1];
	cancels = true;
	assert_int_equal(pthread_create(&thread, NULL, call_and_end, &h), 0);
	assert_int_equal(pthread_join(thread, NULL), 0);
	cancels = false;
	assert_int_equal(dlm_handle_call(&h, &(struct dlm_call){ .op = DLM_CALL_ADOPT, .value = 2 }, &a), 0);
	assert_int_equal(a.value, 2);
	close(ends[0]);
	close(ends[1]);
}

static bool takes_the_mutex(struct dlm_handle *h)
{
	bool taken;

	dlm_table_lock(h);
	taken = pthread_mutex_trylock(&h->table->lock) != 0;
	if (!taken)
		pthread_mutex_unlock(&h->table->lock);
	dlm_table_unlock(h);
	return taken;
}

static void *nothing(void *arg)
{
	return arg;
}

/* It has to run before this process starts a thread. */
static void the_mutex_is_taken_after_a_fork_or_a_thread(void **state)
{
	for (int forks = 1; forks >= 0; forks--) {
		struct dlm_handle h = { .spare_nudge = -1, .stop_thread = -1 };
		pthread_t thread;
		int status = 0;

		assert_int_equal(dlm_table_open(&h), 0);
		dlm_handle_known(&h, true);
		assert_false(takes_the_mutex(&h));
		if (!forks) {
			assert_int_equal(pthread_create(&thread, NULL, nothing, NULL), 0);
			assert_int_equal(pthread_join(thread, NULL), 0);
		} else if (fork() == 0) {
			_exit(!takes_the_mutex(&h));
		} else {
			assert_true(wait(&status) > 0);
		}
		assert_int_equal(status, 0);
		assert_true(takes_the_mutex(&h));
		dlm_handle_known(&h, false);
		dlm_table_close(&h);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_mutex_is_taken_after_a_fork_or_a_thread),
		cmocka_unit_test(only_the_end_of_dlmd_loses_a_handle),
		cmocka_unit_test(the_answer_to_a_cancelled_call_goes_to_nobody_else),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
