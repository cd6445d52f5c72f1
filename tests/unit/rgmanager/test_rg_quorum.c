/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Quorum that not all members have or lose, and what cannot be stopped without it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "rg_world.h"

#define TWO HEAD("1") "<service name=\"web\" recovery=\"relocate\"><script name=\"web\" file=\"/w\"/></service>" \
	"<service name=\"db\" recovery=\"relocate\"><script name=\"db\" file=\"/d\"/></service>" TAIL

/* With a quorum disk that only n1 cannot use: what runs elsewhere goes on, what ran on n1 does so at once. */
static void one_without_quorum_disturbs_nobody(void **state)
{
	struct world *w = w_new(TWO);
	uint32_t other;

	w_boot_all(w, 3);
	other = w_svc(w, 1, "service:db")->owner;
	assert_int_not_equal(other, 1);
	w_expect(w, WEB, RG_STARTED, 1);
	w_log_reset(w);
	w_quorum(w, 1, false);
	w_run(w);
	assert_int_equal(w->n_active[1], 0);
	assert_int_not_equal(w_svc(w, 2, WEB)->owner, 1);
	assert_int_equal(w_svc(w, 2, WEB)->state, RG_STARTED);
	w_expect(w, "service:db", RG_STARTED, other);
	assert_false(w_logged(w, "stop script:db"));
	/* It is back, and takes part again. */
	w_quorum(w, 1, true);
	w_run(w);
	assert_true(rg_node_find(&w->core[2]->cluster, 1)->ready);
	w_free(w);
}

/* They have quorum all the time: operators are not refused, and a loss that comes later is noticed. */
static void the_one_without_quorum_leaves(void **state)
{
	struct world *w = w_new(TWO);

	w_boot_all(w, 3);
	w_quorum(w, 1, false);
	w_run(w);
	w_ends(w, 1);
	w_run(w);
	assert_int_equal(w_result(w, w_op(w, 2, "disable", WEB, 0)), RG_ESUCCESS);
	assert_int_equal(w_result(w, w_op(w, 2, "enable", WEB, 0)), RG_ESUCCESS);
	w_quorum(w, 2, false);
	w_quorum(w, 3, false);
	w_run(w);
	w_expect(w, WEB, RG_STOPPED, 0);
	w_expect(w, "service:db", RG_STOPPED, 0);
	w_free(w);
}

/* Its state outweighs that of nodes that have just started, and know nothing of the loss. */
static void without_quorum_it_still_knows_who_was_lost_with_services(void **state)
{
	struct world *w = w_new(TWO);

	w_boot_all(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	w_crash(w, 1);
	w_quorum(w, 2, false);
	w_run(w);
	assert_int_equal(w_svc(w, 2, WEB)->state, RG_RECOVERING);
	assert_int_equal(rg_ops.weight(w->core[2]), 1);
	w_free(w);
}

/* n1 is told to end, and loses its corosync while the stop of its services is under way. */
static struct world *corosync_gone_while_it_ends(const char *fails)
{
	struct world *w = w_new(TWO);
	struct clu_event end = { .type = CLU_EV_SHUTDOWN }, gone = { .type = CLU_EV_PEER };

	w_boot_all(w, 3);
	w->hold_children = true;
	if (fails)
		w_fail(w, fails);
	w_step(w, 1, &end);
	gone.u.peer.kind = CLU_PEER_COROSYNC;
	w->alive[1] = false;
	w_step(w, 1, &gone);
	w->hold_children = false;
	w_run(w);
	return w;
}

static void ends_though_corosync_is_gone(void **state)
{
	struct world *w = corosync_gone_while_it_ends(NULL);

	assert_false(w->fatal[1]);
	assert_true(w->exited[1]);
	w_free(w);
}

/* It resets the machine rather than leave something active that nobody knows. */
static void ends_with_something_active_and_corosync_gone(void **state)
{
	struct world *w = corosync_gone_while_it_ends("1 stop script:web");

	assert_true(w->fatal[1]);
	assert_false(w->exited[1]);
	w_free(w);
}

/* It had stopped everything and asked to leave the group, which has no end then. */
static void ends_though_corosync_is_gone_before_it_has_left(void **state)
{
	struct world *w = w_new(TWO);
	struct clu_event end = { .type = CLU_EV_SHUTDOWN }, gone = { .type = CLU_EV_PEER };

	w_boot_all(w, 2);
	w_step(w, 1, &end);
	w_run(w);
	assert_true(w->exited[1]);
	w->exited[1] = false;
	gone.u.peer.kind = CLU_PEER_COROSYNC;
	w_step(w, 1, &gone);
	assert_true(w->exited[1]);
	w_free(w);
}

/* A file system that could not be unmounted is one also when cluster.conf does not name it any more, or does again. */
static void removed_while_it_could_not_be_stopped(void **state)
{
	struct world *w = w_new(TWO);

	w_boot_all(w, 3);
	w_fail(w, "1 stop script:web");
	w_config(w, HEAD("2") "<service name=\"db\" recovery=\"relocate\"><script name=\"db\" file=\"/d\"/></service>" TAIL);
	w_expect(w, WEB, RG_FAILED, 0);
	assert_int_equal(w_result(w, w_op(w, 2, "enable", WEB, 0)), RG_ENOSERVICE);
	w_ends(w, 1);
	w_config(w, HEAD("3") "<service name=\"web\" recovery=\"relocate\"><script name=\"web\" file=\"/w\"/></service>"
		"<service name=\"db\" recovery=\"relocate\"><script name=\"db\" file=\"/d\"/></service>" TAIL);
	w_expect(w, WEB, RG_FAILED, 0);
	w_free(w);
}

static void removed_and_disabled_it_is_forgotten(void **state)
{
	struct world *w = w_new(TWO);

	w_boot_all(w, 3);
	w_fail(w, "1 stop script:web");
	w_config(w, HEAD("2") "<service name=\"db\" recovery=\"relocate\"><script name=\"db\" file=\"/d\"/></service>" TAIL);
	w_unfail(w);
	assert_int_equal(w_result(w, w_op(w, 2, "disable", WEB, 0)), RG_ESUCCESS);
	for (unsigned n = 1; n <= 3; n++)
		assert_null(rg_svc_find(&w->core[n]->cluster, WEB));
	w_free(w);
}

/* n1 takes the state of another side, where an operator has given this command, and is told to end. */
static void merge_and_end(struct world *w, const char *op, const char *fails)
{
	struct world *other = w_new(TWO);
	struct clu_event state = { .type = CLU_EV_STATE }, end = { .type = CLU_EV_SHUTDOWN };
	struct clu_buf bytes = CLU_BUF_INIT;

	w_up(other, 2);
	w_time(other, 60000);
	if (fails)
		w_fail(other, fails);
	w_result(other, w_op(other, 2, op, WEB, 0));
	w_boot(other, 1);
	assert_int_equal(rg_ops.snapshot(other->core[2], &bytes), 0);
	w->hold_children = true;
	w_quorum(w, 1, false);
	w_run(w);
	state.u.state = (struct clu_message){ 2, bytes.data, bytes.len, false };
	w_step(w, 1, &state);
	w_step(w, 1, &end);
	w->hold_children = false;
	w_run(w);
	clu_buf_free(&bytes);
	w_free(other);
}

/* That the other side has it disabled, or failed elsewhere, does not mean that anybody knows of this node's failure. */
static void a_failed_stop_that_nobody_heard_resets(void **state)
{
	static const struct {
		const char *op, *fails;
	} cases[] = { { "stop", NULL }, { "disable", NULL }, { "stop", "2 stop script:web" } };

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct world *w = w_new(TWO);

		w_boot_all(w, 1);
		w_fail(w, "1 stop script:web");
		merge_and_end(w, cases[i].op, cases[i].fails);
		assert_true(w->fatal[1]);
		w_free(w);
	}
}

static void a_failed_stop_that_an_operator_accepted_does_not_reset(void **state)
{
	struct world *w = w_new(TWO);

	w_boot_all(w, 1);
	w_fail(w, "1 stop script:web");
	assert_int_equal(w_result(w, w_op(w, 1, "stop", WEB, 0)), RG_EABORT);
	w->force = true;
	assert_int_equal(w_result(w, w_op(w, 1, "disable", WEB, 0)), RG_EWARNING);
	merge_and_end(w, "disable", NULL);
	assert_false(w->fatal[1]);
	assert_true(w->exited[1]);
	w_free(w);
}

/* n3 joins with a cluster.conf of its own, which has a higher version and no services. */
static struct world *joined_with_own_file(void)
{
	struct world *w = w_new(TWO);

	w_boot_all(w, 2);
	w_time(w, 60000);
	w_log_reset(w);
	w->conf_text = HEAD("30") TAIL;
	w_up(w, 3);
	w_time(w, 5000);
	assert_int_equal(w->core[1]->cluster.version, 1);
	return w;
}

static void a_file_that_ccsd_puts_aside_never_comes_into_force(void **state)
{
	struct world *w = joined_with_own_file();

	w_config(w, TWO);
	w_ends(w, 1);
	w_time(w, 5000);
	assert_int_equal(w->core[3]->cluster.version, 1);
	w_config(w, HEAD("2") TAIL);
	assert_int_equal(w->core[3]->cluster.version, 2);
	w_free(w);
}

static void a_file_that_ccsd_keeps_is_sent_when_the_donor_has_left(void **state)
{
	struct world *w = joined_with_own_file();

	w_ends(w, 1);
	w_time(w, 5000);
	assert_int_equal(w->core[2]->cluster.version, 30);
	w_free(w);
}

static void an_old_first_stop_is_repeated_before_it_fails_a_service(void **state)
{
	struct world *w = w_new(ONE("domain='d'"));

	w_boot_all(w, 2);
	w_fail(w, "3 stop script:web");
	w_up(w, 3);
	w_unfail(w);
	assert_int_equal(w_result(w, w_op(w, 1, "disable", WEB, 0)), RG_ESUCCESS);
	w_quorum(w, 3, false);
	w_run(w);
	w_quorum(w, 3, true);
	w_run(w);
	w_expect(w, WEB, RG_DISABLED, 0);
	w_free(w);
}

static void a_victim_that_has_booted_anew_gets_time_for_its_rgmanager(void **state)
{
	struct world *w = w_new(ONE("domain='d'"));

	w_boot_all(w, 3);
	w_crash(w, 1);
	w_victim(w, 1);
	w_time(w, RG_ASK_FENCE_MS - 1000);
	w_fenced(w, 1, "member");
	w_time(w, 2000);
	assert_int_equal(w->fence_asked, 0);
	w_time(w, RG_ASK_FENCE_MS);
	assert_int_equal(w->fence_asked, 1u << 1);
	w_free(w);
}

static void a_node_that_fence_node_keeps_out_is_not_fenced_for_that(void **state)
{
	struct world *w = w_new(ONE("domain='d'"));

	w_boot_all(w, 3);
	w_crash(w, 1);
	w->kept_out = 1;
	w->outside = true;
	w_up(w, 1);
	w_fenced(w, 1, "member");
	w_time(w, 3 * RG_ASK_FENCE_MS);
	assert_int_equal(w->fence_asked, 0);
	w->kept_out = 0;
	w_fenced(w, 1, "member");
	w_time(w, 2 * RG_ASK_FENCE_MS);
	assert_int_equal(w->fence_asked, 1u << 1);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_node_that_fence_node_keeps_out_is_not_fenced_for_that),
		cmocka_unit_test(one_without_quorum_disturbs_nobody),
		cmocka_unit_test(the_one_without_quorum_leaves),
		cmocka_unit_test(an_old_first_stop_is_repeated_before_it_fails_a_service),
		cmocka_unit_test(a_victim_that_has_booted_anew_gets_time_for_its_rgmanager),
		cmocka_unit_test(without_quorum_it_still_knows_who_was_lost_with_services),
		cmocka_unit_test(ends_though_corosync_is_gone),
		cmocka_unit_test(ends_with_something_active_and_corosync_gone),
		cmocka_unit_test(ends_though_corosync_is_gone_before_it_has_left),
		cmocka_unit_test(removed_while_it_could_not_be_stopped),
		cmocka_unit_test(removed_and_disabled_it_is_forgotten),
		cmocka_unit_test(a_failed_stop_that_nobody_heard_resets),
		cmocka_unit_test(a_failed_stop_that_an_operator_accepted_does_not_reset),
		cmocka_unit_test(a_file_that_ccsd_puts_aside_never_comes_into_force),
		cmocka_unit_test(a_file_that_ccsd_keeps_is_sent_when_the_donor_has_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
