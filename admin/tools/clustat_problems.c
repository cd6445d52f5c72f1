/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clustat_problems.h"

#include <stdio.h>
#include <unistd.h>

#include "clu_table.h"
#include "collect.h"
#include "problems_parts.h"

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
	json_t *state = collect_state_from(reading, COLLECT_QUICK), *list = GET(state, "problems");

	for (size_t i = json_array_size(list); brief && i--;)
		if (is_in_table(json_array_get(list, i)))
			json_array_remove(list, i);
	clu_buf_str(ret, json_array_size(list) ? "\n" : "");
	(brief ? problems_print_flat : problems_print)(list, ret);
	json_decref(state);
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
			if (*to)
				clu_buf_printf(ret, "      %s %s\n", to,
					is_set(fate, "proven") ? "has run it" : "is only checked; hawser drill tries it");
		}
	}
	clu_buf_str(ret, "\n");
}

int clustat_problems(bool survival, bool json)
{
	json_t *state = collect_state(survival ? COLLECT_RECHECK : COLLECT_WHOLE), *list = GET(state, "problems");
	json_t *all = json_pack("{s:O, s:O}", "problems", list, "survival", GET(state, "survival"));
	struct clu_buf text = CLU_BUF_INIT;
	int code = problems_exit_code(GET(all, "problems"));

	if (survival)
		print_survival(GET(all, "survival"), &text);
	(isatty(STDOUT_FILENO) ? problems_print : problems_print_flat)(list, &text);
	clu_buf_str(&text, code ? "" : "No problems.\n");
	if (!all)
		fputs("clustat: the list of problems cannot be read\n", stderr);
	else if (json)
		clu_json_print(stdout, all);
	else
		fputs(clu_buf_text(&text), stdout);
	json_decref(all);
	json_decref(state);
	clu_buf_free(&text);
	return code;
}
