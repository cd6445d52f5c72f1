/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prepares this node's PostgreSQL for a replicated service, and makes it the first primary. */
#include "config.h"

#include <poll.h>
#include <string.h>

#include "clu_core.h"
#include "clu_path.h"
#include "query.h"
#include "task_draft.h"
#include "task_host.h"

#define FIXED_WORDS 4
#define CLUSTER "^([0-9][0-9.]*/[A-Za-z0-9_-][A-Za-z0-9_.-]*|/var/lib/pgsql(/[0-9]+)?/data)$"
#define LOOK_MS 500
#define LOOKS 240

/* Debian's unit and init script start every database of a node. */
static bool is_resource(const xmlNode *root, const char *cluster)
{
	const char *folder = *cluster == '/' ? cluster : task_format("/etc/postgresql/%s/", cluster);
	const char *unit = task_format("postgresql@%s", task_join(task_split(cluster, "/"), "-"));

	FOR_EACH(value, task_values(root, "rm//@*"))
		if (strstr(json_string_value(value), folder) || strstr(json_string_value(value), unit))
			return true;
	FOR_EACH(value, task_values(root, "rm//@unit | rm//systemd[not(@unit)]/@name | rm//script/@file"))
		if (task_matches(json_string_value(value), "(^|/)postgresql(-[0-9]+)?(\\.service)?$"))
			return true;
	return false;
}

static bool add_peers(const json_t *peers, const char **argv)
{
	size_t n = json_array_size(peers);

	for (size_t i = 0; i < n && n < CLU_MAX_NODES; i++) {
		argv[i] = json_string_value(json_array_get(peers, i));
		if (!argv[i] || !task_matches(argv[i], "^[A-Za-z0-9_:][A-Za-z0-9_.:-]*$"))
			return false;
	}
	return n && n < CLU_MAX_NODES;
}

static json_t *prepare(const char *const *argv, const char *password, json_t *result)
{
	struct task_output said;
	int r;

	if (!*password || strchr(password, '\n'))
		return task_error(400, "\"password\" must be one line of text.");
	if ((r = task_lock_files()) < 0)
		return task_error(500, "Cannot start hawser-postgres: %s", strerror(-r));
	task_audit("postgres-prepare", task_string(result, "command"), "started");
	said = task_run(query_deadline_s("postgres"), password, argv);
	task_audit("postgres-prepare", task_string(result, "command"), said.code ? "failed" : "ok");
	task_set(result, "output", task_format("%s%s", said.out, said.err));
	return said.code ? task_error(502, "%s", task_string(result, "output")) : result;
}

json_t *query_postgres(const json_t *arguments)
{
	const char *cluster = task_string(arguments, "cluster"), *role = task_string(arguments, "role");
	const char *argv[FIXED_WORDS + CLU_MAX_NODES + 1] = { "hawser-postgres", *cluster == '/' ? "--pgdata" : "--cluster",
		cluster,
		role };
	const json_t *dry = json_object_get(arguments, "dry_run"), *peers = json_object_get(arguments, "peers");
	const char *in_force = task_file_text(clu_path(CLU_PATH_CONF)), *why;
	const xmlNode *root = task_parse(in_force, strlen(in_force), clu_path(CLU_PATH_CONF), &why);
	json_t *words = json_array(), *result;

	if (!task_matches(cluster, CLUSTER) || !task_matches(role, "^(primary|standby)$") || (dry && !json_is_boolean(dry)) ||
		!add_peers(peers, argv + FIXED_WORDS))
		return task_error(400, "Give \"cluster\" as VERSION/NAME, \"role\" as primary or standby, \"peers\" as a list of "
				       "nodes, and \"dry_run\" as true or false.");
	if (task_flag(arguments, "empty_unlogged"))
		argv[FIXED_WORDS + json_array_size(peers)] = "--empty-unlogged";
	if (!root)
		return task_error(502, "%s", why);
	if (is_resource(root, cluster))
		return task_error(409,
			"A resource in cluster.conf runs PostgreSQL %s already. Nothing was done. Delete its service first.",
			cluster);
	for (const char *const *word = argv; *word; word++)
		task_push(words, *word);
	result = json_pack("{s:s, s:s}", "command", task_join(words, " "), "output", "");
	return json_is_true(dry) ? result : prepare(argv, task_string(arguments, "password"), result);
}

/* The copy that is the primary; else that of this node once it has started or failed; else NULL. */
static const json_t *decisive_copy(const char *service, const char *node)
{
	const json_t *own = NULL;

	FOR_EACH(s, json_object_get(task_json(TASK_RUN("clustat", "--json")), "services")) {
		const json_t *replica = json_object_get(s, "replica");

		if (strcmp(task_string(replica, "of"), service))
			continue;
		if (!strcmp(task_string(replica, "role"), "primary"))
			return s;
		if (!strcmp(task_string(json_object_get(s, "instance"), "node"), node) &&
			(!strcmp(task_string(replica, "role"), "standby") || !strcmp(task_string(s, "state_name"), "failed")))
			own = s;
	}
	return own;
}

json_t *query_first_primary(const json_t *arguments)
{
	const char *service = task_format("service:%s", task_string(arguments, "service")), *node = task_string(arguments, "on");
	const char *command = task_format("clusvcadm -e %s -m %s --accept-loss", service, node);
	struct task_output said;
	const json_t *copy;

	for (unsigned i = 0; !(copy = decisive_copy(service, node)) && i < LOOKS; i++)
		poll(NULL, 0, LOOK_MS);
	if (!strcmp(task_string(json_object_get(copy, "replica"), "role"), "primary"))
		return json_object();
	said = task_run(query_deadline_s("first-primary"), NULL,
		TASK_ARGV("clusvcadm", "-e", service, "-m", node, "--accept-loss"));
	task_audit("promote", command, said.code ? "failed" : "ok");
	return said.code ? task_error(502, "\"%s\" has failed: %s%s", command, said.out, said.err) : json_object();
}
