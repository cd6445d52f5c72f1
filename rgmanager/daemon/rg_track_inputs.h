/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives the core the events of rg_track.h: the links of this node, and the reports about its routers. */
#ifndef RG_TRACK_INPUTS_H
#define RG_TRACK_INPUTS_H

#include "clu_shell.h"

/* NULL: no memory. loop: a qb_loop_t. */
struct rg_track_inputs *rg_track_inputs_new(struct clu_shell *s, void *loop);
/* These accept NULL. An error is logged. */
void rg_track_inputs_enable(struct rg_track_inputs *in, bool on);
void rg_track_inputs_free(struct rg_track_inputs *in);

#endif
