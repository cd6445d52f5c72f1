/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvsd's core: the kernel's table. */
#include "lvs_world.h"

static void test_table_that_somebody_emptied_is_restored(void **state)
{
	struct world *w = *state;
	struct lvs_table none = { NULL, 0 };

	lw_configure(w, TWO("3", "1", ""));
	lw_kernel_says(w, (struct lvs_counts){ .open = 7 });
	assert_int_equal(w->applied, 1);
	lw_step(w, (struct lvs_event){ .type = LVS_EV_KERNEL, .u.kernel = &none });
	assert_int_equal(w->applied, 2);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 3);
}

static void test_start_adopts_the_table_and_drains_what_the_file_lacks(void **state)
{
	struct world *w = *state;
	struct lvs_conf *before = lw_conf_of(TWO("1", "1", ""));
	struct lvs_table t;

	assert_int_equal(lvs_conf_table(before, &t), 0);
	lw_step(w, (struct lvs_event){ .type = LVS_EV_KERNEL, .u.kernel = &t });
	lw_configure(w, ONE("1", ""));
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 0);
	lvs_table_done(&t);
	lvs_conf_free(before);
}

static void test_refused_table_is_tried_again_and_not_taken_for_done(void **state)
{
	struct world *w = *state;

	w->refuse = -5;
	lw_configure(w, TWO("1", "1", ""));
	assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
	assert_int_equal(w->applied, 1);
	assert_int_equal(lvs_core_deadline(w->core), 2000);
	lw_next_round(w);
	assert_int_equal(w->applied, 2);
	assert_int_equal(lvs_core_deadline(w->core), 4000);
	w->refuse = 0;
	lw_next_round(w);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
	assert_true(lvs_core_deadline(w->core) == UINT64_MAX);
}

#define MARK(port, more)                                                                                                   \
	"virtual m" port " {\n active = 1\n address = 10.0.0.10 eth0:1\n port = " port "\n fwmark = 9\n persistent = 60\n" \
	" scheduler = wrr\n server a {\n address = 10.1.0.1\n active = 1\n weight = 2\n }\n" more "}\n"

static void test_blocks_of_one_mark_are_one_service(void **state)
{
	struct world *w = *state;
	const struct lvs_table *t;

	lw_configure(w, MARK("80", "") MARK("443", " server b {\n address = 10.1.0.2\n active = 1\n }\n"));
	t = lvs_core_have(w->core);
	assert_int_equal(t->n_svcs, 1);
	assert_int_equal(t->svcs[0].n_dests, 2);
	assert_int_equal(t->svcs[0].dests[0].port, 0);
	/* Server a has two checks; either takes it out. */
	lw_check_ends(w, "10.1.0.1", false);
	assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 1);
}

static void test_direct_keeps_the_port_and_nat_maps_it(void **state)
{
	struct world *w = *state;
	char text[1024];
	char *at;

	lw_configure(w, TWO("1", "1\n port = 8080", ""));
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[1].port, 8080);
	snprintf(text, sizeof(text), "%s", TWO("1", "1\n port = 8080", ""));
	at = strstr(text, "network = nat");
	memmove(at, at + 14, strlen(at + 14) + 1);
	memmove(at + 17, at, strlen(at) + 1);
	memcpy(at, "network = direct\n", 17);
	lw_configure(w, text);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[1].port, 80);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[1].method, LVS_DIRECT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(test_table_that_somebody_emptied_is_restored),
		T(test_start_adopts_the_table_and_drains_what_the_file_lacks),
		T(test_refused_table_is_tried_again_and_not_taken_for_done),
		T(test_blocks_of_one_mark_are_one_service),
		T(test_direct_keeps_the_port_and_nat_maps_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
