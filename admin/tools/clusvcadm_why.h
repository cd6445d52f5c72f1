/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusvcadm --why: the rule that keeps a service from each node, and its last moves with their causes. */
#ifndef CLUSVCADM_WHY_H
#define CLUSVCADM_WHY_H

#include <stdbool.h>

/* Asks this node's rgmanager and prints; returns the exit code. */
int clusvcadm_why(const char *svc, bool json);

#endif
