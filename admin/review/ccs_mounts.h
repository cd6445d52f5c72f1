/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An update must not give a running server other data by adding or removing a mount. */
#ifndef CCS_MOUNTS_H
#define CCS_MOUNTS_H

#include "clu_conf.h"
#include "rgmanager.pb-c.h"

/*
 * true: it would, and a sentence is appended to why. The owners are asked whether a process keeps data in those mount points.
 * Silence counts against the update. For a frozen service, and without a status from rgmanager, all members are asked.
 */
bool ccs_mounts_swap_data(const struct clu_conf *in_force, const struct clu_conf *new, const Hawser__RgStatus *status,
	struct clu_buf *why);

#endif
