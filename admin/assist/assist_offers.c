/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "assist_offers.h"

#include <string.h>

static void add_copy(json_t *offers, const json_t *item, const char *node)
{
	json_t *offer = task_with(offers, "id", task_string(item, "id")), *copy = json_deep_copy(item);

	if (!offer) {
		offer = json_deep_copy(item);
		json_object_update(offer, json_pack("{s:[], s:[]}", "copies", "lacking"));
		json_array_append_new(offers, offer);
	}
	task_set(copy, "node", node);
	json_array_append_new(assist_copies(offer), copy);
}

static json_t *join_kind(struct assist *c, const char *kind, json_t *by_node)
{
	json_t *offers = json_array(), *answered = json_array(), *result;
	const char *node;

	json_object_foreach(by_node, node, result) {
		if (task_failure(result))
			task_push(c->unsure, kind);
		else
			task_push(answered, node);
		FOR_EACH(item, json_object_get(result, "items"))
			add_copy(offers, item, node);
	}
	FOR_EACH(offer, offers)
		FOR_EACH(name, answered)
			if (!task_with(assist_copies(offer), "node", json_string_value(name)))
				json_array_append(json_object_get(offer, "lacking"), name);
	return offers;
}

void assist_join_inventories(struct assist *c)
{
	const char *kind;
	json_t *by_node;

	c->offers = json_object();
	c->unsure = json_array();
	json_object_foreach(json_object_get(c->request, "inventory"), kind, by_node)
		json_object_set_new(c->offers, kind, join_kind(c, kind, by_node));
}

json_t *assist_nodes(const struct assist *c)
{
	json_t *nodes = json_array(), *by_node, *result;
	const char *kind, *node;

	json_object_foreach(json_object_get(c->request, "inventory"), kind, by_node)
		json_object_foreach(by_node, node, result)
			if (!task_failure(result) && !task_has(nodes, node))
				task_push(nodes, node);
	return nodes;
}

json_t *assist_offers(const struct assist *c, const char *kind)
{
	return json_object_get(c->offers, kind);
}

json_t *assist_offer(const struct assist *c, const char *kind, const char *id)
{
	return task_with(assist_offers(c, kind), "id", id);
}

json_t *assist_copies(const json_t *offer)
{
	return json_object_get(offer, "copies");
}

static const char *lacking(const json_t *offer)
{
	return task_join(json_object_get(offer, "lacking"), ", ");
}

bool assist_everywhere(const json_t *offer)
{
	return offer && !*lacking(offer);
}

const char *assist_nodes_with(const json_t *offer, const char *flag)
{
	json_t *nodes = json_array();

	FOR_EACH(copy, assist_copies(offer))
		if (task_flag(copy, flag) && !task_has(nodes, task_string(copy, "node")))
			task_push(nodes, task_string(copy, "node"));
	return task_join(nodes, ", ");
}

void assist_choice(struct assist_row *row, const char *value, const char *text)
{
	json_array_append_new(row->choices, json_pack("[s, s]", value, text));
}

void assist_offer_choice(struct assist_row *row, const json_t *offer, const char *text)
{
	if (*lacking(offer))
		text = task_format("%s (not on %s)", text, lacking(offer));
	assist_choice(row, task_string(offer, "id"), text);
}

const char *assist_offer_advice(const json_t *offer, const char *command)
{
	const char *enabled = assist_nodes_with(offer, "enabled");
	json_t *advice = json_array();

	if (*lacking(offer))
		task_push(advice, task_format("It is missing on %s, so the service cannot run there.", lacking(offer)));
	if (*enabled && command)
		task_push(advice,
			task_format("It starts by itself on %s, but only the cluster may start it. Run there: %s", enabled,
				command));
	return task_join(advice, " ");
}
