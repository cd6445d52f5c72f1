/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prepares this node's PostgreSQL for a replicated service, by hawser-postgres(8). */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "clu_conf.h"
#include "clu_core.h"
#include "clu_path.h"
#include "clu_table.h"
#include "console_verbs.h"

#define FIXED_WORDS 4

struct database {
	char folder[128], unit[128];
};

static bool read_cluster(const char *cluster, struct database *ret)
{
	char version[16], name[64];
	int end = 0;

	if (sscanf(cluster, "%15[0-9.]/%63[A-Za-z0-9_.-]%n", version, name, &end) != 2 || cluster[end] || *version == '.' ||
		*name == '.')
		return false;
	snprintf(ret->folder, sizeof(ret->folder), "/etc/postgresql/%s/%s/", version, name);
	snprintf(ret->unit, sizeof(ret->unit), "postgresql@%s-%s", version, name);
	return true;
}

/* Debian's unit and init script start every database of a node. */
static bool may_run(const struct clu_node *resource, const struct database *d)
{
	const char *name, *value;

	for (unsigned i = 0; clu_node_attr_at(resource, i, &name, &value); i++)
		if (strstr(value, d->folder) || strstr(value, d->unit) || !strcmp(value, "/etc/init.d/postgresql") ||
			!strcmp(value, "postgresql.service") || (!strcmp(name, "unit") && !strcmp(value, "postgresql")))
			return true;
	for (const struct clu_node *n = clu_node_child(resource, NULL); n; n = clu_node_next(n, NULL))
		if (may_run(n, d))
			return true;
	return false;
}

static bool add_peers(const json_t *peers, const char **argv)
{
	size_t n = json_array_size(peers);

	for (size_t i = 0; i < n && n < CLU_MAX_NODES; i++) {
		argv[i] = json_string_value(json_array_get(peers, i));
		if (!argv[i] || !console_is_operand(argv[i]))
			return false;
	}
	return n && n < CLU_MAX_NODES;
}

static struct console_answer run(const struct console_call *c, const char *const *argv, const char *command)
{
	const char *password = console_string(c->arguments, "password");
	struct clu_buf said = CLU_BUF_INIT;
	char input[PATH_MAX];
	int code;

	if (!*password || strchr(password, '\n'))
		return console_error(400, "\"password\" must be one line of text.");
	if ((code = console_lock_files()) < 0 || (code = console_draft_open(password, input)) < 0)
		return console_error(500, "Cannot start hawser-postgres: %s", strerror(-code));
	console_audit(c, "postgres-prepare", command, "started");
	code = console_run_with_input(argv, input, &said, &said);
	console_audit(c, "postgres-prepare", command, code ? "failed" : "ok");
	if (code)
		return console_error(502, "%s", said.len ? said.data : "hawser-postgres has failed. Run it on that node to see why.");
	return console_ok(json_pack("{s:s, s:o}", "command", command, "output", clu_json_text(clu_buf_text(&said))));
}

struct console_answer console_postgres_prepare(const struct console_call *c)
{
	const char *cluster = console_string(c->arguments, "cluster"), *role = console_string(c->arguments, "role");
	const char *argv[FIXED_WORDS + CLU_MAX_NODES + 1] = { "hawser-postgres", "--cluster", cluster, role };
	const json_t *dry = json_object_get(c->arguments, "dry_run");
	struct clu_buf command = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct clu_conf *conf;
	struct database d;

	if (!read_cluster(cluster, &d) || (strcmp(role, "primary") && strcmp(role, "standby")) ||
		(dry && !json_is_boolean(dry)) || !add_peers(json_object_get(c->arguments, "peers"), argv + FIXED_WORDS))
		return console_error(400, "Give \"cluster\" as VERSION/NAME, \"role\" as primary or standby, \"peers\" as a list of "
					  "nodes, and \"dry_run\" as true or false.");
	if (json_is_true(json_object_get(c->arguments, "empty_unlogged")))
		argv[FIXED_WORDS + json_array_size(json_object_get(c->arguments, "peers"))] = "--empty-unlogged";
	if (clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &why) < 0)
		return console_error(502, "%s", clu_buf_text(&why));
	if (may_run(clu_conf_root(conf), &d))
		return console_error(409, "A resource in cluster.conf runs PostgreSQL %s already. Nothing was done. "
					  "Delete its service first.",
			cluster);
	for (const char *const *word = argv; *word; word++)
		clu_buf_printf(&command, "%s%s", word == argv ? "" : " ", *word);
	if (json_is_true(dry))
		return console_ok(json_pack("{s:s, s:s}", "command", clu_buf_text(&command), "output", ""));
	return run(c, argv, clu_buf_text(&command));
}
