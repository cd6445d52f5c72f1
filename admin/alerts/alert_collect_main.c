/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser-alert-collect: reports this node's problems to hawser-alertd, which must not wait for a daemon that hangs. */
#include "config.h"

#include <stdio.h>

#include "admin_json.h"
#include "alert_message.h"
#include "alertd_core.h"
#include "clu_client.h"
#include "clu_running.h"
#include "collect.h"

/* A cluster that only serves GFS2 never starts rgmanager. */
static bool covers_cluster(const json_t *state)
{
	return is_set(GET(state, "quorum"), "quorate") && json_is_object(GET(state, "fence")) &&
	       (json_is_object(GET(state, "outlook")) || !clu_running_ever("rgmanager"));
}

int main(void)
{
	json_t *state = collect_state(COLLECT_QUICK), *list = GET(state, "problems"), *report;
	bool complete = covers_cluster(state) && json_array_size(list) <= ALERTD_MAX_PROBLEMS;
	struct clu_buf request = CLU_BUF_INIT, answer = CLU_BUF_INIT;
	int r;

	while (json_array_size(list) > ALERTD_MAX_PROBLEMS)
		json_array_remove(list, json_array_size(list) - 1);
	report = json_pack("{s:s, s:b, s:O}", "verb", "report", "complete", complete, "problems", list);
	r = alert_dump(report, &request);
	if (!r)
		r = clu_client_once(ALERTD_NAME, request.data, request.len, CLU_CLIENT_DEADLINE_MS, &answer);
	if (r < 0)
		fprintf(stderr, "the problems of this node cannot be reported: %s; see clustat --problems\n", strerror(-r));
	clu_buf_free(&request);
	clu_buf_free(&answer);
	json_decref(report);
	json_decref(state);
	return r < 0;
}
