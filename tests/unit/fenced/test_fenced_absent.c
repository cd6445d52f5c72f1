/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who is missing when a quorum disk brings quorum back: others may have had its votes meanwhile. */
#include "fdom_world.h"

#include <string.h>

static struct fw_world w;

/* n3 was lost and fenced; n1 and n2 have lost quorum since. */
static void fenced_then_inquorate(const char *attrs)
{
	fw_three(&w, attrs);
	fw_crash(&w, 3);
	fw_child_end(&w, 1, 3, 0, "");
	assert_null(fw_victim(&w, 1, 3));
	w.votes_needed = 4;
	fw_quorum(&w);
	fw_pump(&w);
}

static void regain_in_same_ring(void)
{
	w.votes_needed = 2;
	fw_quorum(&w);
	fw_pump(&w);
}

static void regain(void)
{
	w.ring += 4;
	regain_in_same_ring();
}

static void quorum_for(uint32_t id, bool quorate)
{
	const uint32_t up[] = { 1, 2 };
	struct clu_event ev = { .type = CLU_EV_QUORUM, .u.quorum = { .quorate = quorate, .ring = { 1, w.ring }, .nodes = up,
		.n_nodes = 2 } };

	w.n[id].said_quorate = quorate;
	fw_event(&w, id, &ev);
	fw_pump(&w);
}

static void test_missing_node_is_fenced_anew(void **state)
{
	fenced_then_inquorate("post_join_delay='6'/><quorumd label='q'");
	assert_true(w.n[1].news->counting);
	regain();
	assert_string_equal(fw_victim(&w, 2, 3)->reason, "absent");
	assert_false(w.n[1].news->counting);
	fw_advance(&w, 5999);
	assert_int_equal(fw_started(&w, 1, 3), 1);
	fw_advance(&w, 1);
	assert_int_equal(fw_started(&w, 1, 3), 2);
	fw_child_end(&w, 1, 3, 0, "");
	fw_advance(&w, 100000);
	assert_null(fw_victim(&w, 2, 3));
	assert_int_equal(fw_started(&w, 1, 3), 2);	/* though both members have said that it is missing */
	fw_done(&w);
}

/* As long as none of this ring was fenced, nobody else has run anything: n3, shut down or fenced, is left in peace. */
static void test_a_short_failure_of_the_disk_fences_nobody(void **state)
{
	fenced_then_inquorate("post_join_delay='0'/><quorumd label='q'");
	regain_in_same_ring();
	assert_null(fw_victim(&w, 1, 3));
	assert_false(w.n[1].news->counting);
	/* but a loss that was not answered yet stays one, however short the next one is */
	w.votes_needed = 4;
	fw_quorum(&w);
	fw_pump(&w);
	w.votes_needed = 2;
	w.ring += 4;
	fw_quorum(&w);
	w.votes_needed = 4;
	fw_quorum(&w);
	regain_in_same_ring();
	assert_non_null(fw_victim(&w, 1, 3));
	fw_done(&w);
}

static void test_it_may_come_back_first(void **state)
{
	fenced_then_inquorate("post_join_delay='6'/><quorumd label='q'");
	regain();
	fw_start(&w, 3);
	assert_null(fw_victim(&w, 2, 3));
	assert_string_equal(fw_last(&w, 2, 3)->how, "member");
	fw_done(&w);
}

static void stays_fenced(const char *attrs)
{
	fenced_then_inquorate(attrs);
	regain();
	assert_null(fw_victim(&w, 2, 3));
	assert_false(w.n[1].news->counting);
	fw_done(&w);
}

/* Two majorities always share a node that knows; and clean_start means both kinds of startup fencing. */
static void test_without_a_disk_or_with_clean_start_it_stays_fenced(void **state)
{
	stays_fenced("post_join_delay='6'");
	stays_fenced("clean_start='1'/><quorumd label='q'");
}

/* One member hears of its quorum when the node was said to be missing, and is fenced already. */
static void test_late_quorum_is_no_second_reason(void **state)
{
	const uint32_t up[] = { 1, 2 };
	struct clu_quorum again = { .quorate = true, .lost = true, .ring = { 1, 0 }, .nodes = up, .n_nodes = 2 };

	fenced_then_inquorate("post_join_delay='0'/><quorumd label='q'");
	w.ring += 4;
	quorum_for(1, true);
	fw_child_end(&w, 1, 3, 0, "");
	quorum_for(2, true);
	assert_null(fw_victim(&w, 1, 3));
	assert_int_equal(fw_started(&w, 1, 3), 2);
	/* but quorum that was lost once more is one, also when that was not told by itself */
	w.votes_needed = 4;
	fw_quorum(&w);
	regain();
	assert_non_null(fw_victim(&w, 1, 3));
	fw_child_end(&w, 1, 3, 0, "");
	again.ring.seq = w.ring += 4;
	assert_int_equal(clu_group_quorum(w.n[2].g, &again), 0);
	fw_pump(&w);
	assert_non_null(fw_victim(&w, 1, 3));
	fw_done(&w);
}

/* The word waited until another node was lost: that one is missing now, too. */
static void test_an_old_word_is_said_again(void **state)
{
	fw_init(&w, 5, "post_join_delay='6'/><quorumd label='q'");
	fw_all_join(&w);
	fw_crash(&w, 5);
	fw_child_end(&w, 1, 5, 0, "");
	assert_int_equal(fw_ask(&w, 4, "leave", 0, true), 0);
	w.votes_needed = 6;
	fw_quorum(&w);
	fw_pump(&w);
	w.votes_needed = 1;
	w.ring += 4;
	w.no_quorum_event = true;
	fw_quorum(&w);		/* all have said it; nothing is delivered yet */
	fw_crash(&w, 4);
	assert_null(fw_victim(&w, 1, 5));
	w.no_quorum_event = false;
	fw_quorum(&w);
	fw_pump(&w);
	assert_string_equal(fw_victim(&w, 1, 4)->reason, "absent");
	assert_string_equal(fw_victim(&w, 1, 5)->reason, "absent");
	assert_false(w.n[2].news->counting);
	fw_done(&w);
}

/* Whoever joins a domain that has had quorum all the time brings no reason. */
static void test_newcomer_counts_nobody(void **state)
{
	fw_init(&w, 5, "post_join_delay='6'/><quorumd label='q'");
	fw_all_join(&w);
	fw_crash(&w, 5);
	fw_child_end(&w, 1, 5, 0, "");
	fw_crash(&w, 4);
	fw_child_end(&w, 1, 4, 0, "");
	fw_start(&w, 4);
	assert_int_equal(fw_ask(&w, 4, "join", 0, true), 0);
	assert_false(w.n[4].news->counting);
	assert_null(fw_victim(&w, 1, 5));
	fw_done(&w);
}

static void stop(uint32_t id)
{
	fw_event(&w, id, &(struct clu_event){ .type = CLU_EV_SHUTDOWN });
	fw_pump(&w);
	fw_crash(&w, id);
}

/* Two and two with qnetd. n1 and n2 have stopped in order. */
static void one_room(const char *agent)
{
	struct clu_buf xml = CLU_BUF_INIT;

	fw_init(&w, 4, "");
	w.votes_needed = 2;
	clu_buf_str(&xml, "<cluster name='t' config_version='1'><qdevice host='q'/><clusternodes>");
	for (unsigned i = 1; i <= 4; i++)
		clu_buf_printf(&xml, "<clusternode name='n%u' nodeid='%u'><fence><method name='m'><device name='d' port='%u'/>"
			"</method></fence></clusternode>", i, i, i);
	clu_buf_printf(&xml, "</clusternodes><fencedevices><fencedevice name='d' agent='%s'/></fencedevices></cluster>", agent);
	fw_configure(&w, clu_buf_text(&xml));
	clu_buf_free(&xml);
	fw_all_join(&w);
	stop(1);
	stop(2);
}

static void quorum_for_room(uint32_t id, bool quorate)
{
	const uint32_t up[] = { 3, 4 };

	w.n[id].said_quorate = quorate;
	fw_event(&w, id, &(struct clu_event){ .type = CLU_EV_QUORUM,
		.u.quorum = { .quorate = quorate, .ring = { 3, w.ring }, .nodes = up, .n_nodes = 2 } });
	fw_pump(&w);
}

static void expect_room_spared(bool spared)
{
	fw_advance(&w, 4000);
	assert_int_equal(!fw_victim(&w, 3, 1), spared);
	assert_int_equal(!fw_victim(&w, 3, 2), spared);
	assert_false(w.n[3].news->counting || w.n[4].news->counting);
	fw_done(&w);
}

/* n4 joins the domain before or after n3 has the vote of qnetd, and gets that vote before or after n3. */
static void test_a_witness_spares_the_stopped_room(void **state)
{
	for (unsigned order = 0; order < 3; order++) {
		one_room("fence_apc");
		stop(4);
		w.votes_needed = 3;
		if (order == 0) {
			fw_start(&w, 4);
			assert_int_equal(fw_ask(&w, 4, "join", 0, true), 0);
			quorum_for_room(4, true);
			quorum_for_room(3, true);
		} else if (order == 1) {
			w.n[4].up = true;
			fw_change(&w);
			quorum_for_room(3, true);
			w.no_quorum_event = true;
			w.ring -= 4; /* the start of a daemon makes no new ring */
			fw_start_daemon(&w, 4);
			quorum_for_room(4, false);
			assert_int_equal(fw_ask(&w, 4, "join", 0, true), 0);
			quorum_for_room(4, true);
		} else {
			w.votes_needed = 2;
			fw_start(&w, 4);
			assert_int_equal(fw_ask(&w, 4, "join", 0, true), 0);
		}
		expect_room_spared(true);
	}
}

static void test_no_witness_after_a_failure_or_with_fabric_fencing(void **state)
{
	for (unsigned fabric = 0; fabric < 2; fabric++) {
		one_room(fabric ? "fence_brocade" : "fence_apc");
		if (fabric)
			stop(4);
		else
			fw_crash(&w, 4);
		fw_start(&w, 4);
		assert_int_equal(fw_ask(&w, 4, "join", 0, true), 0);
		expect_room_spared(false);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_missing_node_is_fenced_anew),
		cmocka_unit_test(test_a_short_failure_of_the_disk_fences_nobody),
		cmocka_unit_test(test_it_may_come_back_first),
		cmocka_unit_test(test_without_a_disk_or_with_clean_start_it_stays_fenced),
		cmocka_unit_test(test_late_quorum_is_no_second_reason),
		cmocka_unit_test(test_an_old_word_is_said_again),
		cmocka_unit_test(test_newcomer_counts_nobody),
		cmocka_unit_test(test_a_witness_spares_the_stopped_room),
		cmocka_unit_test(test_no_witness_after_a_failure_or_with_fabric_fencing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
