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

struct console_answer console_action_here_or_there(const struct console_call *c)
{
	const char *on = console_string(c->arguments, "on"), *action = console_string(c->arguments, "action");
	const json_t *given = json_object_get(c->arguments, "on");
	struct clu_buf where = CLU_BUF_INIT;
	char host[HOST_NAME_MAX + 1] = "";
	const struct cman_member *node;
	const struct cman_info *info;
	int r;

	if (given && !json_is_string(given) && !json_is_null(given))
		return console_error(400, "\"on\" must be the name of a node.");
	gethostname(host, sizeof(host) - 1);
	if (!*on || !strcmp(on, host))
		return console_action(c);
	r = cman_info_get(&info);
	if (r < 0)
		return console_error(503, "corosync does not answer here (%s), so %s cannot be reached. Nothing was done.",
			strerror(-r), on);
	node = cman_info_find(info, on);
	if (!node)
		return console_error(400, "The cluster has no node \"%s\".", on);
	if (node->nodeid == info->own_id)
		return console_action(c);
	if (!may_travel(action))
		return stays();
	clu_buf_printf(&where, "on %s", node->name);
	if (!json_is_true(json_object_get(c->arguments, "dry_run")))
		console_audit(c, action, clu_buf_text(&where), "forwarded");
	return (struct console_answer){ CONSOLE_ELSEWHERE,
		json_pack("{s:I, s:O}", "nodeid", (json_int_t)node->nodeid, "arguments", c->arguments) };
}

struct console_answer console_forwarded_action(const struct console_call *c)
{
	enum console_role here = console_role_of(c->user), needed = console_routes[CONSOLE_ACTION].role;
	const char *action = console_string(c->arguments, "action");
	struct console_call call = *c;

	call.role = here < c->role ? here : c->role;
	if (!may_travel(action))
		return stays();
	if (call.role >= needed)
		return console_action(&call);
	console_audit(c, action, "", "refused");
	return console_error(403, "On %s, %s needs an account in the group %s. Nothing was done.",
		console_string(c->arguments, "on"), c->user, console_role_group(needed));
}
