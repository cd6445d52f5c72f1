/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An unhealthy node hands its services over. A service that started nowhere is tried again when a link or health returns. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_answer.h"
#include "rg_place.h"
#include "rg_world.h"

#define IN(domain, version, check)                                                                                    \
	"<cluster name='alpha' config_version='" version "'><clusternodes><clusternode name='n1' nodeid='1'/>"        \
	"<clusternode name='n2' nodeid='2'/><clusternode name='n3' nodeid='3'/></clusternodes><rm " check ">" DOMAINS \
	"<service name='web' domain='" domain "'>" RES "</service>" TAIL
#define WITH(version, check) IN("d", version, check)
#define PING "health_program='ping' health_interval='10'"
#define CONF WITH("1", PING)

static struct world *running(uint32_t proto)
{
	struct world *w = w_new(CONF);

	w->proto = proto;
	w_boot_all(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	w_log_reset(w);
	return w;
}

static void checks(struct world *w, unsigned n)
{
	while (n--)
		w_time(w, 10000);
}

static void three_failures_move_it_and_three_successes_bring_it_back(void **state)
{
	struct world *w = running(RG_PROTO_MAX);

	w_fail(w, "1 health ping");
	checks(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	checks(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_string_equal(w_ask(w, 2, "why", WEB)->why_of->nodes[0]->why, "fails its health check");
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 1)), RG_ERELO);
	w_up(w, 3);
	w_expect(w, WEB, RG_STARTED, 2);
	w_unfail(w);
	checks(w, 3);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void nothing_moves_when_all_are_as_bad(void **state)
{
	struct world *w = running(RG_PROTO_MAX);

	w_fail(w, "2 health ping");
	checks(w, 3);
	w_fail(w, "1 health ping");
	checks(w, 5);
	assert_false(w_logged(w, " stop "));
	for (unsigned i = 0; i < 2; i++)
		assert_non_null(strstr(w_ask(w, 2, "why", WEB)->why_of->nodes[i]->why, "; the node fails its health check"));
	w_ends(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_node_that_joins_unhealthy_gets_nothing(void **state)
{
	struct world *w = running(RG_PROTO_MAX);

	w_ends(w, 1);
	w_fail(w, "1 health ping");
	w_log_reset(w);
	w_up(w, 1);
	assert_true(rg_takes_part(rg_node_find(&w->core[2]->cluster, 1)));
	assert_false(w_logged(w, " start "));
	w_free(w);
}

static void it_returns_once_if_the_healthy_node_cannot_start_it(void **state)
{
	struct world *w = running(RG_PROTO_MAX);

	w_fail(w, "1 health ping");
	w_fail(w, "2 start script:web");
	checks(w, 3);
	assert_true(w_logged(w, "n2 start script:web"));
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

/* The starts of web fail on both nodes. */
static struct world *started_nowhere(uint32_t proto)
{
	struct world *w = running(proto);

	w_fail(w, "1 start ip:10.0.0.1");
	w_fail(w, "2 start ip:10.0.0.1");
	assert_int_equal(w_result(w, w_op(w, 1, "restart", WEB, 0)), RG_EFAIL);
	w_time(w, 2000);
	w_expect(w, WEB, RG_STOPPED, 0);
	w_log_reset(w);
	return w;
}

static void link_back(struct world *w, unsigned node, uint64_t down_ms)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { .what = RG_DEVICE_LINK_BACK, .id = down_ms } };

	w_step(w, node, &ev);
	w_run(w);
}

static void only_a_link_that_was_down_at_the_start_brings_a_retry(void **state)
{
	struct world *w = started_nowhere(RG_PROTO_MAX);

	w_unfail(w);
	link_back(w, 2, 1000);
	checks(w, 10);
	w_expect(w, WEB, RG_STOPPED, 0);
	link_back(w, 2, 200000);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void a_link_that_returns_while_another_node_tries_is_not_missed(void **state)
{
	struct world *w = running(RG_PROTO_MAX);

	w_fail(w, "1 start ip:10.0.0.1");
	w->hold_nodes = 1u << 2;
	w_op(w, 1, "restart", WEB, 0);
	w_expect(w, WEB, RG_STARTING, 2);
	w_unfail(w);
	w_fail(w, "2 start ip:10.0.0.1");
	link_back(w, 1, 1000);
	w->hold_nodes = 0;
	w_run(w);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void a_second_retry_waits(void **state)
{
	struct world *w = started_nowhere(RG_PROTO_MAX);

	link_back(w, 1, 5000);
	assert_true(w_logged(w, "n1 start ip"));
	w_unfail(w);
	link_back(w, 1, 5000);
	w_expect(w, WEB, RG_STOPPED, 0);
	checks(w, 1);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void no_retry_after_an_operators_stop(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = started_nowhere(proto);

		assert_int_equal(w_result(w, w_op(w, 1, "stop", WEB, 0)), RG_ESUCCESS);
		link_back(w, 1, 5000);
		checks(w, 1);
		assert_false(w_logged(w, " start "));
		w_free(w);
	}
}

static void health_that_returns_brings_a_retry(void **state)
{
	struct world *w = started_nowhere(RG_PROTO_MAX);

	w_fail(w, "2 health ping");
	checks(w, 3);
	w_unfail(w);
	w_expect(w, WEB, RG_STOPPED, 0);
	checks(w, 3);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void a_link_brings_five_attempts(void **state)
{
	for (unsigned wait = 2; wait <= 20; wait += 18) {
		struct world *w = started_nowhere(RG_PROTO_MAX);

		link_back(w, 1, 5000);
		checks(w, wait);
		w_unfail(w);
		checks(w, 30);
		w_expect(w, WEB, wait == 2 ? RG_STARTED : RG_STOPPED, wait == 2);
		w_free(w);
	}
}

/* n1 checks five seconds before n2, so each of its verdicts comes first. */
static void nothing_moves_when_the_gateway_of_all_fails_and_returns(void **state)
{
	struct world *w = w_new(CONF);

	w_up(w, 1);
	w_time(w, 5000);
	w_up(w, 2);
	w_log_reset(w);
	w_fail(w, "1 health ping");
	w_fail(w, "2 health ping");
	checks(w, 5);
	assert_false(w_logged(w, " stop "));
	w_time(w, 7000);
	w_unfail(w);
	checks(w, 5);
	assert_false(w_logged(w, " stop "));
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static struct world *running_with(const char *conf)
{
	struct world *w = w_new(conf);

	w_boot_all(w, 2);
	w_log_reset(w);
	return w;
}

static void a_new_check_waits_for_the_first_result_of_the_other_node(void **state)
{
	for (unsigned both_fail = 0; both_fail <= 1; both_fail++) {
		struct world *w = running_with(WITH("1", ""));

		w_fail(w, "1 health ping");
		if (both_fail)
			w_fail(w, "2 health ping");
		w->hold_nodes = 1u << 2;
		w_config(w, WITH("2", PING));
		assert_false(w_logged(w, " stop "));
		w->hold_nodes = 0;
		w_run(w);
		w_expect(w, WEB, RG_STARTED, both_fail ? 1 : 2);
		w_free(w);
	}
}

static void a_new_check_waits_for_a_node_that_has_not_read_it_yet(void **state)
{
	struct world *w = running_with(WITH("1", ""));

	w_fail(w, "1 health ping");
	w->hangs = 1u << 2;
	w_config(w, WITH("2", PING));
	assert_false(w_logged(w, " stop "));
	w_free(w);
}

static void nothing_moves_when_a_check_that_all_fail_is_removed(void **state)
{
	for (unsigned owner = 1; owner <= 2; owner++) {
		struct world *w = running_with(IN("nofb", "1", PING));

		if (owner == 2)
			assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 2)), RG_ESUCCESS);
		w_fail(w, "1 health ping");
		w_fail(w, "2 health ping");
		checks(w, 3);
		w_log_reset(w);
		w_config(w, IN("nofb", "2", ""));
		assert_false(w_logged(w, " stop "));
		w_free(w);
	}
}

static void the_result_of_a_replaced_check_does_not_count(void **state)
{
	struct world *w = running_with(WITH("1", ""));

	w_fail(w, "1 health typo");
	w->hold_nodes = 1u << 1;
	w_config(w, WITH("2", "health_program='typo'"));
	w_config(w, WITH("3", PING));
	w->hold_nodes = 0;
	w_run(w);
	assert_false(w_logged(w, " stop "));
	w_free(w);
}

static void a_shorter_interval_counts_at_once(void **state)
{
	struct world *w = running_with(WITH("1", "health_program='ping' health_interval='3600'"));

	w_config(w, WITH("2", PING));
	w_fail(w, "1 health ping");
	checks(w, 3);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

#define TRACKING(version, tracks)                                                                              \
	"<cluster name='alpha' config_version='" version "'><clusternodes><clusternode name='n1' nodeid='1'/>" \
	"<clusternode name='n2' nodeid='2'/><clusternode name='n3' nodeid='3'/></clusternodes><rm>" DOMAINS    \
	"<service name='web' domain='d'>" tracks RES "</service>" TAIL

static void has_links(struct world *w, unsigned node, const char *names)
{
	struct clu_device links = { .what = RG_DEVICE_LINKS, .data = names, .len = strlen(names) };

	w_step(w, node, &(struct clu_event){ .type = CLU_EV_DEVICE, .u.device = links });
	w_run(w);
}

static void service_goes_where_the_fewest_tracks_fail(void **state)
{
	struct world *w = w_new(TRACKING("1", "<track name='p' program='a|b' interval='10' fall='3'/><track name='l' link='eth1' fall='1'/>"));

	w_boot_all(w, 2);
	has_links(w, 1, " eth1 ");
	has_links(w, 2, " eth1 ");
	w_fail(w, "1 track a|b");
	checks(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	checks(w, 3);
	w_expect(w, WEB, RG_STARTED, 2);
	has_links(w, 2, " eth10 ");
	checks(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	w_fail(w, "2 track a|b");
	checks(w, 5);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void link_that_all_nodes_lose_and_regain_moves_nothing(void **state)
{
	struct world *w = w_new(TRACKING("1", "<track name='l' link='eth1' fall='1' rise='1'/>"));

	w_boot_all(w, 2);
	for (unsigned up = 0; up < 2; up++) {
		has_links(w, 1 + up, up ? " eth1 " : " lo ");
		w_time(w, 100);
		w_expect(w, WEB, RG_STARTED, 1);
		has_links(w, 2 - up, up ? " eth1 " : " lo ");
		checks(w, 1);
		w_expect(w, WEB, RG_STARTED, 1);
	}
	w_free(w);
}

static void owner_without_link_tries_a_node_with_a_finding_once(void **state)
{
	struct rg_obstacle obstacles[] = { { 1, RG_TRACKED, RG_IMPAIRED, 1, .why = "" }, { 2, RG_CANNOT_START, RG_UNABLE, .why = "" } };
	const struct rg_svc s = { .owner = 1, .obstacles = obstacles, .n_obstacles = 2 };
	static const struct rg_cluster c;

	assert_non_null(rg_move_obstacle(&c, &s, 2));
	obstacles[0].ability = RG_UNABLE;
	assert_null(rg_move_obstacle(&c, &s, 2));
	obstacles[1].kind = RG_START_HAS_FAILED;
	assert_non_null(rg_move_obstacle(&c, &s, 2));
}

static void a_follower_keeps_its_leader_only_on_a_healthy_node(void **state)
{
	struct world *w = w_new(WITH("1", PING "><service name='f' with='service:web'/"));
	const struct rg_obstacle failed = { 2, RG_START_HAS_FAILED, RG_UNABLE, .why = "" };

	w->proto = RG_PROTO_MAX;
	w_boot_all(w, 2);
	w_expect(w, "service:f", RG_STARTED, 1);
	for (unsigned node = 1; node <= 2; node++)
		assert_int_equal(rg_obstacle_set(w_svc(w, node, "service:f"), &failed), 0);
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 2)), RG_ERELO);
	w_fail(w, "1 health ping");
	checks(w, 3);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_follower_keeps_its_leader_only_on_a_healthy_node),
		cmocka_unit_test(owner_without_link_tries_a_node_with_a_finding_once),
		cmocka_unit_test(service_goes_where_the_fewest_tracks_fail),
		cmocka_unit_test(link_that_all_nodes_lose_and_regain_moves_nothing),
		cmocka_unit_test(three_failures_move_it_and_three_successes_bring_it_back),
		cmocka_unit_test(nothing_moves_when_all_are_as_bad),
		cmocka_unit_test(a_node_that_joins_unhealthy_gets_nothing),
		cmocka_unit_test(it_returns_once_if_the_healthy_node_cannot_start_it),
		cmocka_unit_test(only_a_link_that_was_down_at_the_start_brings_a_retry),
		cmocka_unit_test(a_link_that_returns_while_another_node_tries_is_not_missed),
		cmocka_unit_test(a_second_retry_waits),
		cmocka_unit_test(no_retry_after_an_operators_stop),
		cmocka_unit_test(health_that_returns_brings_a_retry),
		cmocka_unit_test(a_link_brings_five_attempts),
		cmocka_unit_test(nothing_moves_when_the_gateway_of_all_fails_and_returns),
		cmocka_unit_test(a_new_check_waits_for_the_first_result_of_the_other_node),
		cmocka_unit_test(a_new_check_waits_for_a_node_that_has_not_read_it_yet),
		cmocka_unit_test(nothing_moves_when_a_check_that_all_fail_is_removed),
		cmocka_unit_test(the_result_of_a_replaced_check_does_not_count),
		cmocka_unit_test(a_shorter_interval_counts_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
