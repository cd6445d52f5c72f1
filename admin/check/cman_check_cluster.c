/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The running cluster: its problems, and what the loss of each node would do. */
#include "config.h"

#include "cman_check.h"

#include <string.h>
#include <unistd.h>

#include "admin_json.h"
#include "clu_finding.h"
#include "clu_resource.h"
#include "collect.h"

#define MOST_LINES 150 /* of services that survive as expected */

/* word: a severity, or the answer to "survives". */
static enum cman_verdict verdict_of(const char *word)
{
	if (!strcmp(word, "fault"))
		return CMAN_FAULT;
	if (!strcmp(word, "warning") || !strcmp(word, "no"))
		return CMAN_DOUBT;
	return strcmp(word, "unknown") ? CMAN_FINE : CMAN_UNSURE;
}

/* An ended cmand has a finding of its own, and for root so has this node's file. GFS2 alone needs no rgmanager. */
static bool is_left_out(const json_t *problem, const struct clu_conf *conf, const char *own_name)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");
	const char *daemon = text_of(json_object_get(problem, "about"), "daemon");

	if (!strcmp(text_of(problem, "kind"), "config-unsent"))
		return !geteuid() && !strcmp(text_of(json_object_get(problem, "about"), "node"), own_name);
	if (!strcmp(daemon, "rgmanager"))
		return !clu_res_any_service(rm);
	return !strcmp(daemon, "cmand") && clu_finding_verb(problem) == CLU_DO_JOIN;
}

static void add_problems(const json_t *problems, const struct clu_conf *conf, const char *own_name, struct cman_findings *ret)
{
	unsigned begin = ret->n;
	json_t *p;

	for (size_t i = 0; (p = json_array_get(problems, i)); i++) {
		if (is_left_out(p, conf, own_name))
			continue;
		cman_check_add(ret, "cluster", verdict_of(text_of(p, "severity")), text_of(p, "remedy"), "%s: %s",
			text_of(p, "title"), text_of(p, "cause"));
		cman_check_origin(ret, p);
	}
	if (ret->n == begin)
		cman_check_add(ret, "cluster", CMAN_FINE, NULL, "it has no problems");
}

static void add_survival(const json_t *nodes, struct cman_findings *ret)
{
	const json_t *node, *s;
	unsigned lines = 0;

	for (size_t i = 0; (node = json_array_get(nodes, i)); i++) {
		const char *name = text_of(node, "node");

		cman_check_add(ret, "survival", verdict_of(text_of(node, "survives")), NULL, "if %s fails: %s", name,
			text_of(node, "summary"));
		for (size_t k = 0; (s = json_array_get(json_object_get(node, "services"), k)); k++) {
			const char *to = text_of(s, "to"), *why = text_of(s, "why");
			bool is_fine = *to || json_is_true(json_object_get(s, "expected"));

			if (!is_fine || ++lines <= MOST_LINES)
				cman_check_add(ret, "survival", is_fine ? CMAN_FINE : CMAN_DOUBT, NULL,
					"if %s fails: %s %s%s%s%s", name,
					text_of(s, "service"), *to ? "moves to " : "stays down", to, *why ? ": " : "", why);
		}
	}
	if (lines > MOST_LINES)
		cman_check_add(ret, "survival", CMAN_UNSURE, "clustat --survival", "%u further services are not listed here",
			lines - MOST_LINES);
}

void cman_check_cluster(const struct clu_conf *conf, const char *own_name, struct cman_findings *ret)
{
	json_t *answer = collect_state(COLLECT_RECHECK);

	if (answer) {
		add_problems(json_object_get(answer, "problems"), conf, own_name, ret);
		add_survival(json_object_get(answer, "survival"), ret);
	} else {
		cman_check_add(ret, "cluster", CMAN_UNSURE, "clustat --survival", "its problems are not known");
	}
	json_decref(answer);
}
