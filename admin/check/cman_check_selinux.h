/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CMAN_CHECK_SELINUX_H
#define CMAN_CHECK_SELINUX_H

#include "cman_check.h"

/* Under SELinux: the labels of the programs, the domains of the daemons, and the denials of the last hour. */
void cman_check_selinux(struct cman_findings *ret);

#endif
