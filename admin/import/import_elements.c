/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A primitive as an element of cluster.conf. An OCF agent stays itself, so that it recognises what Pacemaker has started. */
#include "config.h"

#include "clu_resource.h"
#include "import_model.h"

#define PACEMAKER_TIMEOUT_S 20
#define VM_PARAMS                                                                                                               \
	"config hypervisor migration_transport migration_network_suffix autoset_utilization_cpu autoset_utilization_hv_memory " \
	"autoset_utilization_host_memory"
/* Old CIBs have them among the parameters, where Pacemaker 2 ignores them. */
#define MISPLACED "target-role target_role is-managed is_managed clone-max clone_max clone-node-max clone_node_max"

static bool lists(const struct clu_conf *metadata, const char *path, const char *name)
{
	const struct clu_node *n = metadata ? clu_node_path(clu_conf_root(metadata), path) : NULL;

	while (n && strcmp(clu_node_attr(n, "name") ?: "", name))
		n = clu_node_next(n, clu_node_name(n));
	return n;
}

bool import_agent_has_param(const struct import *c, const char *kind, const char *agent, const char *param)
{
	return lists(ccsd_schema_metadata(c->in->schema, kind, agent, NULL), "parameters/parameter", param);
}

static const char *param(const struct import_rsc *p, const char *name)
{
	const char *value = import_get(&p->params, name).value;

	return value && *value ? value : NULL;
}

/* ---- actions ---- */

static void write_check(struct import_rsc *p, const struct import_op *op)
{
	/* An OCF agent may have deeper checks, which an <action> without a depth would switch on. */
	const char *depth = import_is(p->out, CLU_RES_OCF) || p->service->is_guest ? task_format("%u", op->depth) : "";
	const unsigned timeout_s = op->timeout_s || !op->depth ? op->timeout_s : PACEMAKER_TIMEOUT_S;
	xmlNode *action;

	IMPORT_CHILDREN(earlier, p->out, "action") {
		if (strcmp(task_attr(earlier, "name"), "status") || strcmp(task_attr(earlier, "depth"), depth))
			continue;
		import_differs(op->xml, "second-monitor", "It is left out, since a resource has one check of each depth.");
		return;
	}
	action = import_add(p->out, op->xml, "action", "name", "status", "depth", depth);
	import_set_number(action, "interval", op->interval_s);
	if (timeout_s)
		import_set_number(action, "timeout", timeout_s);
}

static void write_actions(struct import_rsc *p)
{
	const bool is_guest = p->service->is_guest;
	bool is_checked = false;

	IMPORT_EACH(struct import_op, op, p->ops) {
		const bool is_migration = is_guest && !strcmp(op->name, "migrate_to");

		if (import_among(op->name, "monitor status") && !op->interval_s) {
			import_differs(op->xml, "probe", "It is left out. A probe has the timeout of the check.");
		} else if (import_among(op->name, "monitor status") && import_among(op->on_fail.value, "ignore")) {
			import_differs(op->xml, "on-fail", "The check is left out, since its failure is to be ignored.");
		} else if (import_among(op->name, "monitor status")) {
			write_check(p, op);
			is_checked = true;
		} else if (op->timeout_s && (import_among(op->name, "start stop") || is_migration)) {
			import_add(p->out, op->xml, "action", "name", is_migration ? "migrate" : op->name, "timeout",
				task_format("%u", op->timeout_s));
		}
	}
	if (!is_checked)
		import_add(p->out, NULL, "action", "name", "status", "interval", "0");
	/* <vm> waits for the guest's shutdown as long as its timeout, and then needs time to power it off. */
	if (!is_guest && task_first(p->out, "action/@timeout"))
		task_set_attr(p->out, "__enforce_timeouts", "1");
}

/* ---- guests ---- */

bool import_fits_vm(const struct import_rsc *p)
{
	if (p->info.fate != IMPORT_RESOURCE || strcmp(p->info.provider, CLU_RES_OCF_PROVIDER) ||
		strcmp(p->info.agent, "VirtualDomain") || p->standby_of)
		return false;
	IMPORT_EACH(struct import_setting, s, p->params)
		if (!import_among(s->name, VM_PARAMS))
			return false;
	return param(p, "config");
}

void import_write_vm(struct import *c, struct import_rsc *p)
{
	const char *uri = param(p, "hypervisor") ?: "qemu:///system", *transport = param(p, "migration_transport");
	const char *suffix = param(p, "migration_network_suffix"), *path = strstr(uri, "://");
	json_t *mapping = json_array();

	import_accept(&p->params, VM_PARAMS);
	p->info.type = CLU_RES_VM;
	p->info.name = p->service->name;
	task_set_attr(p->out, "xmlfile", param(p, "config"));
	task_set_attr(p->out, "hypervisor_uri", strcmp(uri, "qemu:///system") ? uri : NULL);
	if (transport && strcmp(transport, "ssh") && path)
		task_set_attr(p->out, "migration_uri",
			task_format("%s+%s://%%s%s", task_before(uri, "+:"), transport, strchrnul(path + 3, '/')));
	IMPORT_EACH(struct import_host, host, c->hosts) {
		const char *name = host->info.name;

		if (suffix)
			task_push(mapping, task_format("%s:%s%s%s", name, task_before(name, "."), suffix, strchrnul(name, '.')));
	}
	task_set_attr(p->out, "migration_mapping", task_join(mapping, ","));
	import_differs(p->xml, "guest", "Hawser's own agent runs it, as a <vm>.");
	if (!import_flag(&p->meta, "allow-migrate", false))
		import_differs(p->xml, "migration", "A failback or a drain migrates it instead of restarting it.");
	write_actions(p);
}

/* ---- replicas ---- */

const char *import_replication_mode(struct import_rsc *p)
{
	if (!import_among(p->info.agent, "pgsql"))
		return "sync";
	return import_among(param(p, "rep_mode"), "sync") ? "sync" : "async";
}

static void write_drbd(struct import_rsc *p)
{
	const struct import_setting file = import_get(&p->params, "drbdconf");

	task_set_attr(p->out, "resource", param(p, "drbd_resource"));
	if (file.value && strcmp(file.value, "/etc/drbd.conf"))
		import_differs(file.xml, "drbd", "Hawser's agent reads /etc/drbd.conf. Include this file there.");
	import_differs(p->xml, "drbd",
		"Hawser's own agent runs it. "
		"In DRBD's configuration, replace crm-fence-peer.sh by Hawser's drbd-fence-peer. "
		"Name the first primary with \"clusvcadm -e SERVICE -m NODE --accept-loss\".");
}

/* Takes "-c config_file=FILE" or "--config-file=FILE" out of the server's options. */
static const char *take_config_file(json_t *options)
{
	FOR_EACH(word, options) {
		const char *text = json_string_value(word), *file;

		if (!task_matches(text, "^[\"']?(-c|--)?config[-_]file="))
			continue;
		file = task_join(task_split(strchr(text, '=') + 1, "\"'"), "");
		json_array_remove(options, word_i);
		if (word_i && task_matches(json_string_value(json_array_get(options, word_i - 1)), "^[\"']?-c$"))
			json_array_remove(options, word_i - 1);
		return file;
	}
	return NULL;
}

static const char *plain_path(const char *path)
{
	return task_format("/%s", task_join(task_split(path, "/"), "/"));
}

static void write_postgres(struct import_rsc *p)
{
	const bool is_paf = import_among(p->info.agent, "pgsqlms");
	json_t *options = task_split(param(p, is_paf ? "start_opts" : "start_opt") ?: "", " \t");
	const char *folder = plain_path(param(p, "pgdata") ?: "/var/lib/pgsql/data");
	const char *data = plain_path(param(p, "datadir") ?: folder);
	const char *in_options = take_config_file(options), *in_param = param(p, "config");
	const char *file = (in_options ?: in_param) ?: task_format("%s/postgresql.conf", folder);
	const char *user = param(p, is_paf ? "system_user" : "pgdba"), *port = param(p, "pgport");
	const struct import_setting programs = import_get(&p->params, is_paf ? "bindir" : "pgctl");

	/* Debian's file names its data folder. */
	if (!task_begins(file, "/etc/postgresql/") && strcmp(file, task_format("%s/postgresql.conf", data)))
		task_push(options, task_format("-D %s", data));
	if (port && !is_paf && strcmp(port, "5432") && !task_has(options, "-p"))
		task_push(options, task_format("-p %s", port));
	task_set_attr(p->out, "config_file", file);
	task_set_attr(p->out, "postmaster_user", user && strcmp(user, "postgres") ? user : NULL);
	task_set_attr(p->out, "postmaster_options", task_join(options, " "));
	import_accept(&p->params, "psql pghost socketdir node_list master_ip");
	if (programs.value && !task_matches(programs.value, "^/usr/(bin|pgsql-|lib/postgresql/)"))
		import_differs(programs.xml, "postgresql",
			"Hawser's agent finds PostgreSQL's programs by itself, in the folders of its packages.");
	if (import_get(&p->params, "restore_command").xml)
		import_differs(import_get(&p->params, "restore_command").xml, "postgresql",
			"Write restore_command into postgresql.conf.");
	import_differs(p->xml, "postgresql",
		"Hawser's own agent runs it, with replication=\"%s\". "
		"It sets up the replication itself, between the nodes' names: see hawser-postgres(8).",
		import_replication_mode(p));
}

/* ---- other resources ---- */

static const char *attribute_for(const struct import_rsc *p, const char *name)
{
	/* These agents still read the old name, but do not list it. */
	if (!strcmp(name, "netmask") && import_among(p->info.agent, "IPaddr IPaddr2") && !param(p, "cidr_netmask"))
		return "cidr_netmask";
	return strcmp(name, "type") && strcmp(name, "provider") ? name : task_format("agent_%s", name);
}

static void write_params(struct import_rsc *p)
{
	IMPORT_EACH(struct import_setting, s, p->params) {
		import_take_setting(s);
		if (import_among(s->name, MISPLACED))
			import_differs(s->xml, "misplaced",
				"It is left out. It stands among the parameters, where Pacemaker 2 ignores it too.");
		else if (import_is_first(&p->params, s) && strcmp(s->name, "name"))
			import_set_param(p->out, attribute_for(p, s->name), s);
	}
}

static void write_ocf(struct import *c, struct import_rsc *p)
{
	const char *agent = task_format(CLU_RES_OCF ":%s:%s", p->info.provider, p->info.agent);
	const struct clu_conf *metadata = ccsd_schema_metadata(c->in->schema, "resource", agent, NULL);

	/* The element's name is also the agent's parameter of that name. */
	p->info.name = param(p, "name") ?: p->info.id;
	task_set_attr(p->out, "name", p->info.name);
	task_set_attr(p->out, "provider", strcmp(p->info.provider, CLU_RES_OCF_PROVIDER) ? p->info.provider : NULL);
	task_set_attr(p->out, "type", p->info.agent);
	write_params(p);
	task_set_attr(p->out, CLU_RES_OCF_NAME, p->info.id);
	if (!param(p, "name") && !import_among(p->info.agent, "docker podman rkt") &&
		lists(metadata, "parameters/parameter", "name"))
		import_differs(p->xml, "name",
			"The agent gets the resource's id as its parameter name. If that is wrong, set the parameter.");
	if (import_flag(&p->meta, "allow-migrate", false) && (!metadata || lists(metadata, "actions/action", "migrate_to")))
		import_differs(p->xml, "migration",
			"A move stops it and starts it again. Only a guest of libvirt that is alone in its service migrates.");
	if (!strcmp(p->info.provider, "pacemaker"))
		import_differs(
			p->xml, "needs-pacemaker", "Its agent is part of Pacemaker's packages. Keep it installed on all nodes.");
	if (import_among(p->info.agent, "SAPInstance SAPDatabase VirtualDomain Xen"))
		import_differs(p->xml, "needs-pacemaker",
			"The agent calls Pacemaker's commands for some of its features. Test it before you rely on it.");
}

static void write_unit(struct import_rsc *p)
{
	const bool has_suffix = task_matches(p->info.agent, "\\.(service|socket|mount|automount|timer|path|target|swap)$");

	task_set_attr(p->out, "unit", task_format("%s%s", p->info.agent, has_suffix ? "" : ".service"));
	if (!strcmp(p->info.class, "service"))
		import_differs(
			p->xml, "class", "It counts as a systemd unit. If it is only an init script, write a <script> instead.");
}

static const char *element_of(const struct import_rsc *p)
{
	if (p->info.fate == IMPORT_REPLICA)
		return import_among(p->info.agent, "drbd") ? "drbd" : "postgresql";
	if (import_among(p->info.class, "ocf"))
		return CLU_RES_OCF;
	return import_among(p->info.class, "lsb") ? "script" : "systemd";
}

void import_write_resource(struct import *c, struct import_rsc *p, xmlNode *parent)
{
	p->info.type = element_of(p);
	p->info.name = p->info.id;
	p->out = import_add(parent, p->xml, p->info.type, "name", p->info.name);
	import_comment(p->out, task_attr(p->xml, "description"));
	if (p->info.fate == IMPORT_REPLICA) {
		(import_among(p->info.agent, "drbd") ? write_drbd : write_postgres)(p);
		if (import_child(p->xml, "operations"))
			import_differs(import_child(p->xml, "operations"), "replica-times",
				"Hawser's agent has its own intervals and timeouts.");
		import_cover(import_child(p->xml, "operations"));
		return;
	}
	if (import_among(p->info.class, "ocf"))
		write_ocf(c, p);
	else if (import_among(p->info.class, "lsb"))
		task_set_attr(p->out, "file", task_format("%s%s", *p->info.agent == '/' ? "" : "/etc/init.d/", p->info.agent));
	else
		write_unit(p);
	write_actions(p);
}
