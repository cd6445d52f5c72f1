/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file for a reload, and the warning before a stop, by what corosync runs with. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cman_change.h"
#include "cman_conf.h"
#include "cman_stage.h"
#include "cman_votes.h"

#define NODE(name, id) "<clusternode name='" name "' nodeid='" #id "'/>"
#define NODES(more) "<clusternodes>" NODE("n1", 1) more "</clusternodes>"
#define PAIR NODES(NODE("n2", 2))

static struct cman_plan plan;
static struct cman_info live;
static struct clu_conf *conf;
static struct clu_buf running, planned, file, said;

static void make(const char *body, struct clu_buf *ret)
{
	struct cman_plan_in in = { .own_name = "n1", .over = CMAN_NO_OVERRIDES, .default_keyfile = "/k", .default_logfile = "/l" };
	char xml[1024];

	snprintf(xml, sizeof(xml), "<cluster name='a' config_version='1'>%s</cluster>", body);
	clu_conf_unref(conf);
	assert_int_equal(clu_conf_parse(xml, strlen(xml), "t", &conf, &said), 0);
	in.conf = conf;
	clu_buf_free(ret);
	assert_int_equal(cman_plan_make(&in, &plan, &said, &said) || cman_conf_write(&plan, ret, &said, &said), 0);
	clu_buf_free(&said);
}

/* All nodes are members, and the device votes. */
static void run_with(const char *body)
{
	make(body, &running);
	memset(&live, 0, sizeof(live));
	live.own_id = live.own_votes = live.quorate = 1;
	live.n_members = plan.n_nodes;
	live.device_votes = plan.qdevice.votes;
	live.expected = plan.n_nodes + live.device_votes;
	live.quorum = live.expected / 2 + 1;
	cman_conf_arbiter(running.data, live.arbiter);
	*live.qnetd = *live.arbiter;
	for (unsigned i = 0; i < plan.n_nodes; i++) {
		live.members[i] = (struct cman_member){ .nodeid = i + 1, .member = true, .votes = 1, .n_addrs = 1 };
		memcpy(live.members[i].addr, plan.nodes[i].addr, CMAN_ADDR_LEN);
	}
}

static int stage(const char *body)
{
	make(body, &planned);
	clu_buf_free(&file);
	return cman_stage_file(&live, &plan, running.data, &file, &said);
}

static bool is_last_step(void)
{
	return !strcmp(strstr(file.data, "digest: "), strstr(planned.data, "digest: "));
}

static void ping_times_follow_the_token(void **state)
{
	run_with(PAIR);
	live.ping_timeout_ms[0] = 1500;
	assert_false(cman_stage_has_drifted(&live, &plan));
	assert_int_equal(stage("<totem token='8000' token_coefficient='1000'/>" NODES(NODE("n2", 2) NODE("n3", 3))), 0);
	assert_true(cman_stage_has_drifted(&live, &plan) && is_last_step());
	assert_non_null(strstr(file.data, "\t\tknet_ping_interval: 2250\n\t\tknet_ping_timeout: 4500\n\t}\n"));
	assert_int_equal(stage("<totem token='500'/>" PAIR), 0);
	assert_string_equal(file.data, planned.data);
}

static void only_an_absent_node_changes_its_address(void **state)
{
	run_with(PAIR);
	assert_int_equal(stage(NODES(NODE("new", 2))), -EAGAIN);
	live.members[1].member = false;
	assert_int_equal(stage(NODES(NODE("new", 2))), 0);
	assert_non_null(strstr(file.data, "nodeid: 3\n\t\tquorum_votes: 1\n\t\tring0_addr: n2\n"));
	assert_false(is_last_step());
	live.members[1].nodeid = 3;
	assert_int_equal(stage(NODES(NODE("new", 2))), 0);
	assert_true(is_last_step());
}

static void the_arbiter_changes_only_while_it_is_not_needed(void **state)
{
	run_with("<qdevice host='old'/>" PAIR);
	assert_false(cman_stage_changes_arbiter(&live, running.data));
	assert_int_equal(stage("<qdevice host='new'/>" PAIR), 0);
	assert_true(cman_stage_changes_arbiter(&live, file.data) && cman_change_may_wait(running.data, planned.data));
	live.members[1].member = false;
	assert_int_equal(stage("<qdevice host='new'/>" PAIR), -EAGAIN);
}

static void a_device_counts_only_where_it_votes(void **state)
{
	run_with("<qdevice host='q'/>" PAIR);
	assert_false(cman_votes_stop_ends_quorum(&live, &live.members[0], &said));
	assert_int_equal(stage("<qdevice host='q'/>" NODES(NODE("n2", 2) NODE("n3", 3))), 0);
	live.members[1].lacks_device = true;
	assert_int_equal(stage("<qdevice host='q'/>" NODES(NODE("n2", 2) NODE("n3", 3))), -EAGAIN);
	assert_false(cman_votes_stop_ends_quorum(&live, &live.members[1], &said));
	assert_true(cman_votes_stop_ends_quorum(&live, &live.members[0], &said));
	assert_non_null(strstr(said.data, "repair the quorum device"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ping_times_follow_the_token),
		cmocka_unit_test(only_an_absent_node_changes_its_address),
		cmocka_unit_test(the_arbiter_changes_only_while_it_is_not_needed),
		cmocka_unit_test(a_device_counts_only_where_it_votes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
