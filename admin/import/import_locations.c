/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Location constraints: each primitive gets a score for each node, and the sensors that its rules read. */
#include "config.h"

#include "import_model.h"

/* A group's score counts once, and its ban holds for each member. */
static void apply(struct import_rsc *r, enum import_role role, const struct import_host *host, int score)
{
	bool first = true;

	IMPORT_EACH(struct import_rsc, p, r->primitives) {
		int *sum = role == IMPORT_PROMOTED ? &p->promotion_score[host->index] : &p->score[host->index];

		if (first || score < 0 || r->scattered)
			*sum = import_add_scores(*sum, score);
		if (role != IMPORT_PROMOTED)
			p->mentioned |= IMPORT_NODE(host->index);
		first &= !import_runs(p);
	}
}

struct outcome {
	bool holds;
	int score; /* 0 unless it holds */
};

static struct outcome evaluate(struct import *c, xmlNode *rule, struct import_scope scope, struct import_needs *needs)
{
	const char *attribute = import_attr(rule, "score-attribute") ?: import_attr(rule, "score_attribute");
	const char *score = import_attr(rule, "score");

	needs->steps = 0;
	if (!import_rule_holds(c, rule, scope, needs))
		return (struct outcome){ false, 0 };
	if (attribute)
		score = import_node_attribute(c, attribute, scope, needs) ?: "-INFINITY";
	return (struct outcome){ true, import_score(rule, score, 0) };
}

static bool is_worse_with(struct import *c, xmlNode *rule, struct import_rsc *r, struct import_sensor *sensor, const char *value)
{
	struct import_needs needs = { 0 };

	IMPORT_EACH(struct import_host, host, c->hosts)
		if (evaluate(c, rule, (struct import_scope){ host, r, .sensor = sensor, .sensor_value = value }, &needs).score <
			evaluate(c, rule, (struct import_scope){ .host = host, .rsc = r }, &needs).score)
			return true;
	return false;
}

static void watch(struct import *c, xmlNode *rule, struct import_rsc *r, struct import_sensor *sensor)
{
	if (!(sensor->hosts || sensor->link || sensor->program) || !is_worse_with(c, rule, r, sensor, sensor->bad)) {
		import_differs(rule, "sensor", "No check replaces it: the attribute %.80s counts as good on all nodes.",
			sensor->attribute);
		return;
	}
	sensor->needs_all |= sensor->almost && is_worse_with(c, rule, r, sensor, sensor->almost);
	IMPORT_EACH(struct import_rsc, p, r->primitives)
		import_push_once(&p->sensors, sensor);
	import_differs(rule, "sensor",
		"A failed check moves a service to a node that passes it. If all nodes fail it, the service runs on.");
}

/* The agent pgsql publishes each copy's state as ID-status. Rules on that place the address of the standby. */
static bool follows_standby(struct import *c, xmlNode *constraint, struct import_rsc *r, const char *attribute)
{
	IMPORT_EACH(struct import_rsc, replica, c->primitives) {
		if (replica->info.fate != IMPORT_REPLICA || strcmp(attribute, task_format("%s-status", replica->info.id)) ||
			!task_first(constraint, ".//expression[starts-with(@value, 'HS:')]"))
			continue;
		IMPORT_EACH(struct import_rsc, p, r->primitives)
			p->standby_of = replica;
		return true;
	}
	return false;
}

/* For a rule that needs the time, or an attribute that some program sets. */
static void judge_dynamic(
	struct import *c, xmlNode *constraint, xmlNode *rule, struct import_rsc *r, const struct import_needs *needs, bool bans)
{
	if (needs->time && task_begins(task_attr(constraint, "id"), "cli-"))
		import_differs(rule, "leftover", "A move or ban with a lifetime has left this rule. It is left out.");
	else if (needs->time && (bans || import_score(rule, import_attr(rule, "score"), 0) == -IMPORT_INFINITY))
		import_refuse(rule, "rule",
			"Hawser has no bans by the time. Remove it, and let a timer run \"clusvcadm -d\" and \"clusvcadm -e\".");
	else if (needs->time)
		import_differs(
			rule, "rule", "A preference by the time is left out. A failover domain can have a failback_window.");
	else if (follows_standby(c, constraint, r, needs->unknown))
		import_differs(rule, "standby-of",
			"It becomes standby_of: the service runs at a standby that is in sync, or else at the primary.");
	else if (bans && strcmp(needs->unknown, "pingd"))
		import_refuse(rule, "rule",
			"The resource runs only where a program has set the node attribute %.80s. "
			"Hawser has no such attributes. Remove the rule, and give the service a <track> or with= afterwards.",
			needs->unknown);
	else
		import_differs(rule, "rule",
			"It is left out, since no node has the attribute %.80s in the CIB. A <track> can replace it.",
			needs->unknown);
	import_cover(rule);
}

static void apply_rule(struct import *c, xmlNode *constraint, xmlNode *rule, struct import_rsc *r, const char *role_text)
{
	const enum import_role role = import_role(rule, import_attr(rule, "role") ?: role_text);
	struct outcome outcomes[CLU_MAX_NODES] = { 0 };
	struct import_needs needs = { 0 };
	bool bans = false;

	IMPORT_EACH(struct import_host, host, c->hosts) {
		outcomes[host->index] = evaluate(c, rule, (struct import_scope){ .host = host, .rsc = r }, &needs);
		bans |= outcomes[host->index].score == -IMPORT_INFINITY;
	}
	if (needs.time || needs.unknown) {
		judge_dynamic(c, constraint, rule, r, &needs, bans);
		return;
	}
	IMPORT_EACH(struct import_host, host, c->hosts)
		if (outcomes[host->index].holds)
			apply(r, role, host, outcomes[host->index].score);
	IMPORT_EACH(struct import_sensor, sensor, needs.sensors)
		watch(c, rule, r, sensor);
}

static void apply_constraint(struct import *c, xmlNode *constraint, struct import_rsc *r, const char *role)
{
	const char *node = import_attr(constraint, "node");
	const struct import_host *host = import_host_named(c, node);

	if (host)
		apply(r, import_role(constraint, role), host, import_score(constraint, import_attr(constraint, "score"), 0));
	else if (node)
		import_differs(constraint, "stale-node", "It is left out, since %.80s is no node of the cluster.", node);
	else if (!import_child(constraint, "rule"))
		import_refuse(constraint, "invalid", "It has neither a node nor a rule. Correct it.");
	if (!host)
		(void)import_attr(constraint, "score");
	IMPORT_CHILDREN(x, constraint, "rule") {
		xmlNode *rule = import_resolve(c, x);

		if (rule)
			apply_rule(c, constraint, rule, r, role);
	}
}

static struct import_list matching(struct import *c, xmlNode *constraint, const char *pattern)
{
	const bool inverted = *pattern == '!';
	struct import_list found = { 0 };

	IMPORT_EACH(struct import_rsc, r, c->resources)
		if (!r->parent && import_pattern_matches(constraint, pattern + inverted, r->info.id) != inverted)
			import_push(&found, r);
	return found;
}

void import_location(struct import *c, xmlNode *constraint)
{
	const char *pattern = import_attr(constraint, "rsc-pattern"), *role = import_attr(constraint, "role");
	const char *id = task_attr(constraint, "id");
	struct import_list targets = { 0 };

	(void)import_attr(constraint, "resource-discovery");
	if (task_begins(id, "drbd-fence-by-handler")) {
		import_differs(constraint, "leftover",
			"DRBD has set this ban because a copy is out of date. It is left out. "
			"Wait until both copies are in sync.");
		import_cover(constraint);
		return;
	}
	if (task_begins(id, "cli-") && !task_first(constraint, ".//date_expression"))
		import_differs(
			constraint, "leftover", "A move or ban has left this constraint. It counts like any other.");
	if (pattern)
		targets = matching(c, constraint, pattern);
	else if (!import_child(constraint, "resource_set"))
		targets = import_referenced(c, constraint, import_attr(constraint, "rsc"));
	IMPORT_EACH(struct import_rsc, r, targets)
		apply_constraint(c, constraint, r, role);
	IMPORT_CHILDREN(x, constraint, "resource_set") {
		xmlNode *set = import_resolve(c, x);

		(void)import_attr(set, "sequential");
		IMPORT_CHILDREN(ref, set, "resource_ref") {
			targets = import_referenced(c, ref, task_attr(ref, "id"));
			IMPORT_EACH(struct import_rsc, r, targets)
				apply_constraint(c, constraint, r, import_attr(set, "role") ?: role);
		}
	}
	if (!targets.n)
		import_cover(constraint);
}

/* The CIB does not say which two nodes have DRBD's disks, unless its scores do. */
static void choose_pair(struct import *c, struct import_rsc *p)
{
	uint64_t best = 0;

	IMPORT_EACH(struct import_host, host, c->hosts) {
		unsigned as_good = 0;

		IMPORT_EACH(struct import_host, other, c->hosts)
			as_good += p->nodes & IMPORT_NODE(other->index) && p->score[other->index] >= p->score[host->index];
		best |= as_good <= 2 ? IMPORT_NODE(host->index) & p->nodes : 0;
	}
	if (__builtin_popcountll(best) == 2 && p->clone->max_instances <= 2)
		p->nodes = best;
	else
		import_refuse(p->clone->xml, "drbd-nodes",
			"Hawser runs DRBD on two nodes, and this clone may run on more. Ban it from those that have no disk.");
}

void import_allow_nodes(struct import *c)
{
	const bool symmetric = import_flag(&c->properties, "symmetric-cluster", true);

	IMPORT_EACH(struct import_rsc, p, c->primitives) {
		uint64_t never_promoted = 0;

		IMPORT_EACH(struct import_host, host, c->hosts) {
			p->nodes |= p->score[host->index] >= 0 ? IMPORT_NODE(host->index) : 0;
			never_promoted |= p->promotion_score[host->index] == -IMPORT_INFINITY ? IMPORT_NODE(host->index) : 0;
		}
		p->nodes &= symmetric ? c->all_nodes : p->mentioned;
		if (p->info.fate == IMPORT_REPLICA && import_among(p->info.agent, "drbd") && __builtin_popcountll(p->nodes) > 2)
			choose_pair(c, p);
		p->active_nodes = p->nodes & ~(p->info.fate == IMPORT_REPLICA ? never_promoted : 0);
		if (p->active_nodes || !import_runs(p))
			continue;
		import_differs(p->xml, "no-node",
			"The constraints allow it on no node. Its service is disabled instead, and has no such ban.");
		p->active_nodes = p->nodes = p->nodes ?: c->all_nodes;
		p->disabled = p->info.stopped = true;
	}
}
