/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A registry for simulations and rehearsals: an agent that is not installed on this machine gets metadata by assumption. */
#ifndef RG_ASSUMED_H
#define RG_ASSUMED_H

#include "rg_meta.h"

struct rg_assumed {
	const struct rg_registry *installed;
	const struct clu_conf *conf[2]; /* their attributes are such an agent's parameters; the second may be NULL */
	struct rg_meta **made;
	unsigned n_made;
};

/* For struct rg_registry; ctx is a struct rg_assumed. */
const struct rg_meta *rg_assumed_lookup(void *ctx, const char *type, const char **why);
void rg_assumed_free(struct rg_assumed *a);

#endif
