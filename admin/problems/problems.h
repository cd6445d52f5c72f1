/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of what is wrong. clustat, cman_tool check, the console and the metrics show it, and judge nothing. Pure. */
#ifndef PROBLEMS_H
#define PROBLEMS_H

#include <jansson.h>

/*
 * state: "state" of conf/hawser.schema.json, and "outlook" of status_parts.h. Any part may be absent or null.
 * Returns "problems" of that schema: {"problems": [...], "survival": [...]}, worst problem first. NULL when out of memory.
 */
json_t *problems_judge(const json_t *state);

#endif
