/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cmand's core and its programs: a reload that fails, or began before a split; the one that answers other nodes; the end. */
#include "cmand_world.h"

#include <stdio.h>
#include <string.h>

static void ended(struct cw_node *n, struct clu_child_end e)
{
	struct clu_event ev = { .type = CLU_EV_CHILD, .u.child = e };

	if (!e.tail)
		ev.u.child.tail = "";
	cw_step(n, &ev);
}

/* n1 has asked corosync to read the new files. */
static void until_reload(void)
{
	cw_update();
	while (!cw.n[1].reloading)
		assert_true(cw_move_one());
}

static void a_reload_fails(const char *says, const char *why)
{
	cw_begin(1, 3);
	until_reload();
	cw.n[1].reloading = false;
	ended(&cw.n[1], (struct clu_child_end){ .id = CMAND_CHILD_RELOAD, .exit_code = 1, .tail = says });
	cw_settle();
	cw_expect(&cw.n[2], "failed");
	assert_non_null(strstr(cw_why(), why));
	assert_int_equal(cw.n[2].runs, 1);
	cw_pass(CMAND_RETRY_MS + 1000);
	cw_settle();
	cw_expect(&cw.n[2], "applied");
	assert_int_equal(cw.n[2].runs, 2);
	cw_end();
}

static void test_a_reload_that_fails_is_said_and_tried_again(void **state)
{
	a_reload_fails("the ring is forming", "all nodes: the ring is forming");
	a_reload_fails("", "corosync did not answer the request to read its configuration");
}

/* A node was in the ring before its cmand was in the group: nobody waits for the time of a failure when it has come. */
static void test_a_reload_that_failed_for_want_of_a_newcomer(void **state)
{
	cw_begin(1, 3);
	until_reload();
	cw.n[1].reloading = false;
	ended(&cw.n[1], (struct clu_child_end){ .id = CMAND_CHILD_RELOAD, .exit_code = 1, .tail = "n4 has come" });
	cw_settle();
	cw_expect(&cw.n[1], "failed");
	cw_start_with(&cw.n[4], 1);
	cw_start_daemon(&cw.n[4]);
	cw_settle();
	for (unsigned i = 1; i <= 4; i++) {
		cw_expect(&cw.n[i], "applied");
		assert_int_equal(cw.n[i].runs, 2);
	}
	cw_end();
}

/* n1 comes from another side of a split, where it had asked; that program still runs when it is to ask here. */
static void test_a_reload_of_before_a_split_does_not_count(void **state)
{
	struct clu_member members[] = { { 1, 1, false }, { 2, 1, false }, { 3, 1, false } };
	struct clu_event ev = { .type = CLU_EV_STATE }, view = { .type = CLU_EV_VIEW };
	struct clu_buf snapshot = CLU_BUF_INIT;

	cw_begin(2, 3);
	until_reload();
	assert_int_equal(cmand_snapshot(cw.n[2].core, &snapshot), 0);
	ev.u.state = (struct clu_message){ 2, snapshot.data, snapshot.len, false };
	cw_step(&cw.n[1], &ev);
	clu_buf_free(&snapshot);
	view.u.view = (struct clu_view){ .members = members, .n_members = 3, .joined = members, .n_joined = 1 };
	for (unsigned i = 1; i <= 3; i++) {
		view.u.view.first = i == 1;
		cw_step(&cw.n[i], &view);
	}
	/* All have looked once more, and n1 has said that it will ask. */
	while (!cw.n[1].core->reload_next) {
		cw.n[1].asked = false;
		cw.n[1].reloading = false;
		assert_true(cw_move_one());
		cw.n[1].reloading = true;
	}
	assert_int_equal(cw.reloads, 0);
	cw.n[1].reloading = false;
	ended(&cw.n[1], (struct clu_child_end){ .id = CMAND_CHILD_RELOAD });
	assert_true(cw.n[1].reloading);
	cw_settle();
	assert_int_equal(cw.reloads, 1);
	cw_expect(&cw.n[3], "applied");
	cw_end();
}

static void test_the_answerer_has_the_newest_document(void **state)
{
	struct cw_node *n = &cw.n[2];

	cw_begin(3, 3);
	assert_int_equal(n->answerers, 1);
	cw_update();
	while (!n->looking)
		assert_true(cw_move_one());
	assert_int_equal(n->kills, 0);	/* the looks go first */
	cw_settle();
	assert_int_equal(n->kills, 1);
	assert_int_equal(n->answerers, 1);	/* not beside the old one */
	ended(n, (struct clu_child_end){ .id = CMAND_CHILD_ANSWER, .exit_code = -1, .term_signal = 15 });
	assert_int_equal(n->answerers, 2);
	/* its time is over */
	ended(n, (struct clu_child_end){ .id = CMAND_CHILD_ANSWER, .exit_code = -1, .timed_out = true });
	assert_int_equal(n->answerers, 3);
	/* another program has its port: said, and not tried for ever */
	ended(n, (struct clu_child_end){ .id = CMAND_CHILD_ANSWER, .exit_code = 1, .tail = "the port is in use" });
	assert_int_equal(n->answerers, 3);
	assert_non_null(strstr(n->log, "off the port is in use"));
	cw_update();
	cw_settle();
	assert_int_equal(n->answerers, 4);
	cw_end();
}

/* corosync tells it of one ring of its own after the other, each second. */
static void alone(struct cw_node *n, unsigned seconds)
{
	static uint64_t seq = 1000;

	for (unsigned i = 0; i < seconds; i++) {
		struct clu_event ev = { .type = CLU_EV_QUORUM, .u.quorum = { .ring = { 2, seq += 4 }, .nodes = &(uint32_t){ 2 }, .n_nodes = 1 } };

		cw.now += 1000;
		cw_step(n, &ev);
	}
}

static void test_a_node_that_disturbs_the_others_leaves(void **state)
{
	struct clu_child_end left_out = { .id = CMAND_CHILD_LINKS, .exit_code = CMAND_LINKS_LEFT_OUT, .tail = "n1 and n2" };
	struct clu_event quorate = { .type = CLU_EV_QUORUM, .u.quorum = { .quorate = true, .ring = { 1, 900000 } } };
	struct cw_node *n = &cw.n[2];

	cw_begin(6, 3);
	alone(n, 14);
	assert_int_equal(n->looks, 0);
	alone(n, 4);
	assert_int_equal(n->looks, 1);	/* not one beside the other */
	ended(n, (struct clu_child_end){ .id = CMAND_CHILD_LINKS });
	assert_int_equal(n->withdrawals, 0);
	alone(n, 1);
	assert_int_equal(n->looks, 2);
	/* The network is whole again before the program has ended. */
	cw_step(n, &quorate);
	ended(n, left_out);
	assert_int_equal(n->withdrawals, 0);
	alone(n, 16);
	assert_int_equal(n->looks, 3);
	ended(n, left_out);
	assert_int_equal(n->withdrawals, 1);
	assert_non_null(strstr(n->log, "leaving n1 and n2"));
	/* It did not work: it is tried again. */
	ended(n, (struct clu_child_end){ .id = CMAND_CHILD_LEAVE, .exit_code = 1, .tail = "busy" });
	assert_non_null(strstr(n->log, "staying busy"));
	alone(n, 1);
	assert_int_equal(n->looks, 4);
	cw_end();
}

static void test_it_ends_in_order(void **state)
{
	struct clu_event down = { .type = CLU_EV_SHUTDOWN }, left = { .type = CLU_EV_VIEW, .u.view.self_left = true };

	cw_begin(4, 3);
	cw_step(&cw.n[1], &down);
	cw_step(&cw.n[1], &down);
	assert_int_equal(cw.n[1].leaves, 1);
	assert_int_equal(cw.n[1].exits, 0);
	cw_step(&cw.n[1], &left);
	assert_int_equal(cw.n[1].exits, 1);
	/* or corosync does not let it go */
	cw_step(&cw.n[2], &down);
	cw_pass(3000);
	assert_int_equal(cw.n[2].exits, 1);
	cw_end();
}

static void test_it_ends_with_its_corosync(void **state)
{
	struct clu_event gone = { .type = CLU_EV_PEER, .u.peer.kind = CLU_PEER_COROSYNC };
	struct clu_event ccsd = { .type = CLU_EV_PEER, .u.peer.kind = CLU_PEER_CCSD };

	cw_begin(5, 3);
	cw_step(&cw.n[1], &ccsd);
	assert_int_equal(cw.n[1].exits, 0);
	cw_step(&cw.n[1], &gone);
	assert_int_equal(cw.n[1].exits, 1);
	cw_end();
}

static void test_its_programs_are_told_what_it_knows(void **state)
{
	struct cw_node *n = &cw.n[2];

	cw_begin(3, CW_NODES);
	cw_update();
	cw_settle();
	assert_true(n->told_quorate);
	ended(n, (struct clu_child_end){ .id = CMAND_CHILD_ANSWER, .exit_code = -1, .term_signal = 15 });
	assert_string_equal(n->answerer_env, CMAND_ENV_NODE "=n2");
	cw_end();
	cw_begin(3, 1);
	assert_false(cw.n[1].told_quorate);
	cw_end();
}

static const char *lagging;

static void find_lagging(uint64_t version, char ret[CMAND_BEHIND_MAX])
{
	snprintf(ret, CMAND_BEHIND_MAX, "%s", lagging);
}

/* Only n2 tells: the others stand for an earlier release. */
static void test_the_others_learn_of_a_daemon_that_lags(void **state)
{
	cw_begin(1, 3);
	lagging = "fenced dlmd";
	cmand_core_watch_daemons(cw.n[2].core, find_lagging);
	cw_update();
	cw_settle();
	assert_false(cw.n[1].core->g.nodes[2].tells_daemons);
	assert_string_equal(cw.n[1].core->g.nodes[1].daemons_behind, "fenced dlmd");
	cw_kill_daemon(&cw.n[3]);
	cw_settle();
	cw_start_daemon(&cw.n[3]);
	cw_pass(60000);
	assert_string_equal(cw.n[3].core->g.nodes[1].daemons_behind, "fenced dlmd");
	lagging = "";
	cw_pass(1000);
	assert_true(cw.n[1].core->g.nodes[1].tells_daemons);
	assert_string_equal(cw.n[1].core->g.nodes[1].daemons_behind, "");
	assert_true(cmand_core_ops.deadline(cw.n[2].core) == CLU_NEVER);
	cw_end();
}

static void test_members_with_different_settings_are_named(void **state)
{
	cw_begin(1, 3);
	for (unsigned i = 0; i < 3; i++)
		snprintf(cw.n[1].core->g.nodes[i].settings, CMAND_SETTINGS_MAX, "token=3000 links=%u", i);
	cw_expect(&cw.n[1], "applied");
	snprintf(cw.n[1].core->g.nodes[2].settings, CMAND_SETTINGS_MAX, "token=30000 links=1");
	cw_expect(&cw.n[1], "failed");
	assert_non_null(strstr(cw_why(), "with token=30000: "));
	cw_end();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_reload_that_fails_is_said_and_tried_again),
		cmocka_unit_test(test_a_reload_that_failed_for_want_of_a_newcomer),
		cmocka_unit_test(test_a_reload_of_before_a_split_does_not_count),
		cmocka_unit_test(test_the_answerer_has_the_newest_document),
		cmocka_unit_test(test_its_programs_are_told_what_it_knows),
		cmocka_unit_test(test_a_node_that_disturbs_the_others_leaves),
		cmocka_unit_test(test_the_others_learn_of_a_daemon_that_lags),
		cmocka_unit_test(test_members_with_different_settings_are_named),
		cmocka_unit_test(test_it_ends_in_order),
		cmocka_unit_test(test_it_ends_with_its_corosync),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
