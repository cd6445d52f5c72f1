/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Inside hawser-rehearse. Each part adds its lines to the outcome, and corrects the effects of the differences. */
#ifndef REHEARSE_H
#define REHEARSE_H

#include "ccs_model.h"

struct rehearse {
	struct clu_conf *old, *new;
	struct ccsd_members members; /* none: no cluster is asked */
	struct ccs_diff diff;
	json_t *result; /* has "outcome" and "services" */
};

/* rehearse_state.c: the state that the rehearsal begins from. */
enum rehearse_source {
	REHEARSE_LIVE, /* rgmanager's own */
	REHEARSE_STATUS, /* what clustat shows: rgmanager is older, or the caller is no administrator */
	REHEARSE_FILE, /* a cluster that has just started with the old file */
};

struct rehearse_state {
	enum rehearse_source source;
	bool is_old; /* COMPAT: this node's rgmanager has release 1.0.0 */
	struct clu_buf snapshot; /* a packed RgSnapshot */
	struct clu_buf agent_path;
};

/* 0, or a negative errno: rgmanager runs and does not answer. */
int rehearse_state_get(const struct rehearse *x, struct rehearse_state *ret);

/* 0, or a negative errno with the reason in why. */
int rehearse_services(struct rehearse *x, struct clu_buf *why);
int rehearse_corosync(struct rehearse *x, struct clu_buf *why);

struct rg_effect;
struct rg_rehearsal;
bool rehearse_redefines(const struct rehearse *x, const struct rg_effect *e); /* a running service gets a new definition */
void rehearse_probe(struct rehearse *x, const struct rg_rehearsal *r);

#endif
