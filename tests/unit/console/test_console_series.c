/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the charts make of the daemons' counters and gauges. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "console_series.h"

static json_int_t field(json_t *slot, const char *name, const char *rule, const char *key)
{
	json_int_t n = -1;

	(void)json_unpack(slot, "{s:{s:{s:I}}}", name, rule, key, &n);
	return n;
}

static void feed(json_t *slot, json_t **previous, const char *state, int ms, int connections, const char *server_state)
{
	json_t *routers = json_pack("[{s:s, s:s, s:i, s:[{s:s, s:[{s:s, s:s, s:s, s:i}]}]}]", "name", "lvs", "state", state,
		"now_ms", ms, "virtuals", "name", "web", "servers", "name", "a", "state", server_state, "mode", "enabled",
		"connections", connections);
	json_t *sample = console_series_sample(NULL, NULL, routers);

	console_series_add(slot, *previous, sample);
	json_decref(*previous);
	json_decref(routers);
	*previous = sample;
}

static void a_restart_or_a_pause_makes_no_peak_and_a_short_failure_stays(void **state)
{
	json_t *slot = json_object(), *previous = NULL;

	feed(slot, &previous, "running", 1000, 500, "up");
	feed(slot, &previous, "running", 2000, 507, "down");
	feed(slot, &previous, "running", 3000, 2, "up");
	feed(slot, &previous, "running", 4000, 5, "up");
	feed(slot, &previous, "stopping", 5000, 5, "up");
	feed(slot, &previous, "running", 9000, 900, "up");
	assert_int_equal(field(slot, "virtual:lvs/web", "sum", "connections/a"), 10);
	assert_int_equal(field(slot, "virtual:lvs/web", "sum", "ms"), 3000);
	assert_int_equal(field(slot, "virtual:lvs/web", "min", "serving"), 0);
	json_decref(previous);
	json_decref(slot);
}

static void the_highest_lag_stays_and_a_primary_is_no_standby(void **state)
{
	json_t *slot = json_object();

	for (const int *lag = (const int[]){ 5, 70, 1, 0 }; *lag; lag++) {
		json_t *cluster = json_pack("{s:[{s:{s:s}, s:{s:s, s:s, s:b, s:i}}, {s:{s:s, s:s, s:b}}]}", "services", "instance",
			"node", "n2", "replica", "of", "service:db", "role", "standby", "in_sync", 1, "lag_bytes", *lag,
			"replica", "of", "service:db", "role", "primary", "in_sync", 1);
		json_t *sample = console_series_sample(NULL, cluster, NULL);

		console_series_add(slot, NULL, sample);
		json_decref(sample);
		json_decref(cluster);
	}
	assert_int_equal(field(slot, "service:db", "max", "lag_bytes/n2"), 70);
	assert_int_equal(field(slot, "service:db", "min", "standbys"), 1);
	json_decref(slot);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_restart_or_a_pause_makes_no_peak_and_a_short_failure_stays),
		cmocka_unit_test(the_highest_lag_stays_and_a_primary_is_no_standby),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
