/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which primitives form a service, how they are nested in it, and its name. */
#include "config.h"

#include <stdlib.h>

#include "import_model.h"

/* rgmanager holds "replica:NAME@NODEID" or "service:NAME" in 63 bytes. */
#define MAX_NAME 44
#define MAX_PLAIN_NAME 55
#define NUMBER_ROOM 5

static bool is_between_resources(const struct import_relation *rel)
{
	return import_runs(rel->rsc) && import_runs(rel->other) && rel->rsc != rel->other;
}

static void spread_stops(struct import *c)
{
	for (bool changed = true; changed;) {
		changed = false;
		IMPORT_EACH(struct import_relation, rel, c->relations) {
			if (!rel->hard || rel->kind == IMPORT_APART || !rel->other->info.stopped || rel->rsc->info.stopped ||
				!import_runs(rel->rsc) || rel->other->info.fate == IMPORT_FENCE_DEVICE)
				continue;
			rel->rsc->info.stopped = changed = true;
			import_differs(
				rel->rsc->xml, "blocked", "It needs a resource that is stopped, so its service is disabled too.");
		}
	}
}

static bool is_ordered_by_promotion(const struct import *c, const struct import_rsc *replica, const struct import_rsc *p)
{
	IMPORT_EACH(struct import_relation, rel, c->relations)
		if (rel->kind == IMPORT_AFTER &&
			((rel->rsc == p && rel->other == replica && rel->other_role == IMPORT_PROMOTED) ||
				(rel->rsc == replica && rel->other == p && rel->role == IMPORT_PROMOTED)))
			return true;
	return false;
}

/* Only the primary of a replicated service has a place that with= and apart= can name. Returns whether the relation remains. */
static bool settle_role(struct import *c, struct import_relation *rel, struct import_rsc *replica, enum import_role role)
{
	struct import_rsc *p = replica == rel->rsc ? rel->other : rel->rsc;

	if (replica->info.fate != IMPORT_REPLICA || role == IMPORT_PROMOTED)
		return true;
	if (rel->kind == IMPORT_WITH && role == IMPORT_STARTED && is_ordered_by_promotion(c, replica, p)) {
		import_differs(
			rel->xml, "role", "It names no role. It counts for the primary, since an order names the promotion.");
		return true;
	}
	if (rel->kind == IMPORT_APART && role == IMPORT_UNPROMOTED && replica == rel->other) {
		rel->kind = IMPORT_WITH;
		import_differs(rel->xml, "role", "A ban from the standbys becomes a colocation with the primary.");
		return true;
	}
	if (rel->kind == IMPORT_WITH && role == IMPORT_UNPROMOTED && replica == rel->other && p->info.fate == IMPORT_RESOURCE) {
		p->standby_of = replica;
		import_differs(rel->xml, "standby-of",
			"It becomes standby_of: the service runs at a standby that is in sync, or else at the primary.");
	} else if (rel->hard && rel->kind == IMPORT_WITH && rel->rsc->active_nodes & rel->other->nodes) {
		rel->rsc->nodes &= rel->other->nodes;
		rel->rsc->active_nodes &= rel->other->nodes;
		import_differs(rel->xml, "role",
			"It only limits the failover domain. Hawser does not check that the other resource runs there.");
	} else if (rel->hard) {
		import_refuse(
			rel->xml, "role", "Hawser places services by the primary only. Name the role Promoted, or use bans.");
	} else {
		import_differs(rel->xml, "role", "It is left out, since Hawser places services by the primary only.");
	}
	return false;
}

static void settle_relations(struct import *c)
{
	struct import_list kept = { 0 };

	IMPORT_EACH(struct import_relation, rel, c->relations) {
		if (!is_between_resources(rel) && (import_runs(rel->rsc) != import_runs(rel->other)))
			import_differs(rel->xml, "no-resource",
				"It is left out, since one of its resources is part of no service in Hawser.");
		if (!is_between_resources(rel))
			continue;
		if (rel->kind != IMPORT_AFTER &&
			!(settle_role(c, rel, rel->other, rel->other_role) && settle_role(c, rel, rel->rsc, rel->role)))
			continue;
		if (rel->kind == IMPORT_AFTER && rel->hard)
			import_push_once(&rel->rsc->after, rel->other);
		import_push(&kept, rel);
	}
	c->relations = kept;
}

/* ---- merging ---- */

static bool may_share_service(const struct import_relation *rel)
{
	const struct import_rsc *p = rel->rsc, *q = rel->other;

	if (rel->kind != IMPORT_WITH || !rel->hard || !rel->critical || p->info.stopped != q->info.stopped)
		return false;
	return p->clone == q->clone || (p->info.fate != IMPORT_INSTANCES && q->info.fate != IMPORT_INSTANCES);
}

static uint64_t nodes_of(const struct import_service *s)
{
	uint64_t nodes = UINT64_MAX;

	IMPORT_EACH(struct import_rsc, p, s->members)
		nodes &= p->active_nodes;
	return nodes;
}

/* A family is all that could become one service. */
static void find_families(struct import *c)
{
	IMPORT_EACH(struct import_relation, rel, c->relations) {
		const unsigned from = rel->rsc->service->family, to = rel->other->service->family;

		if (from == to || !may_share_service(rel))
			continue;
		IMPORT_EACH(struct import_rsc, p, c->primitives)
			if (p->service && p->service->family == from)
				p->service->family = to;
	}
}

/* Does s start after the goal by way of a service of another family? One service of both would wait for itself. */
static bool waits_outside(struct import *c, struct import_service *s, const struct import_service *goal, bool has_left)
{
	has_left |= s->family != goal->family;
	if (s == goal || s->visit[has_left] == c->visit)
		return s == goal && has_left;
	s->visit[has_left] = c->visit;
	IMPORT_EACH(struct import_rsc, p, s->members)
		IMPORT_EACH(struct import_rsc, q, p->after)
			if (waits_outside(c, q->service, goal, has_left))
				return true;
	return false;
}

static bool would_wait_for_itself(struct import *c, struct import_service *s, struct import_service *other)
{
	c->visit++;
	if (waits_outside(c, s, other, false))
		return true;
	c->visit++;
	return waits_outside(c, other, s, false);
}

/* A dependent with fewer nodes keeps a service of its own, so that the other can run where it cannot. */
static bool merge(struct import *c, const struct import_relation *rel)
{
	struct import_service *from = rel->rsc->service, *to = rel->other->service;

	if (from == to || !may_share_service(rel) || (from->replica && to->replica) || would_wait_for_itself(c, from, to))
		return false;
	if (from->replica ? !(nodes_of(from) & nodes_of(to)) : nodes_of(to) & ~nodes_of(from))
		return false;
	IMPORT_EACH(struct import_rsc, p, from->members) {
		p->service = to;
		import_push(&to->members, p);
	}
	to->replica = to->replica ?: from->replica;
	return true;
}

/* ---- nesting ---- */

static bool starts_after(struct import *c, struct import_rsc *p, const struct import_rsc *other)
{
	if (p == other || p->visit == c->visit)
		return p == other;
	p->visit = c->visit;
	IMPORT_EACH(struct import_rsc, q, p->after)
		if (starts_after(c, q, other))
			return true;
	return false;
}

/* From here on, `after` holds only members of the same service, and no circle. */
static void order_members(struct import *c, bool hard)
{
	IMPORT_EACH(struct import_relation, rel, c->relations) {
		if (rel->kind != IMPORT_AFTER || rel->hard != hard || rel->rsc->service != rel->other->service)
			continue;
		c->visit++;
		if (rel->rsc->info.fate == IMPORT_REPLICA)
			import_differs(rel->xml, "promotion-first",
				"The other resources of a replicated service start after its promotion, and stop before its demotion.");
		else if (!starts_after(c, rel->other, rel->rsc))
			import_push_once(&rel->rsc->after, rel->other);
		else if (hard)
			import_refuse(rel->xml, "circle",
				"The orders form a circle, so none of these resources can start. Remove one.");
		else
			import_differs(rel->xml, "circle",
				"It is left out, since other orders contradict it. Resources stop in reverse order.");
	}
}

static int compare_members(const void *a, const void *b)
{
	const struct import_rsc *p = *(struct import_rsc *const *)a, *q = *(struct import_rsc *const *)b;

	return (q->info.fate == IMPORT_REPLICA) - (p->info.fate == IMPORT_REPLICA) ?: (int)p->index - (int)q->index;
}

static void add_in_order(struct import *c, struct import_rsc *p, struct import_list *ret)
{
	if (p->visit == c->visit)
		return;
	p->visit = c->visit;
	IMPORT_EACH(struct import_rsc, q, p->after)
		add_in_order(c, q, ret);
	import_push(ret, p);
}

static bool is_within(const struct import_rsc *p, const struct import_rsc *outer)
{
	while (p && p != outer)
		p = p->outer;
	return p;
}

/* Siblings start by their types, so only nesting keeps an order. Orders that fit no tree become one chain. */
static void nest(struct import *c, struct import_service *s)
{
	struct import_list sorted = { 0 };
	bool is_tree = true;

	qsort(s->members.at, s->members.n, sizeof(*s->members.at), compare_members);
	c->visit++;
	IMPORT_EACH(struct import_rsc, p, s->members)
		add_in_order(c, p, &sorted);
	s->members = sorted;
	IMPORT_EACH(struct import_rsc, p, sorted) {
		p->outer = p == s->replica ? NULL : s->replica;
		IMPORT_EACH(struct import_rsc, q, p->after)
			p->outer = is_within(p->outer, q) ? p->outer : q;
		IMPORT_EACH(struct import_rsc, q, p->after)
			is_tree &= is_within(p->outer, q);
	}
	for (unsigned i = 1; !is_tree && i < sorted.n; i++)
		((struct import_rsc *)sorted.at[i])->outer = sorted.at[i - 1];
}

/* ---- names ---- */

/* What an administrator knows it by: a clone, a group that begins in it, or its first resource. */
static const struct import_rsc *namesake(const struct import_service *s)
{
	IMPORT_EACH(struct import_rsc, p, s->members) {
		const struct import_rsc *top = p->clone ?: p->parent;

		if (!top || p == s->replica)
			continue;
		IMPORT_EACH(struct import_rsc, first, top->primitives) {
			if (first == p)
				return top;
			if (import_runs(first))
				break;
		}
	}
	return s->replica ? s->replica->clone : s->members.at[0];
}

static bool is_name_taken(const struct import *c, const char *name)
{
	IMPORT_EACH(struct import_service, s, c->services)
		if (!strcasecmp(s->name, name))
			return true;
	return false;
}

static void name_service(struct import *c, struct import_service *s)
{
	const struct import_rsc *r = namesake(s), *first = s->members.at[0];
	const size_t max = first->clone ? MAX_NAME : MAX_PLAIN_NAME;
	int len = (int)(max - NUMBER_ROOM);

	s->xml = r->xml;
	s->name = r->info.id;
	while (strlen(s->name) > (size_t)len && (s->name[len] & 0xc0) == 0x80)
		len--;
	for (unsigned n = 1; strlen(s->name) > max || is_name_taken(c, s->name); n++)
		s->name = task_format("%.*s-%u", len, r->info.id, n);
	if (s->name != r->info.id)
		import_differs(
			r->xml, "name", "Its id is too long for a service, or is taken. The service is called %s.", s->name);
}

void import_form_services(struct import *c)
{
	spread_stops(c);
	settle_relations(c);
	IMPORT_EACH(struct import_rsc, p, c->primitives) {
		if (!import_runs(p))
			continue;
		p->service = import_new(sizeof(*p->service));
		*p->service = (struct import_service){ .replica = p->info.fate == IMPORT_REPLICA ? p : NULL, .family = p->index };
		import_push(&p->service->members, p);
	}
	find_families(c);
	for (bool changed = true; changed;) {
		changed = false;
		IMPORT_EACH(struct import_relation, rel, c->relations)
			changed |= merge(c, rel);
	}
	IMPORT_EACH(struct import_rsc, p, c->primitives)
		p->after = (struct import_list){ 0 };
	order_members(c, true);
	order_members(c, false);
	IMPORT_EACH(struct import_rsc, p, c->primitives) {
		if (!p->service || p->service->name)
			continue;
		nest(c, p->service);
		name_service(c, p->service);
		p->service->is_guest = p->service->members.n == 1 && import_fits_vm(p);
		import_push(&c->services, p->service);
	}
}
