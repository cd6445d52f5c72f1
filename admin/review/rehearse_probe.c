/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each node that would restart a running service probes its new definition. rgmanager's checks cover only the one in force. */
#include "config.h"

#include <unistd.h>

#include "admin_json.h"
#include "clu_clock.h"
#include "rehearse.h"
#include "review_ask.h"
#include "rg_rehearsal.h"

#define PROBE_S 2 /* for one node; after so long no further one is asked */

static json_t *ask(const struct rehearse *x, const struct clu_conf_node *node, json_t *services)
{
	size_t len;
	const char *xml = clu_conf_bytes(x->new, &len);

	return review_ask(node->nodeid, "probe",
		json_pack("{s:s%, s:s, s:O, s:b}", "xml", xml, len, "on", node->name, "services", services, "may_be_active", true),
		PROBE_S);
}

static void add_answer(struct rehearse *x, const char *node, json_t *answer)
{
	const json_t *f;

	/* COMPAT: the start script that release 1.0.0 gave for nodes without systemd lacks hawser-tasks. */
	if (!GET(answer, "findings") && access("/run/systemd/system", F_OK) == 0)
		ccs_model_outcome(x->result, "note", "note",
			"hawser-tasks on %s has not probed the new definitions, so they are taken to work there.", node);
	EACH(f, GET(answer, "findings"))
		if (text_is(f, "severity", "fault"))
			ccs_model_outcome(x->result, "failover-cannot-run", "danger",
				"The new definition of %s would be refused or fail on %s: %s; %s.",
				text_of(GET(f, "about"), "service"), node, text_of(f, "cause"), text_of(f, "remedy"));
	json_decref(answer);
}

void rehearse_probe(struct rehearse *x, const struct rg_rehearsal *r)
{
	const uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + PROBE_S * 1000;
	struct clu_conf_node nodes[RG_MAX_NODES];
	unsigned n = clu_conf_nodes(x->new, nodes, RG_MAX_NODES);

	for (const struct clu_conf_node *node = nodes; node < nodes + n; node++) {
		json_t *services = json_array();

		for (struct rg_effect *const *e = r->list; e < r->list + r->n; e++)
			if ((*e)->to == node->nodeid && rehearse_redefines(x, *e))
				json_array_append_new(services, json_string((*e)->pool));
		if (json_array_size(services))
			add_answer(x, node->name, clu_clock_ms(CLOCK_MONOTONIC) < until_ms ? ask(x, node, services) : NULL);
		json_decref(services);
	}
}
