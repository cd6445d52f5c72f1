/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The JSON of findings, differences and the history, for the tools and for ccsd's answers. The caller owns each result. */
#ifndef CCS_MODEL_H
#define CCS_MODEL_H

#include <jansson.h>

#include "ccs_diff.h"
#include "ccsd_history.h"
#include "ccsd_validate.h"

/* These return NULL when out of memory. */
json_t *ccs_model_findings(const char *file, const struct ccsd_report *r, bool valid);
json_t *ccs_model_diff(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members);
json_t *ccs_model_history(const struct ccsd_history_list *f);

/* The services or daemons of all changes with this effect, as the keys of an object. */
json_t *ccs_model_affected(const struct ccs_diff *d, enum ccs_effect effect);

#endif
