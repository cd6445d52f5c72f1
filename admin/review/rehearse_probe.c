/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each node that would restart a running service probes its new definition. rgmanager's checks cover only the one in force. */
#include "config.h"

#include <string.h>

#include "admin_json.h"
#include "clu_clock.h"
#include "rehearse.h"
#include "review_ask.h"
#include "rg_rehearsal.h"

#define PROBE_S 2 /* for one node; after so long no further one is asked */

static json_t *new_arguments(const struct rehearse *x, const char *node)
{
	size_t len;
	const char *xml = clu_conf_bytes(x->new, &len);

	return json_pack("{s:s%, s:s, s:[], s:[], s:[], s:b}", "xml", xml, len, "on", node, "services", "added", "validate",
		"may_be_active", true);
}

static void add_answer(struct rehearse *x, const char *node, json_t *answer)
{
	const json_t *f;

	if (!GET(answer, "findings") && review_expects_answers())
		ccs_model_outcome(x->result, "note", "note",
			"hawser-tasks on %s has not probed the new definitions, so they are taken to work there.", node);
	EACH(f, GET(answer, "findings")) {
		const bool certain = text_is(f, "severity", "fault");

		ccs_model_outcome(x->result, "failover-cannot-run", certain ? "danger" : "warning",
			"The new definition of %s %s be refused or fail on %s: %s; %s.", text_of(GET(f, "about"), "service"),
			certain ? "would" : "may", node, text_of(f, "cause"), text_of(f, "remedy"));
	}
	json_decref(answer);
}

static void list_resources(const struct clu_buf *keys, json_t *list)
{
	for (const char *key = clu_buf_text(keys); *key;) {
		size_t len = strcspn(key, ",");

		json_array_append_new(list, json_stringn(key, len));
		key += len + strspn(key + len, ", ");
	}
}

/* If nothing stops, no port of a resource that starts can be the service's own. */
static void list_service(const struct rg_effect *e, json_t *arguments)
{
	json_array_append_new(json_object_get(arguments, "services"), json_string(e->pool));
	list_resources(e->kind == RG_EFFECT_CHANGES && !e->stops.len ? &e->starts : &e->adds_later,
		json_object_get(arguments, "added"));
	list_resources(&e->validates, json_object_get(arguments, "validate"));
}

void rehearse_probe(struct rehearse *x, const struct rg_rehearsal *r)
{
	const uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + PROBE_S * 1000;
	struct clu_conf_node nodes[RG_MAX_NODES];
	unsigned n = clu_conf_nodes(x->new, nodes, RG_MAX_NODES);

	for (const struct clu_conf_node *node = nodes; node < nodes + n; node++) {
		const bool in_time = clu_clock_ms(CLOCK_MONOTONIC) < until_ms;
		json_t *arguments = new_arguments(x, node->name);

		for (struct rg_effect *const *e = r->list; e < r->list + r->n; e++)
			if ((*e)->to == node->nodeid && rehearse_redefines(x, *e))
				list_service(*e, arguments);
		if (json_array_size(GET(arguments, "services")))
			add_answer(x, node->name,
				in_time ? review_ask(node->nodeid, "probe", json_incref(arguments), PROBE_S) : NULL);
		json_decref(arguments);
	}
}
