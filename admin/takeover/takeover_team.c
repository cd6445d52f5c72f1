/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the leading node asks of all nodes. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "setup.h"
#include "takeover.h"
#include "task_secret.h"

#define DEBIAN_CLUSTERS "/etc/postgresql/"

json_t *takeover_ask(const struct takeover *t, const char *node, const char *order, const json_t *arguments)
{
	const char *code = task_string(task_with(t->machines, "name", node), "code");
	json_t *request = arguments ? json_deep_copy(arguments) : json_object(), *result;

	task_set(request, "step", order);
	task_set(request, "on", node);
	if (*code)
		return setup_call(&(struct setup_peer){ node, code, "nobody", TAKEOVER_ORDER_S }, SETUP_PATH, request);
	result = takeover_obey(request);
	return task_failure(result) ? task_error(502, "%s: %s", node, task_failure(result)) : result;
}

/* The results stand below "of", since a node may be called "error". */
json_t *takeover_ask_all(const struct takeover *t, const char *order, const json_t *arguments)
{
	json_t *results = json_object();

	FOR_EACH(node, t->nodes) {
		json_t *result = takeover_ask(t, json_string_value(node), order, arguments);

		if (task_failure(result))
			return result;
		json_object_set(results, json_string_value(node), result);
	}
	return json_pack("{s:o}", "of", results);
}

const char *takeover_tell_all(const struct takeover *t, const char *order, const json_t *arguments)
{
	return task_failure(takeover_ask_all(t, order, arguments));
}

static json_int_t serial(const json_t *record)
{
	return json_integer_value(json_object_get(record, "serial"));
}

const char *takeover_load(struct takeover *t)
{
	const json_t *looks = takeover_ask_all(t, "look", NULL);
	const char *node;
	json_t *look;

	t->record = json_object();
	json_object_foreach(json_object_get(looks, "of"), node, look)
		if (serial(json_object_get(look, "record")) > serial(t->record))
			t->record = json_object_get(look, "record");
	return task_failure(looks);
}

const char *takeover_store(struct takeover *t)
{
	json_object_set_new(t->record, "serial", json_integer(serial(t->record) + 1));
	return takeover_tell_all(t, "keep", json_pack("{s:O}", "record", t->record));
}

const xmlNode *takeover_conf(const struct takeover *t, const char *member)
{
	const char *xml = task_string(t->record, member), *why;

	return task_parse(xml, strlen(xml), "cluster.conf", &why);
}

const char *takeover_compare(const struct takeover *t, const json_t *status)
{
	const json_t *primitives = json_object_get(t->record, "primitives"), *probes;
	json_t *faults = json_copy(json_object_get(status, "obstacles"));

	if (task_failure(status) || json_array_size(faults))
		return task_failure(status) ?: task_join(faults, "\n");
	probes = takeover_ask_all(t, "probe", json_pack("{s:s, s:b}", "xml", task_string(t->record, "xml"), "locate", true));
	if (task_failure(probes))
		return task_failure(probes);
	faults = takeover_differences(primitives, status, json_object_get(probes, "of"));
	return json_array_size(faults) ? task_join(faults, "\n") : NULL;
}

const char *takeover_is_gone(const struct takeover *t, const char *manager)
{
	const json_t *looks = takeover_ask_all(t, "look", NULL);
	const char *node;
	json_t *look;

	json_object_foreach(json_object_get(looks, "of"), node, look)
		if (task_flag(look, manager))
			return task_format("%s%s runs or is enabled on %s, and two managers would start the same services. "
					   "Stop and disable it there",
				manager, strcmp(manager, "hawser") ? ".service" : ".target", node);
	return task_failure(looks);
}

/* The option of hawser-postgres that names the database. */
static json_t *database_words(const char *config)
{
	const char *slash = strrchr(config, '/'), *folder = task_format("%.*s", slash ? (int)(slash - config) : 0, config);

	if (task_begins(folder, DEBIAN_CLUSTERS))
		return json_pack("[s, s]", "--cluster", folder + strlen(DEBIAN_CLUSTERS));
	return json_pack("[s, s]", "--pgdata", folder);
}

static const char *on_each_copy(const struct takeover *t, const xmlNode *database, const char *verb, bool check)
{
	const xmlNode *domain = task_named(takeover_conf(t, "xml"), "rm/failoverdomains/failoverdomain[@restricted != 0]",
		task_attr(database->parent, "domain"));
	const json_t *copies = domain ? task_values(domain, "failoverdomainnode/@name") : t->nodes;
	const bool adopts = !strcmp(verb, "adopt");
	char password[TASK_SECRET_SIZE];
	const json_t *result;

	if (task_random(password) < 0)
		return "GnuTLS cannot make a password";
	FOR_EACH(node, copies) {
		json_t *words = database_words(task_attr(database, "config_file"));
		const json_t *request = json_pack("{s:o, s:s}", "words", words, "password", password);

		if (check)
			task_push(words, "--check");
		if (adopts && t->empty_unlogged)
			task_push(words, "--empty-unlogged");
		task_push(words, verb);
		FOR_EACH(peer, adopts ? copies : NULL)
			if (!json_equal(peer, node))
				json_array_append(words, peer);
		if (task_failure(result = takeover_ask(t, json_string_value(node), "postgres", request)))
			return task_failure(result);
		FOR_EACH(line, task_split(task_string(result, "note"), "\n"))
			printf("  %s: %s\n", json_string_value(node), json_string_value(line));
	}
	return NULL;
}

const char *takeover_postgres(const struct takeover *t, const char *verb, bool check)
{
	const char *why = NULL;

	for (xmlNode **db = task_all(takeover_conf(t, "imported"), "rm/service[@replication]/postgresql"); *db && !why; db++)
		why = on_each_copy(t, *db, verb, check);
	return why;
}
