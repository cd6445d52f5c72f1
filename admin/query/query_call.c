/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends one query to another node, and waits for its result. The caller of this process gives it a deadline. */
#include "config.h"

#include <inttypes.h>

#include "clu_clock.h"
#include "clu_random.h"
#include "query.h"
#include "query_group.h"

#define LOOK_MS 200

static struct {
	const json_t *id;
	uint32_t to, pid; /* pid: of the process that has accepted it, or 0 */
	bool present, lost;
	json_t *result;
} call;

static void on_message(uint32_t nodeid, uint32_t pid, json_t *message)
{
	if (nodeid != call.to || !json_equal(json_object_get(message, "id"), call.id) || json_object_get(message, "to"))
		return;
	call.pid = pid;
	call.result = json_incref(json_object_get(message, "result"));
}

static void on_joined(uint32_t nodeid)
{
	call.present |= nodeid == call.to;
}

static void on_left(uint32_t nodeid, uint32_t pid)
{
	call.lost |= nodeid == call.to && pid == call.pid;
}

json_t *query_call(json_t *query)
{
	static const struct query_group_events events = { on_message, on_joined, on_left };
	uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + QUERY_REACH_S * 1000;
	bool sent = false;

	task_set(query, "id", task_format("%" PRIx64, clu_random()));
	call.id = json_object_get(query, "id");
	call.to = (uint32_t)json_integer_value(json_object_get(query, "to"));
	if (!query_group_join(&events))
		return task_error(503, "It cannot be asked: corosync does not answer on this node.");
	while (!call.result && !call.lost) {
		if (!call.pid && clu_clock_ms(CLOCK_MONOTONIC) > until_ms)
			return task_error(503, "It does not answer. Run there: systemctl restart " QUERY_PROGRAM);
		if (!query_group_wait(LOOK_MS) || (call.present && !sent && !(sent = query_group_send(query))))
			break;
	}
	return call.result ?: task_error(502, "The connection to it was lost. The step may still have been taken there.");
}
