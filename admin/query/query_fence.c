/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the devices of one fence method of a draft for their status. Nothing is switched. */
#include "config.h"

#include <string.h>
#include <unistd.h>

#include "clu_running.h"
#include "clu_table.h"
#include "fence_local.h"
#include "query.h"
#include "task_fence.h"
#include "task_host.h"

#define AGENT_MS 12000 /* below the time for which another console waits */
#define EXIT_OFF 2

static json_t *verdict(const char *result, const char *why)
{
	return json_pack("{s:s, s:o}", "result", result, "why", clu_json_text(why));
}

static json_t *ask_devices(struct fence_local *l, const struct fence_method *m)
{
	const char *result = "on";

	if (m->error || !m->n_steps)
		return verdict("failed", *m->flaw ? m->flaw : "The method has no device that can be asked.");
	for (unsigned i = 0; i < m->n_steps; i++) {
		struct fence_step step = m->steps[i];
		bool has_status = step.action && !strcmp(step.action, "status");
		enum fence_error e;

		step.deadline_ms = AGENT_MS;
		e = fence_local_run(l, &step);
		if (has_status && e == FE_AGENT_ERROR && l->end.exit_code == EXIT_OFF)
			return verdict("off", "");
		if (e != FE_AGENT_SUCCESS)
			return verdict("failed", l->reason);
		if (!has_status)
			result = "reachable";
	}
	return verdict(result, "");
}

json_t *query_fence_status(const json_t *arguments)
{
	json_int_t method = json_integer_value(json_object_get(arguments, "method"));
	const char *node = task_string(arguments, "node"), *xml = task_string(arguments, "xml");
	struct clu_buf errs = CLU_BUF_INIT;
	struct fence_plan *plan;
	struct clu_conf *draft;
	struct fence_local l;
	json_t *result;

	if (clu_conf_parse(xml, strlen(xml), "cluster.conf", &draft, &errs) < 0)
		return task_error(400, "%s", clu_buf_text(&errs));
	/* In a cluster, the folders of the agents stay those of the version in force. */
	if ((clu_running_pacemaker() ? fence_local_open_draft(&l, "hawser", draft) : fence_local_open(&l, "hawser")) < 0)
		return task_error(502, "This node has no usable cluster.conf. Start ccsd.");
	l.conf = draft;
	if (!clu_conf_node_id(l.conf, node) || fence_local_plan(&l, node, FENCE_PLAN_STATUS, &plan) < 0 || method < 1 ||
		method > plan->n_methods)
		return task_error(400, "\"node\" and \"method\" must name a fence method of the draft; the first is 1.");
	result = ask_devices(&l, &plan->methods[method - 1]);
	task_audit("fence-test", node, task_string(result, "result"));
	return result;
}

/* An open would arm it. */
static json_t *find_watchdog(const xmlNode *definition)
{
	const char *device = *task_attr(definition, "device") ? task_attr(definition, "device") : "/dev/watchdog";

	if (access(device, W_OK))
		return task_error(409, "There is no %s. Load the watchdog's driver: see fence_watchdog(8).", device);
	return json_pack("{s:s}", "note", task_format("The watchdog %s exists.", device));
}

static json_t *judge(const json_t *arguments, json_t *status)
{
	const char *result = task_string(status, "result"), *on = task_string(arguments, "on");

	if (task_failure(status))
		return status;
	if (!strcmp(result, "failed"))
		return task_error(502, "The device failed the test from %s: %s", on, task_string(status, "why"));
	if (!strcmp(result, "off") && task_flag(arguments, "runs"))
		return task_error(409,
			"The device says \"off\", but %s runs. It belongs to another machine: correct the address or the outlet.",
			task_string(arguments, "node"));
	if (!strcmp(result, "reachable"))
		return json_pack("{s:s}", "note", task_format("The device answers %s.", on));
	return json_pack("{s:s}", "note", task_format("The device answers %s, and the power is %s.", on, result));
}

json_t *query_fence(const json_t *arguments)
{
	const char *xml = task_string(arguments, "xml"), *why;
	const char *path = task_format("fence/method[%d]", (int)json_integer_value(json_object_get(arguments, "method")));
	const xmlNode *root = task_parse(xml, strlen(xml), "cluster.conf", &why), *watchdog;

	if (!root)
		return task_error(400, "%s", why);
	watchdog = task_fence_watchdog(task_first(task_named(root, TASK_NODES, task_string(arguments, "node")), path));
	return watchdog ? find_watchdog(watchdog) : judge(arguments, query_fence_status(arguments));
}
