/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is to become of a service beside its state: `want`, `armed`, frozen, and its route (`target`, `moving`, `home`,
 * `tried`). These functions are their only writers, apart from the loader of a snapshot.
 */
#ifndef RG_ROUTE_H
#define RG_ROUTE_H

#include "rg_cluster.h"

/* Only a stopped service can be armed, and each transition disarms it. */
void rg_svc_arm(struct rg_svc *s, bool on);
void rg_svc_want(struct rg_svc *s, enum rg_want want); /* the route stays */

void rg_route_begin(struct rg_svc *s, enum rg_want want); /* a new purpose, with an empty route */
void rg_route_clear(struct rg_svc *s);
void rg_route_aim(struct rg_svc *s, uint32_t target); /* 0: anywhere */
/* It leaves its owner for the target, and returns there only if no other node starts it. */
void rg_route_leave(struct rg_svc *s, uint32_t target);
void rg_route_set_home(struct rg_svc *s, uint32_t home); /* 0: it has no last resort */
void rg_route_start_failed(struct rg_svc *s); /* on its owner: it is recovered on another node */
void rg_route_pass_over(struct rg_svc *s, uint32_t nodeid);
void rg_route_allow(struct rg_svc *s, uint32_t nodeid);
void rg_route_allow_all(struct rg_svc *s);
void rg_route_migrate(struct rg_svc *s, uint32_t target); /* a migration begins; 0: its result has arrived */
void rg_route_forget_migration(struct rg_svc *s); /* without a result: the caller has the guest stopped at the target */
void rg_svc_set_frozen(struct rg_svc *s, bool on);

#endif
