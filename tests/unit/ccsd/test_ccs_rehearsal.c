/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Votes and quorum under a new version: the rehearsal, and the file with which corosync keeps votes that were set at run time. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "ccs_rehearsal.h"
#include "ccsd_validate.h"
#include "cman_conf.h"
#include "cman_runtime.h"

#define PAIR "<cman two_node='1' expected_votes='1'/>"
#define DISK "<totem token='20000'/><quorumd label='q'/>"
#define NET "<qdevice host='arbiter'/>"
#define TIES "<cman auto_tie_breaker='1'/>"
#define TOKEN "<totem token='900'/>"

/* votes: a digit for each node, n1 first; "-" leaves the node out. */
struct version {
	const char *votes, *more;
};

static struct clu_conf *conf_of(struct version v)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;

	clu_buf_printf(&text, "<cluster name='c' config_version='1'>%s<clusternodes>", v.more);
	for (unsigned i = 0; v.votes[i]; i++)
		if (v.votes[i] != '-')
			clu_buf_printf(&text, "<clusternode name='n%u' nodeid='%u' votes='%c'/>", i + 1, i + 1, v.votes[i]);
	clu_buf_str(&text, "</clusternodes></cluster>");
	assert_int_equal(clu_conf_parse(text.data, text.len, "new", &conf, &errs), 0);
	clu_buf_free(&text);
	return conf;
}

static const struct {
	struct version old, new;
	const char *members; /* their ids */
	const char *said; /* a part of the text; "": no text */
	bool refused, weakens;
} changes[] = {
	{ { "111", "" }, { "1111", "" }, "23", "Votes: 2 of 4 present, and quorum needs 3. Before: 2 of 3, and 2.", true, false },
	{ { "111", "" }, { "1111", "" }, "123", "not survive the loss of n1 or n2 or n3.", false, true },
	{ { "111", "" }, { "1110", "" }, "23", "2 of 3 present", false, false },
	{ { "111", "" }, { "-111", "" }, "23", "2 of 3 present", false, false },
	{ { "111", "" }, { "311", "" }, "23", "would lose quorum", true, false },
	{ { "111", "" }, { "311", "" }, "123", "not survive the loss of n1.", false, true },
	{ { "111", "" }, { "111", "<cman expected_votes='4'/>" }, "12", "would lose quorum", true, false },
	{ { "111", "" }, { "11", PAIR }, "12", "would survive the loss of any one member", false, false },
	{ { "111", "" }, { "11", "" }, "", "not survive the loss of n1 or n2.", false, true },
	{ { "11", PAIR }, { "111", "" }, "1", "would lose quorum", true, false },
	{ { "11", PAIR }, { "11", NET }, "1", "Votes: 1 of 3 present, and", true, false },
	{ { "11", PAIR }, { "11", NET }, "12", "would survive", false, false },
	{ { "11", NET }, { "11", "" }, "1", "would lose quorum", true, false },
	{ { "11", DISK }, { "111", DISK }, "1", "3 of 5 present (2 from the quorum device, if it votes)", false, false },
	{ { "11", TIES }, { "1111", TIES }, "12", "2 of 4 present", false, true },
	{ { "1111", TIES }, { "1111011", TIES }, "234", "would lose quorum", true, false },
	/* The running tie-breaker switches two_node off. */
	{ { "11", TIES }, { "11", PAIR }, "12", "not survive the loss of n1.", false, false },
	/* The survivor has quorum by "cman_tool expected". */
	{ { "111", "" }, { "111", TOKEN }, "1", "", false, false },
};

static void a_change_is_rehearsed_and_refused_by_one_rule(void **state)
{
	for (unsigned i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		struct clu_conf *old = conf_of(changes[i].old), *new = conf_of(changes[i].new);
		struct clu_buf text = CLU_BUF_INIT, findings = CLU_BUF_INIT;
		uint32_t ids[9];
		struct ccsd_members members = { .nodeid = ids, .proto = CCSD_PROTO_MAX };
		struct ccs_rehearsal r;

		for (const char *id = changes[i].members; *id; id++)
			ids[members.n++] = (uint32_t)(*id - '0');
		ccs_rehearse(old, new, members, &r);
		ccs_rehearsal_text(&r, &text);
		if (!strstr(clu_buf_text(&text), changes[i].said) || !*changes[i].said != !text.len ||
			ccs_rehearsal_weakens(&r) != changes[i].weakens)
			fail_msg("row %u: %s", i, clu_buf_text(&text));
		assert_int_equal(ccsd_check_change(old, new, members, "new", &findings), changes[i].refused ? -EINVAL : 0);
		members.forced = true;
		assert_int_equal(ccsd_check_change(old, new, members, "new", &findings), 0);
		clu_buf_free(&text);
		clu_buf_free(&findings);
		clu_conf_unref(old);
		clu_conf_unref(new);
	}
}

static void a_device_that_does_not_vote_is_not_counted(void **state)
{
	struct clu_conf *old = conf_of((struct version){ "11", NET }), *new = conf_of((struct version){ "1111", NET });
	struct ccsd_members members = { .nodeid = (const uint32_t[]){ 1, 2 }, .n = 2 };
	struct ccs_rehearsal r;

	ccs_rehearse(old, new, members, &r);
	assert_false(ccs_rehearsal_ends_quorum(&r));
	members.lack_device = true;
	ccs_rehearse(old, new, members, &r);
	assert_true(ccs_rehearsal_ends_quorum(&r));
	assert_int_equal(r.before.n_vital, 2);
	clu_conf_unref(old);
	clu_conf_unref(new);
}

static void plan_for(const struct clu_conf *conf, struct cman_plan *plan, struct clu_buf *text)
{
	const struct cman_plan_in in = { .conf = conf, .own_name = "n2", .over = CMAN_NO_OVERRIDES, .default_keyfile = "/key", .default_logfile = "/log" };
	struct clu_buf said = CLU_BUF_INIT;

	assert_int_equal(cman_plan_make(&in, plan, &said, &said), 0);
	assert_int_equal(cman_conf_write(plan, text, &said, &said), 0);
	clu_buf_free(&said);
}

/* ccsd lets a version pass that changes no votes. That is safe only if corosync keeps its votes for exactly those. */
static void corosync_keeps_its_votes_where_the_rehearsal_says_so(void **state)
{
	static struct cman_plan plan;

	for (unsigned i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		struct clu_buf running = CLU_BUF_INIT, text = CLU_BUF_INIT, kept = CLU_BUF_INIT, errs = CLU_BUF_INIT;
		struct clu_conf *old = conf_of(changes[i].old), *new = conf_of(changes[i].new);
		struct ccs_rehearsal r;

		ccs_rehearse(old, new, ccs_no_members, &r);
		plan_for(old, &plan, &running);
		plan_for(new, &plan, &text);
		if (plan.expected_votes)
			assert_int_equal(r.after.expected, plan.expected_votes);
		assert_int_equal(cman_runtime_keep(&plan, running.data, text.data, 1, 7, &kept, &errs), 0);
		if (r.changes_votes) {
			assert_string_equal(kept.data, text.data);
		} else {
			assert_non_null(strstr(kept.data, "\texpected_votes: 1\n"));
			assert_non_null(strstr(kept.data, "nodeid: 2\n\t\tquorum_votes: 7\n"));
			assert_string_equal(strstr(kept.data, "digest: "), strstr(text.data, "digest: "));
		}
		clu_buf_free(&running);
		clu_buf_free(&text);
		clu_buf_free(&kept);
		clu_conf_unref(old);
		clu_conf_unref(new);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_device_that_does_not_vote_is_not_counted),
		cmocka_unit_test(a_change_is_rehearsed_and_refused_by_one_rule),
		cmocka_unit_test(corosync_keeps_its_votes_where_the_rehearsal_says_so),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
