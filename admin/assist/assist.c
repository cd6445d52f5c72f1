/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "assist.h"

#include <string.h>

#include "assist_parts.h"

#define MAX_ANSWER 4096

const struct assist_task *const assist_tasks[] = { &assist_web, &assist_database, &assist_replicated, &assist_files,
	&assist_guest, &assist_container, &assist_unit, &assist_balancer, &assist_fencing, NULL };

const struct assist_task *assist_find(const char *name)
{
	const struct assist_task *const *t = assist_tasks;

	while (*t && strcmp((*t)->name, name))
		t++;
	return *t;
}

static bool applies(const struct assist *c, const char *when)
{
	const char *wanted = when ? strchr(when, '=') : NULL;

	return wanted ? assist_is(c, task_before(when, "="), wanted + 1) : !when || *assist_value(c, when);
}

static const char *fault_of(const struct assist *c, const struct assist_question *q, const struct assist_row *row,
	const char *value)
{
	json_t *allowed = json_array();

	if (!*value)
		return row->optional ? NULL : "This is needed.";
	if (!task_is_line(value) || strlen(value) > MAX_ANSWER)
		return "Give one line of UTF-8 text, of at most 4096 bytes.";
	FOR_EACH(choice, row->choices)
		json_array_append(allowed, json_array_get(choice, 0));
	if ((q->choices || q->is_list) && !q->other && !task_has(allowed, value))
		return json_array_size(allowed) ? task_format("Choose one of: %s.", task_join(allowed, ", ")) : row->help;
	return q->fault ? q->fault(c, value) : NULL;
}

/* NULL: it is not asked. */
static json_t *ask(struct assist *c, const struct assist_question *q)
{
	struct assist_row row = { q->name, q->help, q->fallback, json_array(), q->optional || q->none, q->rare,
		!applies(c, q->when) };
	const char *value = task_string(json_object_get(c->request, "answers"), q->name), *fault, *advice;

	for (const char *const *choice = q->choices; choice && *choice; choice += 2)
		assist_choice(&row, choice[0], choice[1]);
	if (!row.skipped && q->prepare)
		q->prepare(c, &row);
	if (row.skipped)
		return NULL;
	value = *value || !row.fallback ? value : row.fallback;
	task_set(c->values, q->name, value);
	fault = fault_of(c, q, &row, value);
	advice = *value && !fault && q->advice ? q->advice(c, value) : NULL;
	return json_pack("{s:s, s:s, s:s, s:o*, s:s*, s:s*, s:b, s:b, s:b, s:s, s:s, s:s, s:s}", "name", q->name, "label",
		q->label,
		"help", row.help, "choices", q->choices || q->is_list ? row.choices : NULL, "other", q->other, "none", q->none,
		"optional", row.optional, "rare", row.rare, "secret", q->secret, "fallback", row.fallback ?: "", "value",
		q->secret ? "" : assist_value(c, q->name), "fault", fault ?: "", "advice", advice ?: "");
}

static json_t *ask_all(struct assist *c)
{
	json_t *rows = json_array();

	c->values = json_object();
	for (const struct assist_question *const *q = c->task->questions; *q; q++)
		json_array_append_new(rows, ask(c, *q));
	return rows;
}

static const char *begin(const json_t *request, struct assist *ret)
{
	const char *xml = task_string(request, "xml"), *why = NULL;

	*ret = (struct assist){ .task = assist_find(task_string(request, "task")), .request = request };
	if (!ret->task)
		return "There is no such assistant.";
	ret->root = task_parse(xml, strlen(xml), "cluster.conf", &why);
	assist_join_inventories(ret);
	return why;
}

static const char *build(struct assist *c)
{
	c->draft = task_copy(c->root);
	c->plan = json_pack("{s:[], s:[], s:[], s:[]}", "checks", "steps", "next", "starts_later");
	return c->task->build(c);
}

json_t *assist_evaluate(const json_t *request)
{
	struct assist c;
	const char *why = begin(request, &c);
	json_t *rows = why ? NULL : ask_all(&c);
	bool plans = !why && task_flag(request, "plan");

	FOR_EACH(row, rows)
		plans &= !*task_string(row, "fault");
	if (plans && !(why = build(&c)))
		task_set(c.plan, "xml", task_document(c.draft));
	return why ? task_error(400, "%s", why) : json_pack("{s:o, s:o*}", "questions", rows, "plan", c.plan);
}

/* The elements that an assistant adds for a service of this name. */
#define OWN_ELEMENTS 3
static void find_own(const xmlNode *root, const char *name, xmlNode *ret[OWN_ELEMENTS])
{
	ret[0] = task_named(root, "rm/*", name);
	ret[1] = task_named(root, "rm/failoverdomains/*", task_attr(ret[0], "domain"));
	ret[2] = task_named(root, "rm/*[@standby_of]", task_format("%s-read", name));
}

/* The same answers give a domain more members once the cluster has grown. */
static void drop_later_nodes(const xmlNode *was, xmlNode *is)
{
	for (xmlNode **node = task_all(is, "failoverdomainnode"); *node; node++)
		if (!task_named(was, "failoverdomainnode", task_attr(*node, "name")))
			xmlUnlinkNode(*node);
}

/* It builds the service anew in a copy that lacks it. Faults do not count: the service itself holds its address and its disk. */
static const char *matches_service(struct assist *c, const xmlNode *root, const char *name)
{
	xmlNode *was[OWN_ELEMENTS], *is[OWN_ELEMENTS];

	c->root = task_copy(root);
	find_own(c->root, name, was);
	for (unsigned i = 0; i < OWN_ELEMENTS; i++)
		xmlUnlinkNode(was[i]);
	task_set(json_object_get(c->request, "answers"), "name", name);
	ask_all(c);
	if (build(c))
		return NULL;
	find_own(c->draft, name, is);
	if (was[1] && is[1])
		drop_later_nodes(was[1], is[1]);
	for (unsigned i = 0; i < OWN_ELEMENTS; i++)
		if (!task_same(was[i], is[i]))
			return NULL;
	return task_string(c->plan, "subject");
}

/* Without a name among the answers, the first run has proposed a free one, such as web-2. */
const char *assist_done_already(const json_t *request)
{
	const char *given = task_string(json_object_get(request, "answers"), "name"), *stem, *subject = NULL;
	const xmlNode *root;
	struct assist c;

	if (begin(json_deep_copy(request), &c))
		return NULL;
	root = task_copy(c.root);
	xmlUnlinkNode(task_first(c.root, "rm"));
	ask_all(&c);
	stem = assist_value(&c, "name");
	FOR_EACH(item, *stem ? task_values(root, "rm/service/@name | rm/vm/@name") : NULL) {
		const char *name = json_string_value(item);

		if (!subject && task_begins(name, stem) && task_matches(name + strlen(stem), *given ? "^$" : "^(-[0-9]+)?$"))
			subject = matches_service(&c, root, name);
	}
	return subject;
}
