/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The routes of the assistants. admin/ does the work, as for hawser(8); here it gets the secrets of a draft and the audit log. */
#include "config.h"

#include "assist.h"
#include "ccs_tool_ocf.h"
#include "console_verbs.h"
#include "query.h"
#include "task_host.h"

static const struct console_call *audited;

static void audit(const char *action, const char *command, const char *status)
{
	console_audit(audited, action, command, status);
}

struct console_answer console_from_task(json_t *result)
{
	json_int_t status = json_integer_value(json_object_get(result, "status"));

	if (!task_failure(result))
		return console_ok(result);
	/* The result may be another machine's, and 401 would end the user's session. */
	return console_error(status >= 400 && status < 600 && status != 401 ? (unsigned)status : 502, "%s", task_failure(result));
}

struct console_answer console_run_task(const struct console_call *c, json_t *(*task)(const json_t *arguments))
{
	audited = c;
	task_audit = audit;
	return console_from_task(task(c->arguments));
}

static struct console_answer run_with_draft(const struct console_call *c, json_t *(*task)(const json_t *arguments))
{
	json_t *arguments = json_deep_copy(c->arguments);
	struct clu_buf text = CLU_BUF_INIT;
	struct console_answer a = console_config_draft(c, &text);
	static struct console_call call;

	call = *c;
	call.arguments = arguments;
	task_set(arguments, "xml", clu_buf_text(&text));
	return a.status == 200 ? console_run_task(&call, task) : a;
}

struct console_answer console_assistants(const struct console_call *c)
{
	json_t *list = json_array();

	for (const struct assist_task *const *t = assist_tasks; *t; t++)
		json_array_append_new(list, json_pack("{s:s, s:s, s:s, s:o}", "name", (*t)->name, "title", (*t)->title, "about",
						    (*t)->about, "needs", task_split((*t)->needs, " ")));
	return console_ok(json_pack("{s:o}", "assistants", list));
}

struct console_answer console_assistant(const struct console_call *c)
{
	json_t *request = json_deep_copy(c->arguments);

	json_object_set_new(request, "upgraded", json_boolean(task_flag(request, "plan") && ccs_ocf_cluster_is_upgraded()));
	return console_from_task(assist_evaluate(request));
}

static json_t *answer_by_name(const json_t *arguments)
{
	return query_answer(task_string(arguments, "name"), arguments);
}

struct console_answer console_assistant_query(const struct console_call *c)
{
	return run_with_draft(c, answer_by_name);
}

struct console_answer console_inventory(const struct console_call *c)
{
	return console_run_task(c, query_inventory);
}

struct console_answer console_fence_test(const struct console_call *c)
{
	return run_with_draft(c, query_fence_status);
}

struct console_answer console_postgres_prepare(const struct console_call *c)
{
	return console_run_task(c, query_postgres);
}
