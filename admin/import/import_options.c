/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What remains beside nodes, resources and fencing: properties, alerts, access rules and the agents' environment. */
#include "config.h"

#include "import_model.h"

/* Pacemaker's own records, and the tuning of daemons that Hawser does not have. */
#define INTERNAL                                                                                                             \
	"dc-version cluster-infrastructure cluster-name last-lrm-refresh have-watchdog expected-quorum-votes "               \
	"cluster-recheck-interval "                                                                                          \
	"cluster-delay transition-idle-timeout transition-delay crmd-transition-delay batch-limit node-action-limit "        \
	"load-threshold "                                                                                                    \
	"pe-error-series-max pe-warn-series-max pe-input-series-max election-timeout shutdown-escalation "                   \
	"join-integration-timeout "                                                                                          \
	"join-finalization-timeout crmd-integration-timeout crmd-finalization-timeout cluster-ipc-limit concurrent-fencing " \
	"remove-after-stop default-resource-stickiness default-action-timeout is-managed-default stop-all-resources"

/* Flags of which Hawser has one value. */
static const struct {
	const char *name;
	bool value;
	const char *text;
} fixed[] = {
	{ "start-failure-is-fatal", true, "After a failed start, the service tries another node." },
	{ "stop-orphan-resources", true, "Hawser stops a resource that is removed from cluster.conf." },
	{ "stop-orphan-actions", true, "Hawser ends a check that is removed from cluster.conf." },
	{ "enable-startup-probes", true, "Hawser probes the resources when a node joins." },
	{ "shutdown-lock", false, "Services move when their node shuts down. \"clusvcadm -d\" keeps one stopped instead." },
	{ "enable-acl", false, "Root and the group haclient may use Hawser's commands. hawser-console has roles." },
};

static void read_properties(struct import *c)
{
	import_accept(&c->properties, INTERNAL);
	if (import_flag(&c->properties, "maintenance-mode", false))
		task_set_attr(import_section(c->out, "rm"), "maintenance", "1");
	for (unsigned i = 0; i < IMPORT_COUNT(fixed); i++)
		if (import_flag(&c->properties, fixed[i].name, fixed[i].value) != fixed[i].value)
			import_differs(import_get(&c->properties, fixed[i].name).xml, "property", "%s", fixed[i].text);
}

static void read_alert(struct import *c, xmlNode *alert)
{
	const bool sends_mail = task_matches(task_attr(alert, "path"), "/alert_smtp\\.sh[^/]*$");
	struct import_list params = { 0 };

	import_cover(alert);
	if (!sends_mail || !import_child(alert, "recipient")) {
		import_differs(alert, "alert",
			"It is left out, since Hawser runs no alert agents. "
			"<alerts> sends mail or calls a webhook, and rgmanager(8) runs programs on events.");
		return;
	}
	import_read_sets(c, alert, "instance_attributes", (struct import_scope){ 0 }, &params);
	IMPORT_CHILDREN(recipient, alert, "recipient") {
		FOR_EACH(to, task_split(task_attr(recipient, "value"), ", ")) {
			xmlNode *alerts = import_section(c->out, "alerts");

			import_add(alerts, alert, "mail", "name", task_format("mail-%lu", xmlChildElementCount(alerts) + 1), "to",
				json_string_value(to), "from", import_get(&params, "email_sender").value);
		}
	}
	import_differs(alert, "alert", "It becomes <mail>. Hawser sends the problems that begin and end, not each event.");
}

static void read_environment(struct import *c)
{
	const struct import_list keys = import_keys(c->environment);

	for (unsigned i = keys.n; i--;) {
		const struct import_setting *s = keys.at[i];

		/* Pacemaker's own settings and the reserved names stay untaken. */
		if (task_matches(s->name, "^(PCMK_|HA_|OCF_|HAWSER_|VALGRIND_|MALLOC_|G_SLICE$|PATH$|LC_ALL$)"))
			continue;
		import_take_setting(s);
		if (import_is_first(&keys, s) && *s->value)
			import_add(import_section(c->out, "environment"), s->xml, "variable", "name", s->name, "value", s->value);
	}
}

void import_options(struct import *c)
{
	xmlNode *acls = import_child(c->configuration, "acls");

	read_properties(c);
	IMPORT_CHILDREN(alert, import_take(import_child(c->configuration, "alerts")), "alert")
		read_alert(c, alert);
	if (import_child(acls, NULL))
		import_differs(acls, "acl",
			"They are left out. Root and the group haclient may use Hawser's commands. hawser-console has roles.");
	import_cover(acls);
	read_environment(c);
}
