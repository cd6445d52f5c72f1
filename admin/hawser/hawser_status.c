/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser status: the console's overview on one screen. It judges nothing itself (problems.h). */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "clu_path.h"
#include "clu_running.h"
#include "clu_table.h"
#include "collect.h"
#include "hawser_cluster.h"
#include "problems.h"
#include "setup.h"

#define MOST_QUIET 12 /* rows of services that run; more are only counted */

static void print_table(const char *first, const char *second, const char *third, const char *last, const json_t *rows)
{
	const struct clu_column columns[] = { { "1", first, 0 }, { "2", second, 0 }, { "3", third, 0 }, { "4", last, 0 } };

	putchar('\n');
	clu_table_print(stdout, columns, sizeof(columns) / sizeof(columns[0]), rows);
}

static void add_row(json_t *rows, const char *first, const char *second, const char *third, const char *last)
{
	json_array_append_new(rows, json_pack("{s:s, s:s, s:s, s:s}", "1", first, "2", second, "3", third, "4", last));
}

static void print_head(const json_t *cluster, const json_t *quorum)
{
	printf("Cluster %s: %s, %lld of %lld votes%s\n", task_string(cluster, "cluster"),
		task_flag(cluster, "quorate") ? "quorum" : "NO QUORUM",
		json_integer_value(json_object_get(quorum, "total_votes")),
		json_integer_value(json_object_get(quorum, "expected_votes")),
		*task_string(cluster, "maintenance") ? ", in maintenance mode" : "");
}

static const char *state_of_node(const json_t *node)
{
	if (!task_flag(node, "online"))
		return "offline";
	if (task_flag(node, "drained"))
		return "drained";
	return task_flag(node, "rgmanager") ? "online" : "no rgmanager";
}

static void print_nodes(const json_t *cluster, const json_t *survival)
{
	const json_t *services = json_object_get(cluster, "services");
	json_t *rows = json_array();

	FOR_EACH(node, json_object_get(cluster, "nodes")) {
		const char *name = task_string(node, "name");
		unsigned n = 0;

		FOR_EACH(s, services)
			n += !strcmp(task_string(s, "owner"), name) && !json_object_get(s, "replica");
		if (json_integer_value(json_object_get(node, "nodeid")))
			add_row(rows, name, state_of_node(node), services ? task_format("%u", n) : "?",
				task_string(task_with(survival, "node", name), "summary"));
	}
	print_table("Node", "State", "Services", "If it fails", rows);
}

static bool runs(const json_t *service)
{
	return !strcmp(task_string(service, "state_name"), "started");
}

/* "": there is nothing to say. The problems below the table give the causes. */
static const char *note_of(const json_t *service)
{
	const json_t *replica = json_object_get(service, "replica");

	if (task_flag(service, "frozen"))
		return task_format("frozen%s%s", *task_string(service, "decision") ? ": " : "", task_string(service, "decision"));
	if (task_flag(service, "partial"))
		return "runs in part";
	if (!strcmp(task_string(replica, "role"), "standby") && !task_flag(replica, "in_sync"))
		return "not in sync";
	return task_string(service, "decision");
}

static void add_service(json_t *rows, const json_t *service)
{
	const json_t *replica = json_object_get(service, "replica"), *instance = json_object_get(service, "instance");
	const char *name = replica ? task_string(replica, "of") : task_string(instance ?: service, instance ? "of" : "name");
	const char *node = instance ? task_string(instance, "node") : task_string(service, "owner");

	name += task_begins(name, "service:") ? strlen("service:") : 0;
	add_row(rows, replica ? task_format("%s (copy)", name) : name,
		replica && runs(service) ? task_string(replica, "role") : task_string(service, "state_name"),
		strcmp(node, "none") ? node : "-", note_of(service));
}

static void print_services(const json_t *services, bool all)
{
	json_t *rows = json_array();
	unsigned quiet = 0;

	FOR_EACH(s, services)
		if (!task_flag(json_object_get(s, "instance"), "spare") &&
			(all || !runs(s) || *note_of(s) || ++quiet <= MOST_QUIET))
			add_service(rows, s);
	if (json_array_size(services))
		print_table("Service", "State", "Node", "Note", rows);
	else if (services)
		puts("\nThere is no service yet. \"hawser add\" lists the kinds.");
	if (quiet > MOST_QUIET)
		printf("%u more are started; --all lists them.\n", quiet - MOST_QUIET);
}

static void print_overview(const json_t *state, bool all)
{
	const json_t *cluster = json_object_get(state, "cluster"), *problems = json_object_get(state, "problems");
	struct clu_buf text = CLU_BUF_INIT;

	if (json_is_object(cluster)) {
		print_head(cluster, json_object_get(state, "quorum"));
		print_nodes(cluster, json_object_get(state, "survival"));
		print_services(json_object_get(cluster, "services"), all);
		putchar('\n');
	}
	problems_print(problems, &text);
	printf("%s%s", clu_buf_text(&text), problems_exit_code(problems) ? "" : "No problems.\n");
}

static enum hawser_exit status(const struct hawser_args *a)
{
	const json_t *state;

	if (setup_may_replace(clu_path(CLU_PATH_CONF)) && !clu_running("ccsd") && !clu_running("pulse"))
		return hawser_fail("%s", hawser_why_no_cluster());
	if (!(state = collect_state(COLLECT_WHOLE)))
		return HAWSER_FAILED;
	if (task_flag(a->options, "json"))
		clu_json_print(stdout,
			json_pack("{s:O?, s:O?, s:O?}", "cluster", json_object_get(state, "cluster"), "problems",
				json_object_get(state, "problems"), "survival", json_object_get(state, "survival")));
	else
		print_overview(state, task_flag(a->options, "all"));
	return (enum hawser_exit)problems_exit_code(json_object_get(state, "problems"));
}

const struct hawser_verb hawser_status = {
	.name = "status",
	.summary = "Show nodes, services and problems, and what the loss of each node would do.",
	.options = { { "all", .help = "list every service, however many there are" }, { "json", .help = "all of it as JSON" } },
	.details = "It exits with 1 for a fault, and with 3 for warnings only.\n",
	.run = status,
};
