/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Colocations, orders and groups become relations between pairs of primitives. */
#include "config.h"

#include <stdlib.h>

#include "import_model.h"

#define MAX_RELATIONS 20000

/* One side of a constraint: a resource_set, or what an attribute names. */
struct side {
	xmlNode *set;
	struct import_list resources;
	bool sequential;
	enum import_role role;
	const char *action;
};

static void add_referenced(struct import *c, xmlNode *element, const char *id, bool follow_tags, struct import_list *ret)
{
	struct import_rsc *r = xmlHashLookup(c->resources_by_id, BAD_CAST id);
	xmlNode *template = xmlHashLookup2(c->ids, BAD_CAST "template", BAD_CAST id);
	xmlNode *tag = follow_tags ? xmlHashLookup2(c->ids, BAD_CAST "tag", BAD_CAST id) : NULL;

	if (r) {
		import_push_once(ret, r);
	} else if (template) {
		IMPORT_EACH(struct import_rsc, p, c->primitives)
			if (p->template == template)
				import_push_once(ret, p);
	} else if (tag) {
		IMPORT_CHILDREN(ref, tag, "obj_ref")
			add_referenced(c, ref, task_attr(ref, "id"), false, ret);
	} else {
		import_differs(element, "stale-resource",
			"No resource has the id \"%.80s\", so this is left out. Pacemaker ignores it too.", id);
	}
}

struct import_list import_referenced(struct import *c, xmlNode *element, const char *id)
{
	struct import_list found = { 0 };

	if (id)
		add_referenced(c, import_take(element), id, true, &found);
	else
		import_refuse(element, "invalid",
			"It does not name its resources. If the CIB is old, run \"cibadmin --upgrade\" on a copy.");
	return found;
}

/* The first or the last member stands for a group. An instance of a cloned group counts also if its end is stopped. */
static struct import_list ends_of(const struct import_rsc *r, bool last)
{
	const bool is_clone = r->primitives.n && ((const struct import_rsc *)r->primitives.at[0])->clone == r;
	struct import_list ends = { 0 };

	IMPORT_EACH(struct import_rsc, p, r->primitives) {
		last &= !(is_clone && p->disabled);
		if (import_runs(p) && (!ends.n || r->scattered))
			import_push(&ends, p);
		else if (import_runs(p) && last)
			ends.at[0] = p;
	}
	if (!ends.n && r->primitives.n)
		import_push(&ends, r->primitives.at[0]);
	return ends;
}

static bool is_full(struct import *c, xmlNode *constraint)
{
	if (c->relations.n >= MAX_RELATIONS)
		import_refuse(constraint, "limit", "The constraints relate more than %d pairs of resources. Simplify the sets.",
			MAX_RELATIONS);
	return c->relations.n >= MAX_RELATIONS;
}

static void relate(struct import *c, struct import_relation how, const struct import_rsc *r, const struct import_rsc *other)
{
	const struct import_list firsts = ends_of(r, false), lasts = ends_of(other, how.kind != IMPORT_APART);

	IMPORT_EACH(struct import_rsc, p, firsts) {
		IMPORT_EACH(struct import_rsc, q, lasts) {
			const char *influence = import_attr(how.xml, "influence");
			struct import_relation *rel;

			if (is_full(c, how.xml))
				return;
			rel = import_new(sizeof(*rel));
			*rel = how;
			rel->rsc = p;
			rel->other = q;
			rel->critical = import_bool(how.xml, influence, import_flag(&p->meta, "critical", true));
			import_push(&c->relations, rel);
		}
	}
}

static void relate_group(struct import *c, const struct import_rsc *group)
{
	struct import_rsc *before = NULL;

	IMPORT_EACH(struct import_rsc, p, group->primitives) {
		if (!import_runs(p))
			continue;
		if (before)
			relate(c, (struct import_relation){ IMPORT_AFTER, group->xml, .hard = true }, p, before);
		if (before && !group->scattered)
			relate(c, (struct import_relation){ IMPORT_WITH, group->xml, .hard = true }, p, before);
		before = p;
	}
}

static struct side side_of_attribute(struct import *c, xmlNode *constraint, const char *attr)
{
	return (struct side){ .resources = import_referenced(c, constraint, import_attr(constraint, attr)),
		.role = import_role(constraint, import_attr(constraint, task_format("%s-role", attr))),
		.action = import_attr(constraint, task_format("%s-action", attr)) };
}

static struct side side_of_set(struct import *c, xmlNode *element)
{
	xmlNode *set = import_resolve(c, element);
	struct side s = { set, .sequential = import_bool(set, import_attr(set, "sequential"), true),
		.role = import_role(set, import_attr(set, "role")), .action = import_attr(set, "action") };

	IMPORT_CHILDREN(ref, set, "resource_ref")
		add_referenced(c, import_take(ref), task_attr(ref, "id"), true, &s.resources);
	return s;
}

/* Towards another set, a sequential set acts through its first or its last member. */
static struct side end_of(struct side s, bool last)
{
	if (s.sequential && s.resources.n)
		s.resources = (struct import_list){ s.resources.at + (last ? s.resources.n - 1 : 0), 1 };
	return s;
}

static struct side member_of(struct side s, unsigned i)
{
	s.resources = (struct import_list){ s.resources.at + i, 1 };
	return s;
}

static void relate_sides(struct import *c, struct import_relation how, struct side s, struct side other)
{
	how.role = s.role;
	how.other_role = other.role;
	IMPORT_EACH(struct import_rsc, r, s.resources)
		IMPORT_EACH(struct import_rsc, o, other.resources)
			if (c->relations.n < MAX_RELATIONS || !is_full(c, how.xml))
				relate(c, how, r, o);
			else
				return;
}

/* ---- colocation ---- */

static void colocate(struct import *c, xmlNode *constraint, int score, struct side s, struct side with)
{
	const bool hard = score == IMPORT_INFINITY || score == -IMPORT_INFINITY;

	if (score)
		relate_sides(c,
			(struct import_relation){
				score > 0 ? IMPORT_WITH : IMPORT_APART, constraint, .hard = hard, .weight = abs(score) },
			s, with);
}

static void colocate_members(struct import *c, xmlNode *constraint, int score, struct side s)
{
	const char *ordering = import_attr(s.set, "ordering");
	const bool reversed = score > 0 && ordering && strcmp(ordering, "group");

	for (unsigned i = 1; s.sequential && i < s.resources.n && !is_full(c, constraint); i++)
		for (unsigned k = score > 0 ? i - 1 : 0; k < i; k++)
			colocate(c, constraint, score, member_of(s, reversed ? k : i), member_of(s, reversed ? i : k));
}

static void read_colocation(struct import *c, xmlNode *constraint)
{
	const int score = import_score(constraint, import_attr(constraint, "score"), 0);
	const char *attribute = import_attr(constraint, "node-attribute");
	struct side before = { 0 };

	(void)import_attr(constraint, "influence");
	if (attribute && !import_among(attribute, "#uname #id")) {
		if (score == IMPORT_INFINITY || score == -IMPORT_INFINITY)
			import_refuse(constraint, "node-attribute",
				"Hawser colocates by the node only. Remove node-attribute, or use bans.");
		else
			import_differs(constraint, "node-attribute", "It is left out, since Hawser colocates by the node only.");
		import_cover(constraint);
		return;
	}
	if (!import_child(constraint, "resource_set"))
		colocate(c, constraint, score, side_of_attribute(c, constraint, "rsc"),
			side_of_attribute(c, constraint, "with-rsc"));
	IMPORT_CHILDREN(set, constraint, "resource_set") {
		const struct side s = side_of_set(c, set);

		colocate_members(c, constraint, import_score(set, import_attr(s.set, "score"), score), s);
		colocate(c, constraint, score, end_of(before, false), end_of(s, true));
		before = s;
	}
}

/* ---- order ---- */

static bool goes_down(const char *action)
{
	return import_among(action, "stop demote");
}

/* "Stop A, then stop B" is "start B, then start A" as seen by the stops. */
static void order(struct import *c, struct import_relation how, bool symmetrical, struct side first, struct side then)
{
	if (!first.resources.n || !then.resources.n)
		return;
	first.role = import_among(first.action, "promote demote") ? IMPORT_PROMOTED : IMPORT_STARTED;
	then.role = import_among(then.action, "promote demote") ? IMPORT_PROMOTED : IMPORT_STARTED;
	if (goes_down(first.action) != goes_down(then.action)) {
		import_differs(how.xml, "mixed-order",
			"It is left out, since Hawser does not order a start against the stop of another service.");
		return;
	}
	how.only_starts = !symmetrical && !goes_down(first.action);
	how.only_stops = !symmetrical && goes_down(first.action);
	how.hard &= !how.only_stops;
	if (goes_down(first.action))
		relate_sides(c, how, first, then);
	else
		relate_sides(c, how, then, first);
}

static bool is_mandatory(xmlNode *element, bool otherwise)
{
	const char *kind = import_attr(element, "kind"), *score = import_attr(element, "score");

	if (import_among(kind, "Serialize"))
		import_differs(element, "serialize",
			"The services start in this order, but a start does not wait for the end of another.");
	return kind ? import_among(kind, "Mandatory") : import_score(element, score, otherwise) != 0;
}

/* Where one of several resources is enough, waiting for all of them could keep a service down. */
static bool needs_all(xmlNode *element)
{
	if (import_bool(element, import_attr(element, "require-all"), true))
		return true;
	import_differs(element, "require-all", "Hawser cannot wait for one of several services. The order becomes optional.");
	return false;
}

static void read_order(struct import *c, xmlNode *constraint)
{
	const bool symmetrical = import_bool(constraint, import_attr(constraint, "symmetrical"), true);
	const bool hard = is_mandatory(constraint, true), all = needs_all(constraint);
	struct import_relation how = { IMPORT_AFTER, constraint, .hard = hard && all };
	struct side before = { 0 };

	if (!import_child(constraint, "resource_set")) {
		struct side first = side_of_attribute(c, constraint, "first"), then = side_of_attribute(c, constraint, "then");

		then.action = then.action ?: first.action;
		order(c, how, symmetrical, first, then);
	}
	IMPORT_CHILDREN(set, constraint, "resource_set") {
		const struct side s = side_of_set(c, set);

		how.hard = is_mandatory(s.set, hard);
		for (unsigned i = 1; s.sequential && i < s.resources.n; i++)
			order(c, how, import_bool(s.set, import_attr(s.set, "symmetrical"), symmetrical), member_of(s, i - 1),
				member_of(s, i));
		how.hard = (!before.set || needs_all(before.set)) && hard && all;
		(void)import_attr(s.set, "require-all");
		order(c, how, symmetrical, end_of(before, true), end_of(s, false));
		before = s;
	}
}

void import_constraints(struct import *c)
{
	import_cover(import_child(c->configuration, "tags"));
	IMPORT_EACH(struct import_rsc, r, c->resources)
		if (import_is(r->xml, "group"))
			relate_group(c, r);
	IMPORT_CHILDREN(x, import_take(import_child(c->configuration, "constraints")), NULL) {
		if (import_is(x, "rsc_location"))
			import_location(c, x);
		else if (import_is(x, "rsc_colocation"))
			read_colocation(c, x);
		else if (import_is(x, "rsc_order"))
			read_order(c, x);
		else if (import_is(x, "rsc_ticket"))
			import_refuse(x, "ticket", "Hawser has no tickets. Make one cluster with a quorum device.");
	}
	import_allow_nodes(c);
}
