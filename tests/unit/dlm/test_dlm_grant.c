/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules of a master: tables, order, flags, value blocks. One node, so that nothing is under way. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "dlm_world.h"

static const char *const modes = "NL CR CW PR PW EX";

static void compatible_modes(void **state)
{
	static const char *const beside[] = { "yyyyyy", "yyyyy-", "yyy---", "yy-y--", "yy----", "y-----" };

	for (int a = 0; a < DLM_NMODES; a++)
		for (int b = 0; b < DLM_NMODES; b++) {
			struct dlm_world *w = dlm_world_new(1, NULL);
			unsigned p = w_open(w, 1);
			uint32_t first = w_lock(w, p, "r", a, 0), second = w_lock(w, p, "r", b, DLM_F_NOQUEUE);

			assert_int_equal(w_status(w, p, first), 0);
			assert_int_equal(w_status(w, p, second), beside[a][b] == 'y' ? 0 : EAGAIN);
			assert_int_equal(dlm_compatible(a, b), beside[a][b] == 'y');
			dlm_world_free(w);
		}
	assert_string_equal(dlm_mode_name(DLM_EX), modes + 15);
}

static void value_block_moves(void **state)
{
	/* Rows: from none, NL ... EX; columns: to NL ... EX. */
	static const char *const moves[] = { "RRRRRR", "RRRRRR", ".RRRRR", "..RRRR", "...RRR", "WWWWWR", "WWWWWW" };

	for (int from = DLM_IV; from < DLM_NMODES; from++)
		for (int to = 0; to < DLM_NMODES; to++)
			assert_int_equal(dlm_lvb_move(from, to), moves[from + 1][to] == 'R'   ? DLM_LVB_READ
								 : moves[from + 1][to] == 'W' ? DLM_LVB_WRITE
											      : DLM_LVB_NONE);
}

/* For each pair of modes: what a conversion does to the block of the resource, as the next reader sees it. */
static void value_block_of_conversions(void **state)
{
	for (int from = 0; from < DLM_NMODES; from++)
		for (int to = 0; to < DLM_NMODES; to++)
			for (int bad = 0; bad < 2; bad++) {
				struct dlm_world *w = dlm_world_new(1, NULL);
				unsigned p = w_open(w, 1);
				uint32_t id = w_lock(w, p, "r", DLM_EX, DLM_F_VALBLK), reader;
				const struct dlm_callback *cb;
				bool writes = dlm_lvb_move(from, to) == DLM_LVB_WRITE;

				assert_int_equal(w_status(w, p, id), 0);
				w_convert(w, p, id, DLM_NL, DLM_F_VALBLK, "old");
				assert_int_equal(w_status(w, p, id), 0);
				w_convert(w, p, id, from, 0, NULL);
				assert_int_equal(w_status(w, p, id), 0);
				w_convert(w, p, id, to, bad ? DLM_F_IVVALBLK : DLM_F_VALBLK, "new");
				cb = w_done(w, p, id);
				assert_int_equal(cb->status, 0);
				if (!bad && dlm_lvb_move(from, to) == DLM_LVB_READ) {
					assert_true(cb->has_lvb);
					assert_string_equal((const char *)cb->lvb, "old");
				}
				w_convert(w, p, id, DLM_NL, 0, NULL);
				(void)w_done(w, p, id);
				reader = w_lock(w, p, "r", DLM_PR, DLM_F_VALBLK);
				cb = w_done(w, p, reader);
				assert_non_null(cb);
				assert_int_equal(cb->status, 0);
				assert_int_equal(cb->sbflags, bad && writes ? DLM_S_VALNOTVALID : 0);
				assert_string_equal((const char *)cb->lvb, !bad && writes ? "new" : "old");
				dlm_world_free(w);
			}
}

static void value_block_of_unlocks(void **state)
{
	for (int mode = 0; mode < DLM_NMODES; mode++)
		for (int bad = 0; bad < 2; bad++) {
			struct dlm_world *w = dlm_world_new(1, NULL);
			unsigned p = w_open(w, 1);
			uint32_t keep = w_lock(w, p, "r", DLM_NL, 0), id = w_lock(w, p, "r", mode, 0);
			const struct dlm_callback *cb;

			w_unlock(w, p, id, bad ? DLM_F_IVVALBLK : DLM_F_VALBLK, "new");
			assert_int_equal(w_status(w, p, keep), 0);
			assert_int_equal(w_status(w, p, id), 0);
			assert_int_equal(w_status(w, p, id), DLM_EUNLOCK);
			id = w_lock(w, p, "r", DLM_CR, DLM_F_VALBLK);
			cb = w_done(w, p, id);
			assert_string_equal((const char *)cb->lvb, mode >= DLM_PW && !bad ? "new" : "");
			assert_int_equal(cb->sbflags, mode >= DLM_PW && bad ? DLM_S_VALNOTVALID : 0);
			dlm_world_free(w);
		}
}

/* An invalid block becomes valid by a write only; a dead writer leaves an invalid one. */
static void value_block_of_a_dead_writer(void **state)
{
	struct dlm_world *w = dlm_world_new(1, NULL);
	unsigned p = w_open(w, 1), dies = w_open(w, 1);
	uint32_t keep = w_lock(w, p, "r", DLM_NL, DLM_F_VALBLK);

	(void)w_lock(w, dies, "r", DLM_EX, DLM_F_VALBLK);
	w_end(w, dies);
	(void)w_done(w, p, keep);
	w_convert(w, p, keep, DLM_PR, DLM_F_VALBLK, NULL);
	assert_int_equal(w_done(w, p, keep)->sbflags, DLM_S_VALNOTVALID);
	w_convert(w, p, keep, DLM_EX, DLM_F_VALBLK, NULL);
	assert_int_equal(w_done(w, p, keep)->sbflags, DLM_S_VALNOTVALID);
	w_convert(w, p, keep, DLM_NL, DLM_F_VALBLK, "x");
	assert_int_equal(w_done(w, p, keep)->sbflags, 0);
	w_convert(w, p, keep, DLM_PR, DLM_F_VALBLK, NULL);
	assert_int_equal(w_done(w, p, keep)->sbflags, 0);
	dlm_world_free(w);
}

/* ---- order ---- */

struct three {
	struct dlm_world *w;
	unsigned p;
	uint32_t a, b, c;
};

static struct three three(int a, int b, int c)
{
	struct three t = { .w = dlm_world_new(1, NULL) };

	t.p = w_open(t.w, 1);
	t.a = w_lock(t.w, t.p, "r", a, 0);
	t.b = w_lock(t.w, t.p, "r", b, 0);
	t.c = c == DLM_IV ? 0 : w_lock(t.w, t.p, "r", c, 0);
	assert_int_equal(w_status(t.w, t.p, t.a), 0);
	return t;
}

static void new_requests_keep_their_order(void **state)
{
	struct three t = three(DLM_PR, DLM_EX, DLM_PR);
	uint32_t nl = w_lock(t.w, t.p, "r", DLM_NL, 0), quick = w_lock(t.w, t.p, "r", DLM_NL, DLM_F_EXPEDITE),
		 jumps = w_lock(t.w, t.p, "r", DLM_PR, DLM_F_NOORDER);

	assert_int_equal(w_status(t.w, t.p, t.b), W_NOTHING);
	assert_int_equal(w_status(t.w, t.p, t.c), W_NOTHING); /* compatible, and behind all the same */
	assert_int_equal(w_status(t.w, t.p, nl), W_NOTHING);
	assert_int_equal(w_status(t.w, t.p, quick), 0);
	assert_int_equal(w_status(t.w, t.p, jumps), 0);
	w_unlock(t.w, t.p, t.a, 0, NULL);
	assert_int_equal(w_status(t.w, t.p, t.b), W_NOTHING);
	w_unlock(t.w, t.p, jumps, 0, NULL);
	assert_int_equal(w_status(t.w, t.p, t.b), 0);
	w_unlock(t.w, t.p, t.b, 0, NULL);
	assert_int_equal(w_status(t.w, t.p, t.c), 0);
	assert_int_equal(w_status(t.w, t.p, nl), 0);
	dlm_world_free(t.w);
}

static void head_of_the_queue(void **state)
{
	struct three t = three(DLM_EX, DLM_EX, DLM_IV);
	uint32_t first = w_lock(t.w, t.p, "r", DLM_EX, DLM_F_HEADQUE);

	w_unlock(t.w, t.p, t.a, 0, NULL);
	assert_int_equal(w_status(t.w, t.p, first), 0);
	assert_int_equal(w_status(t.w, t.p, t.b), W_NOTHING);
	dlm_world_free(t.w);
}

static void conversions_come_first(void **state)
{
	struct three t = three(DLM_CR, DLM_PW, DLM_IV);
	uint32_t waits = w_lock(t.w, t.p, "r", DLM_PW, 0);

	assert_int_equal(w_status(t.w, t.p, t.b), 0);
	w_convert(t.w, t.p, t.a, DLM_PR, 0, NULL); /* has to wait for b */
	assert_int_equal(w_status(t.w, t.p, t.a), W_NOTHING);
	w_unlock(t.w, t.p, t.b, 0, NULL);
	assert_int_equal(w_status(t.w, t.p, t.a), 0);
	assert_int_equal(w_status(t.w, t.p, waits), W_NOTHING);
	dlm_world_free(t.w);
}

static void a_conversion_overtakes_unless_told_otherwise(void **state)
{
	for (int queued = 0; queued < 2; queued++) {
		struct three t = three(DLM_NL, DLM_CR, DLM_PR);

		assert_int_equal(w_status(t.w, t.p, t.b), 0);
		assert_int_equal(w_status(t.w, t.p, t.c), 0);
		w_convert(t.w, t.p, t.b, DLM_PW, 0, NULL);
		assert_int_equal(w_status(t.w, t.p, t.b), W_NOTHING);
		w_convert(t.w, t.p, t.a, DLM_CR, queued ? DLM_F_QUECVT : 0, NULL);
		assert_int_equal(w_status(t.w, t.p, t.a), queued ? W_NOTHING : 0);
		dlm_world_free(t.w);
	}
}

static void conversion_deadlock(void **state)
{
	static const struct {
		uint32_t flags;
		int status, sbflags;
	} want[] = {
		{ 0, EDEADLK, 0 },
		{ DLM_F_CONVDEADLK, W_NOTHING, 0 },
		{ DLM_F_NODLCKWT, W_NOTHING, 0 },
	};

	for (unsigned i = 0; i < 3; i++) {
		struct three t = three(DLM_PR, DLM_PR, DLM_IV);

		assert_int_equal(w_status(t.w, t.p, t.b), 0);
		w_convert(t.w, t.p, t.a, DLM_EX, 0, NULL);
		w_convert(t.w, t.p, t.b, DLM_EX, want[i].flags, NULL);
		assert_int_equal(w_status(t.w, t.p, t.b), want[i].status);
		if (want[i].flags == DLM_F_CONVDEADLK) {
			/* It gave way: the other one has it, and then it has. */
			assert_int_equal(w_status(t.w, t.p, t.a), 0);
			w_unlock(t.w, t.p, t.a, 0, NULL);
			assert_int_equal(w_done(t.w, t.p, t.b)->sbflags, DLM_S_DEMOTED);
		} else if (want[i].flags == DLM_F_NODLCKWT) {
			assert_int_equal(w_blocks(t.w, t.p, t.b), DLM_EX);
		} else {
			assert_int_equal(w_at_owner(t.w, t.p, t.b)->gr, DLM_PR);
			w_unlock(t.w, t.p, t.b, 0, NULL);
			assert_int_equal(w_status(t.w, t.p, t.a), 0);
		}
		dlm_world_free(t.w);
	}
}

static void alternative_modes(void **state)
{
	struct three t = three(DLM_PR, DLM_NL, DLM_IV);
	uint32_t pr = w_lock(t.w, t.p, "r", DLM_EX, DLM_F_ALTPR | DLM_F_ALTCW);
	const struct dlm_callback *cb = w_done(t.w, t.p, pr);

	assert_int_equal(cb->mode, DLM_PR);
	assert_int_equal(cb->sbflags, DLM_S_ALTMODE);
	assert_int_equal(w_status(t.w, t.p, w_lock(t.w, t.p, "r", DLM_EX, DLM_F_ALTCW)), W_NOTHING);
	dlm_world_free(t.w);
}

static void an_alternative_mode_after_a_wait(void **state)
{
	struct three t = three(DLM_EX, DLM_NL, DLM_IV);
	uint32_t id = w_lock(t.w, t.p, "r", DLM_CW, DLM_F_ALTPR);
	const struct dlm_callback *cb;

	w_convert(t.w, t.p, t.a, DLM_PR, 0, NULL);
	cb = w_done(t.w, t.p, id);
	assert_non_null(cb);
	assert_int_equal(cb->mode, DLM_PR);
	assert_int_equal(cb->sbflags, DLM_S_ALTMODE);
	dlm_world_free(t.w);
}

/* With a walk through the queues for each call, this takes many minutes. */
static void very_many_locks_on_one_name(void **state)
{
	enum { HOLDERS = 100000,
		WAITERS = 100000 };
	struct dlm_world *w = dlm_world_new(1, NULL);
	unsigned readers = w_open(w, 1), writers = w_open(w, 1), notified = 0;
	uint32_t first = w->program[writers].answer.value + 1;

	for (unsigned i = 0; i < HOLDERS; i++) {
		struct dlm_request q = { .op = DLM_REQ_LOCK, .mode = DLM_PR, .len = 1, .name = "r", .bast = i % 100 == 0 };
		struct clu_event ev = { .type = CLU_EV_DEVICE };

		q.id = w->program[readers].answer.value + i + 1;
		ev.u.device = (struct clu_device){ DLM_SAID_REQUESTS, w->program[readers].id, 0, &q, sizeof(q) };
		dlm_world_feed(w, 1, &ev);
		assert_int_equal(w_status(w, readers, q.id), 0);
	}
	for (unsigned i = 0; i < WAITERS; i++) {
		(void)w_lock(w, writers, "r", DLM_EX, i % 2 ? DLM_F_NOORDER : 0);
		notified += w->n_heard;
		w->n_heard = 0;
	}
	assert_int_equal(notified, HOLDERS / 100);
	w_end(w, readers);
	for (uint32_t id = first; id < first + WAITERS; id++) {
		assert_int_equal(w_status(w, writers, id), 0);
		assert_int_equal(w_blocks(w, writers, id), id < first + WAITERS - 1 ? DLM_EX : W_NOTHING);
		w_unlock(w, writers, id, 0, NULL);
		assert_int_equal(w_status(w, writers, id), DLM_EUNLOCK);
	}
	dlm_world_free(w);
}

/* ---- who is told ---- */

static void holders_hear_once_for_each_level(void **state)
{
	struct three t = three(DLM_PR, DLM_CW, DLM_IV);

	assert_int_equal(w_blocks(t.w, t.p, t.a), DLM_CW);
	(void)w_lock(t.w, t.p, "r", DLM_EX, 0);
	assert_int_equal(w_blocks(t.w, t.p, t.a), DLM_EX);
	(void)w_lock(t.w, t.p, "r", DLM_EX, 0);
	assert_int_equal(w_blocks(t.w, t.p, t.a), W_NOTHING);
	dlm_world_free(t.w);
}

static void a_refused_request_may_tell_them(void **state)
{
	struct three t = three(DLM_EX, DLM_NL, DLM_IV);

	assert_int_equal(w_status(t.w, t.p, w_lock(t.w, t.p, "r", DLM_PR, DLM_F_NOQUEUE)), EAGAIN);
	assert_int_equal(w_blocks(t.w, t.p, t.a), W_NOTHING);
	assert_int_equal(w_status(t.w, t.p, w_lock(t.w, t.p, "r", DLM_PR, DLM_F_NOQUEUE | DLM_F_NOQUEUEBAST)), EAGAIN);
	assert_int_equal(w_blocks(t.w, t.p, t.a), DLM_PR);
	dlm_world_free(t.w);
}

/* ---- cancel, unlock, time ---- */

static void cancel_and_force(void **state)
{
	struct three t = three(DLM_PR, DLM_EX, DLM_PR);

	w_unlock(t.w, t.p, t.b, DLM_F_CANCEL, NULL);
	assert_int_equal(w_status(t.w, t.p, t.b), DLM_ECANCEL);
	assert_null(w_at_owner(t.w, t.p, t.b));
	assert_int_equal(w_status(t.w, t.p, t.c), 0); /* nobody stands before it any more */
	w_convert(t.w, t.p, t.c, DLM_EX, 0, NULL);
	w_unlock(t.w, t.p, t.c, DLM_F_CANCEL, NULL);
	assert_int_equal(w_status(t.w, t.p, t.c), DLM_ECANCEL);
	assert_int_equal(w_at_owner(t.w, t.p, t.c)->gr, DLM_PR);
	w_unlock(t.w, t.p, t.c, DLM_F_CANCEL, NULL); /* nothing to cancel, nothing to say */
	assert_int_equal(w_status(t.w, t.p, t.c), W_NOTHING);
	w_convert(t.w, t.p, t.c, DLM_EX, 0, NULL);
	w_unlock(t.w, t.p, t.c, DLM_F_FORCEUNLOCK, NULL);
	assert_int_equal(w_status(t.w, t.p, t.c), DLM_EUNLOCK);
	assert_int_equal(w_status(t.w, t.p, t.c), W_NOTHING);
	dlm_world_free(t.w);
}

static void a_request_with_a_time_limit(void **state)
{
	struct three t = three(DLM_EX, DLM_PR, DLM_IV);
	uint32_t id = w_lock(t.w, t.p, "r", DLM_PR, DLM_F_TIMEOUT);

	dlm_world_later(t.w, 999);
	assert_int_equal(w_status(t.w, t.p, id), W_NOTHING);
	dlm_world_later(t.w, 2);
	assert_int_equal(w_status(t.w, t.p, id), ETIMEDOUT);
	assert_int_equal(w_status(t.w, t.p, t.b), W_NOTHING);
	dlm_world_free(t.w);
}

static void nonsense_is_refused(void **state)
{
	static const struct {
		int mode;
		uint32_t flags;
	} bad[] = {
		{ 6, 0 },
		{ -1, 0 },
		{ DLM_PR, DLM_F_CANCEL },
		{ DLM_PR, DLM_F_EXPEDITE },
		{ DLM_NL, DLM_F_EXPEDITE | DLM_F_NOQUEUE },
		{ DLM_PR, DLM_F_QUECVT },
		{ DLM_PR, DLM_F_CONVDEADLK },
		{ DLM_PR, 0x80000000u },
	};
	struct three t = three(DLM_PR, DLM_NL, DLM_IV);

	for (unsigned i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_int_equal(w_status(t.w, t.p, w_lock(t.w, t.p, "r", bad[i].mode, bad[i].flags)), EINVAL);
	w_convert(t.w, t.p, t.a, DLM_CR, DLM_F_QUECVT, NULL); /* down: it cannot be queued */
	assert_int_equal(w_status(t.w, t.p, t.a), EINVAL);
	w_convert(t.w, t.p, 4711, DLM_CR, 0, NULL);
	assert_int_equal(w_status(t.w, t.p, 4711), ENOENT);
	dlm_world_free(t.w);
}

/* ---- what a program leaves behind ---- */

static void orphans(void **state)
{
	struct dlm_world *w = dlm_world_new(1, NULL);
	unsigned p = w_open(w, 1), dies = w_open(w, 1);
	uint32_t id = w_lock(w, dies, "r", DLM_EX, DLM_F_PERSISTENT), plain = w_lock(w, dies, "s", DLM_EX, 0), waits, got;

	assert_int_equal(w_status(w, dies, id), 0);
	assert_int_equal(w_status(w, dies, plain), 0);
	w_end(w, dies);
	assert_int_equal(w_status(w, p, w_lock(w, p, "s", DLM_EX, DLM_F_NOQUEUE)), 0);
	waits = w_lock(w, p, "r", DLM_PR, 0);
	assert_int_equal(w_status(w, p, waits), W_NOTHING);
	assert_int_equal(w_call(w, p, (struct dlm_call){ .op = DLM_CALL_ADOPT, .mode = DLM_PR }, "r"), EAGAIN);
	assert_int_equal(w_call(w, p, (struct dlm_call){ .op = DLM_CALL_ADOPT, .mode = DLM_EX }, "t"), ENOENT);
	assert_int_equal(
		w_call(w, p, (struct dlm_call){ .op = DLM_CALL_ADOPT, .mode = DLM_EX, .flags = DLM_F_PERSISTENT }, "r"), 0);
	got = w->program[p].answer.value;
	assert_int_equal(got, id);
	w_convert(w, p, got, DLM_PR, DLM_F_PERSISTENT, NULL);
	assert_int_equal(w_status(w, p, got), 0);
	assert_int_equal(w_status(w, p, waits), 0);
	w_end(w, p);
	p = w_open(w, 1);
	waits = w_lock(w, p, "r", DLM_EX, 0);
	assert_int_equal(w_status(w, p, waits), W_NOTHING);
	assert_int_equal(w_call(w, p, (struct dlm_call){ .op = DLM_CALL_PURGE, .pid = 4711 }, ""), 0);
	assert_int_equal(w_status(w, p, waits), W_NOTHING);
	assert_int_equal(w_call(w, p, (struct dlm_call){ .op = DLM_CALL_PURGE }, ""), 0);
	assert_int_equal(w_status(w, p, waits), 0);
	dlm_world_free(w);
}

/* A few holders are walked, and more are counted. */
static void a_holder_blocks_behind_any_number_of_others(void **state)
{
	for (unsigned others = 0; others < 8; others++) {
		unsigned p[4];
		struct dlm_world *w = w_three(p);

		for (unsigned i = 0; i < others; i++)
			(void)w_get(w, p[1], "r", DLM_NL, 0, 0);
		(void)w_get(w, p[2], "r", DLM_PR, 0, 0);
		(void)w_get(w, p[3], "r", DLM_EX, DLM_F_NOQUEUE, EAGAIN);
		(void)w_get(w, p[3], "r", DLM_PR, DLM_F_NOQUEUE, 0);
		dlm_world_free(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_holder_blocks_behind_any_number_of_others),
		cmocka_unit_test(compatible_modes),
		cmocka_unit_test(value_block_moves),
		cmocka_unit_test(value_block_of_conversions),
		cmocka_unit_test(value_block_of_unlocks),
		cmocka_unit_test(value_block_of_a_dead_writer),
		cmocka_unit_test(new_requests_keep_their_order),
		cmocka_unit_test(head_of_the_queue),
		cmocka_unit_test(conversions_come_first),
		cmocka_unit_test(a_conversion_overtakes_unless_told_otherwise),
		cmocka_unit_test(conversion_deadlock),
		cmocka_unit_test(alternative_modes),
		cmocka_unit_test(an_alternative_mode_after_a_wait),
		cmocka_unit_test(very_many_locks_on_one_name),
		cmocka_unit_test(holders_hear_once_for_each_level),
		cmocka_unit_test(a_refused_request_may_tell_them),
		cmocka_unit_test(cancel_and_force),
		cmocka_unit_test(a_request_with_a_time_limit),
		cmocka_unit_test(nonsense_is_refused),
		cmocka_unit_test(orphans),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
