/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_serv's decisions: who is cut off, when that is said to be certain, and when it ends. */
#include "config.h"

#include "gnbd_world.h"

static void test_victim(void **state)
{
	struct world w;
	const struct clu_action *a;

	begin(&w, NULL, false);
	news(&w, true, false, true);
	assert_non_null(asked(&w, GNBD_ASK_ADMIT)); /* not before it is known who is fenced */
	assert_null(asked(&w, GNBD_ASK_CUT));
	/* A side without quorum misses nodes that may be the ones that go on. */
	news(&w, false, true, false);
	assert_null(asked(&w, GNBD_ASK_CUT));
	news(&w, false, true, true);
	a = asked(&w, GNBD_ASK_CUT);
	assert_string_equal(a->u.device.data, "n2");
	a = act(&w, CLU_ACT_STORE);
	assert_true(!strncmp(a->u.store.data, "n2\tvictim\t", 10) && !strcmp(a->u.store.path, "/state/fenced"));
	assert_non_null(memmem(a->u.store.data, a->u.store.len, "\taway\n", 6));
	stored(&w, a->u.store.id, 0);
	news(&w, false, true, true);
	assert_null(asked(&w, GNBD_ASK_CUT)); /* once */
	news(&w, false, false, true); /* fenced: it stays out */
	assert_null(asked(&w, GNBD_ASK_ALLOW));
	news(&w, true, false, true);
	assert_string_equal(asked(&w, GNBD_ASK_ALLOW)->u.device.data, "n2");
	assert_int_equal(act(&w, CLU_ACT_STORE)->u.store.len, 0);
	end(&w);
}

static uint64_t reported(struct world *w)
{
	const struct clu_action *a = asked(w, GNBD_ASK_REPORT);
	Hawser__FencedRequest *q;
	uint64_t seq;

	assert_non_null(a);
	q = hawser__fenced_request__unpack(NULL, a->u.device.len, a->u.device.data);
	seq = q->cut_seq;
	hawser__fenced_request__free_unpacked(q, NULL);
	return seq;
}

static void test_fenced_hears_when_the_victim_is_cut_off(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	news(&w, true, false, true);
	assert_int_equal(reported(&w), 0);
	news(&w, false, true, false);
	assert_null(asked(&w, GNBD_ASK_REPORT));
	news(&w, false, true, true);
	assert_null(asked(&w, GNBD_ASK_REPORT));
	said(&w, GNBD_SAID_CUT, asked(&w, GNBD_ASK_CUT)->u.device.id, 1, NULL, 0);
	assert_int_equal(reported(&w), 7);
	/* A report makes news, so news must not make the same report. */
	news(&w, false, true, true);
	assert_null(asked(&w, GNBD_ASK_REPORT));
	end(&w);
}

/* fenced waits for the report, but a side without quorum must fence nobody. */
static void test_proven_victim_is_reported_without_quorum(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	victim_proven = true;
	news(&w, false, true, false);
	assert_null(act(&w, CLU_ACT_STORE));
	assert_non_null(asked(&w, GNBD_ASK_SUSPEND));
	said(&w, GNBD_SAID_CUT, asked(&w, GNBD_ASK_SUSPEND)->u.device.id, 1, NULL, 0);
	assert_int_equal(reported(&w), 7);
	news(&w, false, false, false);
	assert_non_null(asked(&w, GNBD_ASK_ALLOW));
	end(&w);
}

static void test_fence_is_confirmed_when_certain(void **state)
{
	struct world w;
	uint64_t cut, store;

	for (unsigned order = 0; order < 2; order++) {
		begin(&w, NULL, false);
		news(&w, true, false, true);
		verb(&w, "fence", "n2", "n1");
		assert_null(asked(&w, GNBD_ASK_ANSWER));
		cut = asked(&w, GNBD_ASK_CUT)->u.device.id;
		store = act(&w, CLU_ACT_STORE)->u.store.id;
		if (order)
			stored(&w, store, 0);
		else
			said(&w, GNBD_SAID_CUT, cut, 3, NULL, 0);
		assert_null(asked(&w, GNBD_ASK_ANSWER));
		if (order)
			said(&w, GNBD_SAID_CUT, cut, 3, NULL, 0);
		else
			stored(&w, store, 0);
		assert_int_equal(asked(&w, GNBD_ASK_ANSWER)->u.device.id, w.client);
		verb(&w, "fence", "n2", "n1");
		assert_non_null(asked(&w, GNBD_ASK_ANSWER)); /* again: at once */
		/* It was asked for, and the node never went: news of a healthy member do not take it back. */
		news(&w, true, false, true);
		assert_null(asked(&w, GNBD_ASK_ALLOW));
		verb(&w, "unfence", "n2", "n1");
		assert_non_null(asked(&w, GNBD_ASK_ALLOW));
		end(&w);
	}
}

static void test_new_start_of_the_machine(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	login(&w, "n2", "boot-1");
	news(&w, true, false, true);
	news(&w, false, true, true);
	said(&w, GNBD_SAID_CUT, asked(&w, GNBD_ASK_CUT)->u.device.id, 1, NULL, 0);
	login(&w, "n2", "boot-1");
	assert_null(asked(&w, GNBD_ASK_ALLOW));
	login(&w, "n2", "boot-2");
	assert_null(asked(&w, GNBD_ASK_ALLOW)); /* still a victim */
	news(&w, false, false, true);
	assert_non_null(asked(&w, GNBD_ASK_ALLOW));
	end(&w);
}

static void test_list_outlives_the_daemon(void **state)
{
	struct world w;

	begin(&w, "n2\tvictim\t5\tboot-1\n", false);
	news(&w, false, false, true);
	assert_null(asked(&w, GNBD_ASK_ALLOW));
	news(&w, true, false, true);
	assert_non_null(asked(&w, GNBD_ASK_ALLOW));
	end(&w);
}

static int32_t answered(struct world *w, Hawser__GnbdLogin *ret_login)
{
	const struct clu_action *a = asked(w, GNBD_ASK_ANSWER);
	Hawser__GnbdAnswer *answer;
	int32_t error;

	assert_non_null(a);
	answer = hawser__gnbd_answer__unpack(NULL, a->u.device.len, a->u.device.data);
	error = answer->error;
	if (ret_login)
		*ret_login = *answer->login;
	hawser__gnbd_answer__free_unpacked(answer, NULL);
	return error;
}

static void fence_n2(struct world *w)
{
	uint64_t store;

	verb(w, "fence", "n2", "n1");
	store = act(w, CLU_ACT_STORE)->u.store.id;
	said(w, GNBD_SAID_CUT, asked(w, GNBD_ASK_CUT)->u.device.id, 0, NULL, 0);
	stored(w, store, 0);
	assert_int_equal(answered(w, NULL), 0);
}

static int32_t log_import_in(struct world *w, const char *import, uint32_t version, Hawser__GnbdLogin *ret)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;

	q.verb = (char *)"login";
	q.import = (char *)import;
	q.version = version;
	request(w, &q, "n2");
	if (asked(w, GNBD_ASK_TAKE))
		said(w, GNBD_SAID_TAKEN, asked(w, GNBD_ASK_TAKE)->u.device.id, 0, NULL, 0);
	return answered(w, ret);
}

static void fencing_ends(const char *how, bool standing)
{
	last_done.seq += 8;
	last_done.how = (char *)how;
	last_done.standing = standing;
}

static void n2_is_missing_at_the_start(struct world *w)
{
	begin(w, NULL, false);
	victim_reason = "startup";
	news(w, false, true, true);
	assert_null(act(w, CLU_ACT_STORE));
	said(w, GNBD_SAID_CUT, asked(w, GNBD_ASK_SUSPEND)->u.device.id, 1, NULL, 0);
	assert_int_equal(reported(w), 7);
	assert_int_equal(log_import_in(w, "new", 1, NULL), -EAGAIN);
}

static void test_late_join_is_no_fence(void **state)
{
	Hawser__GnbdLogin l;
	struct world w;

	n2_is_missing_at_the_start(&w);
	verb(&w, "unfence", "n2", "n2");
	assert_int_equal(answered(&w, NULL), 0);
	assert_null(asked(&w, GNBD_ASK_ALLOW));
	fencing_ends("member", false);
	news(&w, false, false, true);
	assert_non_null(asked(&w, GNBD_ASK_ALLOW));
	assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
	assert_true(!l.fenced && !l.fenced_us);
	end(&w);
}

static void test_fence_dates_from_the_fencing_and_not_from_the_news(void **state)
{
	Hawser__GnbdLogin l;
	struct world w;

	begin(&w, NULL, false);
	fencing_ends("agent", true);
	last_done.wall_us = 400;
	news(&w, false, false, true);
	last_done.wall_us = 0;
	assert_non_null(asked(&w, GNBD_ASK_CUT));
	news(&w, true, false, true);
	assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
	assert_true(!l.fenced && l.fenced_us == 400);
	end(&w);
}

static void test_missing_node_is_fenced(void **state)
{
	enum { AGENT,
		OPERATOR,
		BACK_ALREADY,
		REQUEST,
		WAYS };
	Hawser__GnbdLogin l;
	struct world w;

	for (unsigned way = 0; way < WAYS; way++) {
		n2_is_missing_at_the_start(&w);
		victim_state = "fencing";
		if (way == OPERATOR || way == BACK_ALREADY)
			fencing_ends("override", way == OPERATOR);
		if (way == REQUEST)
			verb(&w, "fence", "n2", "n1");
		else
			news(&w, way == BACK_ALREADY, way == AGENT, true);
		assert_non_null(asked(&w, GNBD_ASK_CUT));
		news(&w, false, false, true);
		news(&w, true, false, true);
		assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
		assert_true(!l.fenced && l.fenced_us);
		end(&w);
	}
}

static void test_fencing_without_a_victim_cuts_off_once(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	news(&w, true, false, true);
	fencing_ends("external", true);
	news(&w, false, false, true);
	assert_non_null(asked(&w, GNBD_ASK_CUT));
	verb(&w, "unfence", "n2", "n1");
	news(&w, false, false, true);
	assert_null(asked(&w, GNBD_ASK_CUT));
	end(&w);
}

static void test_lifted_fence_is_remembered(void **state)
{
	Hawser__GnbdLogin l;
	struct world w;
	char *text = NULL;

	begin(&w, NULL, false);
	for (uint64_t stamp = 1000; stamp < 1002; stamp++) { /* the clock stands still */
		fence_n2(&w);
		assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
		assert_true(l.fenced);
		verb(&w, "unfence", "n2", "n1");
		for (unsigned i = 0; i < clu_out_count(w.out); i++) {
			const struct clu_action *a = clu_out_get(w.out, i);

			if (a->type == CLU_ACT_STORE && !strcmp(a->u.store.path, "/state/fenced-history")) {
				free(text);
				text = strndup(a->u.store.data, a->u.store.len);
			}
		}
		stored(&w, act(&w, CLU_ACT_STORE)->u.store.id, 0);
		assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
		assert_true(!l.fenced && l.fenced_us == stamp);
	}
	end(&w);
	history = text;
	begin(&w, NULL, false);
	history = NULL;
	free(text);
	assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
	assert_int_equal(l.fenced_us, 1001);
	end(&w);
}

static void test_old_import_is_refused_and_its_history_opens(void **state)
{
	Hawser__GnbdLogin l;
	struct world w;

	history = "n2\tasked\t5\t\nn2\tasked\t0\told\n";
	begin(&w, NULL, false);
	history = NULL;
	assert_int_equal(log_import_in(&w, "old", 0, NULL), -EACCES);
	assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
	assert_int_equal(l.fenced_us, 5);
	end(&w);
}

static void test_fence_of_a_member_outlives_the_daemon(void **state)
{
	static const char *const lists[] = { "n2\tasked\t5\t\n", "n2\tasked\t5\tboot\tmember\n" };
	struct world w;

	for (unsigned i = 0; i < 2; i++) {
		begin(&w, lists[i], false);
		news(&w, false, false, false); /* the server's own fenced is still starting */
		news(&w, true, false, true);
		assert_null(asked(&w, GNBD_ASK_ALLOW));
		news(&w, false, false, true);
		assert_non_null(memmem(act(&w, CLU_ACT_STORE)->u.store.data, act(&w, CLU_ACT_STORE)->u.store.len, "\taway\n", 6));
		news(&w, true, false, true);
		assert_non_null(asked(&w, GNBD_ASK_ALLOW));
		end(&w);
	}
}

static void test_fenced_node_fences_nobody(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	news(&w, true, false, true);
	fence_n2(&w);
	verb(&w, "fence", "n1", "n2");
	assert_int_equal(answered(&w, NULL), -EACCES);
	verb(&w, "unfence", "n2", "n2");
	assert_int_equal(answered(&w, NULL), -EACCES);
	news(&w, false, true, true);
	verb(&w, "unfence", "n2", "n2");
	assert_int_equal(answered(&w, NULL), -EACCES);
	news(&w, false, false, true);
	verb(&w, "unfence", "n2", "n2"); /* <unfence> at its next start */
	assert_int_equal(answered(&w, NULL), 0);
	end(&w);
}

static void test_fence_that_is_not_stored_fails(void **state)
{
	struct world w;
	uint64_t store;

	begin(&w, NULL, false);
	verb(&w, "fence", "n2", "n1");
	store = act(&w, CLU_ACT_STORE)->u.store.id;
	said(&w, GNBD_SAID_CUT, asked(&w, GNBD_ASK_CUT)->u.device.id, 0, NULL, 0);
	stored(&w, store, -ENOSPC);
	assert_int_equal(answered(&w, NULL), -ENOSPC);
	assert_true(gnbd_ops.deadline(w.core) != CLU_NEVER); /* it tries again by itself */
	verb(&w, "fence", "n2", "n1");
	stored(&w, act(&w, CLU_ACT_STORE)->u.store.id, 0);
	assert_int_equal(answered(&w, NULL), 0);
	end(&w);
}

static void test_damaged_list(void **state)
{
#define LINE(text) gnbd_fence_file_check(text, sizeof(text) - 1)
	assert_int_equal(LINE(""), 0);
	assert_int_equal(LINE("n2\tvictim\t5\t\nn3\tasked\t6\tb\taway\n"), 0);
	assert_int_equal(LINE("n2\tvictim\t5\t\nn3\tasked\t6\tb"), 2);
	assert_int_equal(LINE("\0\0\0\0"), 1);
	assert_int_equal(LINE("n2\n"), 1);
	assert_int_equal(LINE("n2\tvictin\t5\t\n"), 1);
	assert_int_equal(LINE("n2\tvictim\t5x\t\n"), 1);
	assert_int_equal(LINE("n2\tvictim\t5\t\tawry\n"), 1);
#undef LINE
}

static void test_fenced_import_is_told_when_its_writes_have_ended(void **state)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	const struct clu_action *a;
	Hawser__GnbdAnswer *told;
	struct world w;

	begin(&w, NULL, false);
	verb(&w, "fence", "n2", NULL);
	q.verb = (char *)"login";
	q.import = (char *)"i";
	q.version = 1;
	request(&w, &q, "n2");
	assert_null(asked(&w, GNBD_ASK_ANSWER));
	said(&w, GNBD_SAID_TAKEN, asked(&w, GNBD_ASK_TAKE)->u.device.id, 0, NULL, 0);
	a = asked(&w, GNBD_ASK_ANSWER);
	told = hawser__gnbd_answer__unpack(NULL, a->u.device.len, a->u.device.data);
	assert_true(told->login->fenced);
	hawser__gnbd_answer__free_unpacked(told, NULL);
	end(&w);
}

static void test_server_outside_of_the_domain_admits_nobody(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	w.outside = true;
	news(&w, true, false, true);
	assert_null(asked(&w, GNBD_ASK_ADMIT));
	w.outside = false;
	news(&w, true, false, true);
	assert_non_null(asked(&w, GNBD_ASK_ADMIT));
	assert_null(asked(&w, GNBD_ASK_REPORT));
	end(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_victim),
		cmocka_unit_test(test_server_outside_of_the_domain_admits_nobody),
		cmocka_unit_test(test_fenced_hears_when_the_victim_is_cut_off),
		cmocka_unit_test(test_proven_victim_is_reported_without_quorum),
		cmocka_unit_test(test_fence_is_confirmed_when_certain),
		cmocka_unit_test(test_new_start_of_the_machine),
		cmocka_unit_test(test_list_outlives_the_daemon),
		cmocka_unit_test(test_late_join_is_no_fence),
		cmocka_unit_test(test_fence_dates_from_the_fencing_and_not_from_the_news),
		cmocka_unit_test(test_missing_node_is_fenced),
		cmocka_unit_test(test_fencing_without_a_victim_cuts_off_once),
		cmocka_unit_test(test_lifted_fence_is_remembered),
		cmocka_unit_test(test_old_import_is_refused_and_its_history_opens),
		cmocka_unit_test(test_fence_of_a_member_outlives_the_daemon),
		cmocka_unit_test(test_fenced_node_fences_nobody),
		cmocka_unit_test(test_fence_that_is_not_stored_fails),
		cmocka_unit_test(test_damaged_list),
		cmocka_unit_test(test_fenced_import_is_told_when_its_writes_have_ended),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
