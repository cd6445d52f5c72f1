/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The relations that remain between services: depend=, with=, apart=, standby_of= and priority=. */
#include "config.h"

#include "import_model.h"

enum graph {
	WAITS,
	YIELDS
};

static struct import_list *edges(struct import_service *s, enum graph g)
{
	return g == WAITS ? &s->waits_for : &s->yields_to;
}

static bool reaches(struct import *c, enum graph g, struct import_service *s, const struct import_service *goal)
{
	if (s == goal || s->visit[0] == c->visit)
		return s == goal;
	s->visit[0] = c->visit;
	IMPORT_EACH(struct import_service, next, *edges(s, g))
		if (reaches(c, g, next, goal))
			return true;
	return false;
}

/* false: it would close a circle. */
static bool add_edge(struct import *c, enum graph g, struct import_service *s, struct import_service *other)
{
	if (import_has(edges(s, g), other))
		return true;
	c->visit++;
	if (reaches(c, g, other, s))
		return false;
	import_push(edges(s, g), other);
	return true;
}

static bool is_colocated(const struct import *c, const struct import_service *s, const struct import_service *other)
{
	IMPORT_EACH(struct import_relation, rel, c->relations)
		if (rel->kind == IMPORT_WITH && rel->hard && rel->rsc->service == s && rel->other->service == other)
			return true;
	return false;
}

/* depend= on a service with instances means the instance on the same node. */
static bool may_depend(const struct import *c, const struct import_relation *rel)
{
	const struct import_rsc *q = rel->other;

	if (q->info.fate != IMPORT_INSTANCES || is_colocated(c, rel->rsc->service, q->service))
		return true;
	if (rel->rsc->nodes & ~q->nodes || q->clone->max_instances < (unsigned)__builtin_popcountll(q->nodes)) {
		import_differs(rel->xml, "clone-order",
			"It becomes optional. Hawser can wait only for the instance on the same node, and some nodes have none.");
		return false;
	}
	import_differs(rel->xml, "clone-order", "The service waits for the instance on its own node, not for all of them.");
	return true;
}

static void tell_reversed(const struct import_relation *rel)
{
	import_differs(rel->xml, "reversed-order",
		"It is reversed: %s starts first, since %s must run beside it. "
		"A server that binds to a floating address then needs net.ipv4.ip_nonlocal_bind.",
		rel->rsc->service->name, rel->other->service->name);
}

static void add_order(struct import *c, struct import_relation *rel)
{
	struct import_service *s = rel->rsc->service, *other = rel->other->service;

	/* The instances on the other nodes do without it anyway. */
	if (rel->rsc->info.fate == IMPORT_INSTANCES && rel->other->info.fate != IMPORT_INSTANCES && is_colocated(c, other, s)) {
		tell_reversed(rel);
		return;
	}
	if (!may_depend(c, rel)) {
		rel->hard = false;
		return;
	}
	if (add_edge(c, WAITS, s, other)) {
		import_push_once(rel->only_starts && !s->replica ? &s->depend.soft : &s->depend.hard, other);
		other->is_needed = true;
		if (rel->other == other->replica && rel->other_role != IMPORT_PROMOTED)
			import_differs(rel->xml, "role", "The service waits until the other one has a primary.");
	} else if (rel->rsc == s->replica) {
		import_differs(rel->xml, "circle", "It is left out, since the other service waits for this one.");
	} else {
		import_refuse(rel->xml, "circle",
			"The services %s and %s would wait for each other. Remove an order between them.", s->name, other->name);
	}
}

static void add_with(struct import *c, const struct import_relation *rel)
{
	struct import_service *s = rel->rsc->service, *other = rel->other->service;

	if (rel->other->info.fate == IMPORT_INSTANCES && import_has(&s->depend.hard, other))
		return;
	if (add_edge(c, WAITS, s, other)) {
		import_push_once(&s->with.hard, other);
		other->is_needed = true;
		if (rel->other->info.fate != IMPORT_INSTANCES)
			import_differs(rel->xml, "with",
				"It becomes with= between two services. A failed start of the follower does not move the other.");
	} else if (rel->rsc->info.fate == IMPORT_INSTANCES || rel->other->info.fate != IMPORT_INSTANCES) {
		import_push_once(&other->with.hard, s);
		import_push_once(&other->waits_for, s);
		s->is_needed = true;
		import_differs(rel->xml, "with",
			"It becomes with= in the other direction: the service that starts first chooses the node.");
	} else {
		import_refuse(rel->xml, "circle",
			"The clone %s waits for %s, which must run beside it. Remove the order or the colocation.", other->name,
			s->name);
	}
}

static void add_colocation(struct import *c, const struct import_relation *rel)
{
	struct import_service *s = rel->rsc->service, *other = rel->other->service;

	if (rel->kind == IMPORT_APART && rel->hard) {
		import_push_once(&s->apart.hard, other);
		(void)add_edge(c, YIELDS, s, other);
	} else if (rel->hard) {
		add_with(c, rel);
	} else {
		struct import_rule *rule = rel->kind == IMPORT_WITH ? &s->with : &s->apart;

		import_push_once(&rule->soft, other);
		rule->weight = rel->weight > rule->weight ? rel->weight : rule->weight;
		import_differs(rel->xml, "soft-colocation",
			"It counts only at a start, among nodes that the failover domain rates alike.");
	}
}

static void add_optional_order(struct import *c, const struct import_relation *rel, bool may_rank)
{
	struct import_service *s = rel->rsc->service, *other = rel->other->service;

	if (import_has(&s->depend.hard, other) || import_has(&s->with.hard, other))
		return;
	if (!rel->only_stops && import_has(&other->waits_for, s))
		tell_reversed(rel);
	else if (!rel->only_stops && may_rank && add_edge(c, YIELDS, s, other))
		import_differs(rel->xml, "optional-order",
			"It becomes a priority: the first service begins its start first, but nothing waits.");
	else
		import_differs(rel->xml, "optional-order", "It is left out. The services start and stop independently.");
}

/* A service has one mode for each attribute. */
static void tell_mixed_modes(const struct import_relation *rel)
{
	const struct import_service *s = rel->rsc->service;
	const struct import_rule *rules[] = { [IMPORT_WITH] = &s->with, [IMPORT_APART] = &s->apart, [IMPORT_AFTER] = &s->depend };
	const struct import_rule *rule = rules[rel->kind];

	if (!rule->hard.n || !import_has(&rule->soft, rel->other->service) || import_has(&rule->hard, rel->other->service))
		return;
	if (rel->kind == IMPORT_AFTER)
		import_differs(rel->xml, "mixed-modes", "It becomes symmetrical, like the service's other orders.");
	else
		import_differs(rel->xml, "mixed-modes",
			"It is left out, since the service also has a mandatory colocation of this kind.");
}

static int weight_of(const struct import_service *s)
{
	int weight = -IMPORT_INFINITY;

	IMPORT_EACH(struct import_rsc, p, s->members) {
		const struct import_setting priority = import_get(&p->meta, "priority");
		const int own = import_score(priority.xml, priority.value, 0);

		weight = own > weight ? own : weight;
	}
	return weight;
}

static unsigned settle_priority(struct import *c, struct import_service *s)
{
	if (s->visit[0] == c->visit)
		return s->priority;
	s->visit[0] = c->visit;
	IMPORT_EACH(struct import_service, other, s->yields_to)
		if (settle_priority(c, other) >= s->priority)
			s->priority = other->priority + 1;
	return s->priority;
}

/* Pacemaker's highest priority becomes 0, and the next one 1. */
static void rank(struct import *c)
{
	int *weights = import_new(c->services.n * sizeof(*weights));
	bool *repeats = import_new(c->services.n);

	IMPORT_EACH(struct import_service, s, c->services) {
		weights[s_i] = weight_of(s);
		for (unsigned k = 0; k < s_i; k++)
			repeats[s_i] |= weights[k] == weights[s_i];
	}
	IMPORT_EACH(struct import_service, s, c->services)
		for (unsigned k = 0; k < c->services.n; k++)
			s->priority += !repeats[k] && weights[k] > weights[s_i];
	c->visit++;
	IMPORT_EACH(struct import_service, s, c->services)
		settle_priority(c, s);
}

/* Under Pacemaker, the resources before a blocked one run on. */
static void tell_reach(const struct import_relation *rel)
{
	const struct import_service *s = rel->rsc->service;
	const bool may_block = rel->kind == IMPORT_APART || rel->rsc->active_nodes & ~rel->other->active_nodes;

	if (rel->hard && may_block && s->members.n > 1 && (rel->rsc != s->members.at[0] || !import_is(s->xml, "group")))
		import_differs(rel->xml, "whole-service",
			"It holds for all of the service %s. If it cannot be met, no part of that runs.", s->name);
}

static bool is_across(const struct import_relation *rel)
{
	return rel->rsc->service != rel->other->service;
}

/* An order of a promotion comes last: it is the one to lose in a circle. */
static void add_orders(struct import *c, bool of_replicas)
{
	IMPORT_EACH(struct import_relation, rel, c->relations) {
		const struct import_service *s = rel->rsc->service;

		if (rel->kind != IMPORT_AFTER || !rel->hard || !is_across(rel) || (rel->rsc == s->replica) != of_replicas)
			continue;
		if (s->standby_of != rel->other->service)
			add_order(c, rel);
	}
}

void import_relate_services(struct import *c)
{
	/* With demands, a priority also lets one service displace another. */
	const bool may_rank = import_among(import_get(&c->properties, "placement-strategy").value ?: "default", "default");

	IMPORT_EACH(struct import_rsc, p, c->primitives)
		if (p->standby_of && p->service)
			p->service->standby_of = p->standby_of->service;
	add_orders(c, false);
	add_orders(c, true);
	IMPORT_EACH(struct import_relation, rel, c->relations) {
		if (rel->kind != IMPORT_AFTER && is_across(rel))
			add_colocation(c, rel);
		else if (rel->kind == IMPORT_APART && rel->hard)
			import_refuse(rel->xml, "circle", "Other constraints keep these resources together. Remove one of them.");
	}
	IMPORT_EACH(struct import_relation, rel, c->relations) {
		if (rel->kind == IMPORT_AFTER && !rel->hard && is_across(rel))
			add_optional_order(c, rel, may_rank);
		else if (is_across(rel))
			tell_mixed_modes(rel);
		if (is_across(rel))
			tell_reach(rel);
	}
	rank(c);
}
