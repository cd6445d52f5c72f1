/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pacemaker's rules, evaluated once for each node. The caller decides what to do with a rule that needs more. */
#include "config.h"

#include <stdlib.h>

#include "import_model.h"

#define MAX_STEPS 200 /* of one evaluation; it also ends a circle of id-ref */

static const char *builtin_attribute(const struct import *c, const char *name, const struct import_host *host)
{
	if (!strcmp(name, "#uname"))
		return host->info.name;
	if (!strcmp(name, "#id"))
		return host->xml ? task_attr(host->xml, "id") : task_format("%u", host->info.nodeid);
	if (!strcmp(name, "#kind"))
		return "cluster";
	if (!strcmp(name, "#site-name"))
		return import_get(&host->attributes, "site-name").value ?: c->name;
	return strcmp(name, "#cluster-name") ? NULL : c->name;
}

const char *import_node_attribute(struct import *c, const char *name, struct import_scope scope, struct import_needs *needs)
{
	const char *value = builtin_attribute(c, name, scope.host);
	bool known = value;

	IMPORT_EACH(struct import_sensor, sensor, c->sensors) {
		if (strcmp(sensor->attribute, name))
			continue;
		import_push_once(&needs->sensors, sensor);
		return sensor == scope.sensor ? scope.sensor_value : sensor->good;
	}
	IMPORT_EACH(struct import_host, host, c->hosts) {
		const char *own = import_get(&host->attributes, name).value;

		known |= own != NULL;
		value = own && host == scope.host ? own : value;
	}
	needs->host = true;
	needs->unknown = known ? needs->unknown : name;
	return value;
}

static int compare(const char *type, const char *a, const char *b)
{
	char *end_a, *end_b;
	const double x = strtod(a, &end_a), y = strtod(b, &end_b);

	if (import_among(type, "version"))
		return strverscmp(a, b);
	if (import_among(type, "number integer") && end_a != a && end_b != b)
		return (x > y) - (x < y);
	return strcasecmp(a, b);
}

static bool attribute_holds(struct import *c, xmlNode *x, struct import_scope scope, struct import_needs *needs)
{
	const char *operation = import_attr(x, "operation"), *type = import_attr(x, "type"), *wanted = import_attr(x, "value");
	const char *value = import_node_attribute(c, import_attr(x, "attribute") ?: "", scope, needs);
	const char *source = import_attr(x, "value-source");
	int order;

	if (wanted && import_among(source, "param meta"))
		wanted = scope.rsc ? import_get(*source == 'p' ? &scope.rsc->params : &scope.rsc->meta, wanted).value : NULL;
	if (import_among(operation, "defined not_defined"))
		return !value == import_among(operation, "not_defined");
	if (!import_among(operation, "eq ne lt lte gt gte"))
		import_refuse(x, "invalid", "The operation is not known. Use eq, ne, lt, lte, gt, gte, defined or not_defined.");
	if (!value || !wanted)
		return import_among(operation, value == wanted ? "eq" : "ne");
	order = compare(type ?: (import_among(operation, "eq ne") ? "string" : "number"), value, wanted);
	if (!order)
		return import_among(operation, "eq lte gte");
	return import_among(operation, order < 0 ? "ne lt lte" : "ne gt gte");
}

static bool matches(xmlNode *x, const char *attr, const char *value)
{
	const char *wanted = import_attr(x, attr);

	return !wanted || (value && !strcmp(wanted, value));
}

static bool resource_holds(xmlNode *x, const struct import_rsc *rsc)
{
	const bool class = matches(x, "class", rsc ? rsc->info.class : NULL);
	const bool provider = matches(x, "provider", rsc ? rsc->info.provider : NULL);

	return matches(x, "type", rsc ? rsc->info.agent : NULL) && class && provider;
}

static bool operation_holds(xmlNode *x, const struct import_op *op)
{
	const struct import_setting interval = { "interval", import_attr(x, "interval"), x };

	return matches(x, "name", op ? op->name : NULL) && op && import_seconds(interval, op->interval_s) == op->interval_s;
}

static bool part_holds(struct import *c, xmlNode *x, struct import_scope scope, struct import_needs *needs)
{
	if (import_is(x, "rule"))
		return import_rule_holds(c, x, scope, needs);
	if (import_is(x, "expression"))
		return attribute_holds(c, x, scope, needs);
	if (import_is(x, "rsc_expression"))
		return resource_holds(x, scope.rsc);
	if (import_is(x, "op_expression"))
		return operation_holds(x, scope.op);
	if (import_is(x, "date_expression")) {
		import_cover(x);
		needs->time = true;
	}
	return false;
}

bool import_rule_holds(struct import *c, xmlNode *rule, struct import_scope scope, struct import_needs *needs)
{
	bool all = true, any = false;

	rule = import_resolve(c, rule);
	import_attr(rule, "score");
	IMPORT_CHILDREN(x, rule, NULL) {
		bool holds;

		if (++needs->steps > MAX_STEPS) {
			import_refuse(
				rule, "limit", "The rule contains itself, or has more than %d parts. Simplify it.", MAX_STEPS);
			return false;
		}
		holds = part_holds(c, x, scope, needs);
		all &= holds;
		any |= holds;
	}
	return rule && (import_among(import_attr(rule, "boolean-op") ?: import_attr(rule, "boolean_op"), "or") ? any : all);
}
