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

static json_t *ask(const struct rehearse *x, const struct clu_conf_node *node, json_t *services, json_t *added)
{
	size_t len;
	const char *xml = clu_conf_bytes(x->new, &len);

	return review_ask(node->nodeid, "probe",
		json_pack("{s:s%, s:s, s:O, s:O, s:b}", "xml", xml, len, "on", node->name, "services", services, "added", added,
			"may_be_active", true),
		PROBE_S);
}

static void add_answer(struct rehearse *x, const char *node, json_t *answer)
{
	const json_t *f;

	if (!GET(answer, "findings") && review_expects_answers())
		ccs_model_outcome(x->result, "note", "note",
			"hawser-tasks on %s has not probed the new definitions, so they are taken to work there.", node);
	EACH(f, GET(answer, "findings"))
		if (text_is(f, "severity", "fault"))
			ccs_model_outcome(x->result, "failover-cannot-run", "danger",
				"The new definition of %s would be refused or fail on %s: %s; %s.",
				text_of(GET(f, "about"), "service"), node, text_of(f, "cause"), text_of(f, "remedy"));
	json_decref(answer);
}

/* If nothing stops, no port of a resource that starts can be the service's own. */
static void list_service(const struct rg_effect *e, json_t *services, json_t *added)
{
	json_array_append_new(services, json_string(e->pool));
	for (const char *key = e->kind == RG_EFFECT_CHANGES && !e->stops.len ? clu_buf_text(&e->starts) : ""; *key;) {
		size_t len = strcspn(key, ",");

		json_array_append_new(added, json_stringn(key, len));
		key += len + strspn(key + len, ", ");
	}
}

void rehearse_probe(struct rehearse *x, const struct rg_rehearsal *r)
{
	const uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + PROBE_S * 1000;
	struct clu_conf_node nodes[RG_MAX_NODES];
	unsigned n = clu_conf_nodes(x->new, nodes, RG_MAX_NODES);

	for (const struct clu_conf_node *node = nodes; node < nodes + n; node++) {
		json_t *services = json_array(), *added = json_array();

		for (struct rg_effect *const *e = r->list; e < r->list + r->n; e++)
			if ((*e)->to == node->nodeid && rehearse_redefines(x, *e))
				list_service(*e, services, added);
		if (json_array_size(services))
			add_answer(x, node->name,
				clu_clock_ms(CLOCK_MONOTONIC) < until_ms ? ask(x, node, services, added) : NULL);
		json_decref(services);
		json_decref(added);
	}
}
