/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusvcadm --dry-run: what a command would do, and why, with nothing done. */
#ifndef CLUSVCADM_DRY_H
#define CLUSVCADM_DRY_H

#include <stdbool.h>

#include "rgmanager.pb-c.h"

/* q: the command's request. Prints, and returns the exit code that the command would have. */
int clusvcadm_dry(Hawser__RgRequest *q, bool json);
/* Before the real command: prints each of its starts that the preflight check expects to fail. true: there is one. */
bool clusvcadm_warn(const Hawser__RgRequest *q);
/* Before a command that would stop a service in order to start it: every member renews its answers. */
void clusvcadm_refresh(const Hawser__RgRequest *q);

#endif
