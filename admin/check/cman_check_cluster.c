/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The running cluster: its problems, and what the loss of each node would do. clustat has the list, and is asked for it. */
#include "config.h"

#include "cman_check.h"

#include <string.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_resource.h"

#define CLUSTAT HAWSER_SBIN_DIR "/clustat"
#define ANSWER_S 30
#define MOST_LINES 150 /* of problems, and of services: the report has room for CMAN_CHECK_MAX */

static const char *text(const json_t *object, const char *key)
{
	const char *value = json_string_value(json_object_get(object, key));

	return value ? value : "";
}

/* word: a severity, or the answer to "survives". */
static enum cman_verdict verdict_of(const char *word)
{
	if (!strcmp(word, "fault"))
		return CMAN_FAULT;
	if (!strcmp(word, "warning") || !strcmp(word, "no"))
		return CMAN_DOUBT;
	return strcmp(word, "unknown") ? CMAN_FINE : CMAN_UNSURE;
}

/* cmand has a finding of its own, and for root so has this node's file. A cluster that only serves GFS2 needs no rgmanager. */
static bool is_left_out(const json_t *problem, const struct clu_conf *conf, const char *own_name)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");
	const char *daemon = text(json_object_get(problem, "about"), "daemon");

	if (!strcmp(text(problem, "kind"), "config-unsent"))
		return !geteuid() && !strcmp(text(json_object_get(problem, "about"), "node"), own_name);
	if (!strcmp(daemon, "rgmanager"))
		return !clu_res_any_service(rm);
	return !strcmp(daemon, "cmand") && strstr(text(problem, "title"), "does not run");
}

static void add_problems(const json_t *problems, const struct clu_conf *conf, const char *own_name, struct cman_findings *ret)
{
	unsigned begin = ret->n;
	const json_t *p;

	for (size_t i = 0; i < MOST_LINES && (p = json_array_get(problems, i)); i++)
		if (!is_left_out(p, conf, own_name))
			cman_check_add(ret, "cluster", verdict_of(text(p, "severity")), text(p, "remedy"), "%s: %s",
				text(p, "title"),
				text(p, "cause"));
	if (json_array_size(problems) > MOST_LINES)
		cman_check_add(ret, "cluster", CMAN_UNSURE, "clustat --problems", "%zu further problems are not listed here",
			json_array_size(problems) - MOST_LINES);
	if (ret->n == begin)
		cman_check_add(ret, "cluster", CMAN_FINE, NULL, "it has no problems");
}

static void add_survival(const json_t *nodes, struct cman_findings *ret)
{
	const json_t *node, *s;
	unsigned lines = 0;

	for (size_t i = 0; (node = json_array_get(nodes, i)); i++) {
		const char *name = text(node, "node");

		cman_check_add(ret, "survival", verdict_of(text(node, "survives")), NULL, "if %s fails: %s", name,
			text(node, "summary"));
		for (size_t k = 0; (s = json_array_get(json_object_get(node, "services"), k)); k++) {
			const char *to = text(s, "to"), *why = text(s, "why");
			bool is_fine = *to || json_is_true(json_object_get(s, "expected"));

			if (++lines <= MOST_LINES)
				cman_check_add(ret, "survival", is_fine ? CMAN_FINE : CMAN_DOUBT, NULL,
					"if %s fails: %s %s%s%s%s", name,
					text(s, "service"), *to ? "moves to " : "stays down", to, *why ? ": " : "", why);
		}
	}
	if (lines > MOST_LINES)
		cman_check_add(ret, "survival", CMAN_UNSURE, "clustat --survival", "%u further services are not listed here",
			lines - MOST_LINES);
}

void cman_check_cluster(const struct clu_conf *conf, const char *own_name, struct cman_findings *ret)
{
	struct clu_buf out = CLU_BUF_INIT;
	json_t *answer;

	(void)clu_capture((const char *[]){ CLUSTAT, "--survival", "--json", NULL }, ANSWER_S, &out, NULL);
	answer = json_loadb(clu_buf_text(&out), out.len, 0, NULL);
	if (answer) {
		add_problems(json_object_get(answer, "problems"), conf, own_name, ret);
		add_survival(json_object_get(answer, "survival"), ret);
	} else {
		cman_check_add(ret, "cluster", CMAN_UNSURE, "clustat --survival",
			"its problems are not known: clustat gave no answer");
	}
	json_decref(answer);
	clu_buf_free(&out);
}
