/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This node's fitness for each service, from the service's <track> elements and the reports about its routers. The result is
 * part of the node's answer (rg_answer.h), which placement reads.
 *
 *   action RG_DEVICE_SURVEY   id 1: the daemon is to send the two events; 0: no longer
 *   event RG_DEVICE_LINKS     the names of the devices that have a carrier, each between blanks
 *   event RG_DEVICE_SURVEY    a struct rg_router_report
 */
#ifndef RG_TRACK_H
#define RG_TRACK_H

#include "clu_core.h"

struct rg;

void rg_tracks_act(struct rg *rg);
uint64_t rg_tracks_deadline(const struct rg *rg);
bool rg_tracks_pending(const struct rg *rg); /* a first result is missing, so this node is not ready yet */
/* These return whether the event was theirs. */
bool rg_tracks_on_child(struct rg *rg, const struct clu_child_end *e);
bool rg_tracks_on_device(struct rg *rg, const struct clu_device *d);
void rg_tracks_free(struct rg *rg);

#endif
