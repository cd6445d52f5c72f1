/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The document in force is ccsd's; corosync may not have read it yet, and knows nothing of that of other nodes. */
#ifndef CMAN_IN_FORCE_H
#define CMAN_IN_FORCE_H

#include "cman_info.h"

/* A copy of the look in static memory, with the versions that ccsd and cmand report. Both calls have a deadline. */
const struct cman_info *cman_in_force(const struct cman_info *info);

#endif
