/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps from Pacemaker to Hawser, each with its reverse. takeover.h has the argument for their order. */
#include "config.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "ccs_tool.h"
#include "clu_clock.h"
#include "hawser_cluster.h"
#include "hawser_handover.h"
#include "setup.h"

#define LOOK_MS 300
#define JOIN_S 180
#define SERVICES_S 600
#define ATTRIBUTES_S 30 /* for Pacemaker's agents to set what its rules read */

static const json_t *primitives(const struct takeover *t)
{
	return json_object_get(t->record, "primitives");
}

static json_t *member(struct takeover *t, const char *name, json_t *empty)
{
	if (!json_object_get(t->record, name))
		json_object_set(t->record, name, empty);
	return json_object_get(t->record, name);
}

/* "": it is not replicated. */
static const char *primary_of(const struct takeover *t, const char *service)
{
	return task_string(json_object_get(t->record, "primaries"), service);
}

static bool is_replica(const json_t *primitive)
{
	return !strcmp(task_string(primitive, "kind"), TAKEOVER_REPLICA);
}

/* Returns what is still missing when the time is over. */
static const char *await(struct takeover *t, unsigned seconds, const char *(*missing)(struct takeover *t, const char *subject),
	const char *subject)
{
	const uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + seconds * 1000ull;
	const char *why;

	while ((why = missing(t, subject)) && clu_clock_ms(CLOCK_MONOTONIC) < until_ms)
		poll(NULL, 0, LOOK_MS);
	return why;
}

/* ---- under Pacemaker ---- */

static const char *prepare(struct takeover *t)
{
	return takeover_postgres(t, "adopt", false);
}

static const char *hold_all(const struct takeover *t, bool stopped)
{
	const char *why = NULL;

	FOR_EACH(id, json_object_get(t->record, "restarts"))
		why = why ?: takeover_pacemaker_hold(json_string_value(id), stopped);
	return why;
}

/* In maintenance mode, Pacemaker acts on none of these changes before it has all of them. */
static const char *stop_restarts(struct takeover *t)
{
	const json_t *status;
	const char *why;

	if (!json_array_size(json_object_get(t->record, "restarts")))
		return NULL;
	if ((why = takeover_pacemaker_maintenance(true) ?: takeover_pacemaker_settle()))
		return why;
	status = takeover_pacemaker_status();
	FOR_EACH(p, primitives(t)) {
		const char *node = task_string(json_object_get(status, "promoted"), task_string(p, "id"));

		if (is_replica(p) && *node)
			task_set(member(t, "primaries", json_object()), task_string(p, "service"), node);
	}
	why = task_failure(status) ?: takeover_store(t);
	why = why ?: hold_all(t, true);
	why = why ?: takeover_pacemaker_maintenance(false);
	return why ?: takeover_pacemaker_settle();
}

/* A copy that runs has had this already, and Pacemaker may have promoted another since. */
static const char *name_primaries(struct takeover *t, const json_t *status)
{
	const char *why = NULL;

	FOR_EACH(p, primitives(t)) {
		const char *id = task_string(p, "id"), *node = primary_of(t, task_string(p, "service"));

		if (!is_replica(p) || !*node || json_array_size(json_object_get(json_object_get(status, "active"), id)))
			continue;
		why = why ?: takeover_pacemaker_prefer(p, t->nodes, node);
		why = why ?: takeover_tell_all(t, "unlock", json_pack("{s:s}", "id", id));
	}
	return why;
}

static const char *not_restarted(struct takeover *t, const char *unused)
{
	const json_t *status = takeover_pacemaker_status(), *services = hawser_restarting_services(t);

	FOR_EACH(p, primitives(t)) {
		const char *id = task_string(p, "id");

		if (task_has(services, task_string(p, "service")) &&
			(is_replica(p) ? !*task_string(json_object_get(status, "promoted"), id)
				       : !json_array_size(json_object_get(json_object_get(status, "active"), id))))
			return task_format("Pacemaker has not %s %s: see its failures in crm_mon, and retry with crm_resource --refresh",
				is_replica(p) ? "promoted" : "started", id);
	}
	return NULL;
}

static const char *start_restarts(struct takeover *t)
{
	const json_t *status = takeover_pacemaker_status();
	const char *why = task_failure(status) ?: takeover_is_gone(t, "hawser");

	why = why ?: name_primaries(t, status);
	why = why ?: hold_all(t, false);
	why = why ?: takeover_pacemaker_maintenance(false);
	why = why ?: takeover_pacemaker_settle();
	return why ?: await(t, JOIN_S, not_restarted, NULL);
}

static const char *force(const struct takeover *t, const json_t *primitive, const json_t *node, bool start)
{
	const json_t *request = json_pack("{s:s, s:b}", "id", task_string(primitive, "id"), "start", start);

	return task_failure(takeover_ask(t, json_string_value(node), "force", request));
}

/*
 * The usual order "demote the database, then stop its address" blocks that stop for good if Pacemaker plans anew in between.
 * Such leftovers are stopped from the last to the first.
 */
static const char *stop_leftovers(const struct takeover *t)
{
	const json_t *status = takeover_pacemaker_status();
	const char *why = task_failure(status) ?: json_string_value(json_array_get(json_object_get(status, "obstacles"), 0));

	for (size_t i = json_array_size(primitives(t)); i--;) {
		const json_t *p = json_array_get(primitives(t), i);
		const char *id = task_string(p, "id");

		if (!strcmp(task_string(p, "kind"), TAKEOVER_PLAIN) && task_has(json_object_get(t->record, "restarts"), id))
			FOR_EACH(node, json_object_get(json_object_get(status, "active"), id))
				why = why ?: force(t, p, node, false);
	}
	return why ?: takeover_pacemaker_settle();
}

static const char *freeze(struct takeover *t)
{
	const char *why = takeover_pacemaker_maintenance(true) ?: takeover_pacemaker_settle();
	const json_t *status;

	if ((why = why ?: stop_leftovers(t)))
		return why;
	status = takeover_pacemaker_status();
	FOR_EACH(id, json_object_get(t->record, "restarts"))
		if (json_array_size(json_object_get(json_object_get(status, "active"), json_string_value(id))))
			return task_format("Pacemaker has not stopped %s: see crm_mon", json_string_value(id));
	return takeover_compare(t, status);
}

static const char *would_stop(struct takeover *t, const char *unused)
{
	const json_t *actions = takeover_pacemaker_foresee(NULL);

	if (json_array_size(json_object_get(actions, "stops")))
		return task_format("Pacemaker would stop %s; \"crm_simulate -Ls\" shows the scores. Add --force to let it",
			task_join(json_object_get(actions, "stops"), ", "));
	return task_failure(actions);
}

/* After a reboot, a ping has set no attribute. Pacemaker would stop the services that need it, and only then start it. */
static const char *start_sensors(const struct takeover *t, const json_t *status)
{
	const char *why = NULL;

	FOR_EACH(p, primitives(t)) {
		const json_t *active = json_object_get(json_object_get(status, "active"), task_string(p, "id"));

		FOR_EACH(node, strcmp(task_string(p, "kind"), TAKEOVER_SENSOR) || task_flag(p, "stopped") ? NULL : t->nodes)
			if (!why && !task_has(active, json_string_value(node)))
				why = force(t, p, node, true);
	}
	return why;
}

/* A Pacemaker that was stopped has only its own probes, and may not have recognised what Hawser has started. */
static const char *thaw(struct takeover *t)
{
	const json_t *status = takeover_pacemaker_status();
	const char *why = task_failure(status) ?: takeover_is_gone(t, "hawser");

	if (why || !task_flag(status, "maintenance"))
		return why;
	if (task_flag(t->record, "was_stopped")) {
		if ((why = takeover_compare(t, status) ?: start_sensors(t, status)))
			return why;
		if ((why = await(t, ATTRIBUTES_S, would_stop, NULL)) && !t->force)
			return why;
		FOR_EACH(move, json_object_get(takeover_pacemaker_foresee(NULL), "moves"))
			printf("  By Pacemaker's own rules, %s.\n", json_string_value(move));
	}
	return takeover_pacemaker_maintenance(false);
}

/* ---- the change of daemons ---- */

static const char *write_files(struct takeover *t)
{
	const char *xml = takeover_interim_conf(takeover_conf(t, "xml")), *self = json_string_value(json_array_get(t->nodes, 0));
	const char *why = takeover_tell_all(t, "put-aside", NULL);
	const json_t *parcel;

	json_object_del(t->record, "named");
	if (why || (why = task_failure(takeover_ask(t, self, "files", json_pack("{s:s}", "xml", xml)))))
		return why;
	parcel = setup_parcel(xml, strlen(xml));
	why = task_failure(parcel);
	FOR_EACH(node, t->nodes)
		if (!why && strcmp(json_string_value(node), self))
			why = task_failure(takeover_ask(t, json_string_value(node), "files", parcel));
	return why;
}

static const char *remove_files(struct takeover *t)
{
	return takeover_tell_all(t, "put-aside", NULL);
}

static const char *with_own_units(const struct takeover *t, const char *order)
{
	const bool qdevice = task_first(takeover_conf(t, "imported"), "qdevice");
	const char *why = NULL;

	FOR_EACH(item, t->nodes) {
		const char *node = json_string_value(item);
		const json_t *enabled = json_object_get(json_object_get(t->record, "enabled"), node);
		const json_t *units = json_pack("{s:O?, s:b}", "enabled", enabled, "qdevice", qdevice);

		why = why ?: task_failure(takeover_ask(t, node, order, units));
	}
	return why;
}

/* Pacemaker ends everywhere before any corosync does: no node is without quorum while it runs. */
static const char *stop_pacemaker(struct takeover *t)
{
	const char *why;

	json_object_set_new(t->record, "was_stopped", json_true());
	why = takeover_store(t) ?: takeover_tell_all(t, "stop-pacemaker", NULL);
	return why ?: with_own_units(t, "stop-corosync");
}

static const char *pacemaker_obstacle(struct takeover *t, const char *unused)
{
	const json_t *status = takeover_pacemaker_status();

	return task_failure(status) ?: json_string_value(json_array_get(json_object_get(status, "obstacles"), 0));
}

/* The first probe of pgsqlms fails for good unless the copy has its former settings. */
static const char *start_pacemaker(struct takeover *t)
{
	const char *why = takeover_is_gone(t, "hawser") ?: takeover_tell_all(t, "give-units", NULL);

	why = why ?: takeover_postgres(t, "release", false);
	why = why ?: with_own_units(t, "start-pacemaker");
	why = why ?: await(t, JOIN_S, pacemaker_obstacle, NULL);
	return why ?: takeover_pacemaker_settle();
}

/* Under Hawser, systemd runs the lock managers. */
static json_t *lock_units(const struct takeover *t)
{
	json_t *units = json_array();

	if (task_with(primitives(t), "agent", "controld"))
		task_push(units, "dlm");
	if (task_with(primitives(t), "agent", "lvmlockd"))
		json_array_extend(units, json_pack("[s, s]", "lvmlockd", "lvmlocks"));
	return json_pack("{s:o}", "units", units);
}

static const char *start_hawser(struct takeover *t)
{
	const char *why = takeover_is_gone(t, "pacemaker") ?: takeover_tell_all(t, "start-hawser", lock_units(t));

	if (!why && hawser_await_members(t->nodes))
		return "Hawser has not started on all nodes";
	return why;
}

/* The nodes leave side by side: the last one would be without quorum while it waits for its turn. */
static const char *stop_hawser(struct takeover *t)
{
	const char *why = takeover_tell_all(t, "stop-rgmanager", NULL) ?: takeover_tell_all(t, "stop-hawser", NULL);
	json_t *last = lock_units(t);

	json_object_set_new(last, "wait", json_true());
	return why ?: takeover_tell_all(t, "stop-hawser", last);
}

/* ---- under Hawser ---- */

static json_t *cluster_state(void)
{
	return task_json(TASK_RUN("clustat", "--json"));
}

static bool is_in(const json_t *row, const char *state)
{
	return !strcmp(task_string(row, "state_name"), state);
}

static const char *svcadm(const char *const *argv)
{
	struct task_output said = task_run(SERVICES_S, NULL, argv);

	return said.code ? task_join(task_split(task_format("%s%s", said.out, said.err), "\n"), " ") : NULL;
}

static const char *update(const struct hawser_cluster *c, const char *xml)
{
	const char *why;
	const struct clu_conf *next;

	if (task_same(c->root, task_parse(xml, strlen(xml), "cluster.conf", &why)))
		return NULL;
	next = hawser_next_version(c, xml);
	if (!next || !hawser_is_valid(c, next) || hawser_save(c, next, "hawser takeover", 0))
		return "cluster.conf was not changed. \"ccs_tool maintenance off --force\" overrides a refusal to end that mode";
	return NULL;
}

static const char *maintenance_is_not(struct takeover *t, const char *wanted)
{
	const json_t *state = cluster_state();

	if (task_flag(state, "rgmanager") && !*task_string(state, "maintenance") == !strcmp(wanted, "off"))
		return NULL;
	return task_format("maintenance mode is not %s yet; see \"hawser status\"", wanted);
}

static const char *copy_is_missing(struct takeover *t, const char *service)
{
	FOR_EACH(row, hawser_service_rows(cluster_state(), service)) {
		const json_t *replica = json_object_get(row, "replica");

		if (replica && (!is_in(row, "started") || !strcmp(task_string(replica, "role"), "none")))
			return task_format("%s has not started; see \"hawser status\"", task_string(row, "name"));
	}
	return NULL;
}

/* rgmanager refuses to name a primary while another copy is newer, so all copies have to run first. */
static const char *name_primary(struct takeover *t, const char *service, const char *node)
{
	const char *why = await(t, JOIN_S, copy_is_missing, service);

	why = why ?: svcadm(TASK_ARGV("clusvcadm", "-e", service, "-m", node, "--accept-loss"));
	if (!why)
		task_push(member(t, "named", json_array()), service);
	return why ?: takeover_store(t);
}

/* An interrupted way back may have disabled it. Its copies come first. */
static const char *enable(struct takeover *t, const char *service)
{
	const char *primary = primary_of(t, service), *why = NULL;

	FOR_EACH(row, hawser_service_rows(cluster_state(), service))
		if (!why && json_object_get(row, "instance") && is_in(row, "disabled"))
			why = svcadm(TASK_ARGV("clusvcadm", "-e", task_string(row, "name")));
	if (!why && *primary && !task_has(json_object_get(t->record, "named"), service))
		return name_primary(t, service, primary);
	if (why || !is_in(hawser_service(service), "disabled"))
		return why;
	return svcadm(TASK_ARGV("clusvcadm", "-e", service, "-F"));
}

static bool is_served(const json_t *state, const char *service)
{
	FOR_EACH(row, hawser_service_rows(state, service))
		if (!json_object_get(row, "replica") && is_in(row, "started"))
			return true;
	return false;
}

static const char *service_is_down(struct takeover *t, const char *unused)
{
	const json_t *state = cluster_state();

	FOR_EACH(item, json_object_get(t->record, "services")) {
		const char *service = json_string_value(item);

		if (!is_served(state, service))
			return task_format("%s does not run; see: clusvcadm --why %s", service, service);
	}
	return NULL;
}

static const char *manage(struct takeover *t)
{
	const char *why = takeover_is_gone(t, "pacemaker");
	struct hawser_cluster c;

	if (why || !hawser_cluster_open(&c))
		return why ?: "Hawser must run on all nodes";
	why = update(&c, takeover_final_conf(c.root, takeover_conf(t, "xml"))) ?: await(t, JOIN_S, maintenance_is_not, "off");
	why = why ?: takeover_tell_all(t, "take-units", NULL);
	FOR_EACH(p, primitives(t))
		if (!why && is_replica(p) && task_has(json_object_get(t->record, "services"), task_string(p, "service")))
			why = enable(t, task_string(p, "service"));
	FOR_EACH(service, hawser_restarting_services(t))
		why = why ?: enable(t, json_string_value(service));
	return why ?: await(t, SERVICES_S, service_is_down, NULL);
}

/* The last owner of a stopped service is its last primary, also if it has failed over a moment before. */
static const char *disable(struct takeover *t, const char *service)
{
	const json_t *row = hawser_service(service);
	const char *why = row && !is_in(row, "disabled") ? svcadm(TASK_ARGV("clusvcadm", "-d", service)) : NULL;
	const char *last = task_string(hawser_service(service), "last_owner");

	if (!why && *primary_of(t, service) && task_has(t->nodes, last)) {
		task_set(json_object_get(t->record, "primaries"), service, last);
		why = takeover_store(t);
	}
	FOR_EACH(part, hawser_service_rows(cluster_state(), service))
		if (!why && !is_in(part, "disabled"))
			why = svcadm(TASK_ARGV("clusvcadm", "-d", task_string(part, "name")));
	return why;
}

static const char *unmanage(struct takeover *t)
{
	const json_t *restarts = takeover_services_of(primitives(t), json_object_get(t->record, "restarts"));
	struct hawser_cluster c;
	const char *why = NULL;

	if (!hawser_cluster_open(&c))
		return "Hawser must run on all nodes";
	if (task_first(c.root, "rm[@maintenance != 0]"))
		return await(t, JOIN_S, maintenance_is_not, "on");
	task_set(t->record, "xml", task_document(c.root));
	why = takeover_store(t) ?: await(t, JOIN_S, maintenance_is_not, "off");
	FOR_EACH(service, restarts)
		why = why ?: disable(t, json_string_value(service));
	why = why ?: update(&c, takeover_interim_conf(c.root));
	return why ?: await(t, JOIN_S, maintenance_is_not, "on");
}

const struct hawser_step hawser_steps[] = {
	{ "prepare", "Prepare the databases for Hawser's agent", NULL, prepare, NULL, true },
	{ "restarts", "Have Pacemaker stop what must restart", "Have Pacemaker start what was stopped", stop_restarts,
		start_restarts, true },
	{ "freeze", "Put Pacemaker into maintenance mode, and probe again",
		"Compare Pacemaker's probes with ours, and end its maintenance mode", freeze, thaw, true },
	{ "files", "Write cluster.conf and the key", "Put Hawser's files aside", write_files, remove_files, true },
	{ "pacemaker", "Stop and disable Pacemaker and its corosync", "Start Pacemaker in maintenance mode", stop_pacemaker,
		start_pacemaker, false },
	{ "hawser", "Start Hawser in maintenance mode", "Stop and disable Hawser", start_hawser, stop_hawser, false },
	{ "manage", "End maintenance mode, and start what was stopped",
		"Stop what must restart, and put Hawser into maintenance mode", manage, unmanage, false },
	{ 0 },
};
