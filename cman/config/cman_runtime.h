/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Votes that were set at run time: by "cman_tool expected", "votes" or "leave remove", or by last_man_standing. corosync forgets
 * them whenever it reads its file, so the file for a reload repeats them. They end with a version that changes votes. Pure.
 */
#ifndef CMAN_RUNTIME_H
#define CMAN_RUNTIME_H

#include "cman_plan.h"

/*
 * Appends the file that corosync is to read for `text`, which was made from the plan. running: the text before. expected,
 * own_votes: what corosync has now. The digest stays that of `text`. 0, or a negative errno with the reason in errs.
 */
int cman_runtime_keep(const struct cman_plan *plan, const char *running, const char *text, uint32_t expected, uint32_t own_votes,
	struct clu_buf *ret, struct clu_buf *errs);

#endif
