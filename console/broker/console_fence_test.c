/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the devices of one fence method of a draft for their status. Nothing is switched. */
#include "config.h"

#include <string.h>

#include "clu_table.h"
#include "console_verbs.h"
#include "fence_local.h"

#define AGENT_MS 12000 /* below the time for which another console waits */
#define EXIT_OFF 2

static struct console_answer verdict(const char *result, const char *why)
{
	return console_ok(json_pack("{s:s, s:o}", "result", result, "why", clu_json_text(why)));
}

static struct console_answer ask_devices(struct fence_local *l, const struct fence_method *m)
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

struct console_answer console_fence_test(const struct console_call *c)
{
	json_int_t method = json_integer_value(json_object_get(c->arguments, "method"));
	const char *node = console_string(c->arguments, "node");
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct console_answer a = console_config_draft(c, &text);
	struct fence_plan *plan;
	struct fence_local l;

	if (a.status != 200)
		return a;
	if (fence_local_open(&l, "hawser-console") < 0)
		return console_error(502, "This node has no usable cluster.conf. Start ccsd.");
	/* The folders of the agents stay those of the version in force. */
	if (clu_conf_parse(text.data, text.len, "cluster.conf", &l.conf, &errs) < 0)
		return console_error(400, "%s", clu_buf_text(&errs));
	if (!clu_conf_node_id(l.conf, node) || fence_local_plan(&l, node, FENCE_PLAN_STATUS, &plan) < 0 || method < 1 ||
		method > plan->n_methods)
		return console_error(400, "\"node\" and \"method\" must name a fence method of the draft; the first is 1.");
	a = ask_devices(&l, &plan->methods[method - 1]);
	console_audit(c, "fence-test", node, console_string(a.body, "result"));
	return a;
}
