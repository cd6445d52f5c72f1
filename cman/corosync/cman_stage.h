/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file for a reload, judged by what this node's corosync really runs with. Pure. */
#ifndef CMAN_STAGE_H
#define CMAN_STAGE_H

#include "cman_info.h"

/* corosync has read the plan's file, and yet runs with other times. */
bool cman_stage_has_drifted(const struct cman_info *live, const struct cman_plan *plan);

/* corosync-qdevice must end before corosync reads this file (cman_qdevice.h). */
bool cman_stage_changes_arbiter(const struct cman_info *live, const char *file);

/*
 * Appends the file that corosync is to read next on its way from `running` to the plan. It has the plan's digest if it is the
 * last step. 0, or a negative errno with the reason in errs; -EAGAIN: not with these members.
 */
int cman_stage_file(const struct cman_info *live, const struct cman_plan *plan, const char *running, struct clu_buf *ret,
	struct clu_buf *errs);

#endif
