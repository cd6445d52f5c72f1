/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What becomes of the services (rg_rehearsal.h), in words. */
#include "config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "ccs_rehearsal.h"
#include "clu_client.h"
#include "clu_finding.h"
#include "clu_table.h"
#include "rehearse.h"
#include "rg_agents.h"
#include "rg_assumed.h"
#include "rg_rehearsal.h"
#include "status_parts.h"

#define MAX_TYPES 64
#define MAX_NAMED 5u /* services in one sentence */

/* The daemon's registry looks at an agent's file for every resource. Once for each type is enough here. */
struct registry {
	struct rg_assumed assumed;
	struct {
		char type[RG_NAME_MAX];
		const struct rg_meta *meta;
	} known[MAX_TYPES];
	unsigned n;
};

static const struct rg_meta *lookup(void *ctx, const char *type, const char **why)
{
	struct registry *r = ctx;
	const struct rg_meta *m;

	for (unsigned i = 0; i < r->n; i++)
		if (!strcmp(r->known[i].type, type))
			return r->known[i].meta;
	m = rg_assumed_lookup(&r->assumed, type, why);
	if (m && r->n < MAX_TYPES && strlen(type) < RG_NAME_MAX) {
		memcpy(r->known[r->n].type, type, strlen(type) + 1);
		r->known[r->n++].meta = m;
	}
	return m;
}

/* ---- each service ---- */

static const struct {
	const char *action, *level;
} kinds[RG_NEFFECTS] = {
	[RG_EFFECT_NONE] = { "none", "ok" },
	[RG_EFFECT_STARTS] = { "start", "ok" },
	[RG_EFFECT_STOPS] = { "stop", "danger" },
	[RG_EFFECT_RESTARTS] = { "restart", "warning" },
	[RG_EFFECT_MOVES] = { "move", "warning" },
	[RG_EFFECT_MIGRATES] = { "migrate", "warning" },
	[RG_EFFECT_CHANGES] = { "change", "warning" },
	[RG_EFFECT_TRIES] = { "try", "danger" },
	[RG_EFFECT_WAITS] = { "wait", "warning" },
	[RG_EFFECT_STAYS_DOWN] = { "stay_down", "warning" },
	[RG_EFFECT_UNMANAGED] = { "unmanage", "warning" },
};

/* "": none. */
static const char *node_name(const struct rehearse *x, uint32_t nodeid)
{
	const char *name = nodeid ? clu_conf_node_name(x->old, nodeid) : "";

	return name ? name : "an unknown node";
}

static void put_parts(const struct rg_effect *e, struct clu_buf *ret)
{
	const struct {
		const char *verb;
		const struct clu_buf *resources;
	} parts[] = { { "stops", &e->stops }, { "starts", &e->starts }, { "reconfigures", &e->reconfigures } };
	const char *between = ":";

	for (unsigned i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
		if (!parts[i].resources->len)
			continue;
		clu_buf_printf(ret, "%s it %s %s", between, parts[i].verb, parts[i].resources->data);
		between = "; then";
	}
}

static void put_effect(const struct rg_effect *e, const char *from, const char *to, struct clu_buf *ret)
{
	switch (e->kind) {
	case RG_EFFECT_STARTS:
		clu_buf_printf(ret, "starts on %s", to);
		break;
	case RG_EFFECT_STOPS:
		clu_buf_printf(ret, "stops on %s", from);
		break;
	case RG_EFFECT_RESTARTS:
		clu_buf_printf(ret, "restarts on %s", to);
		break;
	case RG_EFFECT_MOVES:
	case RG_EFFECT_MIGRATES:
		clu_buf_printf(ret, "%s from %s to %s", e->kind == RG_EFFECT_MOVES ? "moves" : "migrates", from, to);
		break;
	case RG_EFFECT_CHANGES:
		clu_buf_printf(ret, "changes on %s", to);
		put_parts(e, ret);
		break;
	case RG_EFFECT_TRIES:
		clu_buf_str(ret, "starts, and does not stay");
		break;
	case RG_EFFECT_WAITS:
		clu_buf_printf(ret, "runs on %s by its former definition", to);
		break;
	case RG_EFFECT_STAYS_DOWN:
		clu_buf_str(ret, "is new, and does not start");
		break;
	case RG_EFFECT_UNMANAGED:
		clu_buf_printf(ret, "keeps running on %s, and is not managed any more", from);
		break;
	case RG_EFFECT_NONE:
	case RG_NEFFECTS:
		clu_buf_printf(ret, *to ? "keeps running on %s" : "stays down%s", to);
		break;
	}
}

static void add_effect(struct rehearse *x, const struct rg_effect *e)
{
	const char *from = node_name(x, e->from), *to = node_name(x, e->to), *why = e->kind ? clu_buf_text(&e->why) : "";
	const char *level = e->kind == RG_EFFECT_CHANGES && !rg_effect_touches(e) ? "ok" : kinds[e->kind].level;
	struct clu_buf text = CLU_BUF_INIT;
	json_t *line;

	if (*e->former)
		clu_buf_printf(&text, "%s is renamed to %s, and ", e->former, e->name);
	else
		clu_buf_printf(&text, "%s ", e->name);
	put_effect(e, from, to, &text);
	line = ccs_model_outcome(x->result, "service", level, "%s%s%s.%s", clu_buf_text(&text), *why ? ": " : "", why,
		e->varies ? " This depends on which agent ends first." : "");
	json_object_update_new(line, json_pack("{s:o, s:s, s:o, s:o, s:s, s:o, s:b}", "service", clu_json_text(e->name), "action",
					     kinds[e->kind].action, "from", clu_json_text(from), "to", clu_json_text(to), "state",
					     rg_state_name(e->state), "why", clu_json_text(why), "certain", !e->varies));
	json_object_set_new(json_object_get(line, "about"), "service", clu_json_text(e->name));
	clu_finding_action(line, e->needs_primary ? CLU_DO_PROMOTE : CLU_DO_NOTHING, e->name);
	clu_buf_free(&text);
}

/* Keeps the names of a difference's services that the update touches. */
static void mark_cause(struct ccs_change *c, const json_t *touched)
{
	struct clu_buf who = CLU_BUF_INIT;

	for (const char *name = c->services; *name;) {
		size_t len = strcspn(name, "\n");
		const json_t *kind = json_object_getn(touched, name, len);

		/* If only resources restart, the service's own attributes are not the cause. */
		if (kind && !(c->is_policy && json_integer_value(kind) == RG_EFFECT_CHANGES))
			clu_buf_printf(&who, "%s%.*s", who.len ? " " : "", (int)len, name);
		name += len + (name[len] == '\n');
	}
	if (!who.len)
		return;
	free(c->who);
	c->who = who.data;
	c->effect = CCS_SERVICE;
}

static void add_effects(struct rehearse *x, const struct rg_rehearsal *r)
{
	json_t *touched = json_object(), *kind;
	const char *name;

	for (unsigned i = 0; i < r->n; i++) {
		const struct rg_effect *e = r->list[i];

		if (e->kind || *e->former || e->varies)
			add_effect(x, e);
		if (!rg_effect_touches(e) && !e->varies)
			continue;
		if (*e->former)
			json_object_set_new(touched, e->former, json_integer(e->kind));
		json_object_set_new(touched, e->pool, json_integer(e->kind));
	}
	json_object_foreach(touched, name, kind)
		json_array_append_new(json_object_get(x->result, "services"), json_string(name));
	for (unsigned i = 0; i < x->diff.n; i++)
		mark_cause(&x->diff.list[i], touched);
	json_decref(touched);
}

/* ---- starts that would fail ---- */

static bool changes(const struct rehearse *x, const char *service, bool also_by_attribute)
{
	size_t len = strlen(service);

	for (const struct ccs_change *c = x->diff.list; c < x->diff.list + x->diff.n; c++)
		for (const char *at = c->services; (also_by_attribute || !c->is_policy) && (at = strstr(at, service)); at += len)
			if (at[len] == '\n')
				return true;
	return false;
}

bool rehearse_redefines(const struct rehearse *x, const struct rg_effect *e)
{
	if (e->kind == RG_EFFECT_WAITS || e->ends_deferral)
		return true;
	return e->from && e->to && rg_effect_touches(e) && changes(x, e->pool, e->kind == RG_EFFECT_RESTARTS);
}

/* The members check the version in force, so their findings say nothing about new resources. */
static void add_failing_starts(struct rehearse *x, const struct rg_rehearsal *r)
{
	json_t *findings = NULL;

	for (unsigned i = 0; i < r->n; i++) {
		const struct rg_effect *e = r->list[i];
		struct clu_buf text = CLU_BUF_INIT;

		if (!e->to || !rg_effect_touches(e) || changes(x, e->pool, false))
			continue;
		if (!findings)
			findings = status_findings();
		if (status_start_would_fail(findings, e->name, node_name(x, e->to), &text))
			ccs_model_outcome(x->result, "failover-cannot-run", "danger", "%s.", clu_buf_text(&text));
		clu_buf_free(&text);
	}
	json_decref(findings);
}

/* ---- the loss of a node ---- */

static void add_stranded(struct rehearse *x, const struct rg_rehearsal *r, const struct clu_conf_node *node)
{
	struct clu_buf names = CLU_BUF_INIT;
	unsigned n = 0;

	for (unsigned i = 0; i < r->n; i++)
		if (rg_ids_has(&r->list[i]->stranded_by, node->nodeid) && n++ < MAX_NAMED)
			clu_buf_printf(&names, "%s%s", names.len ? ", " : "", r->list[i]->name);
	if (n > MAX_NAMED)
		clu_buf_printf(&names, " and %u more", n - MAX_NAMED);
	if (n)
		ccs_model_outcome(x->result, "failover-no-standby", "warning",
			"After a loss of %s, no other member would run %s.", node->name, clu_buf_text(&names));
	clu_buf_free(&names);
}

static void add_unfenced(struct rehearse *x, const char *node)
{
	json_t *f = ccs_model_outcome(x->result, "failover-cannot-fence", "warning",
		"After a loss of %s, no service would start until an operator acts: the node has no fence method.", node);

	json_object_set_new(json_object_get(f, "about"), "node", clu_json_text(node));
	clu_finding_action(f, CLU_DO_ADD_FENCING, node);
}

static void add_losses(struct rehearse *x, const struct rg_rehearsal *r)
{
	const struct rg_rm before = { .conf = x->old }, after = { .conf = x->new };
	struct clu_conf_node nodes[RG_MAX_NODES];
	unsigned n = clu_conf_nodes(x->new, nodes, RG_MAX_NODES);

	for (const struct clu_conf_node *node = nodes; node < nodes + n; node++) {
		bool is_new = !clu_conf_node_name(x->old, node->nodeid);

		add_stranded(x, r, node);
		if ((is_new || rg_rm_has_fencing(&before, node->nodeid)) && !rg_rm_has_fencing(&after, node->nodeid))
			add_unfenced(x, node->name);
	}
}

/* ---- what was assumed ---- */

static bool ends_maintenance_of_running(const struct rehearse *x, const struct rehearse_state *state)
{
	return state->source != REHEARSE_FILE && ccs_maintenance(x->old) && !ccs_maintenance(x->new);
}

/* The copy takes each service to run by the version in force. Only its owner knows which resources differ from that. */
static void add_deferred(const struct rehearse *x, struct rg_rehearsal *r)
{
	for (unsigned i = 0; i < r->n; i++) {
		struct rg_effect *e = r->list[i];

		if (!e->ends_deferral || rg_effect_touches(e))
			continue;
		e->kind = RG_EFFECT_CHANGES;
		clu_buf_printf(&e->stops, "the resources that were changed %s",
			ccs_maintenance(x->old) ? "in maintenance mode" : "during a freeze");
		clu_buf_str(&e->starts, "their new definitions");
	}
}

/* COMPAT: beside release 1.0.0, the owners report a deferred update only in words. */
static bool may_miss_deferred(const struct rehearse_state *state, const struct rg_rehearsal *r)
{
	Hawser__RgAnswer *a;
	bool may;

	if (state->source == REHEARSE_LIVE && !r->has_old_member)
		return false;
	a = status_applied();
	may = !a || !a->done || *a->why;
	if (a)
		hawser__rg_answer__free_unpacked(a, NULL);
	return may;
}

/* COMPAT: the copy runs this release on every member, and the group does not tell which owner has the earlier one. */
static void add_old_owners(struct rehearse *x, const struct rg_rehearsal *r)
{
	for (unsigned i = 0; i < r->n; i++) {
		const struct rg_effect *e = r->list[i];

		if (e->to && (e->kind == RG_EFFECT_NONE || e->kind == RG_EFFECT_CHANGES) && changes(x, e->pool, false))
			ccs_model_outcome(x->result, "note", "warning",
				"If %s still runs release 1.0.0, each changed resource of %s may restart, with all that starts after it.",
				node_name(x, e->to), e->name);
	}
}

static void add_notes(struct rehearse *x, const struct rehearse_state *state, const struct rg_rehearsal *r,
	const struct rg_assumed *agents,
	bool any)
{
	json_t *to = x->result;

	if (state->source == REHEARSE_STATUS)
		ccs_model_outcome(to, "note", "note",
			"This rests on what clustat shows, and on the rules of this release. An rgmanager of an earlier one may act otherwise.");
	if (state->source == REHEARSE_FILE && any)
		ccs_model_outcome(to, "note", "note", "%s, so each service is taken to run where a new cluster would start it.",
			x->members.n ? "rgmanager is not running on this node" : "No cluster was asked");
	if (*r->failed && any)
		ccs_model_outcome(to, "note", "note",
			"%s has failed, and is taken to be active. If it is not, the services that wait for it stop and start as usual.",
			r->failed);
	if (r->unfenced)
		ccs_model_outcome(to, "note", "note", "%s is lost, and not fenced yet. Its fencing is taken to end before the update.",
			node_name(x, r->unfenced));
	if (state->source != REHEARSE_FILE && r->was_moving)
		ccs_model_outcome(to, "note", "note", "Services are starting or stopping now. They are taken to finish before the update.");
	if (*r->outdated)
		ccs_model_outcome(to, "note", "note",
			"%s does not run as the version in force defines it, so other resources of it may stop or start.", r->outdated);
	if (ends_maintenance_of_running(x, state))
		ccs_model_outcome(to, "note", "note", "Each service is taken to run where clustat shows it.");
	if (r->timing_unknown)
		ccs_model_outcome(to, "note", "note", "Several services change at once, so timing may send some to other nodes.");
	for (unsigned i = 0; i < agents->n_made && any; i++)
		ccs_model_outcome(to, "note", "warning", "This machine has no working resource agent \"%s\". All members are taken to have one.",
			agents->made[i]->type);
}

static int explain(int error, struct clu_buf *why)
{
	if (error == -ELOOP)
		clu_buf_str(why, "services would stop and start without end; look for rules that contradict each other");
	else if (error == -EBADMSG)
		clu_buf_str(why, "the state of rgmanager cannot be read; restart it with this release");
	return error;
}

static int run(struct rehearse *x, const struct rehearse_state *state, struct rg_agents *agents, struct clu_buf *why)
{
	const struct rg_registry installed = rg_agents_registry(agents);
	struct registry registry = { .assumed = { &installed, { x->old, x->new }, NULL, 0 } };
	struct rg_rehearsal_in in = { { state->snapshot.data, state->snapshot.len, x->old, { lookup, &registry }, 0 }, x->new,
		false };
	struct ccs_rehearsal votes;
	struct rg_rehearsal r;
	int e;

	ccs_rehearse(x->old, x->new, x->members, &votes);
	in.ends_quorum = ccs_rehearsal_ends_quorum(&votes);
	in.cluster.wall_us = (uint64_t)time(NULL) * 1000000;
	e = rg_rehearse(&in, &r);
	if (e == 0) {
		bool any;

		add_deferred(x, &r);
		add_effects(x, &r);
		if (state->source != REHEARSE_FILE)
			add_failing_starts(x, &r);
		if (state->source == REHEARSE_LIVE)
			rehearse_probe(x, &r);
		any = json_array_size(json_object_get(x->result, "outcome")) != 0;
		add_losses(x, &r);
		if (state->is_old || r.has_old_member)
			add_old_owners(x, &r);
		add_notes(x, state, &r, &registry.assumed, any);
		if (ends_maintenance_of_running(x, state) && may_miss_deferred(state, &r))
			ccs_model_outcome(x->result, "note", "warning",
				"Further services may have been changed in maintenance mode. Their changed resources restart.");
	} else if (e == -ENODATA) {
		ccs_model_outcome(x->result, "note", "warning", "No member runs services under both versions, so none was rehearsed.");
		e = 0;
	}
	rg_rehearsal_free(&r);
	rg_assumed_free(&registry.assumed);
	return explain(e, why);
}

int rehearse_services(struct rehearse *x, struct clu_buf *why)
{
	struct rehearse_state state;
	struct rg_agents *agents = NULL;
	int r = rehearse_state_get(x, &state);

	if (r < 0)
		clu_client_explain("rgmanager", r, why);
	else
		agents = rg_agents_new(state.agent_path.len ? state.agent_path.data : NULL);
	if (r == 0)
		r = agents ? run(x, &state, agents, why) : -ENOMEM;
	rg_agents_free(agents);
	clu_buf_free(&state.snapshot);
	clu_buf_free(&state.agent_path);
	return r;
}
