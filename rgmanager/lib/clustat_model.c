/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clustat_model.h"

#include <string.h>

#include "clu_finding.h"
#include "clu_table.h"
#include "rg_core.h"

static const struct clustat_node *node(const struct clustat_report *r, uint32_t id)
{
	for (unsigned i = 0; i < r->n_nodes; i++)
		if (r->nodes[i].nodeid == id)
			return &r->nodes[i];
	return NULL;
}

const char *clustat_node_name(const struct clustat_report *r, uint32_t id)
{
	const struct clustat_node *n = node(r, id);

	return !id ? "none" : n ? n->name
				: "unknown";
}

bool clustat_shown(const char *only, const char *name)
{
	return !only || !strcmp(only, name);
}

bool clustat_service_shown(const struct clustat_report *r, const struct clustat_service *s)
{
	return clustat_shown(r->only_service, s->name) || (s->instance_of && clustat_shown(r->only_service, s->instance_of));
}

/* COMPAT: the rgmanager of release 1.0.0 runs on after an upgrade of the package, and sends only the command line. */
enum clu_verb clustat_verb(const struct clustat_service *s)
{
	static const char *const commands[CLU_NVERBS] = {
		[CLU_DO_UNFREEZE] = "clusvcadm -U ",
		[CLU_DO_FENCE] = "fence_node ",
		[CLU_DO_CONFIRM_OFF] = "fence_ack_manual ",
	};

	for (enum clu_verb verb = 0; verb < CLU_NVERBS && !s->verb; verb++)
		if (commands[verb] && !strncmp(s->remedy, commands[verb], strlen(commands[verb])))
			return verb;
	return s->verb;
}

static json_t *json_nodes(const struct clustat_report *r)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < r->n_nodes; i++) {
		const struct clustat_node *n = &r->nodes[i];

		if (clustat_shown(r->only_node, n->name))
			json_array_append_new(list,
				json_pack("{s:s, s:I, s:b, s:b, s:b, s:b, s:b}", "name", n->name, "nodeid", (json_int_t)n->nodeid,
					"online", n->online, "local", n->local, "estranged", n->estranged, "rgmanager",
					n->rgmanager, "drained", n->drained));
	}
	return list;
}

static json_t *json_instance(const struct clustat_report *r, const struct clustat_service *s)
{
	return json_pack("{s:s, s:s, s:I, s:b}", "of", s->instance_of, "node", clustat_node_name(r, s->instance_node), "wanted",
		(json_int_t)s->instances, "spare", s->spare);
}

static json_t *json_replica(const struct clustat_replica *c)
{
	return json_pack("{s:s, s:s, s:b, s:s, s:o*, s:o, s:o}", "of", c->of, "role", c->role, "in_sync", !*c->fault,
		"why", c->fault,
		"lag_bytes", c->streams ? json_integer(c->lag > INT64_MAX ? INT64_MAX : (json_int_t)c->lag) : NULL, "warning",
		clu_json_text(c->warning), "error", clu_json_text(c->error));
}

static json_t *json_left_at(const struct clustat_report *r, const struct clustat_service *s)
{
	json_t *names = json_array();

	for (size_t i = 0; i < s->n_left_at; i++)
		json_array_append_new(names, json_string(clustat_node_name(r, s->left_at[i])));
	return names;
}

/* Reasons hold output of agents, which may have been cut inside of a character. */
static json_t *json_service(const struct clustat_report *r, const struct clustat_service *s)
{
	return json_pack("{s:s, s:I, s:s, s:b, s:b, s:s, s:s, s:I, s:I, s:o, s:o, s:o, s:o*, s:o*, s:o*, s:o*, s:o*}", "name", s->name, "state",
		(json_int_t)s->state, "state_name", rg_state_name(s->state), "frozen", (s->flags & RG_FLAG_FROZEN) != 0,
		"partial", (s->flags & RG_FLAG_PARTIAL) != 0, "owner", clustat_node_name(r, s->owner), "last_owner",
		clustat_node_name(r, s->last_owner), "restarts", (json_int_t)s->restarts, "last_transition",
		(json_int_t)s->transition, "why", clu_json_text(s->why), "waits_for", clu_json_text(s->wait), "remedy",
		clu_json_text(s->remedy), "decision", s->decision ? clu_json_text(s->decision) : NULL, "instance",
		s->instance_of ? json_instance(r, s) : NULL, "may_be_active_on", s->n_left_at ? json_left_at(r, s) : NULL,
		"failures_in_a_row", s->failures_in_a_row ? json_integer(s->failures_in_a_row) : NULL,
		"replica", s->replica.of ? json_replica(&s->replica) : NULL);
}

static json_t *with_details(json_t *j, const struct clustat_service *s)
{
	clu_finding_action(j, s->verb, s->arguments[0], s->arguments[1]);
	if (s->start_error && *s->start_error)
		json_object_set_new(j, "start_error", clu_json_text(s->start_error));
	return j;
}

static json_t *json_services(const struct clustat_report *r)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < r->n_services; i++)
		if (clustat_service_shown(r, &r->services[i]))
			json_array_append_new(list, with_details(json_service(r, &r->services[i]), &r->services[i]));
	return list;
}

json_t *clustat_json(const struct clustat_report *r)
{
	json_t *j = json_pack("{s:s, s:I, s:I, s:b, s:b}", "cluster", r->cluster, "cluster_id", (json_int_t)r->cluster_id,
		"generation", (json_int_t)r->generation, "quorate", r->quorate, "rgmanager", r->have_services);

	if (j && r->qnetd)
		json_object_set_new(j, "quorum_device", json_pack("{s:s, s:b}", "host", r->qnetd, "voting", r->qnetd_votes));
	if (j && r->maintenance)
		json_object_set_new(j, "maintenance", json_string(r->maintenance));
	if (j && r->with_nodes)
		json_object_set_new(j, "nodes", json_nodes(r));
	if (j && r->with_services && r->have_services)
		json_object_set_new(j, "services", json_services(r));
	return j;
}
