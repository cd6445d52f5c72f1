/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verdicts, as text and as JSON. */
#include "config.h"

#include "clu_table.h"
#include "import_ledger.h"

#define WIDTH 100

static const char *const grades[] = { [IMPORT_EXACT] = "exact", [IMPORT_DIFFERS] = "differs", [IMPORT_REFUSED] = "refused" };

static void add_paragraph(struct clu_buf *out, const char *text)
{
	size_t column = WIDTH;

	FOR_EACH(word, task_split(text, " ")) {
		const bool breaks =
			column + json_string_length(word) >= WIDTH || task_matches(json_string_value(word), "^\\([1-9]\\)$");

		clu_buf_printf(out, "%s%s%s", breaks && word_i ? "\n" : "", breaks ? "    " : " ", json_string_value(word));
		column = (breaks ? 4 : column + 1) + json_string_length(word);
	}
	clu_buf_str(out, *text ? "\n\n" : "\n");
}

static void add_grade(struct clu_buf *out, const struct import_result *r, enum import_grade grade)
{
	json_t *by_text = json_object(), *places;
	const char *text;

	for (const struct import_verdict *v = r->verdicts; v < r->verdicts + r->n_verdicts; v++) {
		if (v->grade != grade)
			continue;
		if (!json_object_get(by_text, v->text))
			json_object_set_new_nocheck(by_text, v->text, json_array());
		task_push(json_object_get(by_text, v->text),
			task_format(
				"%s:%u: %s: %s%s%s\n", v->file, v->line, grades[grade], v->element, *v->id ? " " : "", v->id));
	}
	json_object_foreach(by_text, text, places) {
		clu_buf_str(out, task_join(places, ""));
		add_paragraph(out, text);
	}
}

const char *import_report_text(const struct import_result *r, bool all)
{
	struct clu_buf out = CLU_BUF_INIT;

	for (enum import_grade grade = all ? IMPORT_EXACT : IMPORT_DIFFERS; grade < IMPORT_NGRADES; grade++)
		add_grade(&out, r, grade);
	clu_buf_printf(&out, "Elements: %u exact, %u different, %u refused.\n", r->n_by_grade[IMPORT_EXACT],
		r->n_by_grade[IMPORT_DIFFERS], r->n_by_grade[IMPORT_REFUSED]);
	return clu_buf_text(&out);
}

static json_t *text_or_null(const char *text)
{
	return text ? clu_json_text(text) : json_null();
}

static json_t *primitive_json(const struct import_primitive *p)
{
	static const char *const fates[] = { [IMPORT_RESOURCE] = "resource",
		[IMPORT_INSTANCES] = "instances",
		[IMPORT_REPLICA] = "replica",
		[IMPORT_FENCE_DEVICE] = "fence-device",
		[IMPORT_TRACK] = "check",
		[IMPORT_UNIT] = "unit",
		[IMPORT_LEFT_OUT] = "left-out" };

	return json_pack("{s:s, s:s, s:s, s:s, s:s?, s:s?, s:b, s:b, s:s, s:s?, s:s?, s:s?}", "id", p->id, "class", p->class,
		"provider", p->provider, "agent", p->agent, "group", p->group, "clone", p->clone, "promotable", p->promotable,
		"stopped", p->stopped, "becomes", fates[p->fate], "service", p->service, "type", p->type, "name", p->name);
}

json_t *import_report_json(const struct import_result *r)
{
	json_t *verdicts = json_array(), *primitives = json_array(), *counts = json_object();

	for (const struct import_verdict *v = r->verdicts; v < r->verdicts + r->n_verdicts; v++)
		json_array_append_new(verdicts,
			json_pack("{s:s, s:s, s:o, s:i, s:o, s:o, s:o}", "verdict", grades[v->grade], "kind", v->code, "file",
				clu_json_text(v->file), "line", (int)v->line, "element", clu_json_text(v->element), "id",
				clu_json_text(v->id), "text", clu_json_text(v->text)));
	for (unsigned i = 0; i < r->n_primitives; i++)
		json_array_append_new(primitives, primitive_json(&r->primitives[i]));
	for (unsigned grade = 0; grade < IMPORT_NGRADES; grade++)
		json_object_set_new(counts, grades[grade], json_integer(r->n_by_grade[grade]));
	return json_pack("{s:b, s:o, s:o, s:o, s:o, s:o}", "importable", r->conf != NULL, "error", text_or_null(r->error),
		"cluster", text_or_null(r->cluster_name), "counts", counts, "verdicts", verdicts, "primitives", primitives);
}
