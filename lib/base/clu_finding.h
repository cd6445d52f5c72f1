/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * What the validator, a check, a review or the list of problems has found: as "problem" in conf/hawser.schema.json.
 * Programs decide by "kind", "severity", "about" and "actions". "title", "cause" and "remedy" are for people only.
 */
#ifndef CLU_FINDING_H
#define CLU_FINDING_H

#include <jansson.h>

#include "clu_remedy.h"

#define ABOUT(...) ((const char *const[]){ __VA_ARGS__, NULL })

struct clu_finding {
	const char *kind; /* its code: "node-offline" */
	const char *severity; /* "fault", "warning" or "notice" */
	const char *const *about; /* its subject: label, value, label, value, ...; a NULL value is left out */
	const char *title, *cause, *remedy;
};

/* A new reference; NULL when out of memory. Only kind and severity are required. */
json_t *clu_finding_json(const struct clu_finding *f);

/* clu_finding_action(object, VERB, ARGUMENT...): appends a step to the array "actions" of the object, unless it is there. */
#define clu_finding_action(f, ...) CLU_WITH_VERB(clu_finding_add_step, f, __VA_ARGS__, NULL, NULL, NULL)
void clu_finding_add_step(json_t *f, enum clu_verb verb, const char *first, const char *second);

/* The first step in "actions", and its first argument or "". */
enum clu_verb clu_finding_verb(const json_t *f);
const char *clu_finding_argument(const json_t *f);

#endif
