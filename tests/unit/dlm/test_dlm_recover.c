/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Several nodes: masters and directory, and what becomes of locks when a node that plays some part dies. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "dlm_world.h"

static void the_first_user_is_master(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);

	for (unsigned dir = 1; dir <= 3; dir++) {
		const char *name = w_name(w, dir);

		(void)w_get(w, p[2], name, DLM_PR, 0, 0);
		(void)w_get(w, p[1], name, DLM_PR, 0, 0);
		(void)w_get(w, p[3], name, DLM_EX, DLM_F_NOQUEUE, EAGAIN);
		for (unsigned i = 1; i <= 3; i++)
			assert_int_equal(w_master(w, i, name), 2);
	}
	dlm_world_free(w);
}

/* Whoever plays a part in it dies, in turn: master, holder, directory node, or more than one of these at once. */
static void somebody_dies(void **state)
{
	for (unsigned dir = 1; dir <= 3; dir++)
		for (unsigned master = 1; master <= 3; master++)
			for (unsigned dies = 1; dies <= 2; dies++) {
				unsigned p[4];
				struct dlm_world *w = w_three(p);
				const char *name = w_name(w, dir);
				uint32_t keep = w_get(w, p[master], name, DLM_NL, 0, 0),
					 holder = w_get(w, p[1], name, DLM_EX, 0, 0), waits;

				waits = w_lock(w, p[3], name, DLM_EX, 0);
				dlm_world_settle(w);
				assert_int_equal(w_status(w, p[3], waits), W_NOTHING);
				assert_int_equal(w_blocks(w, p[1], holder), DLM_EX);
				dlm_world_crash(w, dies);
				assert_int_equal(w_status(w, p[3], waits), W_NOTHING);
				dlm_world_fenced(w, dies);
				if (dies == 2) {
					assert_int_equal(w_status(w, p[3], waits), W_NOTHING);
					w_unlock(w, p[1], holder, 0, NULL);
					dlm_world_settle(w);
					assert_int_equal(w_status(w, p[1], holder), DLM_EUNLOCK);
				}
				assert_int_equal(w_status(w, p[3], waits), 0);
				assert_int_equal(w_status(w, p[3], waits), W_NOTHING);
				if (dies != master) {
					w_unlock(w, p[master], keep, 0, NULL);
					dlm_world_settle(w);
					assert_int_equal(w_status(w, p[master], keep), DLM_EUNLOCK);
				}
				dlm_world_free(w);
			}
}

/* The operation was under way, or was carried out by a master that has said so to nobody. */
static void an_operation_under_way(void **state)
{
	static const struct {
		int from, to;
		uint32_t flags;
		int status;
	} ops[] = {
		{ DLM_NL, DLM_EX, 0, 0 },
		{ DLM_EX, DLM_NL, 0, 0 },
		{ DLM_EX, DLM_PR, 0, 0 },
		{ DLM_PR, DLM_CW, 0, 0 },
		{ DLM_CW, DLM_PR, 0, 0 },
		{ DLM_PR, DLM_EX, DLM_F_CONVDEADLK, 0 },
		{ DLM_EX, -1, 0, DLM_EUNLOCK },
	};

	for (unsigned i = 0; i < sizeof(ops) / sizeof(ops[0]); i++)
		for (unsigned heard = 0; heard < 2; heard++) {
			unsigned p[4];
			struct dlm_world *w = w_three(p);
			const char *name = w_name(w, 3);
			uint32_t id;

			(void)w_get(w, p[2], name, DLM_NL, 0, 0);
			id = w_get(w, p[1], name, ops[i].from, 0, 0);
			if (ops[i].to < 0)
				w_unlock(w, p[1], id, 0, NULL);
			else
				w_convert(w, p[1], id, ops[i].to, ops[i].flags, NULL);
			w_crash(w, 2, heard);
			assert_int_equal(w_status(w, p[1], id), ops[i].status);
			assert_int_equal(w_status(w, p[1], id), W_NOTHING);
			if (ops[i].to >= 0) {
				assert_int_equal(w_at_owner(w, p[1], id)->gr, ops[i].to);
				(void)w_get(w, p[3], name, ops[i].to, DLM_F_NOQUEUE,
					dlm_compatible(ops[i].to, ops[i].to) ? 0 : EAGAIN);
			}
			dlm_world_free(w);
		}
}

static void value_block_after_the_masters_death(void **state)
{
	for (int mode = 0; mode < DLM_NMODES; mode++) {
		unsigned p[4];
		struct dlm_world *w = w_three(p);
		const char *name = w_name(w, 3);
		const struct dlm_callback *cb;
		uint32_t id;

		(void)w_get(w, p[2], name, DLM_NL, 0, 0);
		id = w_get(w, p[1], name, DLM_EX, DLM_F_VALBLK, 0);
		w_convert(w, p[1], id, DLM_NL, DLM_F_VALBLK, "written");
		dlm_world_settle(w);
		(void)w_done(w, p[1], id);
		w_convert(w, p[1], id, mode, DLM_F_VALBLK, NULL);
		dlm_world_settle(w);
		(void)w_done(w, p[1], id);
		dlm_world_crash(w, 2);
		dlm_world_fenced(w, 2);
		id = w_lock(w, p[3], name, DLM_NL, DLM_F_VALBLK);
		dlm_world_settle(w);
		cb = w_done(w, p[3], id);
		assert_int_equal(cb->status, 0);
		assert_string_equal((const char *)cb->lvb, "written");
		/* Only who holds more than CR knows that nobody has written since. */
		assert_int_equal(cb->sbflags, mode > DLM_CR ? 0 : DLM_S_VALNOTVALID);
		dlm_world_free(w);
	}
}

static void invalidated_value_block_stays_invalid_after_the_masters_death(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	const char *name = w_name(w, 3);
	uint32_t id;

	(void)w_get(w, p[2], name, DLM_NL, 0, 0);
	id = w_get(w, p[1], name, DLM_EX, DLM_F_VALBLK, 0);
	w_convert(w, p[1], id, DLM_PR, DLM_F_VALBLK | DLM_F_IVVALBLK, "half done");
	dlm_world_settle(w);
	assert_int_equal(w_status(w, p[1], id), 0);
	w_crash(w, 2, true);
	id = w_lock(w, p[3], name, DLM_PR, DLM_F_VALBLK);
	dlm_world_settle(w);
	assert_int_equal(w_done(w, p[3], id)->sbflags, DLM_S_VALNOTVALID);
	dlm_world_free(w);
}

static void value_block_after_the_only_holders_death(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	uint32_t id = w_get(w, p[1], "r", DLM_EX, DLM_F_VALBLK, 0);

	w_unlock(w, p[1], id, DLM_F_VALBLK, "old");
	(void)w_get(w, p[2], "r", DLM_EX, DLM_F_VALBLK, 0);
	dlm_world_crash(w, 2);
	dlm_world_fenced(w, 2);
	id = w_lock(w, p[3], "r", DLM_PR, DLM_F_VALBLK);
	dlm_world_settle(w);
	assert_int_equal(w_done(w, p[3], id)->sbflags, DLM_S_VALNOTVALID);
	dlm_world_free(w);
}

static void without_quorum_nothing_is_granted(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	const char *name = w_name(w, 1);
	uint32_t id, other;

	dlm_world_quorum(w, false);
	id = w_lock(w, p[1], name, DLM_EX, 0);
	other = w_lock(w, p[2], name, DLM_EX, DLM_F_NOQUEUE);
	dlm_world_settle(w);
	assert_int_equal(w_status(w, p[1], id), W_NOTHING);
	assert_int_equal(w_status(w, p[2], other), W_NOTHING);
	dlm_world_quorum(w, true);
	assert_int_equal(w_status(w, p[1], id) + w_status(w, p[2], other), EAGAIN);
	dlm_world_free(w);
}

static void a_node_joins_and_leaves(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	const char *name = w_name(w, 2);
	uint32_t id = w_get(w, p[1], name, DLM_EX, 0, 0), waits = w_lock(w, p[3], name, DLM_PR, 0);

	dlm_world_settle(w);
	dlm_world_crash(w, 2);
	dlm_world_fenced(w, 2);
	dlm_world_boot(w, 2);
	p[2] = w_open(w, 2);
	(void)w_get(w, p[2], name, DLM_PR, DLM_F_NOQUEUE, EAGAIN);
	assert_int_equal(w_status(w, p[3], waits), W_NOTHING);
	/* The master goes in order, with its locks. */
	w_end(w, p[1]);
	p[1] = w_open(w, 1);
	w_end(w, p[1]);
	w->program[0] = (struct w_program){ .node = 1, .id = 4711 };
	assert_int_equal(w_call(w, 0, (struct dlm_call){ .op = DLM_CALL_RELEASE, .flags = 1 }, "s"), 0);
	assert_int_equal(w_call(w, 0, (struct dlm_call){ .op = DLM_CALL_RELEASE, .flags = 1 }, "s"), 0);
	dlm_world_settle(w);
	assert_int_equal(w_status(w, p[3], waits), 0);
	assert_int_not_equal(id, 0);
	assert_int_equal(w_call(w, 0, (struct dlm_call){ .op = DLM_CALL_RELEASE, .flags = 1 }, "s"), ENOENT);
	dlm_world_free(w);
}

/* A name that nobody uses is forgotten by its master and by the directory node, and somebody else can be master. */
static void unused_names_are_forgotten(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	const char *name = w_name(w, 3);
	uint32_t id = w_get(w, p[1], name, DLM_EX, 0, 0);

	w_unlock(w, p[1], id, 0, NULL);
	dlm_world_later(w, 5000);
	(void)w_get(w, p[2], name, DLM_NL, 0, 0);
	assert_int_equal(w_master(w, 2, name), 1);
	w_end(w, p[2]);
	dlm_world_later(w, 20000);
	assert_int_equal(w_master(w, 1, name), 0);
	p[2] = w_open(w, 2);
	(void)w_get(w, p[2], name, DLM_EX, 0, 0);
	assert_int_equal(w_master(w, 2, name), 2);
	dlm_world_free(w);
}

/* Once the directory node has dropped the name, another node may have been master and have written the block. */
static void a_forgotten_value_block_does_not_return(void **state)
{
	unsigned p[4];
	struct dlm_world *w = w_three(p);
	const char *name = w_name(w, 3);
	uint32_t id = w_get(w, p[1], name, DLM_EX, DLM_F_VALBLK, 0);

	w_unlock(w, p[1], id, DLM_F_VALBLK, "old");
	assert_non_null(w_done(w, p[1], id));
	w->now_ms += 60000;
	dlm_world_feed(w, 1, &(struct clu_event){ .type = CLU_EV_TIMER });
	id = w_lock(w, p[1], name, DLM_PR, DLM_F_VALBLK);
	w_break(w, 1, 3, true);
	assert_string_equal((const char *)w_done(w, p[1], id)->lvb, "");
	dlm_world_free(w);
}

/* Messages may be lost with a connection: what has no answer is said again, and done once. */
static void a_lost_connection(void **state)
{
	for (unsigned heard = 0; heard < 2; heard++) {
		unsigned p[4];
		struct dlm_world *w = w_three(p);
		const char *name = w_name(w, 2);
		uint32_t id;

		(void)w_get(w, p[2], name, DLM_NL, DLM_F_VALBLK, 0);
		id = w_get(w, p[1], name, DLM_EX, DLM_F_VALBLK, 0);
		w_convert(w, p[1], id, DLM_NL, DLM_F_VALBLK, "once");
		w_break(w, 1, 2, heard);
		assert_int_equal(w_status(w, p[1], id), 0);
		assert_int_equal(w_status(w, p[1], id), W_NOTHING);
		id = w_lock(w, p[3], name, DLM_PR, DLM_F_VALBLK);
		dlm_world_settle(w);
		assert_string_equal((const char *)w_done(w, p[3], id)->lvb, "once");
		dlm_world_free(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_user_is_master),
		cmocka_unit_test(somebody_dies),
		cmocka_unit_test(an_operation_under_way),
		cmocka_unit_test(value_block_after_the_masters_death),
		cmocka_unit_test(invalidated_value_block_stays_invalid_after_the_masters_death),
		cmocka_unit_test(value_block_after_the_only_holders_death),
		cmocka_unit_test(without_quorum_nothing_is_granted),
		cmocka_unit_test(a_node_joins_and_leaves),
		cmocka_unit_test(unused_names_are_forgotten),
		cmocka_unit_test(a_forgotten_value_block_does_not_return),
		cmocka_unit_test(a_lost_connection),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
