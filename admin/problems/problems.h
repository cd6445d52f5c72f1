/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of what is wrong. clustat, cman_tool check, the console and the metrics show it, and judge nothing. Pure. */
#ifndef PROBLEMS_H
#define PROBLEMS_H

#include <jansson.h>

#include "clu_buf.h"

/*
 * state: "state" of conf/hawser.schema.json, and "outlook" of status_parts.h. Any part may be absent or null.
 * Returns "problems" of that schema: {"problems": [...], "survival": [...]}, worst problem first. NULL when out of memory.
 */
json_t *problems_judge(const json_t *state);

/* The list by cause, worst first: an array of arrays, each a problem and then its consequences. A new reference. */
json_t *problems_by_cause(const json_t *list);
/* Each cause with its remedy, and a line for each consequence. */
void problems_print(const json_t *list, struct clu_buf *ret);
/* COMPAT: for scripts, each problem in three lines of its own. */
void problems_print_flat(const json_t *list, struct clu_buf *ret);
const char *problems_worst(const json_t *list); /* a severity */
/* 1 for a fault, or without a list; 3 for warnings only; else 0. */
int problems_exit_code(const json_t *list);

#endif
