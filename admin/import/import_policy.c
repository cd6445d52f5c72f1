/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each service in the new file: where it runs, how it recovers, and what it demands. */
#include "config.h"

#include "clu_resource.h"
#include "import_model.h"

#define MAX_NESTING 20 /* rgmanager reads 24 levels */

static const char *reference(const struct import_service *s)
{
	return task_format("%s:%s", s->is_guest ? CLU_RES_VM : "service", s->name);
}

/* ---- placement ---- */

static bool is_single(const struct import_service *s)
{
	const struct import_rsc *first = s->members.at[0];

	return first->info.fate != IMPORT_INSTANCES && !first->info.stopped;
}

/* The primitives whose scores count: the service's own, and those of the services that run with it. */
static struct import_list voters_of(const struct import *c, struct import_service *s)
{
	struct import_list services = { 0 }, voters = { 0 };

	import_push(&services, s);
	IMPORT_EACH(struct import_service, leader, services) {
		IMPORT_EACH(struct import_rsc, p, leader->members)
			import_push(&voters, p);
		IMPORT_EACH(struct import_service, other, c->services)
			if (import_has(&other->with.hard, leader) && is_single(leader) && is_single(other))
				import_push_once(&services, other);
	}
	return voters;
}

static int stickiness_of(struct import *c, const struct import_list *voters)
{
	const struct import_setting usual = import_get(&c->properties, "default-resource-stickiness");
	int sum = 0;

	IMPORT_EACH(struct import_rsc, p, *voters) {
		const struct import_setting own = import_get(&p->meta, "resource-stickiness");

		sum = import_add_scores(sum, import_score(own.xml, own.value, import_score(usual.xml, usual.value, 0)));
	}
	return sum;
}

/* Fills in the scores, and returns the nodes of the domain. A node with a copy stays in it, with the worst score. */
static uint64_t score_nodes(const struct import *c, const struct import_service *s, const struct import_list *voters, int *scores)
{
	uint64_t active = c->all_nodes;

	IMPORT_EACH(struct import_rsc, p, s->members)
		active &= p->active_nodes;
	/* rgmanager itself avoids the nodes from which a follower is banned. */
	IMPORT_EACH(struct import_rsc, p, *voters) {
		for (unsigned i = 0; i < c->hosts.n; i++) {
			const int promotion = p->info.fate == IMPORT_REPLICA ? p->promotion_score[i] : 0;

			if (p->active_nodes & IMPORT_NODE(i))
				scores[i] = import_add_scores(scores[i], import_add_scores(p->score[i], promotion));
		}
	}
	if (!s->replica)
		return active;
	for (unsigned i = 0; i < c->hosts.n; i++)
		scores[i] = active & IMPORT_NODE(i) ? scores[i] : -IMPORT_INFINITY;
	if (s->replica->nodes & ~active)
		import_differs(s->replica->clone->xml, "promotion-ban",
			"A node with a copy is banned from the promotion. "
			"Hawser promotes it all the same, if no other copy is in sync.");
	return s->replica->nodes;
}

/* 1 for the best score among the nodes, 2 for the next one. */
static unsigned rank_of(const struct import *c, uint64_t nodes, const int *scores, unsigned node)
{
	unsigned rank = 1;

	for (unsigned i = 0; i < c->hosts.n; i++) {
		bool counts = nodes & IMPORT_NODE(i) && scores[i] > scores[node];

		for (unsigned k = 0; k < i; k++)
			counts &= !(nodes & IMPORT_NODE(k)) || scores[k] != scores[i];
		rank += counts;
	}
	return rank;
}

/* An ordered domain counts before any soft colocation. So it would turn the weights round. */
static void drop_outweighed(const struct import *c, const struct import_service *s, uint64_t nodes, int *scores)
{
	const int with = s->with.hard.n ? 0 : s->with.weight, apart = s->apart.hard.n ? 0 : s->apart.weight;
	int least = IMPORT_INFINITY, most = -IMPORT_INFINITY;

	for (unsigned i = 0; i < c->hosts.n; i++) {
		least = nodes & IMPORT_NODE(i) && scores[i] < least ? scores[i] : least;
		most = nodes & IMPORT_NODE(i) && scores[i] > most ? scores[i] : most;
	}
	if (most == least || (with <= most - least && apart <= most - least))
		return;
	memset(scores, 0, c->hosts.n * sizeof(*scores));
	import_differs(s->xml, "soft-colocation", "Its preferences for nodes are left out, since a colocation outweighs them.");
}

static uint64_t write_domain(struct import *c, struct import_service *s)
{
	int scores[CLU_MAX_NODES] = { 0 };
	const struct import_list voters = voters_of(c, s);
	const uint64_t nodes = score_nodes(c, s, &voters, scores);
	const int stickiness = stickiness_of(c, &voters);
	bool returns = false, stays = false;
	xmlNode *domain;

	drop_outweighed(c, s, nodes, scores);
	for (unsigned i = 0; i < c->hosts.n; i++)
		for (unsigned k = 0; k < c->hosts.n; k++)
			if (nodes & IMPORT_NODE(i) && nodes & IMPORT_NODE(k) && scores[i] > scores[k])
				*(import_add_scores(scores[k], stickiness) >= scores[i] ? &stays : &returns) = true;
	/* With nofailback, it would stay on a node from which a follower is banned. */
	IMPORT_EACH(struct import_rsc, p, voters)
		returns |= stays && p->service != s && nodes & ~p->active_nodes;
	if (nodes == c->all_nodes && !returns && !stays)
		return nodes;
	task_set_attr(s->out, "domain", s->name);
	domain = import_add(import_section(s->out->parent, "failoverdomains"), s->xml, "failoverdomain", "name", s->name,
		"ordered", returns || stays ? "1" : "", "restricted", nodes != c->all_nodes ? "1" : "", "nofailback",
		stays && !returns ? "1" : "");
	IMPORT_EACH(struct import_host, host, c->hosts)
		if (nodes & IMPORT_NODE(host->index))
			import_add(domain, NULL, "failoverdomainnode", "name", host->info.name, "priority",
				returns || stays ? task_format("%u", rank_of(c, nodes, scores, host->index)) : "");
	if (returns && stays)
		import_differs(s->xml, "stickiness",
			"Its stickiness outweighs only some of its preferences. The service fails back to any better node.");
	return nodes;
}

static void write_rule(const struct import_service *s, const char *attr, const struct import_rule *rule)
{
	json_t *names = json_array();

	IMPORT_EACH(struct import_service, other, rule->hard)
		task_push(names, reference(other));
	IMPORT_EACH(struct import_service, other, rule->soft)
		if (!import_has(&rule->hard, other) && (!rule->hard.n || rule == &s->depend))
			task_push(names, reference(other));
	task_set_attr(s->out, attr, task_join(names, " "));
	task_set_attr(s->out, task_format("%s_mode", attr), rule->soft.n && !rule->hard.n ? "soft" : NULL);
}

/* ---- utilization ---- */

static void add_amounts(struct import *c, xmlNode *owner, xmlNode *template, json_t *sums)
{
	struct import_list amounts = { 0 };

	import_read_sets(c, owner, "utilization", (struct import_scope){ 0 }, &amounts);
	import_read_sets(c, template, "utilization", (struct import_scope){ 0 }, &amounts);
	IMPORT_EACH(struct import_setting, a, amounts) {
		import_take_setting(a);
		if (import_is_first(&amounts, a))
			json_object_set_new(sums, a->name,
				json_integer(json_integer_value(json_object_get(sums, a->name)) + import_number(*a, 0)));
	}
}

/* With the default placement-strategy, Pacemaker ignores the amounts too. */
static void write_amounts(const struct import *c, xmlNode *element, const char *attr, json_t *sums)
{
	json_t *pairs = json_array(), *sum;
	const char *name;

	json_object_foreach(sums, name, sum)
		task_push(pairs, task_format("%s=%lld", name, (long long)json_integer_value(sum)));
	if (!import_among(import_get(&c->properties, "placement-strategy").value ?: "default", "default"))
		task_set_attr(element, attr, task_join(pairs, " "));
}

static void write_demand(struct import *c, const struct import_service *s)
{
	json_t *sums = json_object();

	IMPORT_EACH(struct import_rsc, p, s->members)
		add_amounts(c, p->xml, p->template, sums);
	write_amounts(c, s->out, "demand", sums);
}

/* ---- recovery ---- */

/* What follows a failed check, from the mildest to the strictest. */
struct recovery {
	enum {
		RESTART,
		RELOCATE,
		DISABLE
	} policy;
	unsigned max_restarts, expire_s; /* 0: no limit */
	bool fences, blocks_at_stop;
};

static void read_on_fail(bool may_fence, const struct import_op *op, struct recovery *r)
{
	const struct import_setting s = op->on_fail;

	if (!strcmp(op->name, "stop")) {
		r->blocks_at_stop |= s.value && !import_among(s.value, "fence");
		if (s.value && !import_among(s.value, "fence block"))
			import_differs(s.xml, "on-fail", "After a failed stop, the service waits for an operator.");
	} else if (!s.value || import_among(s.value, "restart ignore")) {
		if (s.value && !strcmp(op->name, "start") && import_among(s.value, "ignore"))
			import_differs(s.xml, "on-fail", "After a failed start, the service tries another node.");
	} else if (!op->interval_s) {
		if (!strcmp(op->name, "start"))
			import_differs(s.xml, "on-fail", "After a failed start, the service tries another node.");
	} else if (import_among(s.value, "fence") && may_fence) {
		r->fences = true;
		import_differs(s.xml, "on-fail", "A failed check fences the node only if another node can take over.");
	} else if (import_among(s.value, "stop block")) {
		r->policy = DISABLE;
		import_differs(s.xml, "on-fail", "A failed check stops the whole service, until \"clusvcadm -e\" enables it.");
	} else if (import_among(s.value, "standby fence")) {
		r->policy = r->policy ?: RELOCATE;
		import_differs(
			s.xml, "on-fail", "A failed check moves this service, and leaves the node's other services there.");
	} else {
		import_differs(s.xml, "on-fail", "A failed check restarts the service.");
	}
}

static struct recovery recovery_of(const struct import *c, const struct import_rsc *p)
{
	const struct import_setting limit = import_get(&p->meta, "migration-threshold");
	const int threshold = import_score(limit.xml, limit.value, 0);
	struct recovery r = { .policy = threshold == 1 ? RELOCATE : RESTART };

	r.expire_s = import_seconds(import_get(&p->meta, "failure-timeout"), 0);
	r.max_restarts = threshold > 1 && threshold < IMPORT_INFINITY ? (unsigned)threshold - 1 : 0;
	if (threshold > 0 && threshold < IMPORT_INFINITY)
		import_differs(limit.xml, "migration-threshold",
			"The failures count for the whole service. It moves, but the node is not banned.");
	IMPORT_EACH(struct import_op, op, p->ops)
		read_on_fail(c->has_fencing && p->info.fate != IMPORT_REPLICA, op, &r);
	return r;
}

/* Returns whether a member may restart without the rest of its service. */
static bool write_recovery(const struct import *c, const struct import_service *s)
{
	struct recovery all = { 0 };

	IMPORT_EACH(struct import_rsc, p, s->members) {
		const struct recovery r = recovery_of(c, p);

		all.policy = r.policy > all.policy ? r.policy : all.policy;
		all.fences |= r.fences;
		all.blocks_at_stop |= r.blocks_at_stop;
		if (r.max_restarts && (!all.max_restarts || r.max_restarts < all.max_restarts)) {
			all.max_restarts = r.max_restarts;
			all.expire_s = r.expire_s;
		}
		task_set_attr(p->out, "__on_failure", r.fences ? "fence" : NULL);
	}
	if (all.policy != RESTART)
		task_set_attr(s->out, "recovery", all.policy == RELOCATE ? "relocate" : "disable");
	if (all.policy == RESTART && all.max_restarts)
		import_set_number(s->out, "max_restarts", all.max_restarts);
	if (all.policy == RESTART && all.expire_s)
		import_set_number(s->out, "restart_expire_time", all.expire_s);
	task_set_attr(s->out, "on_stop_failure", c->has_fencing && !all.blocks_at_stop ? "fence" : NULL);
	/* The dependents of a service do not notice the restart of a subtree. */
	return all.policy == RESTART && !all.max_restarts && !all.fences && !s->is_needed;
}

/* ---- sensors ---- */

static const char *ping_command(const json_t *hosts, const char *separator)
{
	json_t *commands = json_array();

	FOR_EACH(host, hosts)
		task_push(commands, task_format("ping -nq -c 1 -w 3 %s", json_string_value(host)));
	return task_join(commands, separator);
}

static void write_tracks(const struct import_service *s, const struct import_sensor *sensor)
{
	const char *id = sensor->rsc->info.id;

	if (!sensor->needs_all) {
		import_add(s->out, sensor->rsc->xml, "track", "name", id, "link", sensor->link, "program",
			sensor->hosts ? ping_command(sensor->hosts, " || ") : sensor->program);
		return;
	}
	FOR_EACH(host, sensor->hosts)
		import_add(s->out, sensor->rsc->xml, "track", "name", task_format("%s-%zu", id, host_i + 1), "program",
			ping_command(json_pack("[O]", host), ""));
}

static void write_sensors(struct import *c, const struct import_service *s)
{
	const struct import_rsc *first = s->members.at[0];
	struct import_list sensors = { 0 };

	IMPORT_EACH(struct import_rsc, p, s->members)
		IMPORT_EACH(struct import_sensor, sensor, p->sensors)
			import_push_once(&sensors, sensor);
	IMPORT_EACH(struct import_sensor, sensor, sensors) {
		if (!s->is_guest && !first->clone) {
			write_tracks(s, sensor);
			continue;
		}
		import_push_once(&c->node_sensors, sensor);
		import_differs(sensor->rsc->xml, "sensor",
			"A guest, a clone or a replicated service reads it, so it becomes a health check. "
			"That moves all services of a node.");
	}
}

static void write_health(const struct import *c, xmlNode *rm)
{
	json_t *commands = json_array();

	IMPORT_EACH(struct import_sensor, sensor, c->node_sensors) {
		const char *hosts = task_join(sensor->hosts, " ");

		if (task_matches(hosts, "^([0-9.]+ ?)+$") && !sensor->needs_all && !*task_attr(rm, "health_gateway"))
			task_set_attr(rm, "health_gateway", hosts);
		else if (sensor->hosts)
			task_push(
				commands, task_format("(%s)", ping_command(sensor->hosts, sensor->needs_all ? " && " : " || ")));
		else
			task_push(commands, sensor->program ?: task_format("grep -qx 1 /sys/class/net/%s/carrier", sensor->link));
	}
	task_set_attr(rm, "health_program", task_join(commands, " && "));
}

/* ---- the service ---- */

static xmlNode *place_for(const struct import_rsc *p)
{
	unsigned depth = 0;

	if (!p->outer)
		return p->service->out;
	for (const xmlNode *n = p->outer->out; n != p->service->out; n = n->parent)
		depth++;
	if (depth < MAX_NESTING)
		return p->outer->out;
	import_differs(p->service->xml, "nesting",
		"Beyond %d levels its resources stand side by side. Storage and addresses start first there.", MAX_NESTING);
	return p->outer->out->parent;
}

static void read_other_meta(const struct import_rsc *p)
{
	const struct import_setting active = import_get(&p->meta, "multiple-active"), requires = import_get(&p->meta, "requires");

	import_accept(&p->meta, "critical allow-migrate description");
	if (active.value && !import_among(active.value, "stop_start"))
		import_differs(
			active.xml, "multiple-active", "If Hawser finds a resource on two nodes, it stops both and starts one.");
	if (import_among(requires.value, "nothing quorum"))
		import_differs(requires.xml, "requires",
			"In Hawser, each service needs quorum, and waits for the fencing of a lost node.");
}

static void write_members(struct import *c, struct import_service *s)
{
	struct import_rsc *first = s->members.at[0];
	unsigned n_outermost = 0;
	bool is_divisible;

	if (s->is_guest) {
		first->out = s->out;
		import_write_vm(c, first);
	}
	IMPORT_EACH(struct import_rsc, p, s->members) {
		p->info.service = reference(s);
		read_other_meta(p);
		if (!s->is_guest)
			import_write_resource(c, p, place_for(p));
		n_outermost += !p->outer;
	}
	is_divisible = write_recovery(c, s);
	IMPORT_EACH(struct import_rsc, p, s->members)
		if (is_divisible && (p->outer || n_outermost > 1))
			task_set_attr(p->out, "__independent_subtree", "1");
	if (!is_divisible && s->members.n > 1)
		import_differs(s->xml, "whole-restart",
			"After a failed check, Hawser recovers the whole service, not only the failed part.");
}

static void write_service(struct import *c, struct import_service *s, xmlNode *rm)
{
	struct import_rsc *first = s->members.at[0];
	unsigned n_nodes;

	s->out = import_add(rm, s->xml, s->is_guest ? CLU_RES_VM : "service", "name", s->name);
	if (s->is_guest || !import_is(s->xml, "primitive"))
		import_comment(s->out, task_attr(s->xml, "description"));
	n_nodes = (unsigned)__builtin_popcountll(write_domain(c, s));
	if (s->replica)
		task_set_attr(s->out, "replication", import_replication_mode(s->replica));
	else if (first->clone && first->clone->max_instances && first->clone->max_instances < n_nodes)
		import_set_number(s->out, "instances", first->clone->max_instances);
	else if (first->clone)
		task_set_attr(s->out, "instances", "all");
	if (s->replica && first->clone->max_instances < n_nodes)
		import_differs(first->clone->xml, "copies",
			"Hawser keeps a copy on each node of the failover domain. Remove the others from it.");
	if (s->replica && first->info.stopped)
		import_differs(first->clone->xml, "copies", "The service is disabled, but its copies run as standbys.");
	task_set_attr(s->out, "autostart", first->info.stopped ? "0" : NULL);
	task_set_attr(s->out, "standby_of", s->standby_of ? s->standby_of->name : NULL);
	write_rule(s, "depend", &s->depend);
	write_rule(s, "with", &s->with);
	write_rule(s, "apart", &s->apart);
	if (s->priority)
		import_set_number(s->out, "priority", s->priority);
	write_demand(c, s);
	write_sensors(c, s);
	write_members(c, s);
}

void import_write_services(struct import *c)
{
	const struct import_setting strategy = import_get(&c->properties, "placement-strategy");
	xmlNode *rm = import_section(c->out, "rm");

	task_set_attr(rm, "persistent_states", "1");
	IMPORT_EACH(struct import_service, s, c->services)
		write_service(c, s, rm);
	write_health(c, rm);
	IMPORT_EACH(struct import_host, host, c->hosts) {
		json_t *sums = json_object();

		add_amounts(c, host->xml, NULL, sums);
		write_amounts(c, host->out, "capacity", sums);
	}
	if (import_among(strategy.value, "balanced minimal"))
		import_differs(strategy.xml, "placement",
			"Among the nodes that have room, Hawser chooses the one with the fewest services.");
}
