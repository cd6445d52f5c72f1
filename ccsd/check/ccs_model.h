/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The JSON of findings, differences and the history, for the tools and for ccsd's answers. The caller owns each result. */
#ifndef CCS_MODEL_H
#define CCS_MODEL_H

#include <jansson.h>

#include "ccs_diff.h"
#include "ccsd_history.h"
#include "ccsd_validate.h"

/* These return NULL when out of memory. */
json_t *ccs_model_finding(const struct ccsd_finding *f); /* as in clu_finding.h */
json_t *ccs_model_findings(const char *file, const struct ccsd_report *r, bool valid);
/* With the votes and maintenance mode in its outcome, and no services. rehearsed: the effects in d are complete. */
json_t *ccs_model_diff(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members, const struct ccs_diff *d,
	bool rehearsed);
json_t *ccs_model_history(const struct ccsd_history_list *f);

/* Appends a finding to the array "outcome", and returns it; it stays the array's. kind: TOPIC or TOPIC-DETAIL. */
json_t *ccs_model_outcome(json_t *to, const char *kind, const char *level, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

#endif
