/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a node leaves a lock space, and how its dlmd ends or hangs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "dlm_world.h"

static const struct dlm_call create = { .op = DLM_CALL_NEW }, open_space = { .op = DLM_CALL_OPEN },
			     release = { .op = DLM_CALL_RELEASE }, force = { .op = DLM_CALL_RELEASE, .flags = 1 };

static void terminate(struct dlm_world *w, unsigned node)
{
	dlm_world_feed(w, node, &(struct clu_event){ .type = CLU_EV_SHUTDOWN });
	dlm_world_settle(w);
}

static void a_new_handle_waits_for_a_leave_that_is_under_way(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	unsigned leaver = w_start(w, 1), newcomer = w_start(w, 1);

	w_end(w, p[1]);
	w_post(w, leaver, release, "s");
	w_post(w, newcomer, create, "s");
	assert_false(w->program[newcomer].answered);
	w_end(w, leaver); /* its death does not take the newcomer's count along */
	dlm_world_settle(w);
	assert_true(w->program[newcomer].answered);
	(void)w_get(w, newcomer, "r", DLM_EX, 0, 0);
	(void)w_get(w, p[2], "r", DLM_EX, DLM_F_NOQUEUE, EAGAIN);
	dlm_world_free(w);
}

static void force_takes_no_lock_from_a_running_program(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	unsigned admin = w_start(w, 1);
	uint32_t id = w_get(w, p[1], "r", DLM_EX, 0, 0);

	assert_int_equal(w_call(w, admin, force, "s"), EBUSY);
	(void)w_get(w, p[2], "r", DLM_EX, DLM_F_NOQUEUE, EAGAIN);
	w_unlock(w, p[1], id, 0, NULL);
	dlm_world_settle(w);
	assert_int_equal(w_status(w, p[1], id), DLM_EUNLOCK);
	/* A handle that stays open gets no lock any more, neither during the leave nor after it. */
	w_post(w, admin, force, "s");
	(void)w_get(w, p[1], "r", DLM_EX, 0, ENOENT);
	(void)w_get(w, p[1], "r", DLM_EX, 0, ENOENT);
	assert_int_equal(w->program[admin].answer.error, 0);
	dlm_world_free(w);
}

static void a_release_does_not_count_a_program_that_waits_to_join(void **state)
{
	struct dlm_world *w = dlm_world_new(2, NULL);
	unsigned joiner = w_start(w, 1);

	dlm_world_quorum(w, false);
	assert_int_equal(w_call(w, joiner, create, "s"), W_NOTHING);
	assert_int_equal(w_call(w, w_start(w, 1), force, "s"), ENOENT);
	dlm_world_quorum(w, true);
	assert_true(w->program[joiner].answered);
	dlm_world_free(w);
}

static void a_leave_ends_when_the_node_was_away(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	unsigned leaver = w_start(w, 1);

	w_end(w, p[1]);
	w_post(w, leaver, release, "s");
	dlm_world_feed(w, 1, &(struct clu_event){ .type = CLU_EV_STATE });
	assert_true(w->program[leaver].answered);
	dlm_world_free(w);
}

static void the_last_node_ends_without_quorum(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	unsigned joiner = w_start(w, 1);

	(void)w_get(w, p[1], "r", DLM_EX, 0, 0);
	dlm_world_quorum(w, false);
	assert_int_equal(w_call(w, joiner, create, "other"), W_NOTHING);
	terminate(w, 1);
	assert_true(w->program[joiner].answered);
	assert_int_equal(w->program[joiner].answer.error, ESHUTDOWN);
	assert_int_equal(w->ends, 0);
	w_end(w, p[1]);
	dlm_world_settle(w);
	assert_int_equal(w->ends, 1);
	dlm_world_free(w);
}

/* Orphans keep a dlmd that is to end. One dlm_tool leave gives them up, however many programs were counted. */
static void orphans_are_given_up_while_dlmd_ends(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	unsigned admin = w_start(w, 1);

	w_end(w, w_open(w, 1));
	(void)w_get(w, p[1], "r", DLM_EX, DLM_F_PERSISTENT, 0);
	w_end(w, p[1]);
	terminate(w, 1);
	assert_int_equal(w->ends, 0);
	(void)w_get(w, p[2], "r", DLM_EX, DLM_F_NOQUEUE, EAGAIN);
	assert_int_equal(w_call(w, admin, open_space, "s"), 0);
	w_end(w, admin);
	assert_int_equal(w_call(w, w_start(w, 1), force, "s"), 0);
	assert_int_equal(w->ends, 1);
	(void)w_get(w, p[2], "r", DLM_EX, DLM_F_NOQUEUE, 0);
	dlm_world_free(w);
}

static void a_dlmd_that_hangs_is_named_and_fenced(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	Hawser__DlmAnswer *a;

	dlm_world_later(w, 100000);
	assert_int_equal(w->asked_fence, 0);
	w->up[1] = false; /* it gets no events, and stays a member */
	dlm_world_later(w, 10000);
	a = w_ask(w, 2, "info", "", "");
	assert_int_equal(a->spaces[0]->n_silent, 1);
	assert_non_null(strstr(a->spaces[0]->silent[0], "dlmd of node1 has not answered"));
	hawser__dlm_answer__free_unpacked(a, NULL);
	assert_null(w_ask(w, 2, "holders", "s", "r"));
	assert_int_equal(w->reply_error, -EHOSTDOWN);
	dlm_world_later(w, 15000);
	assert_int_equal(w->asked_fence, 0);
	dlm_world_later(w, 10000);
	assert_int_equal(w->asked_fence, 1);
	dlm_world_free(w);
}

/* A dlmd outside of all lock spaces is not fenced for its silence. */
static void silence_that_is_no_hang(void **state)
{
	struct dlm_world *w = dlm_world_new(3, NULL);

	(void)w_open(w, 1);
	(void)w_open(w, 2);
	w->up[3] = false;
	dlm_world_later(w, 100000);
	assert_int_equal(w->asked_fence, 0);
	dlm_world_free(w);
}

static void no_handle_without_a_record_of_the_membership(void **state)
{
	struct dlm_world *w = dlm_world_new(2, NULL);
	unsigned other = w_open(w, 2), first = w_start(w, 1), second = w_start(w, 1);

	w->disk_full = true;
	w_post(w, first, create, "s");
	assert_int_equal(w_call(w, w_start(w, 1), open_space, "s"), ENOENT);
	assert_int_equal(w->program[first].answer.error, EIO);
	assert_int_equal(w_call(w, second, create, "s"), EIO);
	assert_int_equal(dlm_space_find(w->core[2], "s")->members.n, 1);
	(void)w_get(w, other, "r", DLM_EX, 0, 0);
	w->disk_full = false;
	assert_int_equal(w_call(w, first, create, "s"), 0);
	(void)w_get(w, first, "r", DLM_EX, DLM_F_NOQUEUE, EAGAIN);
	dlm_world_free(w);
}

static void one_leave_stands_for_all_users_that_have_ended(void **state)
{
	const struct dlm_call all = { .op = DLM_CALL_RELEASE, .flags = DLM_RELEASE_FORCE | DLM_RELEASE_ALL };
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	unsigned admin = w_start(w, 1);

	w_end(w, w_open(w, 1));
	w_end(w, w_open(w, 1));
	assert_int_equal(w_call(w, admin, all, "s"), EBUSY);
	(void)w_get(w, p[1], "r", DLM_EX, DLM_F_PERSISTENT, 0);
	w_end(w, p[1]);
	assert_int_equal(w_call(w, admin, all, "s"), 0);
	assert_int_equal(dlm_space_find(w->core[2], "s")->members.n, 2);
	(void)w_get(w, p[2], "r", DLM_EX, DLM_F_NOQUEUE, 0);
	dlm_world_free(w);
}

/* The program that waited is the last counted user, but another one has only opened the lock space. */
static void a_join_that_is_given_up_takes_no_locks_along(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	unsigned holder = w_start(w, 1), joiner = w_start(w, 1);

	assert_int_equal(w_call(w, holder, open_space, "s"), 0);
	(void)w_get(w, holder, "r", DLM_EX, 0, 0);
	dlm_world_crash(w, 3);
	assert_int_equal(w_call(w, joiner, create, "s"), W_NOTHING);
	w_end(w, p[1]);
	assert_int_equal(w_call(w, w_start(w, 1), release, "s"), 0);
	w_end(w, joiner);
	dlm_world_settle(w);
	dlm_world_fenced(w, 3);
	(void)w_get(w, p[2], "r", DLM_EX, DLM_F_NOQUEUE, EAGAIN);
	dlm_world_free(w);
}

/* The node has restarted apart from the others, and fenced has accepted that. Their state still calls it lost. */
static void a_returned_node_has_time_to_say_that_it_is_clean(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);

	dlm_world_crash(w, 1);
	w->victim = 0;
	w->merges = true;
	dlm_world_boot(w, 1);
	dlm_world_later(w, DLM_ASK_FENCE_MS);
	assert_int_equal(w->asked_fence, 0);
	(void)w_get(w, p[3], "r", DLM_EX, 0, 0);
	dlm_world_free(w);
}

static void a_node_whose_fenced_is_back_has_time_to_start_dlmd(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);

	dlm_world_crash(w, 3);
	dlm_world_later(w, DLM_ASK_FENCE_MS - 100);
	dlm_world_fenced_rejoins(w);
	dlm_world_later(w, DLM_ASK_FENCE_MS - 100);
	assert_int_equal(w->asked_fence, 0);
	dlm_world_later(w, 100);
	assert_int_equal(w->asked_fence, 3);
	dlm_world_free(w);
}

static void a_newcomer_waits_before_it_asks_for_a_fencing(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);

	dlm_world_crash(w, 1);
	dlm_world_fenced(w, 1);
	dlm_world_crash(w, 3);
	w->victim = 0;
	dlm_world_boot(w, 1);
	assert_int_equal(w->asked_fence, 0);
	dlm_world_later(w, DLM_ASK_FENCE_MS);
	assert_int_equal(w->asked_fence, 3);
	dlm_world_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_handle_waits_for_a_leave_that_is_under_way),
		cmocka_unit_test(force_takes_no_lock_from_a_running_program),
		cmocka_unit_test(a_release_does_not_count_a_program_that_waits_to_join),
		cmocka_unit_test(a_leave_ends_when_the_node_was_away),
		cmocka_unit_test(the_last_node_ends_without_quorum),
		cmocka_unit_test(orphans_are_given_up_while_dlmd_ends),
		cmocka_unit_test(a_dlmd_that_hangs_is_named_and_fenced),
		cmocka_unit_test(silence_that_is_no_hang),
		cmocka_unit_test(no_handle_without_a_record_of_the_membership),
		cmocka_unit_test(one_leave_stands_for_all_users_that_have_ended),
		cmocka_unit_test(a_join_that_is_given_up_takes_no_locks_along),
		cmocka_unit_test(a_returned_node_has_time_to_say_that_it_is_clean),
		cmocka_unit_test(a_node_whose_fenced_is_back_has_time_to_start_dlmd),
		cmocka_unit_test(a_newcomer_waits_before_it_asks_for_a_fencing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
