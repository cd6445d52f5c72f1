/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "assist_parts.h"

#include <stdlib.h>
#include <string.h>

const char *assist_value(const struct assist *c, const char *name)
{
	return task_string(c->values, name);
}

bool assist_is(const struct assist *c, const char *name, const char *value)
{
	return !strcmp(assist_value(c, name), value);
}

bool assist_uses(const struct assist *c, const char *path, const char *value)
{
	return task_has(task_values(c->root, path), value);
}

void assist_list_nodes(const struct assist *c, struct assist_row *row)
{
	FOR_EACH(node, task_values(c->root, TASK_NODES "/@name"))
		assist_choice(row, json_string_value(node), json_string_value(node));
}

const char *assist_path_fault(const struct assist *c, const char *value)
{
	return *value == '/' ? NULL : "Give a path that begins with /.";
}

const char *assist_port_fault(const struct assist *c, const char *value)
{
	return task_matches(value, "^[1-9][0-9]{0,4}$") && atoi(value) <= 65535 ? NULL : "Give a number from 1 to 65535.";
}

static void propose_name(const struct assist *c, struct assist_row *row)
{
	const char *unit = task_before(assist_value(c, "unit"), ".@");
	const json_t *taken = task_values(c->root, "rm/*[not(self::failoverdomains)]//@name");

	row->fallback = task_unique(*unit ? unit : c->task->stem, taken);
}

static const char *name_fault(const struct assist *c, const char *value)
{
	if (!task_matches(value, "^[A-Za-z0-9_][A-Za-z0-9_.-]{0,54}$"))
		return "Use up to 55 letters, digits, \".\", \"_\" and \"-\".";
	return assist_uses(c, "rm/service/@name", value) ? "A service has this name already, with other settings." : NULL;
}

const struct assist_question assist_name = { "name", "NAME", "Name", "The service's name in the cluster.",
	.prepare = propose_name, .fault = name_fault };

const struct assist_question assist_preferred = { "preferred", "NODE", "Preferred node",
	"It starts there if it can. It does not move back by itself.", .is_list = true, .none = "None", .rare = true,
	.prepare = assist_list_nodes };

xmlNode *assist_add_domain(struct assist *c)
{
	return task_add(task_section(task_section(c->draft, "rm"), "failoverdomains"), "failoverdomain", "name",
		task_unique(assist_value(c, "name"), task_values(c->root, "rm/failoverdomains/*/@name")));
}

static xmlNode *add_preference(struct assist *c)
{
	xmlNode *domain = assist_add_domain(c);

	task_set_attr(domain, "ordered", "1");
	task_set_attr(domain, "nofailback", "1");
	FOR_EACH(node, task_values(c->root, TASK_NODES "/@name"))
		task_add(domain, "failoverdomainnode", "name", json_string_value(node), "priority",
			assist_is(c, "preferred", json_string_value(node)) ? "1" : "2");
	return domain;
}

xmlNode *assist_add_service(struct assist *c, const char *tag, const char *name)
{
	const xmlNode *domain = *assist_value(c, "preferred") ? add_preference(c) : NULL;

	if (!json_object_get(c->plan, "subject"))
		task_set(c->plan, "subject", task_format("%s:%s", tag, name));
	task_set(c->plan, "policy",
		"After a failure it moves to another node. A stop ends each process that still uses its storage. "
		"If it cannot be stopped, its node is fenced.");
	return task_add(task_section(c->draft, "rm"), tag, "name", name, "domain", task_attr(domain, "name"), "recovery",
		"relocate", "on_stop_failure", "fence");
}

static json_t *append(struct assist *c, const char *list, json_t *item)
{
	json_array_append_new(json_object_get(c->plan, list), item);
	return item;
}

void assist_check(struct assist *c, const char *node, const char *query, json_t *arguments)
{
	append(c, "checks", json_pack("{s:s, s:s, s:o}", "on", node, "name", query, "arguments", arguments));
}

json_t *assist_step(struct assist *c, const char *text, const char *node, const char *query, json_t *arguments)
{
	return append(c, "steps",
		json_pack("{s:s, s:s, s:s, s:o}", "text", text, "on", node, "name", query, "arguments", arguments));
}

void assist_save(struct assist *c)
{
	append(c, "steps", json_pack("{s:s, s:b}", "text", "Save the configuration on all nodes.", "saves", true));
}

json_t *assist_probe(const struct assist *c, bool may_be_active)
{
	return json_pack("{s:[s], s:b}", "services", task_string(c->plan, "subject"), "may_be_active", may_be_active);
}

const char *assist_probe_and_save(struct assist *c)
{
	FOR_EACH(node, assist_nodes(c))
		assist_check(c, json_string_value(node), "probe", assist_probe(c, false));
	assist_save(c);
	return NULL;
}

void assist_next(struct assist *c, const char *sentence, const char *line)
{
	append(c, "next", json_pack("{s:s, s:s}", "text", sentence, "line", line ?: ""));
}
