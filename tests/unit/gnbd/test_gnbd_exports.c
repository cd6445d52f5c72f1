/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_serv's decisions: exports and their names, the stop, and what other nodes may ask. */
#include "config.h"

#include "gnbd_world.h"

static void add(struct world *w, const char *name, bool cached, const char *uid)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	Hawser__GnbdExport e = HAWSER__GNBD_EXPORT__INIT;

	e.name = (char *)name;
	e.path = (char *)"/dev/x";
	e.cached = cached;
	e.uid = (char *)uid;
	q.verb = (char *)"export";
	q.export = &e;
	request(w, &q, NULL);
}

static void refused(struct world *w, int error)
{
	const struct clu_action *a = act(w, CLU_ACT_REPLY);

	assert_non_null(a);
	assert_int_equal(a->u.reply.error, error);
}

static void test_exports(void **state)
{
	const uint64_t size = 1 << 20;
	const struct clu_action *a;
	struct world w;
	uint64_t id;

	begin(&w, NULL, true);
	add(&w, "a/b", false, "");
	refused(&w, -EINVAL);
	add(&w, "..", false, "");
	refused(&w, -EINVAL);
	add(&w, "disk", true, "id");
	refused(&w, -EINVAL);
	add(&w, "disk", false, "id");
	assert_null(act(&w, CLU_ACT_REPLY));
	a = asked(&w, GNBD_ASK_OPEN);
	assert_int_equal(((const struct gnbd_spec *)a->u.device.data)->timeout, 60);
	id = a->u.device.id;
	add(&w, "disk", false, "");
	refused(&w, -EBUSY);
	said(&w, GNBD_SAID_OPENED, id, 0, &size, sizeof(size));
	refused(&w, 0);
	add(&w, "bad", false, "");
	said(&w, GNBD_SAID_OPENED, asked(&w, GNBD_ASK_OPEN)->u.device.id, -EBUSY, "why", 4);
	refused(&w, -EBUSY);
	verb(&w, "shutdown", "", NULL);
	refused(&w, -EBUSY);
	verb(&w, "remove", "bad", NULL);
	refused(&w, -ENODEV);
	verb(&w, "remove", "disk", NULL);
	id = asked(&w, GNBD_ASK_CLOSE)->u.device.id;
	said(&w, GNBD_SAID_CLOSED, id, -EBUSY, "used", 5);
	refused(&w, -EBUSY);
	verb(&w, "remove", "disk", NULL);
	said(&w, GNBD_SAID_CLOSED, asked(&w, GNBD_ASK_CLOSE)->u.device.id, 0, NULL, 0);
	refused(&w, 0);
	verb(&w, "shutdown", "", NULL);
	refused(&w, 0);
	assert_non_null(act(&w, CLU_ACT_EXIT));
	end(&w);
}

static void disk_is_busy(struct world *w)
{
	assert_non_null(asked(w, GNBD_ASK_OPEN));
	said(w, GNBD_SAID_OPENED, asked(w, GNBD_ASK_OPEN)->u.device.id, -EINPROGRESS, "busy", 5);
}

static void next_timer(struct world *w)
{
	step(w, &(struct clu_event){ .type = CLU_EV_TIMER, .now_ms = gnbd_ops.deadline(w->core) });
}

static void test_export_waits_for_its_disk(void **state)
{
	struct world w;

	begin(&w, NULL, true);
	add(&w, "disk", true, "");
	for (disk_is_busy(&w); w.now_ms < 45000; disk_is_busy(&w)) {
		assert_null(act(&w, CLU_ACT_REPLY));
		assert_in_range(gnbd_ops.deadline(w.core), w.now_ms + 1, w.now_ms + 1000);
		next_timer(&w);
	}
	refused(&w, -EBUSY);
	add(&w, "disk", true, "");
	disk_is_busy(&w);
	next_timer(&w);
	said(&w, GNBD_SAID_OPENED, asked(&w, GNBD_ASK_OPEN)->u.device.id, 0, &(uint64_t){ 512 }, sizeof(uint64_t));
	refused(&w, 0);
	end(&w);
}

static void test_waiting_export_is_removed(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	add(&w, "disk", true, "");
	disk_is_busy(&w);
	verb(&w, "remove", "disk", NULL);
	refused(&w, 0);
	assert_int_equal(clu_out_get(w.out, 0)->u.reply.error, -ECANCELED);
	configure(&w, "<cluster name='c' config_version='2'><gnbd><export name='d' server='n1' device='/d'/></gnbd></cluster>");
	disk_is_busy(&w);
	configure(&w, conf_text);
	next_timer(&w);
	assert_null(asked(&w, GNBD_ASK_OPEN));
	verb(&w, "shutdown", "", NULL);
	refused(&w, 0);
	end(&w);
}

static void test_export_that_opens_too_late_is_closed(void **state)
{
	for (int removed = 0; removed < 2; removed++) {
		struct world w;
		uint64_t id;

		begin(&w, NULL, true);
		add(&w, "disk", true, "");
		id = asked(&w, GNBD_ASK_OPEN)->u.device.id;
		next_timer(&w); /* its turn ends */
		if (removed)
			verb(&w, "remove", "disk", NULL);
		else
			next_timer(&w);
		refused(&w, removed ? -EAGAIN : -EBUSY);
		said(&w, GNBD_SAID_OPENED, id, 0, &(uint64_t){ 512 }, sizeof(uint64_t));
		assert_non_null(asked(&w, GNBD_ASK_CLOSE));
		assert_null(act(&w, CLU_ACT_REPLY));
		assert_null(asked(&w, GNBD_ASK_PUBLISH));
		said(&w, GNBD_SAID_CLOSED, asked(&w, GNBD_ASK_CLOSE)->u.device.id, -EAGAIN, NULL, 0);
		next_timer(&w);
		assert_non_null(asked(&w, GNBD_ASK_CLOSE));
		end(&w);
	}
}

/* The names of the exports that the last step opens, one letter each. */
static const char *opens(struct world *w)
{
	static char names[8];
	unsigned n = 0;

	for (unsigned i = 0; i < clu_out_count(w->out); i++) {
		const struct clu_action *a = clu_out_get(w->out, i);

		if (a->type == CLU_ACT_DEVICE && a->u.device.what == GNBD_ASK_OPEN)
			names[n++] = *((const struct gnbd_spec *)a->u.device.data)->name;
	}
	names[n] = '\0';
	return names;
}

static void test_exports_open_in_order_until_one_is_late(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	configure(&w, "<cluster name='c' config_version='2'><clusternodes><clusternode name='n2' nodeid='2'/></clusternodes>"
		      "<gnbd><export name='a' server='n1' device='/a'/><export name='b' server='n1' device='/b'/>"
		      "<export name='c' server='n1' device='/c'/><export name='d' server='n1' device='/d'/></gnbd></cluster>");
	assert_string_equal(opens(&w), "a");
	said(&w, GNBD_SAID_OPENED, asked(&w, GNBD_ASK_OPEN)->u.device.id, 0, &(uint64_t){ 512 }, sizeof(uint64_t));
	assert_non_null(asked(&w, GNBD_ASK_PUBLISH));
	assert_string_equal(opens(&w), "b");
	verb(&w, "list", "", NULL);
	assert_null(asked(&w, GNBD_ASK_LOOK));
	verb(&w, "fence", "n2", NULL);
	assert_non_null(asked(&w, GNBD_ASK_CUT));
	next_timer(&w);
	assert_string_equal(opens(&w), "cd");
	assert_non_null(asked(&w, GNBD_ASK_LOOK));
	said(&w, GNBD_SAID_LOOKED, asked(&w, GNBD_ASK_LOOK)->u.device.id, 0, NULL, 0);
	refused(&w, 0);
	end(&w);
}

static void test_stop_lets_multipath_imports_log_in(void **state)
{
	for (int removed = 0; removed < 2; removed++) {
		struct world w;

		begin(&w, NULL, false);
		add(&w, "disk", false, "id");
		said(&w, GNBD_SAID_OPENED, asked(&w, GNBD_ASK_OPEN)->u.device.id, 0, &(uint64_t){ 512 }, sizeof(uint64_t));
		if (removed)
			verb(&w, "remove", "disk", NULL);
		else
			step(&w, &(struct clu_event){ .type = CLU_EV_SHUTDOWN });
		assert_null(act(&w, CLU_ACT_EXIT));
		said(&w, GNBD_SAID_CLOSED, asked(&w, GNBD_ASK_CLOSE)->u.device.id, 0, NULL, 0);
		verb(&w, "shutdown", "", NULL);
		assert_null(act(&w, CLU_ACT_EXIT));
		add(&w, "late", false, "");
		refused(&w, -ESHUTDOWN);
		next_timer(&w);
		refused(&w, 0);
		assert_non_null(act(&w, CLU_ACT_EXIT));
		assert_int_equal(w.now_ms, 3000);
		end(&w);
	}
}

static void test_what_others_may_ask(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	verb(&w, "remove", "disk", "n2");
	assert_null(asked(&w, GNBD_ASK_CLOSE));
	verb(&w, "shutdown", "", "n2");
	assert_null(act(&w, CLU_ACT_EXIT));
	verb(&w, "fence", "stranger", "n2");
	assert_null(asked(&w, GNBD_ASK_CUT));
	end(&w);
	begin(&w, NULL, true);
	verb(&w, "fence", "n2", "");
	assert_null(asked(&w, GNBD_ASK_CUT));
	end(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_exports),
		cmocka_unit_test(test_export_waits_for_its_disk),
		cmocka_unit_test(test_waiting_export_is_removed),
		cmocka_unit_test(test_export_that_opens_too_late_is_closed),
		cmocka_unit_test(test_exports_open_in_order_until_one_is_late),
		cmocka_unit_test(test_stop_lets_multipath_imports_log_in),
		cmocka_unit_test(test_what_others_may_ask),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
