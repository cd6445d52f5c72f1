/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_outcome.h"

#include <stdio.h>

#include "ccs_helper.h"
#include "ccs_model.h"

#define LIMIT_S 8u /* ccsd gives a query 10 s */

static json_t *without_rehearsal(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members,
	const char *why)
{
	struct ccs_diff d;
	json_t *all;

	ccs_diff_make(old, new, &d);
	all = ccs_model_diff(old, new, members, &d, false);
	ccs_model_outcome(all, "note", "warning", "What becomes of the services and of corosync is not known: %s.", why);
	ccs_diff_free(&d);
	return all;
}

json_t *ccs_outcome(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members)
{
	const char *argv[3 + CLU_MAX_NODES + 1] = { "hawser-rehearse", "/dev/stdin", CCS_HELPER_SECOND };
	struct clu_buf said = CLU_BUF_INIT;
	char ids[CLU_MAX_NODES][12];
	json_t *all;
	int r;

	for (unsigned i = 0; i < members.n && i < CLU_MAX_NODES; i++) {
		snprintf(ids[i], sizeof(ids[i]), "%u", members.nodeid[i]);
		argv[3 + i] = ids[i];
	}
	r = ccs_helper_run(argv, old, new, LIMIT_S, &said);
	all = r == 0 ? json_loadb(clu_buf_text(&said), said.len, 0, NULL) : NULL;
	if (!all)
		all = without_rehearsal(old, new, members, r < 0 ? clu_buf_text(&said) : "hawser-rehearse gave no result");
	clu_buf_free(&said);
	return all;
}
