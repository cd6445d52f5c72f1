/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What "hawser takeover" makes sure of before its first step, in either direction. */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "hawser_cluster.h"
#include "hawser_handover.h"
#include "import.h"
#include "setup.h"
#include "task_fence.h"

#define PGSQL_FOLDER "/var/lib/pgsql/tmp" /* the agent's default */
#define DRBDADM "/sbin/drbdadm"

static const char *kind_of(enum import_fate fate)
{
	if (fate == IMPORT_RESOURCE || fate == IMPORT_INSTANCES)
		return TAKEOVER_PLAIN;
	if (fate == IMPORT_REPLICA)
		return TAKEOVER_REPLICA;
	if (fate == IMPORT_TRACK)
		return TAKEOVER_SENSOR;
	return fate == IMPORT_UNIT ? TAKEOVER_UNIT : "";
}

static const char *lock_folder(const struct import_primitive *p)
{
	struct task_output said;

	if (p->fate != IMPORT_REPLICA || strcmp(p->agent, "pgsql"))
		return "";
	said = TASK_RUN("/usr/sbin/crm_resource", "--resource", p->id, "--get-parameter", "tmpdir");
	return *said.out == '/' ? task_before(said.out, "\n") : PGSQL_FOLDER;
}

static json_t *list_primitives(const struct import_result *r)
{
	json_t *all = json_array();

	for (const struct import_primitive *p = r->primitives; p < r->primitives + r->n_primitives; p++)
		json_array_append_new(all,
			json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:b}", "id", p->id, "class", p->class, "agent", p->agent,
				"kind", kind_of(p->fate), "service", p->service ?: "", "resource",
				p->service ? task_format("%s:%s", p->type, p->name) : "", "folder", lock_folder(p),
				"stopped", p->stopped));
	return all;
}

static const char *validate(const char *file, const char *xml)
{
	const json_t *verdict = setup_validate(xml);
	json_t *errors = json_array();

	if (task_failure(verdict) || task_flag(verdict, "valid"))
		return task_failure(verdict);
	FOR_EACH(f, json_object_get(verdict, "findings"))
		if (!strcmp(task_string(f, "severity"), "error"))
			task_push(errors, task_format("%s:%d: %s", file, (int)json_integer_value(json_object_get(f, "line")),
						  task_string(f, "message")));
	return task_join(errors, "\n");
}

/* The record knows each primitive by the names of the import. A resource that is added would make its service run in part. */
static const char *check_edits(const struct takeover *t, const char *imported)
{
	const char *why;
	const xmlNode *root = takeover_conf(t, "xml"), *plain = task_parse(imported, strlen(imported), "cluster.conf", &why);

	if ((why = takeover_added_resource(plain, root)))
		return task_format("%s; add that after the takeover", why);
	FOR_EACH(p, json_object_get(t->record, "primitives")) {
		const char *service = task_string(p, "service");

		if (*service && !takeover_service(root, service))
			return task_format("the file has no %s; keep the names of the import until the takeover is done", service);
	}
	return NULL;
}

static const char *import(struct takeover *t, const struct hawser_args *a)
{
	struct import_input in = { 0 };
	struct import_text edited = { 0 };
	const char *why = import_load_schema(&in) ?: import_read_cluster(&in), *xml;
	struct import_result r;

	if (why || (a->n_operands && (why = import_read_file(a->operands[0], &edited))))
		return why;
	r = import_translate(&in);
	if (r.error)
		return r.error;
	fputs(import_report_text(&r, false), stdout);
	if (!r.conf)
		return "Pacemaker's configuration has refused elements (above)";
	xml = edited.data ? task_format("%.*s", (int)edited.len, edited.data) : r.conf;
	if (edited.data && (why = validate(edited.file, xml)))
		return why;
	task_set(t->record, "xml", xml);
	task_set(t->record, "imported", xml);
	json_object_set_new(t->record, "primitives", list_primitives(&r));
	if (!takeover_conf(t, "xml"))
		return "cluster.conf must be UTF-8 text";
	if (task_first(takeover_conf(t, "xml"), "rm[@maintenance != 0]"))
		return "the takeover sets and ends maintenance mode itself; remove maintenance= from <rm>";
	return check_edits(t, r.conf);
}

static const char *same_nodes(const struct takeover *t, const json_t *names, const char *whose)
{
	FOR_EACH(name, names)
		if (!task_has(t->nodes, json_string_value(name)))
			return task_format("%s has the node %s, whose code is missing; run \"hawser takeover --offer\" there", whose,
				json_string_value(name));
	FOR_EACH(node, t->nodes)
		if (!task_has(names, json_string_value(node)))
			return task_format("%s has no node %s; give only the codes of its nodes", whose, json_string_value(node));
	return NULL;
}

static const char *check_machines(struct takeover *t)
{
	const json_t *looks = takeover_ask_all(t, "look", NULL);
	json_t *enabled = json_object(), *look;
	const char *node;

	json_object_foreach(json_object_get(looks, "of"), node, look)
		json_object_set(enabled, node, json_object_get(look, "enabled"));
	json_object_set_new(t->record, "enabled", enabled);
	return task_failure(looks) ?: takeover_is_gone(t, "hawser");
}

/* A node's name gives its first link. corosync.conf may have had that address as a further one. */
static const char *check_names(const struct takeover *t)
{
	const json_t *answers = takeover_ask_all(t, "names", json_pack("{s:O}", "names", t->nodes));

	for (xmlNode **n = task_all(takeover_conf(t, "xml"), TASK_NODES); *n; n++) {
		const char *name = task_attr(*n, "name");
		const json_t *own = json_object_get(json_object_get(answers, "of"), name);
		const char *address = task_string(json_object_get(own, "addresses"), name);

		if (*address && task_has(task_values(*n, "altname/@name"), address))
			return task_format("%s stands for %s, which is also its <altname>, so one link would be lost. In the file of "
					   "\"hawser import\", give each <altname> the node's ring0_addr, and name that file",
				name, address);
	}
	return task_failure(answers);
}

static const char *test_fencing(const struct takeover *t, const xmlNode *victim)
{
	const xmlNode *method = task_first(victim, "fence/method");
	const char *name = task_attr(victim, "name"), *why = NULL;
	const json_t *test = json_pack("{s:s, s:i, s:b, s:s}", "node", name, "method", 1, "runs", true, "xml",
		task_string(t->record, "xml"));

	/* A watchdog is tested on its own node, and any other device from the others. */
	FOR_EACH(tester, t->nodes)
		if (!why && !strcmp(json_string_value(tester), name) == (task_fence_watchdog(method) != NULL))
			why = task_failure(takeover_ask(t, json_string_value(tester), "fence", test));
	return why ? task_format("%s could not be fenced: %s\nCorrect the device, or add --force", name, why) : NULL;
}

static const char *check_fencing(const struct takeover *t, bool may_lack)
{
	const char *why = NULL;

	/* The agent only writes its message, and reports success whether or not a daemon reads it. */
	if (task_first(takeover_conf(t, "xml"), "fencedevices/fencedevice[contains(@agent, 'fence_sbd')]"))
		return "sbd ends with Pacemaker's corosync, and fence_sbd would then fence nobody. In the file of \"hawser import\", "
		       "replace it with fence_watchdog or another device, and name that file";
	for (xmlNode **node = task_all(takeover_conf(t, "xml"), TASK_NODES); *node && !why; node++)
		if (task_first(*node, "fence/method"))
			why = t->force ? NULL : test_fencing(t, *node);
		else if (!may_lack)
			why = task_format("%s has no fence device, so each failover would wait for fence_ack_manual. Add one to the "
					  "file of \"hawser import\" and name that file, or accept this with --no-fencing",
				task_attr(*node, "name"));
	return why;
}

/* What a failover would need. The servers that Pacemaker runs are no obstacle. */
static const char *check_starts(const struct takeover *t)
{
	const json_t *primitives = json_object_get(t->record, "primitives"), *probes;
	json_t *services = json_array(), *faults = json_array(), *probe;
	const char *node;

	FOR_EACH(primitive, primitives)
		task_push(services, task_string(primitive, "service"));
	probes = takeover_ask_all(t, "probe",
		json_pack("{s:s, s:o, s:b}", "xml", task_string(t->record, "xml"), "services", services, "may_be_active", true));
	json_object_foreach(json_object_get(probes, "of"), node, probe)
		FOR_EACH(f, json_object_get(probe, "findings")) {
			const char *text = task_format("%s: %s\n  -> %s", task_string(f, "title"), task_string(f, "cause"),
				task_string(f, "remedy"));

			if (t->force || strcmp(task_string(f, "severity"), "fault"))
				hawser_fail("warning: %s", text);
			else
				task_push(faults, text);
		}
	return json_array_size(faults) ? task_format("%s\nRemove these causes, or add --force", task_join(faults, "\n"))
				       : task_failure(probes);
}

/* Hawser starts each copy itself, and a lock manager ends with corosync. What Pacemaker stops with those restarts too. */
static const char *find_restarts(struct takeover *t)
{
	const json_t *primitives = json_object_get(t->record, "primitives");
	json_t *ids = json_array();
	size_t before = 0;

	FOR_EACH(p, primitives)
		if (!strcmp(task_string(p, "kind"), TAKEOVER_REPLICA) || !strcmp(task_string(p, "kind"), TAKEOVER_UNIT))
			task_push(ids, task_string(p, "id"));
	takeover_add_siblings(primitives, ids);
	while (json_array_size(ids) > before) {
		const json_t *actions = takeover_pacemaker_foresee(ids);

		if (task_failure(actions))
			return task_failure(actions);
		before = json_array_size(ids);
		FOR_EACH(id, json_object_get(actions, "stops"))
			if (!task_has(ids, json_string_value(id)))
				json_array_append(ids, id);
		takeover_add_siblings(primitives, ids);
	}
	json_object_set_new(t->record, "restarts", ids);
	return NULL;
}

static const char *note_services(struct takeover *t, const json_t *status)
{
	const json_t *primitives = json_object_get(t->record, "primitives");
	json_t *ids = json_array();

	FOR_EACH(p, primitives) {
		const char *id = task_string(p, "id");

		if (json_array_size(json_object_get(json_object_get(status, "active"), id)))
			task_push(ids, id);
		if (!strcmp(task_string(p, "kind"), TAKEOVER_REPLICA) && !*task_string(json_object_get(status, "promoted"), id))
			return task_format("%s has no promoted instance, so the copy with the newest data is not known; start it first",
				id);
	}
	json_object_set_new(t->record, "services", takeover_services_of(primitives, ids));
	t->changes = takeover_changes(takeover_conf(t, "xml"), primitives, status);
	return NULL;
}

/* The CIB does not show DRBD's handlers. Each manager has its own, which fails under the other. */
static const char *check_drbd(const struct takeover *t, const char *old, const char *new)
{
	for (xmlNode **r = task_all(takeover_conf(t, "xml"), "rm/service[@replication]/drbd"); *r; r++) {
		const char *name = *task_attr(*r, "resource") ? task_attr(*r, "resource") : task_attr(*r, "name");

		if (!t->force && strstr(TASK_RUN(DRBDADM, "dump", "--", name).out, old))
			return task_format("the DRBD resource %s has the handler %s. Just before the next try, replace it with %s "
					   "on all nodes; the restart puts that in force",
				name, old, new);
	}
	return NULL;
}

const char *hawser_check_takeover(struct takeover *t, const struct hawser_args *a)
{
	const char *why = NULL;
	const json_t *status = takeover_pacemaker_status();

	if (task_failure(status))
		return task_failure(status);
	if (task_flag(status, "maintenance"))
		return "Pacemaker is in maintenance mode, so its status may be old; end that mode first";
	why = same_nodes(t, json_object_get(status, "nodes"), "Pacemaker") ?: check_machines(t);
	why = why ?: import(t, a);
	why = why ?: same_nodes(t, task_values(takeover_conf(t, "xml"), TASK_NODES "/@name"), "cluster.conf");
	why = why ?: check_names(t);
	why = why ?: check_starts(t);
	why = why ?: takeover_compare(t, status);
	why = why ?: note_services(t, status);
	why = why ?: find_restarts(t);
	why = why ?: takeover_postgres(t, "adopt", true);
	why = why ?: check_drbd(t, "crm-fence-peer", "Hawser's drbd-fence-peer");
	return why ?: check_fencing(t, task_flag(a->options, "no-fencing"));
}

json_t *hawser_restarting_services(const struct takeover *t)
{
	json_t *services = json_array();

	FOR_EACH(s, takeover_services_of(json_object_get(t->record, "primitives"), json_object_get(t->record, "restarts")))
		if (task_has(json_object_get(t->record, "services"), json_string_value(s)))
			json_array_append(services, s);
	return services;
}

json_t *hawser_service_rows(const json_t *state, const char *service)
{
	json_t *rows = json_array();

	FOR_EACH(row, json_object_get(state, "services"))
		if (!strcmp(task_string(row, "name"), service) || !strcmp(task_string(json_object_get(row, "replica"), "of"), service) ||
			!strcmp(task_string(json_object_get(row, "instance"), "of"), service))
			json_array_append(rows, row);
	return rows;
}

/* NULL: Pacemaker can have it. */
static const char *return_obstacle(const struct takeover *t, const json_t *row)
{
	const json_t *replica = json_object_get(row, "replica"), *part = replica ?: json_object_get(row, "instance");
	const char *name = task_string(row, "name"), *state = task_string(row, "state_name");
	const bool is_idle = !strcmp(state, "stopped") || !strcmp(state, "disabled");

	if (!is_idle && strcmp(state, "started"))
		return task_format("%s is %s; see \"hawser status\"", name, state);
	if (!is_idle && !task_with(json_object_get(t->record, "primitives"), "service", part ? task_string(part, "of") : name))
		return task_format("Pacemaker does not know %s; stop it first: clusvcadm -d %s", name, name);
	if (replica && strcmp(task_string(replica, "role"), "primary") && !task_flag(replica, "in_sync"))
		return task_format("%s is not in sync, and Pacemaker's agent does not repair a copy; see \"hawser status\"", name);
	return NULL;
}

/* Pacemaker knows nothing of what an operator has enabled or disabled under Hawser. */
static const char *foresee_return(struct takeover *t, const json_t *state)
{
	json_t *ids = json_array();

	FOR_EACH(p, json_object_get(t->record, "primitives")) {
		const char *service = task_string(p, "service");
		const bool runs = task_with(hawser_service_rows(state, service), "state_name", "started");

		if (runs && task_flag(p, "stopped") && !t->force)
			return task_format("Pacemaker keeps %s stopped, and would stop %s; disable that first, or add --force",
				task_string(p, "id"), service);
		if (runs && task_flag(p, "stopped"))
			task_set(t->changes, service, task_format("Pacemaker will stop %s.", service));
		else if (runs)
			task_push(ids, task_string(p, "id"));
		else if (*service && !task_flag(p, "stopped"))
			task_set(t->changes, service, task_format("%s does not run now, and Pacemaker will start it.", service));
	}
	FOR_EACH(node, json_object_get(state, "nodes"))
		if (task_flag(node, "drained"))
			task_set(t->changes, task_string(node, "name"),
				task_format("%s is drained, and Pacemaker will use it again.", task_string(node, "name")));
	json_object_set_new(t->record, "services", takeover_services_of(json_object_get(t->record, "primitives"), ids));
	return NULL;
}

const char *hawser_check_return(struct takeover *t)
{
	const xmlNode *imported = takeover_conf(t, "imported");
	const json_t *state = task_json(TASK_RUN("clustat", "--json"));
	struct hawser_cluster c;
	const char *why;

	if (access("/usr/sbin/pacemakerd", X_OK))
		return "Pacemaker is not installed any more; install it on all nodes";
	if (!hawser_cluster_open(&c))
		return "the way back begins with a cluster that runs";
	if ((why = same_nodes(t, task_values(c.root, TASK_NODES "/@name"), "cluster.conf")))
		return why;
	if (json_array_size(c.absent))
		return task_format("%s must be a member; start hawser.target there", task_join(c.absent, ", "));
	if (*task_string(state, "maintenance"))
		return "Hawser is in maintenance mode, so its status may be old; end that first: ccs_tool maintenance off";
	if ((why = takeover_added_resource(imported, c.root)))
		return task_format("%s, so nobody would manage it; remove it first", why);
	if (!t->force && !task_same_children(task_first(c.root, "rm"), task_first(imported, "rm")))
		return "<rm> has changed since the takeover, and Pacemaker gets its old configuration back; \"ccs_tool history\" "
		       "lists the changes. Undo them, or add --force";
	FOR_EACH(row, json_object_get(state, "services"))
		why = why ?: return_obstacle(t, row);
	why = why ?: foresee_return(t, state);
	return why ?: check_drbd(t, "drbd-fence-peer", "crm-fence-peer.sh");
}
