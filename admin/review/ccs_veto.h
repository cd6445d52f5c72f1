/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reasons against an update that ccsd does not check. ccs_tool and the console ask for them. */
#ifndef CCS_VETO_H
#define CCS_VETO_H

#include <stdbool.h>

#include "clu_conf.h"

/* true: `new` must not be sent, and a sentence is appended to why. forced: nothing is checked. */
bool ccs_veto(const struct clu_conf *in_force, const struct clu_conf *new, bool forced, struct clu_buf *why);

/* in_force has a quorum device, and the running corosync says that the members cannot count on it. */
bool ccs_members_lack_device(const struct clu_conf *in_force);

#endif
