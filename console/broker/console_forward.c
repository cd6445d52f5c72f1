/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_forward.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "cman_info.h"

/* Other actions reach the whole cluster from any node, or need an administrator on the node itself. */
static bool may_travel(const char *action)
{
	static const char *const names[] = { "server-drain", "server-enable", "server-disable", "server-weight" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (!strcmp(action, names[i]))
			return true;
	return false;
}

static struct console_answer stays(void)
{
	return console_error(400, "Only actions on real servers run on another node. Use the console of that node.");
}

/* The routes that take "on". A forwarded one is named by the path of its route. */
static struct console_answer (*const queries[CONSOLE_NVERBS])(const struct console_call *c) = {
	[CONSOLE_LVS_CHECK] = console_lvs_check,
	[CONSOLE_LVS_ELEMENT] = console_lvs_element,
	[CONSOLE_INVENTORY] = console_inventory,
	[CONSOLE_FENCE_TEST] = console_fence_test,
	[CONSOLE_EVENTS] = console_events,
	[CONSOLE_AUDIT] = console_audit_list,
	[CONSOLE_LOGS] = console_logs,
	[CONSOLE_SERIES] = console_recorded,
	[CONSOLE_REPORT] = console_report_begin,
	[CONSOLE_REPORT_PART] = console_report_read,
	[CONSOLE_POSTGRES] = console_postgres_prepare,
	[CONSOLE_ASSISTANT_QUERY] = console_assistant_query,
};

/* 200 and the node that "on" names; NULL for this one. */
static struct console_answer find_node(const struct console_call *c, const struct cman_member **ret)
{
	const char *on = console_string(c->arguments, "on");
	const json_t *given = json_object_get(c->arguments, "on");
	char host[HOST_NAME_MAX + 1] = "";
	const struct cman_member *node;
	const struct cman_info *info;
	int r;

	*ret = NULL;
	if (given && !json_is_string(given) && !json_is_null(given))
		return console_error(400, "\"on\" must be the name of a node.");
	gethostname(host, sizeof(host) - 1);
	if (!*on || !strcmp(on, host))
		return (struct console_answer){ 200, NULL };
	r = cman_info_get(&info);
	if (r < 0)
		return console_error(503, "corosync does not answer here (%s), so %s cannot be reached. Nothing was done.",
			strerror(-r), on);
	node = cman_info_find(info, on);
	if (!node)
		return console_error(400, "The cluster has no node \"%s\".", on);
	*ret = node->nodeid == info->own_id ? NULL : node;
	return (struct console_answer){ 200, NULL };
}

static struct console_answer elsewhere(const struct cman_member *node, const json_t *arguments)
{
	return (struct console_answer){ CONSOLE_ELSEWHERE,
		json_pack("{s:I, s:O}", "nodeid", (json_int_t)node->nodeid, "arguments", arguments) };
}

struct console_answer console_action_here_or_there(const struct console_call *c)
{
	const char *action = console_string(c->arguments, "action");
	struct clu_buf where = CLU_BUF_INIT;
	const struct cman_member *node;
	struct console_answer a = find_node(c, &node);

	if (a.status != 200)
		return a;
	if (!node)
		return console_action(c);
	if (!may_travel(action))
		return stays();
	clu_buf_printf(&where, "on %s", node->name);
	if (!json_is_true(json_object_get(c->arguments, "dry_run")))
		console_audit(c, action, clu_buf_text(&where), "forwarded");
	return elsewhere(node, c->arguments);
}

struct console_answer console_query_here_or_there(const struct console_call *c)
{
	json_t *arguments = json_deep_copy(c->arguments);
	const struct cman_member *node;
	struct console_answer a = find_node(c, &node);

	if (a.status != 200)
		return a;
	if (!node)
		return queries[c->verb](c);
	json_object_del(arguments, "action");
	json_object_set_new(arguments, "query", json_string(console_routes[c->verb].path));
	return elsewhere(node, arguments);
}

struct console_answer console_forwarded_action(const struct console_call *c)
{
	const char *action = console_string(c->arguments, "action"), *query = console_string(c->arguments, "query");
	enum console_role here = console_role_of(c->user), needed;
	struct console_call call = *c;

	call.role = here < c->role ? here : c->role;
	for (enum console_verb verb = 0; verb < CONSOLE_NVERBS && !*action; verb++)
		if (queries[verb] && !strcmp(query, console_routes[verb].path))
			call.verb = verb;
	if (!queries[call.verb] && !may_travel(action))
		return stays();
	needed = console_routes[call.verb].role;
	if (call.role >= needed)
		return queries[call.verb] ? queries[call.verb](&call) : console_action(&call);
	/* An open chart would fill the audit log. */
	if (needed > CONSOLE_VIEWER)
		console_audit(c, *action ? action : query, "", "refused");
	return console_error(403, "On %s, %s needs an account in the group %s. Nothing was done.",
		console_string(c->arguments, "on"), c->user, console_role_group(needed));
}
