/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fence_tool plan: the steps that fenced would run for a node. The text is printed from the JSON model. */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "clu_secret.h"
#include "clu_table.h"
#include "fence_local.h"
#include "fence_tool_verbs.h"

static json_t *parameters(const struct fence_step *s)
{
	json_t *o = json_object();

	for (const char *line = s->error ? "" : s->input; *line; line += strcspn(line, "\n") + 1) {
		size_t len = strcspn(line, "=");
		json_t *value = json_stringn(line + len + 1, strcspn(line + len + 1, "\n"));
		char name[256];

		snprintf(name, sizeof(name), "%.*s", (int)len, line);
		json_object_set_new(o, name, json_string(clu_secret_shown(NULL, name, json_string_value(value))));
		json_decref(value);
	}
	return o;
}

static json_t *step_model(struct fence_local *l, const struct fence_step *s, bool unfence)
{
	char path[PATH_MAX];
	bool found = fence_local_find(l, s, path, sizeof(path)), watchdog = s->traits.kind == FENCE_AGENT_WATCHDOG;
	const char *role = s->cuts ? "cut" : "condition";

	if (unfence || s->restore)
		role = unfence ? "unfence" : "restore";
	return json_pack("{s:s, s:s?, s:s?, s:o?, s:s?, s:s, s:s?, s:i, s:s?, s:o}", "role", role, "action", s->action, "device",
		s->device, "label", json_string(s->label), "agent", s->agent, "kind", fence_agent_kind_name(s->traits.kind),
		"program", found ? path : NULL, "deadline_s", (int)(s->deadline_ms / 1000), "error",
		found || watchdog ? NULL : l->reason, "parameters", parameters(s));
}

static json_t *method_model(struct fence_local *l, const struct fence_method *m)
{
	const char *why = *m->flaw ? m->flaw : m->error ? "it has no device"
							: NULL;
	json_t *steps = json_array();

	for (const struct fence_step *s = m->steps; !m->error && s < m->steps + m->n_steps; s++) {
		json_t *step = step_model(l, s, false);

		if (!s->restore && json_is_string(json_object_get(step, "error")))
			why = "one of its steps cannot run on this node";
		json_array_append_new(steps, step);
	}
	return json_pack("{s:s?, s:b, s:o?, s:o}", "name", m->name, "usable", !why, "why", why ? json_string(why) : NULL, "steps",
		steps);
}

static const char *text(const json_t *o, const char *key, const char *otherwise)
{
	const char *s = json_string_value(json_object_get(o, key));

	return s ? s : otherwise;
}

static void print_steps(const json_t *steps)
{
	json_t *s;
	size_t i;

	json_array_foreach(steps, i, s)
	{
		const char *error = text(s, "error", NULL);

		printf("  %-9s %-8s %s (%s, %s): ", text(s, "role", ""), text(s, "action", "default"), text(s, "label", ""),
			text(s, "agent", "no agent"), text(s, "kind", ""));
		if (error)
			printf("%s\n", error);
		else if (text(s, "program", NULL))
			printf("at most %lld s\n", json_integer_value(json_object_get(s, "deadline_s")));
		else
			printf("until the node's lease is over\n");
		if (!strcmp(text(s, "role", ""), "cut") && strcmp(text(json_array_get(steps, i + 1), "role", "restore"), "restore") == 0)
			printf("  the node counts as fenced\n");
	}
}

static void print(const char *node, const json_t *methods, const json_t *unfence)
{
	json_t *m;
	size_t i;

	if (!json_array_size(methods))
		printf("%s has no fence method\n", node);
	json_array_foreach(methods, i, m)
	{
		printf("%s, method %zu \"%s\"\n", node, i + 1, text(m, "name", ""));
		if (!json_is_true(json_object_get(m, "usable")))
			printf("  never run: %s\n", text(m, "why", ""));
		print_steps(json_object_get(m, "steps"));
	}
	if (json_array_size(unfence))
		printf("%s, when it starts and has quorum\n", node);
	print_steps(unfence);
}

static int show(struct fence_local *l, const char *node, const struct fence_plan *fence, const struct fence_plan *unfence,
	bool json)
{
	json_t *methods = json_array(), *steps = json_array(), *model;
	bool usable = false;

	for (unsigned i = 0; i < fence->n_methods; i++) {
		json_array_append_new(methods, method_model(l, &fence->methods[i]));
		usable |= json_is_true(json_object_get(json_array_get(methods, i), "usable"));
	}
	for (const struct fence_method *m = unfence->methods; m < unfence->methods + unfence->n_methods; m++)
		for (unsigned i = 0; i < m->n_steps; i++)
			json_array_append_new(steps, step_model(l, &m->steps[i], true));
	if (!json)
		print(node, methods, steps);
	model = json_pack("{s:s, s:o, s:o}", "node", node, "methods", methods, "unfence", steps);
	if (json)
		clu_json_print(stdout, model);
	json_decref(model);
	return !usable;
}

int fence_tool_plan(const char *node, bool json, bool masked)
{
	struct fence_plan *fence = NULL, *unfence = NULL;
	struct fence_local l;
	int code = 1, r = masked ? fence_local_open_masked(&l, "fence_tool") : fence_local_open(&l, "fence_tool");

	if (r == 0 && (node = fence_local_node(&l, node)) &&
		fence_local_plan(&l, node, FENCE_PLAN_RECOVER, &fence) == 0 &&
		fence_local_plan(&l, node, FENCE_PLAN_UNFENCE, &unfence) == 0)
		code = show(&l, node, fence, unfence, json);
	fence_plan_free(fence);
	fence_plan_free(unfence);
	fence_local_close(&l);
	return code;
}
