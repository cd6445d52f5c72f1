/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who may run a service at all: agents that a node lacks, <rm disabled="1">, a domain that is new to a running service. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"
#include "rg_v7.h"

#define PLAIN(version, attrs) HEAD(version) DOMAINS "<service name=\"web\" " attrs "><ip address=\"10.0.0.1\"/></service>" TAIL
#define MORE(version, attrs) HEAD(version) DOMAINS "<service name=\"web\" " attrs "><ip address=\"10.0.0.1\"/>" \
						   "<fs name=\"f\" mountpoint=\"/f\"/></service>" TAIL

/* What clustat is told of web. */
static const Hawser__RgServiceInfo *status(struct world *w, unsigned node)
{
	const Hawser__RgAnswer *a = w_ask(w, node, "status", "");

	assert_int_equal(a->status->n_services, 1);
	return a->status->services[0];
}

static void a_node_without_the_agent_is_no_candidate(void **state)
{
	struct world *w = w_new(MORE("1", "domain=\"d\""));

	strcpy(w->no_agent[1], "fs");
	w_boot_all(w, 3);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_false(w_logged(w, "n1 start"));
	assert_int_equal(w_result(w, w_op(w, 3, "relocate", WEB, 1)), RG_ERELO);
	/* It comes back as the best node of the domain, and is still none. */
	w_log_reset(w);
	w_crash(w, 1);
	w_fenced(w, 1, "fenced");
	w_up(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_false(w_logged(w, "n2 stop"));
	/* With the agent it is one again. */
	w_ends(w, 1);
	w->no_agent[1][0] = '\0';
	w_up(w, 1);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void without_the_agent_anywhere_it_is_failed_and_starts_when_one_comes(void **state)
{
	struct world *w = w_new(MORE("1", ""));
	const Hawser__RgServiceInfo *info;

	strcpy(w->no_agent[1], "fs");
	strcpy(w->no_agent[2], "fs");
	w_boot_all(w, 2);
	assert_false(w_logged(w, "start"));
	info = status(w, 2);
	assert_int_equal(info->state, RG_FAILED);
	assert_non_null(strstr(info->wait, "n1 has no such agent, n2 has no such agent"));
	assert_int_not_equal(w_result(w, w_op(w, 1, "enable", WEB, 0)), RG_ESUCCESS);
	w->no_agent[2][0] = '\0';
	w_time(w, 10000);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_int_equal(status(w, 1)->state, RG_STARTED);
	w_free(w);
}

static void what_runs_goes_on_when_its_new_parts_cannot_run(void **state)
{
	struct world *w = w_new(PLAIN("1", "domain=\"d\""));

	for (unsigned n = 1; n <= 3; n++)
		strcpy(w->no_agent[n], "fs");
	w_boot_all(w, 3);
	w_log_reset(w);
	w_config(w, MORE("2", "domain=\"d\""));
	w_time(w, 30000);
	w_expect(w, WEB, RG_STARTED, 1);
	assert_false(w_logged(w, "stop"));
	assert_non_null(strstr(status(w, 2)->wait, "n1 has no such agent"));
	w->no_agent[1][0] = '\0';
	w_time(w, 10000);
	assert_true(w_logged(w, "n1 start fs:f"));
	assert_false(w_logged(w, "stop"));
	assert_string_equal(status(w, 2)->wait, "");
	w_free(w);
}

static void rm_disabled_runs_nothing(void **state)
{
	struct world *w = w_new(PLAIN("1", ""));
	unsigned owner;

	w_boot_all(w, 2);
	owner = w_svc(w, 1, WEB)->owner;
	assert_int_not_equal(owner, 0);
	w_config(w, "<cluster name=\"alpha\" config_version=\"2\"><clusternodes><clusternode name=\"n1\" nodeid=\"1\"/>"
		    "<clusternode name=\"n2\" nodeid=\"2\"/></clusternodes><rm disabled=\"1\"><service name=\"web\">"
		    "<ip address=\"10.0.0.1\"/></service></rm></cluster>");
	w_expect(w, WEB, RG_STOPPED, 0);
	assert_false(w_active(w, owner, "ip:10.0.0.1"));
	assert_non_null(strstr(status(w, 1)->wait, "<rm disabled=\"1\">"));
	assert_int_not_equal(w_result(w, w_op(w, 1, "enable", WEB, 0)), RG_ESUCCESS);
	w_config(w, PLAIN("3", ""));
	assert_int_equal(w_svc(w, 1, WEB)->state, RG_STARTED);
	w_free(w);
}

static void a_new_restricted_domain_is_obeyed(void **state)
{
	struct world *w = w_new(PLAIN("1", "domain=\"d\""));

	w_boot(w, 1);
	w_boot(w, 3);
	w_quorum(w, 1, true);
	w_quorum(w, 3, true);
	w_run(w);
	w_expect(w, WEB, RG_STARTED, 1);
	/* The only node that is allowed is not there yet: nothing healthy is stopped. */
	w_log_reset(w);
	w_config(w, PLAIN("2", "domain=\"only2\""));
	w_expect(w, WEB, RG_STARTED, 1);
	assert_false(w_logged(w, "stop"));
	w_up(w, 2);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

/* clusvcadm --why: each node of cluster.conf with the rule that counts for it, and how the service came where it is. */
static void why_names_the_rule_for_each_node(void **state)
{
	struct world *w = w_new(MORE("1", "domain=\"d\""));
	const Hawser__RgWhy *why;

	strcpy(w->no_agent[3], "fs");
	w_boot_all(w, 3);
	w_crash(w, 1);
	w_fenced(w, 1, "fenced");
	why = w_ask(w, 2, "why", WEB)->why_of;
	assert_int_equal(why->n_nodes, 3);
	assert_string_equal(why->nodes[0]->why, "is no member with a ready rgmanager");
	assert_true(why->nodes[1]->runs);
	assert_string_equal(why->nodes[2]->why, "has no such agent");
	assert_false(why->nodes[2]->fits);
	assert_true(why->n_moves >= 4);
	assert_string_equal(why->moves[why->n_moves - 1]->to, "started");
	assert_string_equal(why->moves[why->n_moves - 1]->node, "n2");
	assert_string_equal(why->moves[why->n_moves - 3]->why, "n1 is gone");
	w_up(w, 1);
	why = w_ask(w, 3, "why", WEB)->why_of;
	assert_true(why->nodes[0]->runs);
	assert_non_null(strstr(why->nodes[1]->why, "could run it; n1 has priority 1 in ordered failover domain d"));
	assert_int_equal(w_ask(w, 3, "why", "service:none")->code, RG_ENOSERVICE);
	w_free(w);
}

static void why_quotes_the_agent_for_each_node_where_the_start_failed(void **state)
{
	struct world *w = w_new(PLAIN("1", "autostart='0'"));
	const Hawser__RgWhy *why;

	w_boot_all(w, 2);
	w_fail(w, "1 start ip:10.0.0.1");
	w_fail(w, "2 start ip:10.0.0.1");
	assert_int_equal(w_result(w, w_op(w, 1, "enable", WEB, 0)), RG_EFAIL);
	assert_non_null(strstr(w->reply[w->n_reply - 1].a->why, "on n2, start of ip:10.0.0.1 returned 1: told to fail"));
	w_unfail(w);
	w_up(w, 3);
	w_expect(w, WEB, RG_STARTED, 1);
	why = w_ask(w, 3, "why", WEB)->why_of;
	assert_string_equal(why->nodes[1]->why, "its last start there failed: start of ip:10.0.0.1 returned 1: told to fail");
	w_free(w);
}

static void a_move_from_a_drained_node_is_recorded_as_a_drain(void **state)
{
	struct world *w = w_new(PLAIN("1", "domain='d'"));
	const Hawser__RgWhy *why;

	w_boot_all(w, 2);
	assert_int_equal(w_result(w, w_op(w, 1, "drain", "", 1)), RG_ESUCCESS);
	why = w_ask(w, 2, "why", WEB)->why_of;
	assert_string_equal(why->moves[why->n_moves - 2]->to, "starting");
	assert_string_equal(why->moves[why->n_moves - 2]->why, "n1 is drained");
	w_free(w);
}

/* A guest whose <vm> is taken out of cluster.conf runs on; put back, it is found where it runs, and nothing is started. */
static void a_guest_outlives_its_vm_element(void **state)
{
	struct world *w = w_new(HEAD("1") "<vm name=\"g\"/>" TAIL);
	unsigned owner;

	w_boot_all(w, 3);
	owner = w_svc(w, 1, "vm:g")->owner;
	assert_true(w_active(w, owner, "vm:g"));
	w_log_reset(w);
	w_config(w, HEAD("2") TAIL);
	assert_true(w_active(w, owner, "vm:g"));
	w_config(w, HEAD("3") "<vm name=\"g\" path=\"/new\"/>" TAIL);
	w_expect(w, "vm:g", RG_STARTED, owner);
	assert_false(w_logged(w, " stop "));
	assert_false(w_logged(w, " start "));
	/* One that cannot be asked about is stopped first, as everything is. */
	w_config(w, HEAD("4") TAIL);
	w_fail(w, owner == 1 ? "1 status vm:g" : owner == 2 ? "2 status vm:g"
							    : "3 status vm:g");
	w_config(w, HEAD("5") "<vm name=\"g\"/>" TAIL);
	assert_true(w_logged(w, " stop "));
	w_unfail(w);
	w_time(w, 5000);
	assert_int_equal(w_svc(w, 1, "vm:g")->state, RG_STARTED);
	w_free(w);
}

#define RANKED(name, rank, more) "<service name=\"" name "\" exclusive=\"" rank "\" " more "/>"
#define RANKS(more) HEAD("1") RANKED("a", "3", "") RANKED("b", "2", "") RANKED("c", "1", more) TAIL

static void the_best_rank_displaces_the_worst(void **state)
{
	struct world *w = w_new(RANKS(""));
	unsigned a, b, c;

	w_boot_all(w, 3);
	a = w_svc(w, 1, "service:a")->owner;
	b = w_svc(w, 1, "service:b")->owner;
	c = w_svc(w, 1, "service:c")->owner;
	w_crash(w, c);
	w_expect(w, "service:a", RG_STARTED, a);
	w_fenced(w, c, "agent");
	w_expect(w, "service:c", RG_STARTED, a);
	w_expect(w, "service:b", RG_STARTED, b);
	w_expect(w, "service:a", RG_STOPPED, 0);
	assert_non_null(strstr(w_svc(w, b, "service:a")->why, "service:c needs its node"));
	assert_int_equal(w_result(w, w_op(w, b, "enable", "service:a", 0)), RG_EEXCL);
	assert_int_equal(w_result(w, w_op(w, b, "disable", "service:c", 0)), RG_ESUCCESS);
	w_expect(w, "service:a", RG_STARTED, a);
	assert_int_equal(w_result(w, w_op(w, b, "freeze", "service:a", 0)), RG_ESUCCESS);
	assert_int_equal(w_result(w, w_op(w, b, "enable", "service:c", 0)), RG_ESUCCESS);
	w_expect(w, "service:c", RG_STARTED, b);
	w_up(w, c);
	w_expect(w, "service:b", RG_STARTED, c);
	w_free(w);
}

static void what_a_service_needs_is_not_displaced(void **state)
{
	const char *conf = HEAD("1") RANKED("a", "3", "") RANKED("b", "1", "") RANKED("c", "1", "depend='service:a'") TAIL;
	struct world *w = w_new(conf);

	w_boot_all(w, 2);
	assert_int_equal(w_svc(w, 1, "service:a")->state, RG_STARTED);
	w_expect(w, "service:c", RG_STOPPED, 0);
	w_free(w);
}

/* c displaces b. If b displaced a, c would stop for want of a, and all would begin again. */
static void displacements_go_in_no_circle(void **state)
{
	struct world *w = w_new(RANKS("depend='service:a'"));

	w_boot_all(w, 2);
	assert_int_equal(w_svc(w, 1, "service:a")->state, RG_STARTED);
	assert_int_equal(w_svc(w, 1, "service:c")->state, RG_STARTED);
	w_expect(w, "service:b", RG_STOPPED, 0);
	w_free(w);
}

/* Version 1 of the protocol has field 10 for every flag, and a lenient stop as the highest node id. */
static void version_1_is_understood(void **state)
{
	static const uint8_t quorate[] = { 0x08, RG_M_QUORUM, 0x50, 1 };
	Hawser__RgMessage *old = hawser__rg_message__unpack(NULL, sizeof(quorate), quorate);
	Hawser__RgMessage ours = HAWSER__RG_MESSAGE__INIT;
	struct rg_svc s = { .home = 2 };
	uint8_t bytes[32];

	rg_wire_take_flag(old);
	assert_true(old->quorate);
	hawser__rg_message__free_unpacked(old, NULL);
	ours.kind = RG_M_QUORUM;
	ours.quorate = true;
	rg_wire_put_flag(&ours);
	hawser__rg_message__pack(&ours, bytes);
	assert_memory_equal(bytes, quorate, sizeof(quorate));
	rg_wire_take_home(&s, UINT32_MAX);
	assert_true(s.lenient);
	assert_int_equal(s.home, 0);
	assert_int_equal(rg_wire_home(&s), UINT32_MAX);
}

static void a_new_service_says_what_it_waits_for(void **state)
{
	struct world *w = w_new(HEAD("1") TAIL);

	w_boot_all(w, 2);
	w->hold_children = true;
	w_config(w, HEAD("2") "<service name=\"web\" autostart=\"0\">" RES "</service>" TAIL);
	assert_int_equal(w_result(w, w_op(w, 1, "enable", WEB, 0)), RG_EAGAIN);
	assert_non_null(strstr(w->reply[w->n_reply - 1].a->why, "new in cluster.conf"));
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_service_says_what_it_waits_for),
		cmocka_unit_test(a_node_without_the_agent_is_no_candidate),
		cmocka_unit_test(without_the_agent_anywhere_it_is_failed_and_starts_when_one_comes),
		cmocka_unit_test(what_runs_goes_on_when_its_new_parts_cannot_run),
		cmocka_unit_test(the_best_rank_displaces_the_worst),
		cmocka_unit_test(what_a_service_needs_is_not_displaced),
		cmocka_unit_test(displacements_go_in_no_circle),
		cmocka_unit_test(version_1_is_understood),
		cmocka_unit_test(rm_disabled_runs_nothing),
		cmocka_unit_test(a_new_restricted_domain_is_obeyed),
		cmocka_unit_test(why_names_the_rule_for_each_node),
		cmocka_unit_test(why_quotes_the_agent_for_each_node_where_the_start_failed),
		cmocka_unit_test(a_move_from_a_drained_node_is_recorded_as_a_drain),
		cmocka_unit_test(a_guest_outlives_its_vm_element),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
