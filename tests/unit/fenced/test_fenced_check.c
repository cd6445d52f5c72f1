/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The scheduled check of fence methods, and the metadata of agents of unknown kind. */
#include "fdom_world.h"

#include <errno.h>
#include <string.h>

static struct fw_world w;

static bool has_metadata(const char *path)
{
	return strstr(path, "fence_described");
}

/* Only n3 has these devices in its method; the others have a BMC. */
static void configure(const char *devices, const char *agent)
{
	struct clu_buf xml = CLU_BUF_INIT;

	clu_buf_str(&xml, "<cluster name='t' config_version='1'><fence_daemon check_interval='1000'/><clusternodes>");
	for (unsigned i = 1; i <= 3; i++)
		clu_buf_printf(&xml, "<clusternode name='n%u' nodeid='%u'><fence><method name='m'>%s</method></fence></clusternode>",
			i, i, i == 3 ? devices : "<device name='bmc'/>");
	clu_buf_printf(&xml, "</clusternodes><fencedevices><fencedevice name='bmc' agent='fence_ilo'/>"
			     "<fencedevice name='d' agent='%s'/></fencedevices></cluster>",
		agent);
	fw_configure(&w, clu_buf_text(&xml));
	clu_buf_free(&xml);
}

static void start_unproven(const char *devices, const char *agent)
{
	fw_init(&w, 3, "");
	w.opt.no_scheduled_check = false;
	configure(devices, agent);
	w.opt.has_metadata = has_metadata;
	fw_all_join(&w);
}

static void start(const char *devices, const char *agent)
{
	start_unproven(devices, agent);
	for (unsigned i = 0; i < 18; i++)
		if (fw_child(&w, 1 + i % 2, 1 + i % 3))
			fw_child_end(&w, 1 + i % 2, 1 + i % 3, 0, "");
	for (uint32_t id = 1; id <= 3 && strcmp(agent, "fence_described"); id++)
		w.n[id].n_child = 0;
}

/* The first check is due after 5 minutes. */
static void check_up_to_n3(void)
{
	fw_advance(&w, 300000);
	assert_non_null(strstr(fw_child(&w, 1, 1)->input, "action=status\n"));
	fw_child_end(&w, 1, 1, 0, "");
	fw_child_end(&w, 1, 2, 0, "");
}

static const Hawser__FencedCheckedMethod *of_n3(uint32_t at)
{
	assert_non_null(w.n[at].d->local.check_report);
	return w.n[at].d->local.check_report->methods[2];
}

static void answer_check(uint32_t at, int code_of_n3)
{
	for (uint32_t id = 1; id <= 3; id++)
		fw_child_end(&w, at, id, id == 3 ? code_of_n3 : 0, "no route");
}

static void test_a_failure_reaches_all_and_ends_with_the_repair(void **state)
{
	start("<device name='d' port='3'/>", "fence_apc");
	check_up_to_n3();
	fw_child_end(&w, 1, 3, 1, "ERROR: no route\nERROR: Please use '-h' for usage");
	answer_check(2, 1);
	answer_check(3, 1);
	assert_true(of_n3(2)->failed);
	assert_string_equal(of_n3(2)->why, "from n1: device d port 3: exit code 1: no route");
	check_up_to_n3();
	fw_child_end(&w, 1, 3, 0, "");
	answer_check(2, 0);
	answer_check(3, 0);
	assert_false(of_n3(2)->failed);
	fw_advance(&w, 999000);
	assert_null(fw_child(&w, 1, 1));
	fw_advance(&w, 1000);
	assert_non_null(fw_child(&w, 1, 1));
	fw_done(&w);
}

static void edit(const char *from, const char *to)
{
	struct clu_buf before = CLU_BUF_INIT, after = CLU_BUF_INIT;
	size_t len;
	const void *bytes = clu_conf_bytes(w.conf, &len);
	const char *at;

	clu_buf_append(&before, bytes, len);
	at = strstr(clu_buf_text(&before), from);
	assert_non_null(at);
	clu_buf_printf(&after, "%.*s%s%s", (int)(at - before.data), before.data, to, at + strlen(from));
	fw_configure(&w, clu_buf_text(&after));
	clu_buf_free(&before);
	clu_buf_free(&after);
}

static void test_a_result_ends_with_a_change_of_its_method(void **state)
{
	for (int code = 0; code <= 1; code++) {
		start("<device name='d' port='3'/>", "fence_apc");
		check_up_to_n3();
		fw_child_end(&w, 1, 3, code, "");
		edit("'1000'", "'2000'");
		assert_int_equal(of_n3(2)->failed, code);
		assert_false(of_n3(2)->unchecked);
		edit("agent='fence_apc'", "agent='fence_apc' passwd='other'");
		assert_true(of_n3(2)->unchecked && !of_n3(2)->failed);
		assert_false(w.n[2].d->local.check_report->methods[0]->unchecked);
		fw_done(&w);
	}
}

static void test_a_running_node_on_outlets_that_are_off(void **state)
{
	for (int second = 0; second <= 2; second += 2) {
		start("<device name='d' port='3'/><device name='d' port='4'/>", "fence_apc");
		check_up_to_n3();
		fw_child_end(&w, 1, 3, 2, "");
		fw_child_end(&w, 1, 3, second, "");
		assert_true(of_n3(3)->failed);
		assert_non_null(strstr(of_n3(3)->why, "off while the node runs"));
		fw_done(&w);
	}
}

static void test_a_script_is_not_run_unasked(void **state)
{
	start("<device name='d'/>", "fence_script");
	check_up_to_n3();
	assert_int_equal(w.n[1].n_child, 2);
	assert_true(of_n3(1)->unchecked);
	fw_done(&w);
}

static void test_a_watchdog_that_is_not_armed(void **state)
{
	for (unsigned left = 0; left < 2; left++) {
		start("<device name='d'/>", "fence_watchdog");
		if (left)
			assert_int_equal(fw_ask(&w, 3, "leave", 0, true), 0);
		check_up_to_n3();
		assert_int_equal(of_n3(1)->failed, left);
		assert_int_equal(strstr(of_n3(1)->why, "not armed") != NULL, left);
		fw_done(&w);
	}
}

static void test_a_fencing_ends_the_check(void **state)
{
	start("<device name='d' port='3'/>", "fence_apc");
	check_up_to_n3();
	assert_int_equal(fw_ask(&w, 1, "check", 0, true), -EALREADY);
	fw_crash(&w, 3);
	assert_non_null(strstr(fw_child(&w, 1, 3)->input, "action=off\n"));
	assert_true(w.n[1].child[2].killed && !w.n[1].child[2].alive);
	assert_null(w.n[1].d->local.check_report);
	assert_int_equal(fw_ask(&w, 2, "check", 0, true), -EBUSY);
	fw_done(&w);
}

static void test_a_fencing_waits_for_the_metadata(void **state)
{
	start("<device name='d' port='3'/><device name='d' port='4'/>", "fence_described");
	fw_crash(&w, 3);
	assert_int_equal(w.n[1].n_child, 1);
	fw_child_event(&w, &w.n[1], &w.n[1].child[0], 0, 0,
		"<actions><action name='on'/><action name='off'/><action name='reboot'/><action name='status'/></actions>");
	fw_pump(&w);
	assert_non_null(strstr(fw_child(&w, 1, 3)->input, "action=off\n"));
	fw_done(&w);
}

static void test_each_member_checks_in_turn(void **state)
{
	start("<device name='d' port='3'/>", "fence_apc");
	fw_advance(&w, 300000);
	assert_int_equal(w.n[2].n_child, 0);
	answer_check(1, 0);
	answer_check(2, 1);
	answer_check(3, 0);
	assert_null(fw_child(&w, 1, 1));
	assert_string_equal(of_n3(1)->why, "from n2: device d port 3: exit code 1: no route");
	assert_true(of_n3(1)->passes_elsewhere);
	fw_advance(&w, 300000);
	answer_check(1, 0);
	answer_check(2, 0);
	/* n3 never has to fence itself. */
	answer_check(3, 1);
	assert_false(of_n3(1)->failed);
	fw_done(&w);
}

static void test_the_next_member_tries_when_the_master_fails(void **state)
{
	start("<device name='d' port='3'/><device name='d' port='4'/>", "fence_apc");
	fw_crash(&w, 3);
	fw_child_end(&w, 1, 3, 0, "Success: Powered OFF");
	fw_child_end(&w, 1, 3, 1, "no route");
	fw_advance(&w, FDOM_RETRY_FIRST_MS);
	assert_null(fw_child(&w, 1, 3));
	fw_child_end(&w, 2, 3, 0, "Success: Already OFF");
	fw_child_end(&w, 2, 3, 0, "Success: Powered OFF");
	assert_int_equal(fw_last(&w, 1, 3)->master, 2);
	assert_int_equal(w.n[1].news->master, 1);
	fw_advance(&w, FDOM_OFF_MS);
	/* Also the outlet that n1 has switched off comes on again. */
	fw_child_end(&w, 2, 3, 0, "");
	fw_child_end(&w, 2, 3, 0, "");
	fw_done(&w);
}

static void test_what_was_off_is_not_switched_on(void **state)
{
	start("<device name='d' port='3'/>", "fence_vmware_rest");
	fw_crash(&w, 3);
	fw_child_end(&w, 1, 3, 0, "Success: Already OFF");
	assert_non_null(fw_last(&w, 1, 3));
	assert_null(fw_child(&w, 1, 3));
	fw_done(&w);
}

static void test_a_device_that_called_the_running_node_off_has_to_switch(void **state)
{
	start("<device name='d' port='3'/>", "fence_apc");
	fw_ask(&w, 2, "check", 0, true);
	answer_check(2, 2);
	fw_crash(&w, 3);
	fw_child_end(&w, 1, 3, 0, "Success: Already OFF");
	assert_non_null(strstr(fw_victim(&w, 1, 3)->why, "also while the node ran"));
	fw_advance(&w, FDOM_RETRY_FIRST_MS);
	fw_child_end(&w, 2, 3, 0, "Success: Powered OFF");
	assert_null(fw_victim(&w, 1, 3));
	fw_done(&w);
}

static void test_a_device_that_called_the_running_node_off_gets_no_reboot(void **state)
{
	start("<device name='d' port='3' method='cycle'/>", "fence_ipmilan");
	fw_ask(&w, 2, "check", 0, true);
	answer_check(2, 2);
	fw_crash(&w, 3);
	assert_null(fw_child(&w, 1, 3));
	assert_non_null(strstr(fw_victim(&w, 1, 3)->why, "would prove nothing"));
	fw_done(&w);
}

static void test_one_false_outlet_of_two_lets_the_next_method_run(void **state)
{
	start("<device name='d' port='3'/><device name='d' port='4'/></method><method name='next'><device name='bmc'/>", "fence_apc");
	check_up_to_n3();
	for (unsigned i = 0; i < 3; i++)
		fw_child_end(&w, 1, 3, i ? 0 : 2, "");
	fw_crash(&w, 3);
	fw_child_end(&w, 1, 3, 0, "Success: Already OFF");
	fw_child_end(&w, 1, 3, 0, "Success: Powered OFF");
	assert_non_null(fw_victim(&w, 1, 3));
	fw_child_end(&w, 1, 3, 0, "Success: Powered OFF");
	assert_null(fw_victim(&w, 1, 3));
	fw_advance(&w, FDOM_OFF_MS);
	/* The BMC and the right outlet are switched on. */
	for (unsigned i = 0; i < 2; i++) {
		assert_null(strstr(fw_child(&w, 1, 3)->input, "port=3"));
		fw_child_end(&w, 1, 3, 0, "");
	}
	assert_null(fw_child(&w, 1, 3));
	fw_done(&w);
}

static void test_a_new_target_is_checked_at_once(void **state)
{
	start("<device name='d' port='3'/>", "fence_apc");
	configure("<device name='d' port='3' login='other'/>", "fence_apc");
	fw_advance(&w, 10000);
	assert_int_equal(w.n[1].n_child, 0);
	configure("<device name='d' port='4'/>", "fence_apc");
	fw_advance(&w, 1000);
	configure("<device name='d' port='4' login='other'/>", "fence_apc");
	fw_advance(&w, 2000);
	assert_non_null(fw_child(&w, 1, 1));
	for (uint32_t at = 1; at <= 3; at++)
		answer_check(at, 2);
	fw_crash(&w, 3);
	fw_child_end(&w, 1, 3, 0, "Success: Already OFF");
	assert_non_null(strstr(fw_victim(&w, 1, 3)->why, "also while the node ran"));
	fw_done(&w);
}

/* n2's BMC has answered, and n1 asks the outlet of n3. */
static void prove_up_to_n3(void)
{
	start_unproven("<device name='d' port='3'/>", "fence_apc");
	fw_child_end(&w, 2, 1, 0, "");
	fw_child_end(&w, 1, 2, 0, "");
	assert_non_null(strstr(fw_child(&w, 1, 3)->input, "action=status\n"));
	assert_null(fw_child(&w, 2, 3));
}

static void test_already_off_counts_only_after_the_proof(void **state)
{
	static const char *const doubts[] = { NULL, "never reported the running node as on", "also while the node ran" };

	for (int code = 0; code <= 2; code++) {
		prove_up_to_n3();
		fw_child_end(&w, 1, 3, code, "");
		fw_crash(&w, 3);
		fw_child_end(&w, 1, 3, 0, "Success: Already OFF");
		if (code)
			assert_non_null(strstr(fw_victim(&w, 1, 3)->why, doubts[code]));
		else
			assert_null(fw_victim(&w, 1, 3));
		fw_done(&w);
	}
}

static void test_a_missing_proof_is_asked_again_by_all(void **state)
{
	prove_up_to_n3();
	fw_child_end(&w, 1, 3, 1, "");
	fw_advance(&w, 10000);
	fw_child_end(&w, 1, 3, 1, "");
	fw_child_end(&w, 2, 3, 0, "");
	fw_advance(&w, 200000);
	assert_null(fw_child(&w, 1, 3));
	/* The node may be back on other hardware. */
	fw_crash(&w, 3);
	fw_child_end(&w, 1, 3, 0, "Success: Already OFF");
	fw_advance(&w, 1000);
	fw_start(&w, 3);
	fw_ask(&w, 3, "join", 0, true);
	assert_non_null(fw_child(&w, 1, 3));
	/* An operator's check does not wait for a proof. */
	assert_int_equal(fw_ask(&w, 1, "check", 0, true), -EINPROGRESS);
	assert_non_null(fw_child(&w, 1, 1));
	fw_done(&w);
}

static void test_a_cold_start_believes_an_unproven_method(void **state)
{
	fw_init(&w, 3, "");
	w.opt.no_scheduled_check = false;
	configure("<device name='d' port='3'/>", "fence_apc");
	for (uint32_t id = 1; id <= 2; id++)
		fw_start(&w, id);
	fw_ask(&w, 1, "join", 0, true);
	fw_advance(&w, 7000);
	fw_child_end(&w, 1, 3, 0, "Success: Already OFF");
	assert_null(fw_victim(&w, 1, 3));
	fw_done(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_failure_reaches_all_and_ends_with_the_repair),
		cmocka_unit_test(test_a_result_ends_with_a_change_of_its_method),
		cmocka_unit_test(test_a_running_node_on_outlets_that_are_off),
		cmocka_unit_test(test_one_false_outlet_of_two_lets_the_next_method_run),
		cmocka_unit_test(test_already_off_counts_only_after_the_proof),
		cmocka_unit_test(test_a_missing_proof_is_asked_again_by_all),
		cmocka_unit_test(test_a_cold_start_believes_an_unproven_method),
		cmocka_unit_test(test_a_script_is_not_run_unasked),
		cmocka_unit_test(test_a_watchdog_that_is_not_armed),
		cmocka_unit_test(test_a_fencing_ends_the_check),
		cmocka_unit_test(test_a_fencing_waits_for_the_metadata),
		cmocka_unit_test(test_each_member_checks_in_turn),
		cmocka_unit_test(test_the_next_member_tries_when_the_master_fails),
		cmocka_unit_test(test_what_was_off_is_not_switched_on),
		cmocka_unit_test(test_a_device_that_called_the_running_node_off_has_to_switch),
		cmocka_unit_test(test_a_device_that_called_the_running_node_off_gets_no_reboot),
		cmocka_unit_test(test_a_new_target_is_checked_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
