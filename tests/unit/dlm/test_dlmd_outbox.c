/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Callbacks for a program that reads late. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "dlmd_outbox.h"

static struct dlm_shm shm;
static struct dlmd_outbox outbox;

static int empty(void **state)
{
	dlmd_outbox_free(&outbox);
	memset(&outbox, 0, sizeof(outbox));
	memset(&shm, 0, sizeof(shm));
	return 0;
}

static void add(uint32_t id, enum dlm_callback_kind kind, int mode)
{
	struct dlm_callback cb = { .id = id, .kind = (uint8_t)kind, .mode = (int8_t)mode };

	(void)dlmd_outbox_add(&outbox, &shm, &cb, sizeof(cb));
}

/* As libdlm does. Id 0: none waits. */
static struct dlm_callback take(void)
{
	if (!dlm_ring_filled(&shm.cb) && shm.more)
		(void)dlmd_outbox_flush(&outbox, &shm);
	return dlm_ring_filled(&shm.cb) ? shm.callback[shm.cb.head++ % DLM_RING_CALLBACKS] : (struct dlm_callback){ 0 };
}

static void the_backlog_keeps_the_order(void **state)
{
	uint32_t added = 0, taken = 0;

	outbox.tail = shm.cb.tail = shm.cb.head = UINT32_MAX - 100; /* the counters wrap */
	while (added < 10 * DLM_RING_CALLBACKS) {
		add(++added, DLM_CB_DONE, DLM_EX);
		if (added % 3 == 0)
			assert_int_equal(take().id, ++taken);
	}
	while (taken < added)
		assert_int_equal(take().id, ++taken);
	assert_int_equal(take().id, 0);
	assert_false(shm.more);
}

static void unread_blocking_callbacks_fold(void **state)
{
	static const int asked[] = { DLM_PR, DLM_PR, DLM_CW, DLM_EX, DLM_PW, DLM_CW }, kept[] = { DLM_PR, DLM_CW, DLM_EX };

	/* In the ring, and behind a full one. */
	for (uint32_t before = 0; before <= DLM_RING_CALLBACKS; before += DLM_RING_CALLBACKS) {
		for (uint32_t i = 0; i < before; i++)
			add(2, DLM_CB_DONE, DLM_NL);
		for (unsigned i = 0; i < 6; i++)
			add(1, DLM_CB_BLOCKS, asked[i]);
		add(1, DLM_CB_DONE, DLM_PW);
		add(1, DLM_CB_BLOCKS, DLM_EX);
		for (uint32_t i = 0; i < before; i++)
			assert_int_equal(take().id, 2);
		for (unsigned i = 0; i < 3; i++)
			assert_int_equal(take().mode, kept[i]);
		assert_int_equal(take().kind, DLM_CB_DONE);
		assert_int_equal(take().kind, DLM_CB_BLOCKS);
		assert_int_equal(take().id, 0);
	}
}

/* The holder is stopped, and others ask for its locks again and again. An adopted lock has the id of another handle. */
static void alternating_requests_do_not_grow_the_backlog(void **state)
{
	static const uint32_t ids[] = { 1, 1 + DLM_IDS_PER_CLIENT };
	unsigned last[2] = { 0, 0 };

	for (uint32_t i = 0; i < 10 * DLM_RING_CALLBACKS; i++)
		add(ids[i % 2], DLM_CB_BLOCKS, i / 2 % 2 ? DLM_PR : DLM_CW);
	assert_int_equal(outbox.backlog.len, 4 * sizeof(struct dlm_callback));
	while (take().id)
		;
	/* All is read: each request is news again. */
	for (uint32_t i = 0; i < 4; i++) {
		add(ids[i % 2], DLM_CB_BLOCKS, i / 2 ? DLM_PR : DLM_CW);
		last[i % 2] += take().id == ids[i % 2];
	}
	assert_true(last[0] == 2 && last[1] == 2);
}

static void the_limits_count_all_handles_of_a_user(void **state)
{
	assert_int_equal(dlmd_outbox_load(false, 1, DLMD_BACKLOG_PER_USER - 1), DLMD_LOAD_FINE);
	assert_int_equal(dlmd_outbox_load(false, 1, DLMD_BACKLOG_PER_USER), DLMD_LOAD_THROTTLED);
	assert_int_equal(dlmd_outbox_load(false, 0, DLMD_BACKLOG_PER_USER), DLMD_LOAD_FINE);
	assert_int_equal(dlmd_outbox_load(false, 1, DLMD_MAX_BACKLOG + 1), DLMD_LOAD_OVERFLOWS);
	assert_int_equal(dlmd_outbox_load(true, DLMD_MAX_BACKLOG, 2 * DLMD_MAX_BACKLOG), DLMD_LOAD_FINE);
	assert_int_equal(dlmd_outbox_load(true, DLMD_MAX_BACKLOG + 1, 0), DLMD_LOAD_OVERFLOWS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(the_backlog_keeps_the_order, empty),
		cmocka_unit_test_teardown(unread_blocking_callbacks_fold, empty),
		cmocka_unit_test_teardown(alternating_requests_do_not_grow_the_backlog, empty),
		cmocka_unit_test(the_limits_count_all_handles_of_a_user),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
