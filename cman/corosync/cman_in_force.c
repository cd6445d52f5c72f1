/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_in_force.h"

#include <errno.h>
#include <stdio.h>

#include "cman_doc.h"
#include "cman_outcome.h"

static void take_versions(const struct cman_outcome *o, struct cman_info *info)
{
	for (unsigned i = 0; i < info->n_members; i++) {
		for (unsigned k = 0; k < o->n_nodes; k++) {
			if (o->nodes[k].nodeid != info->members[i].nodeid)
				continue;
			info->members[i].config_version = o->nodes[k].version;
			info->members[i].settings = o->nodes[k].settings;
		}
	}
}

const struct cman_info *cman_in_force(const struct cman_info *info)
{
	static struct cman_info shown;
	static struct cman_outcome o; /* the members point into it */
	uint64_t version = cman_doc_version();
	int r;

	shown = *info;
	if (version)
		shown.config_version = version;
	/* What became of it: cmand's word, where it can be had at once. */
	r = cman_outcome_ask("status", 0, &o);
	if (!r) {
		snprintf(shown.config_state, sizeof(shown.config_state), "%s", o.word);
		snprintf(shown.config_why, sizeof(shown.config_why), "%s", clu_buf_text(&o.why));
		take_versions(&o, &shown);
	} else if (r == -ECONNREFUSED && cman_info_wants_cmand(info)) {
		snprintf(shown.config_state, sizeof(shown.config_state), "waiting");
		snprintf(shown.config_why, sizeof(shown.config_why), CMAN_NO_CMAND "\n");
	}
	cman_outcome_free(&o);
	return &shown;
}
