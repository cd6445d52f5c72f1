/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which services of a new cluster.conf are services of the old one under another name. Pure. */
#ifndef RG_RENAME_H
#define RG_RENAME_H

#include "rg_rm.h"

typedef void rg_rename_fn(void *ctx, const struct rg_policy *old, const struct rg_policy *now);

/*
 * Calls fn for each pair of a removed and an added <service> that have a resource in common, and none with any other removed or
 * added service. A program that cluster.conf names twice does not count. Nor does a service with instances. 0 or -ENOMEM.
 */
int rg_renames(const struct rg_rm *old, const struct rg_rm *now, bool all_names, rg_rename_fn *fn, void *ctx);

#endif
