/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of problems as a command gives it. */
#include "problems_parts.h"

#define EXIT_FAULT 1
#define EXIT_WARNING 3

static void print_problem(const json_t *f, const char *severity, struct clu_buf *ret)
{
	clu_buf_printf(ret, " %s: %s\n   cause:  %s\n   remedy: %s\n", severity, text_of(f, "title"), text_of(f, "cause"),
		text_of(f, "remedy"));
}

const char *problems_worst(const json_t *list)
{
	if (problems_find(list, "severity", "fault"))
		return "fault";
	return problems_find(list, "severity", "warning") ? "warning" : "notice";
}

void problems_print(const json_t *list, struct clu_buf *ret)
{
	json_t *groups = problems_by_cause(list);
	const json_t *group, *f;

	EACH(group, groups) {
		print_problem(json_array_get(group, 0), problems_worst(group), ret);
		for (size_t i = 1; (f = json_array_get(group, i)); i++)
			clu_buf_printf(ret, "   %-7s %s\n", i == 1 ? "effect:" : "", text_of(f, "title"));
	}
	json_decref(groups);
}

void problems_print_flat(const json_t *list, struct clu_buf *ret)
{
	const json_t *f;

	EACH(f, list)
		print_problem(f, text_of(f, "severity"), ret);
}

int problems_exit_code(const json_t *list)
{
	if (!list || problems_find(list, "severity", "fault"))
		return EXIT_FAULT;
	return problems_find(list, "severity", "warning") ? EXIT_WARNING : 0;
}
