/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Going on with the last nodes beside a quorum device that does not vote. corosync always expects the device's votes, so lower
 * expected votes may not bring quorum. This node then takes extra votes, until the members outvote the device without them.
 * Quorum stays a majority of all present votes and the device's, so no split has it on both sides.
 */
#ifndef CMAN_LAST_H
#define CMAN_LAST_H

#include "cman_info.h"

/* For members without quorum: lowers the expected votes, and awaits quorum. The extra votes taken, or a negative errno. */
int cman_last_take(const struct cman_info *live, uint32_t expected);

/* Gives the extra votes back if the members keep quorum; else a line tells of them. 0, or a negative errno with a line. */
int cman_last_give_back(const struct cman_plan *plan, struct clu_buf *lines);

#endif
