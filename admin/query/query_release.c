/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hands a server over from its own systemd unit to the cluster. */
#include "config.h"

#include <string.h>

#include "query.h"
#include "task_draft.h"
#include "task_host.h"

/* As a unit, an instance of it, or an init script. */
static bool is_resource(const xmlNode *root, const char *unit)
{
	FOR_EACH(value, task_values(root, "rm//@unit | rm//systemd[not(@unit)]/@name | rm//script/@file"))
		if (task_matches(json_string_value(value), task_format("(^|/)%s(@.*|\\.service)?$", unit)))
			return true;
	return false;
}

/* systemctl waits only for the units that it is given. Debian's postgresql.service has ended long before its parts. */
static struct task_output stop_and_disable(const char *unit)
{
	const json_t *parts = task_split(TASK_RUN(TASK_SYSTEMCTL, "show", "-P", "ConsistsOf", unit).out, " \n");
	const unsigned limit_s = query_deadline_s("release");
	struct task_output said = task_run(limit_s, NULL, TASK_ARGV(TASK_SYSTEMCTL, "disable", "--now", unit));

	FOR_EACH(part, parts)
		if (!said.code)
			said = task_run(limit_s, NULL, TASK_ARGV(TASK_SYSTEMCTL, "stop", json_string_value(part)));
	return said;
}

json_t *query_release(const json_t *arguments)
{
	const json_t *servers = json_object_get(query_inventory(json_pack("{s:s}", "kind", "servers")), "items");
	const char *unit = task_string(task_with(servers, "id", task_string(arguments, "server")), "unit");
	const char *xml = task_string(arguments, "xml"), *why;
	const xmlNode *root = task_parse(xml, strlen(xml), "cluster.conf", &why);
	struct task_output said;

	if (!root || !*unit)
		return task_error(400, "%s", root ? "This server is not installed." : why);
	if (is_resource(root, unit))
		return task_error(409,
			"A service of the cluster runs the unit %s. Remove that service, or leave the unit alone.", unit);
	if (task_flag(arguments, "dry_run"))
		return json_object();
	said = stop_and_disable(unit);
	task_audit("release", task_format("systemctl disable --now %s", unit), said.code ? "failed" : "ok");
	return said.code ? task_error(502, "%s is not stopped and disabled: %s", unit, said.err) : json_object();
}
