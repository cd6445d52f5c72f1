/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pacemaker's commands. The CIB changes only in maintenance-mode, its own sets of attributes, and promotion scores. */
#include "config.h"

#include <string.h>

#include "takeover.h"

#define SBIN "/usr/sbin/"
#define SETTLE_S 900
#define NO_SUCH_OBJECT 105 /* an exit code of these commands */
#define PAF_PRIMARY_SCORE "1001"

static const char *failure(struct task_output said)
{
	return said.code ? task_join(task_split(said.err, "\n"), " ") : NULL;
}

static const char *removal_failure(struct task_output said)
{
	return said.code == NO_SUCH_OBJECT ? NULL : failure(said);
}

json_t *takeover_pacemaker_status(void)
{
	struct task_output said = TASK_RUN(SBIN "crm_mon", "--output-as=xml", "--inactive");
	json_t *status = *said.out ? takeover_read_status(said.out) : task_error(502, "%s", said.err);

	if (task_failure(status))
		return task_error(502, "Pacemaker does not answer on this node (%s): see systemctl status pacemaker",
			task_failure(status));
	return status;
}

const char *takeover_pacemaker_name(void)
{
	struct task_output said = TASK_RUN(SBIN "crm_node", "--name");

	return said.code ? NULL : task_before(said.out, "\n");
}

const char *takeover_pacemaker_settle(void)
{
	const char *why = failure(task_run(SETTLE_S + TASK_TOOL_S, NULL,
		TASK_ARGV(SBIN "crm_resource", "--wait", task_format("--timeout=%us", SETTLE_S))));

	return why ? task_format("Pacemaker has not come to rest: %s", why) : NULL;
}

/*
 * A node that leaves in maintenance mode keeps its resources running. At the end of that mode Pacemaker would fence it, or
 * without fencing start them a second time.
 */
const char *takeover_pacemaker_maintenance(bool on)
{
	const json_t *status = on ? NULL : takeover_pacemaker_status(), *absent = json_object_get(status, "absent");

	if (status && task_failure(status))
		return task_failure(status);
	if (task_flag(status, "maintenance") && json_array_size(absent))
		return task_format("Pacemaker stays in maintenance mode while %s is not online: run \"systemctl start pacemaker\" there",
			task_join(absent, ", "));
	return failure(TASK_RUN(SBIN "crm_attribute", "--type=crm_config", "--name=maintenance-mode",
		on ? "--update=true" : "--update=false"));
}

const char *takeover_pacemaker_force(const char *id, bool start)
{
	const char *why = failure(task_run(TAKEOVER_ORDER_S / 2, NULL,
		TASK_ARGV(SBIN "crm_resource", "--resource", id, start ? "--force-start" : "--force-stop", "--force")));

	return why || start ? why : failure(TASK_RUN(SBIN "crm_resource", "--resource", id, "--refresh"));
}

static const char *own_set(const char *id)
{
	return task_format("hawser-takeover-%s", id);
}

/* The score puts this set above the site's own, which stay as they are. */
static void add_stop(xmlNode *primitive)
{
	const char *set = own_set(task_attr(primitive, "id"));

	if (!task_has(task_values(primitive, "meta_attributes/@id"), set))
		task_add(task_add(primitive, "meta_attributes", "id", set, "score", "INFINITY"), "nvpair", "id",
			task_format("%s-role", set), "name", "target-role", "value", "Stopped");
}

json_t *takeover_pacemaker_foresee(const json_t *stopped)
{
	struct task_output said = TASK_RUN(SBIN "cibadmin", "--query");
	const char *why = failure(said);
	xmlNode *cib = why ? NULL : task_parse(said.out, strlen(said.out), "the CIB", &why);

	if (!cib)
		return task_error(502, "%s", why);
	for (xmlNode **pair = task_all(cib, "configuration/crm_config//nvpair[@name = 'maintenance-mode']"); *pair; pair++)
		task_set_attr(*pair, "value", "false");
	for (xmlNode **primitive = task_all(cib, "configuration/resources//primitive"); *primitive; primitive++)
		if (task_has(stopped, task_attr(*primitive, "id")))
			add_stop(*primitive);
	said = task_run(TASK_TOOL_S, task_document(cib),
		TASK_ARGV(SBIN "crm_simulate", "--xml-pipe", "--run", "--output-as=xml"));
	return *said.out ? takeover_read_actions(said.out) : task_error(502, "%s", said.err);
}

const char *takeover_pacemaker_hold(const char *id, bool stopped)
{
	const char *empty = stopped ? "<primitive/>" : "<meta_attributes/>", *why;
	xmlNode *change = task_parse(empty, strlen(empty), "", &why);

	if (!change)
		return why;
	task_set_attr(change, "id", stopped ? id : own_set(id));
	if (stopped)
		add_stop(change);
	return (stopped ? failure : removal_failure)(task_run(TASK_TOOL_S, task_document(change),
		TASK_ARGV(SBIN "cibadmin", stopped ? "--modify" : "--delete", "--scope=resources", "--xml-pipe")));
}

/* value NULL: the attribute is removed. */
static const char *set_attribute(const char *node, const char *name, const char *value)
{
	return (value ? failure : removal_failure)(TASK_RUN(SBIN "crm_attribute", "--lifetime=forever", "--node", node, "--name",
		name, value ? task_format("--update=%s", value) : "--delete"));
}

/* Both agents of PostgreSQL keep the last primary in the CIB. DRBD's agent asks the disks. */
const char *takeover_pacemaker_prefer(const json_t *primitive, const json_t *nodes, const char *primary)
{
	const char *id = task_string(primitive, "id"), *agent = task_string(primitive, "agent"), *why = NULL;

	FOR_EACH(item, nodes) {
		const char *node = json_string_value(item);
		const bool is_primary = !strcmp(node, primary);

		if (!why && !strcmp(agent, "pgsqlms"))
			why = set_attribute(node, task_format("master-%s", id), is_primary ? PAF_PRIMARY_SCORE : NULL);
		if (!why && !strcmp(agent, "pgsql"))
			why = set_attribute(node, task_format("%s-data-status", id), is_primary ? "LATEST" : "DISCONNECT");
	}
	return why;
}
