/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "fenced_report.h"

#include <stdbool.h>
#include <time.h>

void fenced_report_failures(const Hawser__FencedCheck *check, struct clu_buf *ret)
{
	time_t at = check ? (time_t)(check->wall_us / 1000000) : 0;
	char when[32] = "";
	bool any = false;
	struct tm tm;

	for (size_t i = 0; check && i < check->n_methods; i++) {
		const Hawser__FencedCheckedMethod *m = check->methods[i];

		if (m->failed && m->number)
			clu_buf_printf(ret, "%s fence method \"%s\" of %s would fail: %s\n", any ? "" : "\n", m->name, m->node, m->why);
		else if (m->failed)
			clu_buf_printf(ret, "%s %s cannot be fenced: %s\n", any ? "" : "\n", m->node, m->why);
		any |= m->failed;
	}
	if (any && localtime_r(&at, &tm))
		(void)strftime(when, sizeof(when), "%F %T", &tm);
	if (any)
		clu_buf_printf(ret, "   checked by %s at %s; to check again: fence_check\n", check->by, when);
}

json_t *fenced_report_json(const Hawser__FencedCheck *check)
{
	json_t *methods;

	if (!check)
		return json_null();
	methods = json_array();
	for (size_t i = 0; i < check->n_methods; i++) {
		const Hawser__FencedCheckedMethod *m = check->methods[i];
		const char *result = m->unchecked ? "unchecked" : "success";
		json_t *why = json_string(m->why); /* NULL if it was cut inside of a character */

		json_array_append_new(methods,
			json_pack("{s:s, s:i, s:s, s:s, s:o?, s:o*}", "node", m->node, "method", (int)m->number, "name", m->name,
				"result", m->failed ? "failed" : result, "why", why, "passes_elsewhere",
				m->passes_elsewhere ? json_true() : NULL));
	}
	return json_pack("{s:s, s:I, s:o}", "by", check->by, "time", (json_int_t)(check->wall_us / 1000000), "methods", methods);
}
