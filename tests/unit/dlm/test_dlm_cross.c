/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Operations that cross others, or an end: an answer that is lost, a master that dies, a node that was away. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "dlm_world.h"

/* What was said beside the status is said again with it: here, that a writer has died. */
static void an_answer_is_said_again_whole(void **state)
{
	for (unsigned heard = 0; heard < 2; heard++) {
		unsigned p[4];
		struct dlm_world *w = w_three(p);
		const char *name = w_name(w, 2);
		const struct dlm_callback *cb;
		uint32_t id;

		(void)w_get(w, p[2], name, DLM_NL, 0, 0);
		(void)w_get(w, p[3], name, DLM_EX, DLM_F_VALBLK, 0);
		w_end(w, p[3]);
		id = w_get(w, p[1], name, DLM_NL, 0, 0);
		w_convert(w, p[1], id, DLM_PR, DLM_F_VALBLK, NULL);
		w_break(w, 1, 2, heard);
		cb = w_done(w, p[1], id);
		assert_non_null(cb);
		assert_int_equal(cb->status, 0);
		assert_int_equal(cb->sbflags, DLM_S_VALNOTVALID);
		dlm_world_free(w);
	}
}

/*
 * A conversion that may be demoted was, at a master that has died since, and somebody else got what that made free. What
 * its owner knows of the mode and of the value block is out of date.
 */
static void demoted_by_a_master_that_died(void **state)
{
	static const int to[] = { DLM_EX, DLM_PR };

	for (unsigned i = 0; i < 2; i++) {
		unsigned p[4];
		struct dlm_world *w = w_three(p);
		const char *name = w_name(w, 3);
		const struct dlm_callback *cb;
		uint32_t other = w_get(w, p[2], name, DLM_CW, 0, 0), first, id;

		first = w_get(w, p[3], name, DLM_NL, 0, 0);
		id = w_get(w, p[1], name, DLM_CW, DLM_F_VALBLK, 0);
		w_convert(w, p[3], first, DLM_EX, DLM_F_VALBLK, NULL);
		dlm_world_settle(w);
		w_convert(w, p[1], id, to[i], DLM_F_VALBLK | DLM_F_CONVDEADLK, NULL);
		dlm_world_settle(w);
		w_unlock(w, p[2], other, 0, NULL);
		dlm_world_settle(w);
		assert_int_equal(w_status(w, p[3], first), 0);
		w_convert(w, p[3], first, DLM_EX, DLM_F_VALBLK, "newer");
		dlm_world_settle(w);
		assert_int_equal(w_status(w, p[3], first), 0);
		w_crash(w, 2, false);
		assert_null(w_done(w, p[1], id));
		w_unlock(w, p[3], first, 0, NULL);
		dlm_world_settle(w);
		cb = w_done(w, p[1], id);
		assert_non_null(cb);
		assert_int_equal(cb->status, 0);
		assert_true(cb->sbflags & DLM_S_DEMOTED);
		assert_string_equal((const char *)cb->lvb, "newer");
		dlm_world_free(w);
	}
}

/* The lock has ended while its program asks for that: the end itself is all that it hears, once. */
static void an_end_crosses_an_unlock(void **state)
{
	static const uint32_t flags[] = { DLM_F_CANCEL, DLM_F_FORCEUNLOCK };

	for (unsigned i = 0; i < 2; i++) {
		unsigned p[4];
		struct dlm_world *w = w_three(p);
		const char *name = w_name(w, 1);
		uint32_t id;

		(void)w_get(w, p[2], name, DLM_EX, 0, 0);
		id = w_get(w, p[1], name, DLM_EX, DLM_F_NOQUEUE, EAGAIN);
		w_unlock(w, p[1], id, flags[i], NULL);
		dlm_world_settle(w);
		assert_int_equal(w_status(w, p[1], id), W_NOTHING);
		/* Nothing can cross a plain unlock: that one is a mistake. */
		w_unlock(w, p[1], id, 0, NULL);
		dlm_world_settle(w);
		assert_int_equal(w_status(w, p[1], id), ENOENT);
		dlm_world_free(w);
	}
}

/* A node whose cluster has gone on without it joins the lock space anew; its programs notice nothing but a delay. */
static void programs_of_a_node_that_was_away(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	const char *name = w_name(w, 1);
	struct clu_event away = { .type = CLU_EV_STATE };
	uint32_t waits, late, timed;

	(void)w_get(w, p[2], name, DLM_EX, 0, 0);
	waits = w_lock(w, p[1], name, DLM_PR, 0);
	timed = w_lock(w, p[1], name, DLM_PR, DLM_F_TIMEOUT);
	dlm_world_settle(w);
	dlm_world_feed(w, 1, &away);
	assert_false(dlm_space_find(w->core[1], "s")->local);
	w_unlock(w, p[1], waits, DLM_F_FORCEUNLOCK, NULL);
	late = w_lock(w, p[1], name, DLM_CR, 0);
	assert_int_equal(w_status(w, p[1], waits), DLM_EUNLOCK);
	/* Time goes on for them, too. */
	w->now_ms += 5000;
	dlm_world_feed(w, 1, &(struct clu_event){ .type = CLU_EV_TIMER });
	assert_int_equal(w_status(w, p[1], timed), ETIMEDOUT);
	assert_true(dlm_ops.deadline(w->core[1]) > w->now_ms);
	assert_int_equal(w_status(w, p[1], late), W_NOTHING);
	w_end(w, p[1]);
	assert_int_equal(dlm_space_find(w->core[1], "s")->n_locks, 0);
	dlm_world_free(w);
}

/* What was said in a recovery that was broken off does not end the next one. */
static void words_of_an_earlier_recovery(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	struct dlm_space *sp = dlm_space_find(w->core[1], "s");
	struct dlm_msg end = { .type = DLM_MSG_END, .gr = DLM_IV, .mode = DLM_IV, .space = sp->id };

	sp->ends.n = 0;
	for (unsigned i = 0; i < 2; i++) {
		struct clu_event ev = { .type = CLU_EV_DEVICE };
		struct clu_buf b = CLU_BUF_INIT;

		end.epoch = sp->epoch - 1 + i;
		dlm_wire_put(&b, &end);
		ev.u.device = (struct clu_device){ .what = DLM_SAID_PEER, .id = 2, .data = b.data, .len = b.len };
		dlm_world_feed(w, 1, &ev);
		clu_buf_free(&b);
		assert_int_equal(sp->ends.n, i);
	}
	dlm_world_free(w);
}

/* A name that node 1 has just given up, while node 2 still takes node 1 for its master. */
static const char *forgotten_name(struct dlm_world *w, const unsigned p[4], unsigned directory)
{
	const char *name = w_name(w, directory);
	uint32_t first = w_get(w, p[1], name, DLM_NL, 0, 0), second = w_get(w, p[2], name, DLM_NL, 0, 0);

	w_unlock(w, p[1], first, 0, NULL);
	w_unlock(w, p[2], second, 0, NULL);
	dlm_world_settle(w);
	assert_int_equal(w_master(w, 2, name), 1);
	w->now_ms += 20000;
	dlm_world_feed(w, 1, &(struct clu_event){ .type = CLU_EV_TIMER });
	return name;
}

static void redirected_requests_do_not_block_each_other(void **state)
{
	for (unsigned directory = 1; directory <= 3; directory++)
		for (unsigned noqueue = 0; noqueue < 8; noqueue++) {
			unsigned p[4];
			struct dlm_world *w = w_three(p);
			const char *name = forgotten_name(w, p, directory);
			uint32_t id[3];

			for (unsigned i = 0; i < 3; i++)
				id[i] = w_lock(w, p[2], name, DLM_PR, noqueue >> i & 1 ? DLM_F_NOQUEUE : 0);
			dlm_world_settle(w);
			for (unsigned i = 0; i < 3; i++) {
				assert_int_equal(w_status(w, p[2], id[i]), 0);
				assert_null(w_done(w, p[2], id[i]));
			}
			(void)w_get(w, p[3], name, DLM_EX, DLM_F_NOQUEUE, EAGAIN);
			dlm_world_free(w);
		}
}

/* The old master has forgotten the name, and its word on one lock comes when this node is master: another one waits here. */
static void a_master_forgets_while_it_is_asked(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	const char *name = forgotten_name(w, p, 2);
	uint32_t first = w_lock(w, p[2], name, DLM_EX, 0), second = w_lock(w, p[2], name, DLM_EX, 0);

	w_unlock(w, p[2], first, DLM_F_FORCEUNLOCK, NULL);
	dlm_world_settle(w);
	assert_int_equal(w_master(w, 2, name), 2);
	assert_int_equal(w_status(w, p[2], first), DLM_EUNLOCK);
	assert_int_equal(w_status(w, p[2], second), 0);
	dlm_world_free(w);
}

/* Until the owner has recorded CW, its PR keeps others out. Without a failure that is over before its program hears. */
static void a_former_mode_blocks_until_it_is_acknowledged(void **state)
{
	for (unsigned lost = 0; lost < 2; lost++) {
		unsigned p[4];
		struct dlm_world *w = w_three(p);
		const char *name = w_name(w, 3);
		uint32_t id;

		(void)w_get(w, p[2], name, DLM_NL, 0, 0);
		id = w_get(w, p[1], name, DLM_PR, 0, 0);
		w_convert(w, p[1], id, DLM_CW, 0, NULL);
		w->deaf = lost;
		(void)w_get(w, p[3], name, DLM_CW, DLM_F_NOQUEUE, EAGAIN);
		w->deaf = 0;
		if (lost)
			w_break(w, 1, 2, false);
		assert_int_equal(w_status(w, p[1], id), 0);
		(void)w_get(w, p[3], name, DLM_CW, DLM_F_NOQUEUE, 0);
		dlm_world_free(w);
	}
}

/* Two masters die, one after the other. What was under way when the first one died says nothing of later. */
static void a_second_master_dies(void **state)
{
	struct dlm_world *w = dlm_world_new(4, NULL);
	unsigned p[5];
	const char *name;
	uint32_t id;

	for (unsigned i = 1; i <= 4; i++)
		p[i] = w_open(w, i);
	dlm_world_settle(w);
	/* Whoever has to find the master is the next one: n3, then another. */
	name = w_name(w, 3);
	(void)w_get(w, p[2], name, DLM_NL, 0, 0);
	id = w_get(w, p[1], name, DLM_PR, 0, 0);
	w_convert(w, p[1], id, DLM_CW, 0, NULL);
	w_crash(w, 2, false);
	assert_int_equal(w_status(w, p[1], id), 0);
	w_convert(w, p[1], id, DLM_EX, 0, NULL);
	dlm_world_settle(w);
	assert_int_equal(w_status(w, p[1], id), 0);
	w_crash(w, 3, false);
	(void)w_get(w, p[4], name, DLM_CW, DLM_F_NOQUEUE, EAGAIN);
	dlm_world_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_answer_is_said_again_whole),
		cmocka_unit_test(demoted_by_a_master_that_died),
		cmocka_unit_test(an_end_crosses_an_unlock),
		cmocka_unit_test(programs_of_a_node_that_was_away),
		cmocka_unit_test(words_of_an_earlier_recovery),
		cmocka_unit_test(a_master_forgets_while_it_is_asked),
		cmocka_unit_test(redirected_requests_do_not_block_each_other),
		cmocka_unit_test(a_former_mode_blocks_until_it_is_acknowledged),
		cmocka_unit_test(a_second_master_dies),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
