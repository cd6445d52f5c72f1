/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clustat_problems.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "clu_running.h"
#include "clu_table.h"
#include "cman_in_force.h"
#include "cman_print.h"
#include "fence_tool_ls.h"
#include "problems_parts.h"
#include "status_parts.h"

enum { EXIT_FAULT = 1,
	EXIT_WARNING = 3 };

enum effort {
	QUICK, /* below clustat's table */
	WHOLE,
	RECHECK, /* after a new preflight check */
};

static void add_cluster(json_t *state, const struct clustat_reading *reading, enum effort effort)
{
	const json_t *daemons = GET(state, "daemons");
	const struct cman_info *info = reading->info;
	const struct cman_member *own = cman_info_own(info);
	json_t *links;

	if (!geteuid() && text_is(daemons, "ccsd", "up") && text_is(daemons, "cmand", "up")) {
		info = cman_in_force(info);
		if (!info->device_alive && !*info->qnetd && info->expected != info->total)
			json_object_set_new(state, "qdisk", status_qdisk());
	}
	if (own)
		json_object_set_new(state, "node", clu_json_text(own->name));
	json_object_set_new(state, "quorum", cman_json_status(info));
	json_object_set_new(state, "members", cman_json_nodes(info, &(struct cman_nodes_opts){ 0 }));
	json_object_set_new(state, "cluster", clustat_reading_json(reading));
	if (text_is(daemons, "ccsd", "up"))
		json_object_set_new(state, "unsent", status_unsent());
	if (reading->fence)
		json_object_set_new(state, "fence", fence_tool_json(reading->fence));
	if (reading->report.have_services)
		json_object_set_new(state, "outlook", status_outlook(effort == RECHECK));
	/* The operator may have just fixed them. */
	if (effort == WHOLE && json_array_size(GET(GET(state, "outlook"), "findings")))
		json_object_set_new(state, "outlook", status_outlook(true));
	if (!geteuid() &&
		(effort != QUICK || !info->quorate || problems_find(GET(GET(state, "fence"), "victims"), "reason", "startup")))
		json_object_set_new(state, "outsiders", status_outsiders(info));
	if (!geteuid() && status_links(&links) == 0)
		json_object_set_new(state, "links", links);
	if (text_is(daemons, "dlmd", "up"))
		json_object_set_new(state, "locks", status_of_tool((const char *[]){ "dlm_tool", "ls", "--json", NULL }, NULL));
	if (text_is(daemons, "gnbd_serv", "up"))
		json_object_set_new(state, "exports", status_of_tool((const char *[]){ "gnbd_export", "--json", NULL }, NULL));
	json_object_set_new(state, "imports", status_imports());
}

/* reading NULL: corosync does not answer. */
static json_t *judge(const struct clustat_reading *reading, enum effort effort)
{
	char host[HOST_NAME_MAX + 1] = "";
	struct clu_buf why = CLU_BUF_INIT;
	json_t *state, *result;

	gethostname(host, sizeof(host) - 1);
	state = json_pack("{s:o, s:I, s:o}", "node", clu_json_text(host), "time", (json_int_t)time(NULL), "daemons",
		status_daemons());
	if (reading)
		add_cluster(state, reading, effort);
	if (!geteuid())
		json_object_set_new(state, "routers", status_routers());
	if (!geteuid() && clu_running("pulse") && json_object_set_new(state, "pulse", status_pulse(&why)) < 0)
		json_object_set_new(state, "errors", json_pack("{s:o}", "pulse", clu_json_text(clu_buf_text(&why))));
	result = problems_judge(state);
	json_decref(state);
	clu_buf_free(&why);
	return result;
}

static void print_problem(const json_t *f, struct clu_buf *ret)
{
	clu_buf_printf(ret, " %s: %s\n   cause:  %s\n   remedy: %s\n", text_of(f, "severity"), text_of(f, "title"),
		text_of(f, "cause"),
		text_of(f, "remedy"));
}

/* COMPAT: scripts search clustat's output for the words of its table, such as "rgmanager". These would repeat them. */
static bool is_in_table(const json_t *f)
{
	for (const char *const *kind = ABOUT("service-", "node-offline", "node-fenced", "node-returned", "node-drained",
		     "node-not-ready", "no-quorum", "maintenance", "fence-method");
		*kind; kind++)
		if (!strncmp(text_of(f, "kind"), *kind, strlen(*kind)))
			return true;
	return text_is(GET(f, "about"), "daemon", "rgmanager");
}

void clustat_problems_append(const struct clustat_reading *reading, bool brief, struct clu_buf *ret)
{
	json_t *all = judge(reading, QUICK);
	const json_t *f;
	bool any = false;

	EACH(f, GET(all, "problems")) {
		if (brief && is_in_table(f))
			continue;
		clu_buf_str(ret, any ? "" : "\n");
		print_problem(f, ret);
		any = true;
	}
	json_decref(all);
}

static void print_survival(const json_t *nodes, struct clu_buf *ret)
{
	const json_t *node, *fate;

	if (!json_array_size(nodes))
		clu_buf_str(ret, "The loss of a node can be judged only in a cluster of several nodes that has quorum.\n");
	EACH(node, nodes) {
		clu_buf_printf(ret, "If %s fails: %s\n", text_of(node, "node"), text_of(node, "summary"));
		EACH(fate, GET(node, "services")) {
			const char *to = text_of(fate, "to"), *why = text_of(fate, "why");

			clu_buf_printf(ret, "   %s %s%s%s%s\n", problems_short_name(text_of(fate, "service")),
				*to ? "moves to " : "stays down", to, *why ? ": " : "", why);
		}
	}
	clu_buf_str(ret, "\n");
}

int clustat_problems(bool survival, bool json)
{
	struct clustat_reading reading;
	struct clu_buf text = CLU_BUF_INIT;
	int error = clustat_read(&reading);
	bool joined = error == 0;
	const json_t *list, *f;
	json_t *all;
	int code = 0;

	/* The caller lacks rights, and has been told so. That says nothing about the cluster. */
	if (error == -EACCES)
		return EXIT_FAULT;
	if (joined)
		clustat_read_check(&reading);
	all = judge(joined ? &reading : NULL, survival ? RECHECK : WHOLE);
	list = GET(all, "problems");
	if (!all || problems_find(list, "severity", "fault"))
		code = EXIT_FAULT;
	else if (problems_find(list, "severity", "warning"))
		code = EXIT_WARNING;
	if (survival)
		print_survival(GET(all, "survival"), &text);
	EACH(f, list)
		print_problem(f, &text);
	clu_buf_str(&text, code ? "" : "No problems.\n");
	if (!all)
		fputs("clustat: out of memory\n", stderr);
	else if (json)
		clu_json_print(stdout, all);
	else
		fputs(clu_buf_text(&text), stdout);
	json_decref(all);
	clu_buf_free(&text);
	if (joined)
		clustat_reading_free(&reading);
	return code;
}
