/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The orphans that programs leave, and the limits of a user. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>

#include "dlm_world.h"

/* One node, with a lock space that all users may open. Program 0 is root's. */
static struct dlm_world *open_to_all(void)
{
	struct dlm_world *w = dlm_world_new(1, NULL);

	assert_int_equal(w_call(w, w_start(w, 1), (struct dlm_call){ .op = DLM_CALL_NEW, .mode = 0666 }, "s"), 0);
	return w;
}

static unsigned open_as(struct dlm_world *w, uint32_t uid)
{
	unsigned p = w_start(w, 1);

	assert_int_equal(w_call(w, p, (struct dlm_call){ .op = DLM_CALL_OPEN, .uid = uid }, "s"), 0);
	return p;
}

static const char *numbered(unsigned n)
{
	static char name[16];

	snprintf(name, sizeof(name), "r%u", n);
	return name;
}

static Hawser__DlmSpaceInfo info(struct dlm_world *w)
{
	Hawser__DlmAnswer *a = w_ask(w, 1, "info", "", "");
	Hawser__DlmSpaceInfo numbers = *a->spaces[0];

	hawser__dlm_answer__free_unpacked(a, NULL);
	return numbers;
}

static void orphans_do_not_use_up_the_handles(void **state)
{
	for (uint32_t uid = 0; uid <= 1; uid++) {
		struct dlm_world *w = open_to_all();

		for (unsigned i = 0; i < DLM_MAX_SLOTS + 10; i++) {
			unsigned p = open_as(w, uid);

			(void)w_get(w, p, numbered(i), DLM_EX, DLM_F_PERSISTENT, 0);
			w_end(w, p);
		}
		assert_int_equal(info(w).locks, DLM_MAX_SLOTS + 10);
		(void)w_get(w, open_as(w, 0), numbered(DLM_MAX_SLOTS), DLM_EX, DLM_F_NOQUEUE, EAGAIN);
		assert_int_equal(w_call(w, open_as(w, uid), (struct dlm_call){ .op = DLM_CALL_PURGE, .uid = uid }, ""), 0);
		assert_int_equal(info(w).locks, 0);
		dlm_world_free(w);
	}
}

static void a_refused_handle_is_not_counted(void **state)
{
	struct dlm_world *w = open_to_all();

	for (unsigned i = 1; i < DLM_MAX_SLOTS; i++)
		w->program[open_as(w, 0)].node = 0; /* the handle stays open */
	assert_int_equal(w_call(w, w_start(w, 1), (struct dlm_call){ .op = DLM_CALL_NEW }, "s"), EMFILE);
	assert_int_equal(info(w).users, 1);
	dlm_world_free(w);
}

static void a_user_has_a_limit_of_locks(void **state)
{
	struct dlm_world *w = open_to_all();
	unsigned p = open_as(w, 1), second = open_as(w, 1);
	uint32_t id = w_get(w, second, "r", DLM_NL, 0, 0);

	for (unsigned i = 1; i < DLM_LOCKS_PER_USER; i++)
		(void)w_get(w, p, numbered(i), DLM_NL, DLM_F_PERSISTENT, 0);
	(void)w_get(w, p, "r", DLM_NL, 0, ENOLCK);
	w_end(w, p);
	(void)w_get(w, second, "r", DLM_NL, 0, ENOLCK);
	(void)w_get(w, open_as(w, 2), "r", DLM_NL, 0, 0);
	(void)w_get(w, 0, "r", DLM_NL, 0, 0);
	w_unlock(w, second, id, 0, NULL);
	(void)w_get(w, second, "r", DLM_NL, 0, 0);
	(void)w_get(w, second, "r", DLM_NL, 0, ENOLCK);
	assert_int_equal(w_call(w, 0, (struct dlm_call){ .op = DLM_CALL_PURGE }, ""), 0);
	(void)w_get(w, second, "r", DLM_NL, 0, 0);
	dlm_world_free(w);
}

static void tables_of_ids_count_for_their_user(void **state)
{
	struct dlm_world *w = open_to_all();
	unsigned p[5];

	for (unsigned i = 0; i < 5; i++) {
		p[i] = open_as(w, 1);
		w->program[p[i]].next_id = DLM_IDS_PER_CLIENT / 2;
		(void)w_get(w, p[i], "r", DLM_NL, 0, i < 4 ? 0 : ENOLCK);
	}
	w_end(w, p[0]);
	(void)w_get(w, p[4], "r", DLM_NL, 0, 0);
	dlm_world_free(w);
}

static void unused_resources_are_bounded(void **state)
{
	struct dlm_world *w = open_to_all();
	unsigned p = open_as(w, 1);

	for (unsigned i = 0; i < DLM_MAX_UNUSED + 10; i++) {
		uint32_t id = w_get(w, p, numbered(i), DLM_NL, 0, 0);

		w_unlock(w, p, id, 0, NULL);
		assert_int_equal(w_status(w, p, id), DLM_EUNLOCK);
	}
	assert_int_equal(info(w).resources, DLM_MAX_UNUSED);
	dlm_world_free(w);
}

/* The program on node 2 ends while it converts from PR, and its successor adopts PR before the master has answered. */
static void adopt_during_conversion(int to, int error)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	unsigned heir = w_open(w, 2);
	uint32_t id;

	(void)w_get(w, p[1], "r", DLM_PR, 0, 0);
	id = w_get(w, p[2], "r", DLM_PR, DLM_F_PERSISTENT, 0);
	w_convert(w, p[2], id, to, DLM_F_PERSISTENT, NULL);
	w_end(w, p[2]);
	assert_int_equal(w_call(w, heir, (struct dlm_call){ .op = DLM_CALL_ADOPT, .mode = DLM_PR }, "r"), error);
	assert_int_equal(w->program[heir].answer.value, error ? 0 : id);
	assert_int_equal(w_status(w, heir, id), W_NOTHING);
	dlm_world_free(w);
}

static void an_adoption_waits_for_the_orphans_conversion(void **state)
{
	adopt_during_conversion(DLM_EX, 0); /* it is cancelled */
	adopt_during_conversion(DLM_NL, EAGAIN); /* it was granted: PR is lost */
}

static void a_purge_reaches_another_node_whose_link_breaks(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	struct clu_event broken = { .type = CLU_EV_DEVICE, .u.device = { .what = DLM_SAID_LINK, .id = 2 } };

	for (unsigned node = 2; node <= 3; node++) {
		(void)w_get(w, p[node], numbered(node), DLM_EX, DLM_F_PERSISTENT, 0);
		w_end(w, p[node]);
	}
	w->deaf = 2;
	assert_int_equal(w_call(w, p[1], (struct dlm_call){ .op = DLM_CALL_PURGE, .value = 2 }, ""), 0);
	w->deaf = 0;
	dlm_world_feed(w, 1, &broken);
	(void)w_get(w, p[1], numbered(2), DLM_EX, DLM_F_NOQUEUE, 0);
	(void)w_get(w, p[1], numbered(3), DLM_EX, DLM_F_NOQUEUE, EAGAIN);
	assert_int_equal(w_call(w, p[1], (struct dlm_call){ .op = DLM_CALL_PURGE, .value = 3 }, ""), 0);
	(void)w_get(w, p[1], numbered(3), DLM_EX, DLM_F_NOQUEUE, 0);
	dlm_world_free(w);
}

static void a_purge_fails_when_the_node_was_away(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);

	w_post(w, p[1], (struct dlm_call){ .op = DLM_CALL_PURGE, .value = 2 }, "");
	dlm_world_feed(w, 1, &(struct clu_event){ .type = CLU_EV_STATE });
	assert_true(w->program[p[1]].answered);
	assert_int_equal(w->program[p[1]].answer.error, EAGAIN);
	dlm_world_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(orphans_do_not_use_up_the_handles),
		cmocka_unit_test(a_refused_handle_is_not_counted),
		cmocka_unit_test(a_user_has_a_limit_of_locks),
		cmocka_unit_test(tables_of_ids_count_for_their_user),
		cmocka_unit_test(unused_resources_are_bounded),
		cmocka_unit_test(an_adoption_waits_for_the_orphans_conversion),
		cmocka_unit_test(a_purge_reaches_another_node_whose_link_breaks),
		cmocka_unit_test(a_purge_fails_when_the_node_was_away),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
