/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A request that something interrupts gets a true answer, and a drain tells what may remain on its node. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_place.h"
#include "rg_remains.h"
#include "rg_world.h"

#define GUEST "vm:g"
#define GUEST_XML "<vm name='g'/>"
#define WEB_XML "<service name='web'>" RES "</service>"
#define FENCE "<fence><method name='a'><device name='x'/></method></fence>"
#define CONF(version, attr, services)                                                                                     \
	"<cluster name='alpha' config_version='" version "'><clusternodes><clusternode name='n1' nodeid='1'>" FENCE       \
	"</clusternode><clusternode name='n2' nodeid='2'>" FENCE "</clusternode><clusternode name='n3' nodeid='3'>" FENCE \
	"</clusternode></clusternodes><rm " attr ">" services TAIL

static struct world *running(const char *conf, const char *service)
{
	struct world *w = w_new(conf);

	w_boot_all(w, 3);
	w_expect(w, service, RG_STARTED, 1);
	return w;
}

static void release_agents(struct world *w)
{
	w->hold_nodes = 0;
	w_run(w);
}

/* The guest has arrived on n2, and the agent on n1 has not ended. */
static struct world *migrating(uint64_t *ret_request)
{
	struct world *w = running(CONF("1", "", GUEST_XML), GUEST);

	w->hold_nodes = 1u << 1;
	*ret_request = w_op(w, 3, "migrate", GUEST, 2);
	w->n_active[1] = 0;
	strcpy(w->active[2][w->n_active[2]++], GUEST);
	w_log_reset(w);
	return w;
}

/* The stop on n1 has not ended. */
static struct world *restarting(uint64_t *ret_request)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	w->hold_nodes = 1u << 1;
	*ret_request = w_op(w, 3, "restart", WEB, 0);
	return w;
}

static void assert_answer(struct world *w, uint64_t request, int code, const char *words)
{
	assert_int_equal(w_result(w, request), code);
	if (!strstr(w_why(w, request), words))
		fail_msg("the answer is \"%s\"", w_why(w, request));
}

static void add_line(void *text, enum rg_remains kind, const char *sentence)
{
	static const char *const kinds[] = { "moving", "staying", "unknown", "obstacle" };

	clu_buf_printf(text, "%s: %s\n", kinds[kind], sentence);
}

/* words "": nothing remains. */
static void assert_remains(struct world *w, const char *node, const char *words)
{
	struct clu_buf text = CLU_BUF_INIT;

	assert_int_equal(rg_remains_on(w_ask(w, 3, "status", "")->status, node, "there", add_line, &text), 0);
	if (*words ? !strstr(clu_buf_text(&text), words) : text.len != 0)
		fail_msg("what remains is \"%s\"", clu_buf_text(&text));
	clu_buf_free(&text);
}

static void drain(struct world *w, unsigned node)
{
	assert_int_equal(w_result(w, w_op(w, 3, "drain", "", node)), RG_ESUCCESS);
}

static void a_guest_that_migrates_cannot_be_frozen(void **state)
{
	uint64_t request;
	struct world *w = migrating(&request);

	assert_answer(w, w_op(w, 3, "freeze", GUEST, 0), RG_EAGAIN, "it is migrating");
	release_agents(w);
	assert_int_equal(w_result(w, request), RG_ESUCCESS);
	assert_int_equal(w_result(w, w_op(w, 3, "freeze", GUEST, 0)), RG_ESUCCESS);
	w_free(w);
}

static void maintenance_waits_for_the_drained_target_of_a_migration(void **state)
{
	uint64_t request;
	struct world *w = migrating(&request);

	w_config(w, CONF("2", "maintenance='1'", GUEST_XML));
	w_crash(w, 1);
	assert_answer(w, request, RG_EFROZEN, "maintenance mode began");
	w_fenced(w, 1, "power");
	drain(w, 2);
	assert_remains(w, "n2", "staying: vm:g may run there");
	w_ends(w, 2);
	w_config(w, CONF("3", "", GUEST_XML));
	assert_non_null(strstr(w_ask(w, 3, "status", "")->status->maintenance, "waits for n2"));
	assert_false(w_logged(w, " start "));
	w_free(w);
}

static void a_guest_that_arrives_in_maintenance_mode_is_not_stopped(void **state)
{
	struct clu_event shutdown = { .type = CLU_EV_SHUTDOWN };
	uint64_t request;
	struct world *w = migrating(&request);

	w_config(w, CONF("2", "maintenance='1'", GUEST_XML));
	w_step(w, 2, &shutdown);
	w_end_child(w);
	release_agents(w);
	assert_int_equal(w_result(w, request), RG_ESUCCESS);
	assert_int_equal(w_svc(w, 3, GUEST)->state, RG_STARTED);
	assert_int_equal(w_svc(w, 3, GUEST)->owner, 2);
	w_free(w);
}

static void a_new_start_is_no_migration(void **state)
{
	struct clu_event shutdown = { .type = CLU_EV_SHUTDOWN };
	uint64_t request;
	struct world *w = migrating(&request);

	w_step(w, 1, &shutdown);
	w_run(w);
	release_agents(w);
	assert_answer(w, request, RG_EFAIL, "it did not migrate");
	w_free(w);
}

/* It would serve again by the time that a fencing by hand takes effect. */
static void no_fencing_is_advised_for_a_lost_node_that_boots(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);
	struct clu_event back = { .type = CLU_EV_QUORUM,
		.u.quorum = { .quorate = true, .nodes = (uint32_t[]){ 1, 2, 3 }, .n_nodes = 3 } };

	w_crash(w, 1);
	assert_string_equal(w_told(w, 2, WEB)->wait, "n1 to be fenced");
	assert_string_equal(w_told(w, 2, WEB)->remedy, "fence_node n1");
	w_step(w, 2, &back);
	assert_string_equal(w_told(w, 2, WEB)->wait, "n1 to be fenced, or its rgmanager to start anew");
	assert_string_equal(w_told(w, 2, WEB)->remedy, "start rgmanager on n1; if that fails, fence that node");
	w_free(w);
}

static void a_removed_node_is_in_no_explanation(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);
	struct clu_buf why_not = CLU_BUF_INIT;

	w_ends(w, 3);
	rg_choose(&w->core[1]->cluster, w_svc(w, 1, WEB), NULL, &why_not);
	assert_string_equal(clu_buf_text(&why_not), "n3 is no member with a ready rgmanager");
	clu_buf_free(&why_not);
	w_config(w, "<cluster name='alpha' config_version='2'><clusternodes><clusternode name='n1' nodeid='1'>" FENCE
		    "</clusternode><clusternode name='n2' nodeid='2'>" FENCE "</clusternode></clusternodes><rm>" WEB_XML TAIL);
	rg_choose(&w->core[1]->cluster, w_svc(w, 1, WEB), NULL, &why_not);
	assert_string_equal(clu_buf_text(&why_not), "");
	w_free(w);
}

static void a_disable_warns_until_the_lost_owner_is_fenced(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	w_crash(w, 1);
	for (unsigned i = 0; i < 2; i++)
		assert_answer(w, w_op(w, 3, "disable", WEB, 0), RG_EWARNING, "disabled, but may still be active on n1");
	assert_non_null(strstr(w_told(w, 3, WEB)->wait, "n1 to be fenced"));
	w_fenced(w, 1, "power");
	w_expect(w, WEB, RG_DISABLED, 0);
	assert_string_equal(w_told(w, 3, WEB)->wait, "");
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ESUCCESS);
	w_free(w);
}

static void a_disable_that_warns_also_tells_of_a_failed_write(void **state)
{
	struct world *w = running(CONF("1", "persistent_states='1'", WEB_XML), WEB);
	uint64_t request;

	w_crash(w, 1);
	w->full_disks = 1u << 3;
	request = w_op(w, 3, "disable", WEB, 0);
	assert_answer(w, request, RG_EWARNING, "may still be active on n1");
	assert_answer(w, request, RG_EWARNING, "could not write rgmanager.decisions: repair the file system");
	w_free(w);
}

static void a_service_that_no_node_can_start_is_active_nowhere(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);
	const Hawser__RgServiceInfo *info;
	size_t n;

	for (unsigned node = 2; node <= 3; node++) {
		w_ends(w, node);
		strcpy(w->no_agent[node], "ip");
		w_up(w, node);
	}
	w_crash(w, 1);
	assert_int_equal(w_told(w, 3, WEB)->state, RG_RECOVERING);
	w_fenced(w, 1, "power");
	info = w_told(w, 3, WEB);
	assert_int_equal(info->state, RG_FAILED);
	assert_int_equal(info->last_owner, 1);
	(void)rg_left_at(info, &n);
	assert_int_equal(n, 0);
	w_free(w);
}

static void a_disable_warns_of_a_lost_target_and_of_a_lost_failure(void **state)
{
	uint64_t request;
	struct world *w = migrating(&request);

	w_crash(w, 2);
	request = w_op(w, 3, "disable", GUEST, 0);
	release_agents(w);
	assert_answer(w, request, RG_EWARNING, "may still be active on n2");
	w_free(w);

	w = running(CONF("1", "", WEB_XML), WEB);
	w_fail(w, "1 stop script:web");
	assert_int_equal(w_result(w, w_op(w, 3, "stop", WEB, 0)), RG_EABORT);
	w_crash(w, 1);
	w->force = true;
	assert_answer(w, w_op(w, 3, "disable", WEB, 0), RG_EWARNING, "may still be active on n1");
	w_free(w);
}

static void a_service_that_had_stopped_before_the_loss_gets_no_warning(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ESUCCESS);
	w_crash(w, 1);
	w_log_reset(w);
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ESUCCESS);
	assert_true(w_logged(w, "n3 stop script:web"));
	assert_string_equal(w_told(w, 3, WEB)->wait, "");
	w_free(w);
}

static void a_warning_hides_no_failed_stop_of_another_instance(void **state)
{
	struct world *w = w_new(CONF("1", "", "<service name='data' instances='all'><script name='data' file='/d'/></service>"));

	w->shared = "data";
	w_boot_all(w, 3);
	w_crash(w, 1);
	w_fail(w, "2 stop script:data");
	assert_int_equal(w_result(w, w_op(w, 3, "disable", "service:data", 0)), RG_EABORT);
	w_free(w);
}

/* Its stop has failed on n1, and it runs on n2. */
static struct world *failed_in_migration(void)
{
	uint64_t request;
	struct world *w = migrating(&request);

	w_fail(w, "1 stop vm:g");
	request = w_op(w, 3, "disable", GUEST, 0);
	release_agents(w);
	assert_int_equal(w_result(w, request), RG_EABORT);
	return w;
}

static void the_disable_of_a_failed_guest_ends_its_migration(void **state)
{
	struct world *w = failed_in_migration();

	w->force = true;
	assert_int_equal(w_result(w, w_op(w, 3, "disable", GUEST, 0)), RG_EWARNING);
	w_expect(w, GUEST, RG_DISABLED, 0);
	assert_false(w_active(w, 2, GUEST));
	drain(w, 2);
	assert_remains(w, "n2", "");
	w_free(w);
}

static void a_restart_that_meets_maintenance_mode_says_that_the_service_is_down(void **state)
{
	uint64_t request;
	struct world *w = restarting(&request);

	w_config(w, CONF("2", "maintenance='1'", WEB_XML));
	release_agents(w);
	assert_answer(w, request, RG_EFROZEN, "it is stopped, and starts after ccs_tool maintenance off");
	w_config(w, CONF("3", "", WEB_XML));
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void a_restart_that_meets_a_lock_is_answered(void **state)
{
	uint64_t request;
	struct world *w = restarting(&request);

	assert_int_equal(w_result(w, w_op(w, 2, "lock", "", 0)), RG_ESUCCESS);
	release_agents(w);
	assert_answer(w, request, RG_EAGAIN, "it is stopped, and starts after clusvcadm -u");
	assert_int_equal(w_result(w, w_op(w, 2, "unlock", "", 0)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void a_drain_sees_a_guest_that_migrates_to_its_node(void **state)
{
	uint64_t request;
	struct world *w = migrating(&request);

	drain(w, 2);
	assert_remains(w, "n2", "moving: vm:g is migrating to that node");
	w_free(w);
}

static void a_drain_sees_a_frozen_service_on_a_node_that_has_left(void **state)
{
	struct world *w = w_frozen(3);

	w_ends(w, 1);
	w_quorum(w, 3, true);
	drain(w, 1);
	assert_remains(w, "n1", "staying: service:web may still run there");
	assert_string_equal(w_told(w, 3, WEB)->remedy, "fence_node n1");
	w_free(w);
}

static void a_drain_calls_only_a_drained_and_checked_node_empty(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	assert_remains(w, "n2", "unknown: n2 is not drained");
	drain(w, 2);
	assert_remains(w, "n2", "");
	w_config(w, CONF("2", "maintenance='1'", WEB_XML));
	assert_remains(w, "n2", "unknown: In maintenance mode");
	w_free(w);
}

/* From a daemon that keeps no record of its active resources. */
static struct world *taken_over_without_an_agent(void)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	w_config(w, CONF("2", "maintenance='1'", WEB_XML));
	w_ends_as_earlier_release(w, 1);
	strcpy(w->no_agent[1], "ip");
	w_up(w, 1);
	w_config(w, CONF("3", "", WEB_XML));
	return w;
}

static void a_stop_fails_without_the_agent_of_what_was_taken_over(void **state)
{
	struct world *w = taken_over_without_an_agent();

	drain(w, 1);
	w_expect(w, WEB, RG_FAILED, 0);
	assert_remains(w, "n1", "may still run there: stop failed: a resource cannot be stopped: its node has no such agent");
	w->no_agent[1][0] = '\0';
	w_time(w, 10000);
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ESUCCESS);
	assert_int_equal(w->n_active[1], 0);
	w_free(w);
}

static void a_removed_service_fails_once_without_the_agent_of_what_was_taken_over(void **state)
{
	struct world *w = taken_over_without_an_agent();

	assert_non_null(strstr(w_told(w, 3, WEB)->wait, "that resource is not started, checked or stopped"));
	w_config(w, CONF("4", "", ""));
	w_expect(w, WEB, RG_FAILED, 0);
	assert_non_null(strstr(w_told(w, 3, WEB)->why, "a resource cannot be stopped"));
	w->force = true;
	assert_answer(w, w_op(w, 3, "disable", WEB, 0), RG_EWARNING, "a resource cannot be stopped");
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ENOSERVICE);
	w_free(w);
}

static void a_renamed_service_fails_without_the_agent_of_what_was_taken_over(void **state)
{
	for (unsigned in_maintenance = 0; in_maintenance < 2; in_maintenance++) {
		struct world *w = taken_over_without_an_agent();

		if (in_maintenance) {
			w_config(w, CONF("4", "maintenance='1'", WEB_XML));
			w_config(w, CONF("5", "maintenance='1'", "<service name='shop'>" RES "</service>"));
		}
		w_config(w, CONF("6", "", "<service name='shop'>" RES "</service>"));
		w_expect(w, "service:shop", RG_STARTED, 1);
		assert_int_equal(w_result(w, w_op(w, 3, "relocate", "service:shop", 2)), RG_EABORT);
		w_expect(w, "service:shop", RG_FAILED, 0);
		assert_int_equal(w->n_active[2] + w->n_active[3], 0);
		assert_string_equal(w_told(w, 3, "service:shop")->remedy,
			"install the missing agent on n1, then clusvcadm -d service:shop");
		w->no_agent[1][0] = '\0';
		assert_int_equal(w_result(w, w_op(w, 3, "disable", "service:shop", 0)), RG_ESUCCESS);
		assert_int_equal(w->n_active[1], 0);
		w_free(w);
	}
}

static void a_stop_fails_after_the_resource_without_an_agent_has_left_the_service(void **state)
{
	struct world *w = taken_over_without_an_agent();

	w_config(w, CONF("4", "", "<service name='web'><script name='web' file='/w'/></service>"));
	assert_int_equal(w_result(w, w_op(w, 3, "stop", WEB, 0)), RG_EABORT);
	assert_non_null(strstr(w_told(w, 3, WEB)->why, "a resource cannot be stopped"));
	w_free(w);
}

static void a_disable_uses_an_agent_that_was_just_installed(void **state)
{
	struct world *w = taken_over_without_an_agent();

	assert_int_equal(w_result(w, w_op(w, 3, "stop", WEB, 0)), RG_EABORT);
	w->no_agent[1][0] = '\0';
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ESUCCESS);
	assert_int_equal(w->n_active[1], 0);
	w_free(w);
}

static void a_disable_warns_of_a_removed_service_that_its_node_has_forgotten(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	w_fail(w, "1 stop script:web");
	w_config(w, CONF("2", "", ""));
	w_ends_as_earlier_release(w, 1);
	w_up(w, 1);
	w->force = true;
	assert_answer(w, w_op(w, 3, "disable", WEB, 0), RG_EWARNING, "stop them by hand");
	w_free(w);
}

static void a_frozen_service_that_failed_at_its_removal_can_be_unfrozen(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	assert_int_equal(w_result(w, w_op(w, 3, "freeze", WEB, 0)), RG_ESUCCESS);
	w_fail(w, "1 stop script:web");
	w_config(w, CONF("2", "", ""));
	assert_string_equal(w_told(w, 3, WEB)->remedy, "clusvcadm -U " WEB);
	assert_int_equal(w_result(w, w_op(w, 3, "unfreeze", WEB, 0)), RG_ESUCCESS);
	w->force = true;
	assert_answer(w, w_op(w, 3, "disable", WEB, 0), RG_EWARNING, "stop of script:web returned 1");
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ENOSERVICE);
	w_free(w);
}

static void a_drain_does_not_wait_for_the_migration_of_a_failed_guest(void **state)
{
	uint64_t request;
	struct world *w = migrating(&request);

	w_process_dies(w, 1);
	w_fail(w, "1 stop vm:g");
	w->hold_nodes = 0;
	w_up(w, 1);
	w_expect(w, GUEST, RG_FAILED, 0);
	drain(w, 2);
	assert_remains(w, "n2", "has failed, and may still run there");
	w_free(w);
}

static void a_guest_that_was_taken_over_is_stopped_once_its_agent_is_back(void **state)
{
	struct world *w = running(CONF("1", "", GUEST_XML), GUEST);

	assert_int_equal(w_result(w, w_op(w, 3, "freeze", GUEST, 0)), RG_ESUCCESS);
	w_ends_as_earlier_release(w, 1);
	strcpy(w->no_agent[1], "vm");
	w_up(w, 1);
	assert_int_equal(w_result(w, w_op(w, 3, "unfreeze", GUEST, 0)), RG_ESUCCESS);
	assert_int_equal(w_result(w, w_op(w, 3, "disable", GUEST, 0)), RG_EABORT);
	w->no_agent[1][0] = '\0';
	w_time(w, 10000);
	assert_int_equal(w_result(w, w_op(w, 3, "disable", GUEST, 0)), RG_ESUCCESS);
	assert_false(w_active(w, 1, GUEST));
	w_free(w);
}

static void a_guest_that_has_left_belongs_to_its_target_despite_an_error(void **state)
{
	uint64_t request;
	struct world *w = migrating(&request);

	w_fail(w, "1 migrate vm:g");
	release_agents(w);
	assert_answer(w, request, RG_EFAIL, "it has left its node, and may not have arrived: migrate of vm:g returned 1");
	w_expect(w, GUEST, RG_STARTED, 2);
	w_ends(w, 2);
	assert_false(w_active(w, 2, GUEST));
	w_free(w);
}

static void a_migration_to_a_lost_target_is_no_success(void **state)
{
	uint64_t request;
	struct world *w = migrating(&request);

	w_crash(w, 2);
	release_agents(w);
	assert_answer(w, request, RG_EFAIL, "its target is gone");
	w_free(w);
}

static void the_target_of_a_migration_outlasts_a_restart_of_all_in_maintenance_mode(void **state)
{
	uint64_t request;
	struct world *w = migrating(&request);

	w_config(w, CONF("2", "maintenance='1'", GUEST_XML));
	w_crash(w, 1);
	w_fenced(w, 1, "power");
	drain(w, 2);
	assert_int_equal(rg_ops.services(w->core[2]).count, 1);
	w_ends(w, 2);
	w_ends(w, 3);
	w->hold_nodes = 0;
	w_up(w, 3);
	w_up(w, 1);
	w_config(w, CONF("3", "", GUEST_XML));
	assert_non_null(strstr(w_ask(w, 3, "status", "")->status->maintenance, "waits for n2"));
	w_up(w, 2);
	assert_false(w_logged(w, "start vm:g"));
	assert_true(w_logged(w, "n2 migrate vm:g"));
	w_free(w);
}

static void a_disable_stops_a_failed_service_where_it_was_left(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ESUCCESS);
	w_ends(w, 2);
	strcpy(w->active[2][w->n_active[2]++], "script:web");
	w_fail(w, "2 stop script:web");
	w_up(w, 2);
	w_expect(w, WEB, RG_FAILED, 0);
	w_unfail(w);
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ESUCCESS);
	assert_false(w_active(w, 2, "script:web"));
	w_free(w);
}

static void a_disable_warns_of_a_node_that_has_left_with_a_failed_service(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	w_fail(w, "1 stop script:web");
	assert_int_equal(w_result(w, w_op(w, 3, "stop", WEB, 0)), RG_EABORT);
	w_ends(w, 1);
	w->force = true;
	assert_answer(w, w_op(w, 3, "disable", WEB, 0), RG_EWARNING, "may still be active on n1, where no stop has run");
	drain(w, 1);
	assert_remains(w, "n1", "staying: service:web may still run there");
	w_unfail(w);
	w_up(w, 1);
	assert_remains(w, "n1", "");
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ESUCCESS);
	w_free(w);
}

static void the_disable_of_a_failed_guest_answers_after_its_last_stop(void **state)
{
	struct world *w = failed_in_migration();
	uint64_t request;

	w->hold_nodes = 1u << 2;
	w->force = true;
	request = w_op(w, 3, "disable", GUEST, 0);
	assert_true(w_pending(w, request));
	release_agents(w);
	assert_answer(w, request, RG_EWARNING, "stop of vm:g returned 1");
	assert_false(w_active(w, 2, GUEST));
	w_free(w);
}

static void the_error_of_a_stop_hides_no_lost_node(void **state)
{
	struct world *w = failed_in_migration();

	w_crash(w, 2);
	w->force = true;
	assert_answer(w, w_op(w, 3, "disable", GUEST, 0), RG_EWARNING, "n2, which is lost and not fenced yet; stop of vm:g returned 1");
	w_free(w);
}

static void a_disable_warns_when_the_owner_is_lost_during_the_stop(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);
	uint64_t request;

	w->hold_nodes = 1u << 1;
	request = w_op(w, 3, "disable", WEB, 0);
	w_crash(w, 1);
	assert_answer(w, request, RG_EWARNING, "n1 is gone: the service may still be active there");
	w_free(w);
}

static void a_drain_warns_when_it_cannot_be_written(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	w->full_disks = 1u << 3;
	assert_answer(w, w_op(w, 3, "drain", "", 1), RG_EWARNING, "could not write rgmanager.left");
	w_expect(w, WEB, RG_STARTED, 2);
	w->full_disks = 0;
	drain(w, 1);
	w_free(w);
}

static void a_frozen_service_that_has_failed_can_be_unfrozen(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	assert_int_equal(w_result(w, w_op(w, 3, "freeze", WEB, 0)), RG_ESUCCESS);
	w_ends_as_earlier_release(w, 1);
	w->n_active[1] = 0;
	strcpy(w->no_agent[1], "ip");
	w_up(w, 1);
	w_expect(w, WEB, RG_FAILED, 0);
	assert_string_equal(w_told(w, 3, WEB)->remedy,
		"install the missing agent on n1, then clusvcadm -U " WEB ", then clusvcadm -d " WEB);
	assert_int_equal(w_result(w, w_op(w, 3, "unfreeze", WEB, 0)), RG_ESUCCESS);
	w->force = true;
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_EWARNING);
	assert_int_equal(w_result(w, w_op(w, 3, "enable", WEB, 2)), RG_ESUCCESS);
	w_free(w);
}

static void a_resource_that_was_removed_while_an_agent_was_missing_is_stopped(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	assert_int_equal(w_result(w, w_op(w, 3, "freeze", WEB, 0)), RG_ESUCCESS);
	w_ends_as_earlier_release(w, 1);
	strcpy(w->no_agent[1], "ip");
	w_up(w, 1);
	assert_int_equal(w_result(w, w_op(w, 3, "unfreeze", WEB, 0)), RG_ESUCCESS);
	w_config(w, CONF("2", "", "<service name='web'><ip address='10.0.0.1'/></service>"));
	w->no_agent[1][0] = '\0';
	w_time(w, 10000);
	assert_false(w_active(w, 1, "script:web"));
	w_free(w);
}

static void a_node_that_has_stopped_a_failed_service_since_gets_no_warning(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);

	w_fail(w, "1 stop script:web");
	assert_int_equal(w_result(w, w_op(w, 3, "stop", WEB, 0)), RG_EABORT);
	w_unfail(w);
	w_crash(w, 1);
	w_fenced(w, 1, "power");
	w_up(w, 1);
	w_ends(w, 1);
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 0)), RG_ESUCCESS);
	w_free(w);
}

static void a_disable_goes_on_with_the_next_node_when_one_is_lost(void **state)
{
	struct world *w = running(CONF("1", "", WEB_XML), WEB);
	uint64_t request;

	w_fail(w, "1 stop script:web");
	assert_int_equal(w_result(w, w_op(w, 3, "stop", WEB, 0)), RG_EABORT);
	w_ends(w, 2);
	strcpy(w->active[2][w->n_active[2]++], "ip:10.0.0.1");
	w_fail(w, "2 stop ip:10.0.0.1");
	w_up(w, 2);
	w_unfail(w);
	w->hold_nodes = 1u << 1;
	request = w_op(w, 3, "disable", WEB, 0);
	assert_true(w_noted(w, 3, "failed 2 " WEB));
	drain(w, 2);
	assert_remains(w, "n2", "may still run there");
	w_crash(w, 1);
	assert_answer(w, request, RG_EWARNING, "may still be active on n1");
	assert_int_equal(w->n_active[2], 0);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_guest_that_migrates_cannot_be_frozen),
		cmocka_unit_test(maintenance_waits_for_the_drained_target_of_a_migration),
		cmocka_unit_test(a_guest_that_arrives_in_maintenance_mode_is_not_stopped),
		cmocka_unit_test(a_new_start_is_no_migration),
		cmocka_unit_test(no_fencing_is_advised_for_a_lost_node_that_boots),
		cmocka_unit_test(a_removed_node_is_in_no_explanation),
		cmocka_unit_test(a_disable_warns_until_the_lost_owner_is_fenced),
		cmocka_unit_test(a_disable_that_warns_also_tells_of_a_failed_write),
		cmocka_unit_test(a_service_that_no_node_can_start_is_active_nowhere),
		cmocka_unit_test(a_disable_warns_of_a_lost_target_and_of_a_lost_failure),
		cmocka_unit_test(a_service_that_had_stopped_before_the_loss_gets_no_warning),
		cmocka_unit_test(a_warning_hides_no_failed_stop_of_another_instance),
		cmocka_unit_test(the_disable_of_a_failed_guest_ends_its_migration),
		cmocka_unit_test(a_restart_that_meets_maintenance_mode_says_that_the_service_is_down),
		cmocka_unit_test(a_restart_that_meets_a_lock_is_answered),
		cmocka_unit_test(a_drain_sees_a_guest_that_migrates_to_its_node),
		cmocka_unit_test(a_drain_sees_a_frozen_service_on_a_node_that_has_left),
		cmocka_unit_test(a_drain_calls_only_a_drained_and_checked_node_empty),
		cmocka_unit_test(a_stop_fails_without_the_agent_of_what_was_taken_over),
		cmocka_unit_test(a_removed_service_fails_once_without_the_agent_of_what_was_taken_over),
		cmocka_unit_test(a_renamed_service_fails_without_the_agent_of_what_was_taken_over),
		cmocka_unit_test(a_stop_fails_after_the_resource_without_an_agent_has_left_the_service),
		cmocka_unit_test(a_disable_uses_an_agent_that_was_just_installed),
		cmocka_unit_test(a_disable_warns_of_a_removed_service_that_its_node_has_forgotten),
		cmocka_unit_test(a_frozen_service_that_failed_at_its_removal_can_be_unfrozen),
		cmocka_unit_test(a_drain_does_not_wait_for_the_migration_of_a_failed_guest),
		cmocka_unit_test(a_guest_that_was_taken_over_is_stopped_once_its_agent_is_back),
		cmocka_unit_test(a_guest_that_has_left_belongs_to_its_target_despite_an_error),
		cmocka_unit_test(a_migration_to_a_lost_target_is_no_success),
		cmocka_unit_test(the_target_of_a_migration_outlasts_a_restart_of_all_in_maintenance_mode),
		cmocka_unit_test(a_disable_stops_a_failed_service_where_it_was_left),
		cmocka_unit_test(a_disable_warns_of_a_node_that_has_left_with_a_failed_service),
		cmocka_unit_test(the_disable_of_a_failed_guest_answers_after_its_last_stop),
		cmocka_unit_test(the_error_of_a_stop_hides_no_lost_node),
		cmocka_unit_test(a_disable_warns_when_the_owner_is_lost_during_the_stop),
		cmocka_unit_test(a_drain_warns_when_it_cannot_be_written),
		cmocka_unit_test(a_frozen_service_that_has_failed_can_be_unfrozen),
		cmocka_unit_test(a_resource_that_was_removed_while_an_agent_was_missing_is_stopped),
		cmocka_unit_test(a_node_that_has_stopped_a_failed_service_since_gets_no_warning),
		cmocka_unit_test(a_disable_goes_on_with_the_next_node_when_one_is_lost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
