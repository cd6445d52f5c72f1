/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The orders that a node carries out. Each can be repeated. */
#include "config.h"

#include <errno.h>
#include <glob.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "clu_core.h"
#include "clu_path.h"
#include "clu_running.h"
#include "query.h"
#include "setup.h"
#include "takeover.h"
#include "task_host.h"

#define RECORD "takeover.json"
#define KEPT "before-takeover-"
#define DROP_INS "/run/systemd/system"
#define PACEMAKER_DROP_IN "50-pacemaker.conf"
#define SYSTEMCTL(...) systemctl(TASK_ARGV(TASK_SYSTEMCTL, __VA_ARGS__))

/* In the order of their stop. systemd starts and stops sbd with corosync. */
static const char *const pacemaker_units[] = { "pacemaker", "corosync-qdevice", "sbd", "corosync", NULL };

static const char *record_path(void)
{
	return task_format("%s/" RECORD, clu_path(CLU_PATH_STATE));
}

json_t *takeover_record(void)
{
	json_error_t error;
	json_t *record;

	if (access(record_path(), F_OK) && errno == ENOENT)
		return NULL;
	record = json_load_file(record_path(), 0, &error);
	if (!json_is_object(record))
		return task_error(500, "%s is damaged (%s). Remove it; the other nodes have a copy.", record_path(), error.text);
	return record;
}

static json_t *outcome(const char *why)
{
	return why ? task_error(502, "%s", why) : json_object();
}

static const char *systemctl(const char *const *argv)
{
	struct task_output said = task_run(TAKEOVER_ORDER_S - TASK_TOOL_S, NULL, argv);
	json_t *words = json_array();

	for (const char *const *word = argv; *word; word++)
		task_push(words, *word);
	task_audit("takeover", task_join(words, " "), said.code ? "failed" : "ok");
	return said.code ? task_format("\"%s\" has failed: %s", task_join(words, " "), said.err) : NULL;
}

static const char *remove_file(const char *path)
{
	return unlink(path) && errno != ENOENT ? task_format("Cannot remove %s: %s", path, strerror(errno)) : NULL;
}

static json_t *find_files(const char *pattern)
{
	json_t *paths = json_array();
	glob_t found = { 0 };

	(void)glob(pattern, GLOB_BRACE, NULL, &found);
	for (char **path = found.gl_pathv; path && *path; path++)
		task_push(paths, *path);
	return paths;
}

static const char *remove_files(const char *pattern)
{
	const char *why = NULL;

	FOR_EACH(path, find_files(pattern))
		why = why ?: remove_file(json_string_value(path));
	return why;
}

/* sbd is enabled by a link below corosync.service, which task_unit_is_enabled() does not see. */
static bool is_enabled(const char *unit)
{
	return task_begins(TASK_RUN(TASK_SYSTEMCTL, "is-enabled", unit).out, "enabled");
}

static bool hawser_runs(void)
{
	return clu_running("ccsd") || clu_running("cmand") || clu_running("fenced") || clu_running("rgmanager");
}

static json_t *look(const json_t *request)
{
	json_t *record = takeover_record(), *enabled = json_array();

	if (record && task_failure(record))
		return record;
	for (const char *const *unit = pacemaker_units; *unit; unit++)
		if (is_enabled(*unit))
			task_push(enabled, *unit);
	return json_pack("{s:o?, s:o, s:b, s:b}", "record", record, "enabled", enabled, "pacemaker",
		clu_running_pacemaker() || task_has(enabled, "pacemaker"), "hawser",
		hawser_runs() || is_enabled("hawser.target"));
}

static json_t *keep(const json_t *request)
{
	json_t *record = json_object_get(request, "record");
	const json_t *own = takeover_record();
	const char *text;
	int r;

	if (json_integer_value(json_object_get(own, "serial")) >= json_integer_value(json_object_get(record, "serial")))
		return task_error(409, "Another \"hawser takeover\" is at work. Let it finish.");
	task_set(record, "self", task_string(request, "on"));
	text = json_dumps(record, JSON_INDENT(1));
	r = text ? task_write_file(record_path(), text, strlen(text), 0600) : -ENOMEM;
	return r < 0 ? task_error(500, "Cannot write %s: %s", record_path(), strerror(-r)) : json_object();
}

static json_t *end(const json_t *request)
{
	return outcome(task_flag(request, "forget") ? remove_file(record_path()) : NULL);
}

static json_t *test_fencing(const json_t *request)
{
	return query_ask(0, "fence", request);
}

static json_t *postgres(const json_t *request)
{
	const char *argv[CLU_MAX_NODES + 8] = { "hawser-postgres" };
	struct task_output said;
	unsigned n = 1;

	FOR_EACH(word, json_object_get(request, "words"))
		if (n + 1 < sizeof(argv) / sizeof(argv[0]))
			argv[n++] = json_string_value(word);
	said = task_run(TAKEOVER_ORDER_S - TASK_TOOL_S, task_string(request, "password"), argv);
	return said.code ? outcome(task_join(task_split(said.err, "\n"), " ")) : json_pack("{s:s}", "note", said.out);
}

/* The records of an earlier life of Hawser would name old primaries and versions. Nothing is deleted. */
static json_t *put_aside(const json_t *request)
{
	const char *state = clu_path(CLU_PATH_STATE), *folder = task_format("%s/" KEPT "%lld", state, (long long)time(NULL));
	json_t *files = find_files(task_format("{%s,%s/*}", clu_path(CLU_PATH_CONF), state));
	struct task_output said;

	if (hawser_runs())
		return task_error(409, "Hawser runs on this node. Stop it: systemctl disable --now hawser.target");
	FOR_EACH(file, files) {
		const char *path = json_string_value(file);
		int r;

		if (!strcmp(path, record_path()) || task_begins(path, task_format("%s/" KEPT, state)))
			continue;
		if ((r = clu_path_mkdirs(folder, true)) < 0)
			return task_error(500, "Cannot make %s: %s", folder, strerror(-r));
		if ((said = TASK_RUN("/bin/mv", "--backup=numbered", "--target-directory", folder, "--", path)).code)
			return outcome(said.err);
	}
	said = TASK_RUN("/bin/rm", "-rf", "--", task_format("%s/rgmanager.definitions", clu_path(CLU_PATH_RUN)));
	return outcome(said.code ? said.err : remove_files(task_format("%s/rgmanager.*", clu_path(CLU_PATH_RUN))));
}

static json_t *stop_pacemaker(const json_t *request)
{
	const json_t *status = clu_running_pacemaker() ? takeover_pacemaker_status() : NULL;

	if (status && !task_flag(status, "maintenance"))
		return outcome(task_failure(status) ?: "Pacemaker has left maintenance mode, so its stop would stop the services.");
	return outcome(SYSTEMCTL("disable", "--now", "pacemaker"));
}

static json_t *stop_corosync(const json_t *request)
{
	const char *why = NULL;

	FOR_EACH(unit, json_object_get(request, "enabled"))
		why = why ?: SYSTEMCTL("disable", json_string_value(unit));
	if (!why && task_unit_runs("corosync-qdevice"))
		why = SYSTEMCTL("stop", "corosync-qdevice");
	return outcome(why ?: SYSTEMCTL("stop", "corosync"));
}

/* It does not wait: corosync's start may wait for the other nodes. */
static json_t *start_pacemaker(const json_t *request)
{
	const json_t *enabled = json_object_get(request, "enabled");
	const char *why = NULL;

	FOR_EACH(unit, enabled)
		why = why ?: SYSTEMCTL("enable", json_string_value(unit));
	if (!why && task_flag(request, "qdevice"))
		why = SYSTEMCTL("start", "--no-block", "corosync-qdevice");
	return outcome(why ?: SYSTEMCTL("start", "--no-block", "pacemaker"));
}

static json_t *start_hawser(const json_t *request)
{
	const char *why = NULL;

	FOR_EACH(unit, json_object_get(request, "units"))
		why = why ?: SYSTEMCTL("enable", json_string_value(unit));
	return outcome(why ?: SYSTEMCTL("enable", "--now", "--no-block", "hawser.target"));
}

static json_t *stop_rgmanager(const json_t *request)
{
	const json_t *state = clu_running("rgmanager") ? task_json(TASK_RUN("clustat", "--json")) : NULL;

	if (state && !*task_string(state, "maintenance"))
		return outcome(task_failure(state) ?: "Hawser has left maintenance mode, so its stop would stop the services.");
	return outcome(SYSTEMCTL("disable", "hawser.target") ?: SYSTEMCTL("stop", "rgmanager"));
}

static json_t *stop_hawser(const json_t *request)
{
	const char *why = NULL;

	if (!task_flag(request, "wait"))
		return outcome(SYSTEMCTL("stop", "--no-block", "hawser.target"));
	FOR_EACH(unit, json_object_get(request, "units"))
		why = why ?: SYSTEMCTL("disable", json_string_value(unit));
	return outcome(why ?: SYSTEMCTL("stop", "hawser.target"));
}

/* Each manager keeps systemd from restarting its units, and from stopping them first at a shutdown. */
static json_t *take_units(const json_t *request)
{
	return outcome(remove_files(DROP_INS "/*.d/" PACEMAKER_DROP_IN) ?: SYSTEMCTL("daemon-reload"));
}

static const char *give_unit(const char *agent)
{
	static const char text[] = "[Unit]\nBefore=pacemaker.service\n[Service]\nRestart=no\n";
	const char *unit = task_matches(agent, "\\.(service|socket|mount|timer|path|target)$") ? agent
											       : task_format("%s.service", agent);
	const char *path = task_format(DROP_INS "/%s.d/" PACEMAKER_DROP_IN, unit);
	int r;

	if (!task_matches(unit, "^[^/]*\\.service$") || TASK_RUN(TASK_SYSTEMCTL, "is-active", "--", unit).code)
		return NULL;
	r = task_write_file(path, text, strlen(text), 0644);
	return r < 0 ? task_format("Cannot write %s: %s", path, strerror(-r)) : NULL;
}

static json_t *give_units(const json_t *request)
{
	const char *why = remove_files(DROP_INS "/*.d/{*-hawser.conf,hawser.{pid,parts,helpers}}");

	FOR_EACH(primitive, json_object_get(takeover_record(), "primitives"))
		if (!why && !strcmp(task_string(primitive, "class"), "systemd"))
			why = give_unit(task_string(primitive, "agent"));
	return outcome(why ?: SYSTEMCTL("daemon-reload"));
}

/* The agent pgsql leaves this file on a former primary, and does not start beside it. */
static json_t *unlock(const json_t *request)
{
	const json_t *primitive = task_with(json_object_get(takeover_record(), "primitives"), "id", task_string(request, "id"));
	const char *folder = task_string(primitive, "folder");

	return outcome(*folder ? remove_file(task_format("%s/PGSQL.lock", folder)) : NULL);
}

static json_t *force(const json_t *request)
{
	return outcome(takeover_pacemaker_force(task_string(request, "id"), task_flag(request, "start")));
}

static json_t *receive(const json_t *request)
{
	const json_t *result = json_object_get(request, "conf") ? setup_receive(request) : setup_create(request);

	return task_failure(result) ? outcome(task_failure(result)) : setup_forget_files();
}

static const struct order {
	const char *name;
	json_t *(*obey)(const json_t *request);
} orders[] = {
	{ "look", look },
	{ "keep", keep },
	{ "names", query_names },
	{ "probe", query_probe },
	{ "fence", test_fencing },
	{ "postgres", postgres },
	{ "put-aside", put_aside },
	{ "files", receive },
	{ "stop-pacemaker", stop_pacemaker },
	{ "stop-corosync", stop_corosync },
	{ "start-pacemaker", start_pacemaker },
	{ "start-hawser", start_hawser },
	{ "stop-rgmanager", stop_rgmanager },
	{ "stop-hawser", stop_hawser },
	{ "take-units", take_units },
	{ "give-units", give_units },
	{ "unlock", unlock },
	{ "force", force },
	{ TAKEOVER_LAST_ORDER, end },
	{ 0 },
};

json_t *takeover_obey(const json_t *request)
{
	const struct order *o = orders;
	json_t *result;
	int lock;

	while (o->name && strcmp(o->name, task_string(request, "step")))
		o++;
	if (!o->name)
		return task_error(400, "This code is for \"hawser takeover\" of the same release.");
	if ((lock = task_lock_files()) < 0)
		return task_error(500, "Cannot lock %s: %s", clu_path(CLU_PATH_RUN), strerror(-lock));
	result = o->obey(request);
	close(lock);
	return result;
}
