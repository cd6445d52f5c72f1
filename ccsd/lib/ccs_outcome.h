/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rehearsal of a new version, as "ccs_tool diff --json" prints it. Every command and the console show this one result.
 *
 * rgmanager and cman lie above ccsd, so the program hawser-rehearse makes it. If that fails, the result has the differences and
 * the votes, "rehearsed" is false, and its outcome says why.
 */
#ifndef CCS_OUTCOME_H
#define CCS_OUTCOME_H

#include <jansson.h>

#include "ccsd_core.h"
#include "clu_conf.h"

/* With members, the services are where this node's rgmanager has them. NULL: out of memory. */
json_t *ccs_outcome(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members);

#endif
