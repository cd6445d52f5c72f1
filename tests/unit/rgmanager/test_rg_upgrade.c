/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mixed protocol versions, and configurations that an earlier release ran. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define WITH(part) HEAD("1") DOMAINS "<service name='web' domain='d'>" RES part "</service>" TAIL
#define PROGRAM WITH("<program name='p'/>")
#define MOUNTS(name, device) "<service name='" name "' domain='d'><clusterfs name='" name "' device='" device \
			     "' mountpoint='/gfs'><script name='" name "' file='/" name "'/></clusterfs></service>"

static struct world *without_program(uint32_t proto, unsigned nodes)
{
	struct world *w = w_new(PROGRAM);

	w->proto = proto;
	for (unsigned n = 1; n <= nodes; n++)
		strcpy(w->no_agent[n], "program");
	return w;
}

static void the_newest_version_has_every_feature_kind_and_field(void **state)
{
	const ProtobufCMessageDescriptor *d = &hawser__rg_message__descriptor;
	struct world *w = w_new(PROGRAM);
	Hawser__RgMessage m, before;

	w_boot_all(w, 1);
	for (unsigned f = 0; f < RG_NFEATURES; f++)
		assert_true(rg_has(&w->core[1]->cluster, f));
	for (unsigned kind = 0; kind < RG_NMSGS; kind++) {
		memset(&m, 1, sizeof(m));
		m.base.descriptor = d;
		m.kind = kind;
		memcpy(&before, &m, sizeof(m));
		assert_true(rg_proto_filter(w->core[1], &m));
		assert_memory_equal(&m, &before, sizeof(m));
	}
	w_free(w);
}

static void a_service_runs_without_an_agent_that_no_member_has(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = without_program(proto, 3);
		unsigned owner;

		w_boot_all(w, 3);
		owner = w_svc(w, 1, WEB)->owner;
		assert_true(w_active(w, owner, "script:web"));
		assert_int_equal(w_told(w, owner, WEB)->flags, RG_FLAG_PARTIAL);
		assert_non_null(strstr(w_told(w, owner, WEB)->wait, "has no such agent"));
		assert_string_equal(w_told(w, 2, WEB)->why, "it runs without a resource: its node has no such agent");
		w->proto = RG_PROTO_MAX;
		w_ends(w, owner);
		owner = w_svc(w, 2, WEB)->owner;
		assert_true(w_active(w, owner, "script:web"));
		w_log_reset(w);
		w->no_agent[owner][0] = '\0';
		w_time(w, 10000);
		assert_true(w_active(w, owner, "program:p"));
		assert_false(w_logged(w, " stop "));
		assert_int_equal(w_told(w, owner, WEB)->flags, 0);
		w_free(w);
	}
}

static int check_records(struct world *w, unsigned node)
{
	const struct rg_definition_record record = { WEB, w->defined[node][0].text.data, w->defined[node][0].text.len };
	struct rg_options opt = w->core[node]->opt;
	struct clu_buf lack = CLU_BUF_INIT;
	const char *service;
	int r;

	assert_string_equal(w->defined[node][0].service, WEB);
	opt.definitions = &record;
	opt.n_definitions = 1;
	r = rg_resume_check(&opt, &service, &lack);
	clu_buf_free(&lack);
	return r;
}

static void only_an_agent_that_has_run_is_needed_for_a_restart(void **state)
{
	struct world *w = without_program(RG_PROTO_MAX, 1);

	w_boot_all(w, 1);
	assert_int_equal(check_records(w, 1), 0);
	w->no_agent[1][0] = '\0';
	w_time(w, 10000);
	assert_true(w_active(w, 1, "program:p"));
	strcpy(w->no_agent[1], "program");
	assert_int_equal(check_records(w, 1), -ENOENT);
	w_free(w);
}

static void a_service_that_ran_complete_waits_for_a_node_with_its_agents(void **state)
{
	struct world *w = without_program(RG_PROTO_MAX, 2);

	w_boot_all(w, 3);
	w_expect(w, WEB, RG_STARTED, 3);
	w_ends(w, 3);
	w_expect(w, WEB, RG_STOPPED, 0);
	assert_int_equal(w_told(w, 1, WEB)->state, RG_FAILED);
	w_free(w);
}

static void two_services_share_a_cluster_file_system(void **state)
{
	struct world *w = w_new(HEAD("1") DOMAINS MOUNTS("a", "/dev/g") MOUNTS("b", "/dev/g") TAIL);

	w_boot_all(w, 2);
	assert_true(w_active(w, 1, "script:a") && w_active(w, 1, "script:b"));
	assert_true(w_result(w, w_op(w, 1, "disable", "service:a", 0)) == RG_ESUCCESS);
	assert_int_equal(rg_other_users(w->core[1], w_svc(w, 1, "service:a")->local->tree->child), 1);
	w_free(w);
}

static void a_mount_point_holds_one_file_system_on_each_node(void **state)
{
	struct world *w = w_new(HEAD("1") DOMAINS MOUNTS("a", "/dev/a") MOUNTS("b", "/dev/b") TAIL);

	w_boot_all(w, 2);
	w_expect(w, "service:a", RG_STARTED, 1);
	w_expect(w, "service:b", RG_STARTED, 2);
	w_log_reset(w);
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", "service:b", 1)), RG_ERELO);
	assert_false(w_logged(w, "n1 start clusterfs:b") || w_logged(w, "n1 stop clusterfs:b"));
	assert_non_null(strstr(w_ask(w, 2, "why", "service:b")->why_of->nodes[0]->why, "service:a has another file system on /gfs"));
	w_free(w);
}

#define DISK(name, attrs, fs)                                                               \
	"<service name='" name "' " attrs "><fs name='" name "' mountpoint='/" name "' " fs \
	"><script name='" name "' file='/" name "'/></fs></service>"

static void pass_a_second(struct world *w)
{
	for (unsigned i = 0; i < 10; i++) {
		w_time(w, 100);
		w_run(w);
		for (unsigned a = 1; a <= 3; a++)
			for (unsigned b = 1; b <= 3; b++)
				if (a != b && w->alive[a] && w->alive[b])
					assert_false(w_active(w, a, "fs:a") && w_active(w, b, "fs:b"));
	}
}

static unsigned node_of_both(struct world *w)
{
	unsigned node = 0;

	pass_a_second(w);
	for (unsigned n = 1; n <= 3; n++)
		if (w->alive[n] && w_active(w, n, "script:a") && w_active(w, n, "script:b"))
			node = n;
	assert_int_not_equal(node, 0);
	return node;
}

static void two_services_of_one_disk_run_on_one_node(void **state)
{
	struct world *w = w_new(HEAD("1") DOMAINS DISK("a", "", "device='/d'") DISK("b", "", "device='/d' options='ro'") TAIL);
	unsigned node, other;
	uint64_t op;

	w->proto = RG_PROTO_MIN; /* test_rg_ledger.c has the later ones */
	w_boot_all(w, 3);
	node = node_of_both(w);
	other = node % 3 + 1;
	w_log_reset(w);
	op = w_op(w, 1, "relocate", "service:a", other);
	assert_int_equal(node_of_both(w), node);
	assert_int_not_equal(w_result(w, op), RG_ESUCCESS);
	assert_non_null(strstr(w_ask(w, node, "why", "service:a")->why_of->nodes[other - 1]->why,
		"service:b may have /d mounted"));
	w_crash(w, node);
	w_fenced(w, node, "agent");
	node = node_of_both(w);
	w_ends(w, node);
	assert_int_not_equal(node_of_both(w), node);
	w_free(w);
}

static void a_drain_moves_both_services_of_one_disk(void **state)
{
	struct world *w = w_new(HEAD("1") DOMAINS DISK("a", "", "device='/d'") DISK("b", "", "device='/d'") TAIL);
	unsigned node;

	w_boot_all(w, 3);
	node = node_of_both(w);
	(void)w_op(w, 1, "drain", "", node);
	assert_int_not_equal(node_of_both(w), node);
	w_free(w);
}

static void a_shared_disk_waits_for_the_fencing_of_a_lost_node(void **state)
{
	struct world *w = w_new(HEAD("1") DOMAINS DISK("a", "autostart='0' domain='d'", "device='/d'")
			DISK("b", "autostart='0' domain='only2'", "device='/d'") TAIL);

	w->proto = RG_PROTO_MIN;
	w_boot_all(w, 3);
	w->hold_nodes = 1u << 2;
	(void)w_op(w, 1, "enable", "service:b", 2);
	(void)w_op(w, 1, "enable", "service:a", 1);
	w_expect(w, "service:a", RG_STARTING, 1);
	w_crash(w, 2);
	pass_a_second(w);
	assert_false(w_active(w, 1, "fs:a"));
	w_fenced(w, 2, "agent");
	pass_a_second(w);
	w_expect(w, "service:a", RG_STARTED, 1);
	w_free(w);
}

static void a_disk_that_nobody_writes_is_mounted_on_two_nodes(void **state)
{
	static const char *const confs[] = {
		HEAD("1") DOMAINS DISK("a", "domain='d'", "device='/d' options='ro'")
			DISK("b", "domain='only2'", "device='/d' options='noatime,ro'") TAIL,
		HEAD("1") DOMAINS DISK("a", "domain='d'", "device='tmpfs'") DISK("b", "domain='only2'", "device='tmpfs'") TAIL,
	};

	for (unsigned i = 0; i < 2; i++) {
		struct world *w = w_new(confs[i]);

		w_boot_all(w, 3);
		assert_true(w_active(w, 1, "script:a") && w_active(w, 2, "script:b"));
		w_fail(w, "2 unmounted fs:a");
		assert_int_equal(w_result(w, w_op(w, 1, "disable", "service:a", 0)), RG_ESUCCESS);
		assert_int_equal(w_result(w, w_op(w, 1, "enable", "service:a", 1)), RG_ESUCCESS);
		w_free(w);
	}
}

/* The device may have switched another machine. Earlier versions believe the report. */
static void a_returned_member_counts_as_fenced_when_it_has_left(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = w_new(ONE("domain=\"d\""));

		w->proto = proto;
		w_boot_all(w, 3);
		w_expect(w, WEB, RG_STARTED, 1);
		w_crash(w, 1);
		w->hold_nodes = 1u << 1;
		w_up(w, 1);
		w_fenced(w, 1, "external");
		assert_false(w_active(w, 2, "script:web"));
		w_crash(w, 1);
		w_run(w);
		w_expect(w, WEB, RG_STARTED, 2);
		w_free(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_newest_version_has_every_feature_kind_and_field),
		cmocka_unit_test(a_service_runs_without_an_agent_that_no_member_has),
		cmocka_unit_test(only_an_agent_that_has_run_is_needed_for_a_restart),
		cmocka_unit_test(a_service_that_ran_complete_waits_for_a_node_with_its_agents),
		cmocka_unit_test(a_returned_member_counts_as_fenced_when_it_has_left),
		cmocka_unit_test(two_services_of_one_disk_run_on_one_node),
		cmocka_unit_test(a_drain_moves_both_services_of_one_disk),
		cmocka_unit_test(a_shared_disk_waits_for_the_fencing_of_a_lost_node),
		cmocka_unit_test(a_disk_that_nobody_writes_is_mounted_on_two_nodes),
		cmocka_unit_test(two_services_share_a_cluster_file_system),
		cmocka_unit_test(a_mount_point_holds_one_file_system_on_each_node),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
