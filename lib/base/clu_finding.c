/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_finding.h"

#include "clu_table.h"

static const char *or_empty(const char *text)
{
	return text ? text : "";
}

json_t *clu_finding_json(const struct clu_finding *f)
{
	json_t *about = json_object();

	for (const char *const *pair = f->about; pair && *pair; pair += 2)
		if (pair[1])
			json_object_set_new(about, pair[0], clu_json_text(pair[1]));
	return json_pack("{s:s, s:s, s:o, s:o, s:o, s:o, s:[]}", "kind", f->kind, "severity", f->severity,
		"title", clu_json_text(or_empty(f->title)), "cause", clu_json_text(or_empty(f->cause)),
		"remedy", clu_json_text(or_empty(f->remedy)), "about", about, "actions");
}

static json_t *argument_json(const char *text)
{
	return *or_empty(text) ? clu_json_text(text) : NULL;
}

void clu_finding_add_step(json_t *f, enum clu_verb verb, const char *first, const char *second)
{
	json_t *actions, *step;
	size_t i = 0;

	if (!verb)
		return;
	if (!json_object_get(f, "actions"))
		json_object_set_new(f, "actions", json_array());
	actions = json_object_get(f, "actions");
	step = json_pack("{s:s, s:[o*, o*]}", "verb", clu_verb_name(verb), "arguments", argument_json(first),
		argument_json(second));
	while (i < json_array_size(actions) && !json_equal(json_array_get(actions, i), step))
		i++;
	if (i == json_array_size(actions))
		json_array_append(actions, step);
	json_decref(step);
}

static const json_t *of_first_step(const json_t *f, const char *key)
{
	return json_object_get(json_array_get(json_object_get(f, "actions"), 0), key);
}

enum clu_verb clu_finding_verb(const json_t *f)
{
	return clu_verb_by_name(or_empty(json_string_value(of_first_step(f, "verb"))));
}

const char *clu_finding_argument(const json_t *f)
{
	return or_empty(json_string_value(json_array_get(of_first_step(f, "arguments"), 0)));
}
