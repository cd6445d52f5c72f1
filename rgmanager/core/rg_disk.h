/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef RG_DISK_H
#define RG_DISK_H

#include "rg_priv.h"

/* true: another node may have the step's device mounted, so the step has failed or waits. */
bool rg_disk_holds_start(struct rg *rg, struct rg_svc *s, const struct rg_step *st);

#endif
