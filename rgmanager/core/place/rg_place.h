/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Placement: from the replicated state to a node and the reasons for it. Nothing here changes state or sees what one node
 * alone knows. Starts, "clusvcadm --why" and dry runs all use these functions.
 */
#ifndef RG_PLACE_H
#define RG_PLACE_H

#include "rg_cluster.h"
#include "rg_domain.h"

/* Where it would be placed now (0: nowhere) and why; why_not names the nodes that do not fit. Both may be NULL. */
uint32_t rg_choose(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why, struct clu_buf *why_not);
/* All nodes as rg_choose() sees them, with the reasons of those that do not fit; RG_MAX_NODES of them at most. */
unsigned rg_places(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *ret);
/* The same, as rg_place() takes them. */
unsigned rg_fill_places(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
enum rg_rating rg_rate(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, enum rg_why_not *why);
bool rg_depend_met(const struct rg_cluster *c, const struct rg_svc *s);
/* Its node is drained, and no other one can run it (why_not). */
bool rg_drain_holds(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why_not);

void rg_place_why_not(const struct rg_svc *s, const struct rg_place *q, struct clu_buf *ret); /* "is leaving" */

/* Of a started service. Each appends its reason. */
bool rg_must_stop(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why); /* even with nowhere to go */
bool rg_should_move(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why); /* once another node fits */
/* The best node that fits and that its failover domain prefers to its owner, in spite of nofailback; 0: none. why may be NULL. */
uint32_t rg_better_node(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);

/* with= and apart= (rg_colocate.c) */
void rg_colocate(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, unsigned n);
bool rg_colocation_stops(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);
bool rg_has_hard_with(const struct rg_cluster *c, const struct rg_svc *s);
bool rg_colocation_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);

/* For the rules in this folder. */
bool rg_may_be_active_on(const struct rg_svc *s, uint32_t nodeid);
void rg_place_exclude(struct rg_place *q, enum rg_why_not why, const char *other); /* the first reason stays */
enum rg_why_not rg_node_excluded(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_node *n);

/* instances= (rg_instances.c) */
bool rg_instances_due(const struct rg_cluster *c); /* what rg_cluster.instances is to be now */
uint32_t rg_instance_node(const struct rg_cluster *c, const struct rg_svc *s); /* also of a removed one; 0: it is no instance */
/* The service of this name, or else its instance of that node; NULL: there is neither. */
struct rg_svc *rg_svc_for_node(const struct rg_cluster *c, const char *service, uint32_t nodeid);
void rg_place_instances(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
bool rg_instances_stop(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);
bool rg_instance_is_spare(const struct rg_cluster *c, const struct rg_svc *s); /* stopped, and enough others run */
/* A service that keeps the instance on its drained node; NULL: none. */
const struct rg_svc *rg_instance_kept_by(const struct rg_cluster *c, const struct rg_svc *s);
/* A frozen service that runs on the instance, also through other instances; NULL: none. */
const struct rg_svc *rg_frozen_dependent(const struct rg_cluster *c, const struct rg_svc *s);
/* The instance that the service runs on is being stopped. That stops even a frozen service. */
bool rg_loses_instance(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);
/* The service that it needs on its own node, while that one runs elsewhere as a single service; NULL: none. */
const struct rg_svc *rg_needed_elsewhere(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);
/* The starting instance on whose node the service would be placed once it is started; NULL: none. */
const struct rg_svc *rg_instance_awaited(const struct rg_cluster *c, const struct rg_svc *s);

/* Health (rg_unhealthy.c) */
void rg_avoid_unhealthy(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
bool rg_health_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);

/* Missing agents */
bool rg_lack_bars(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid); /* it is no candidate for that reason */
bool rg_lacked_everywhere(const struct rg_cluster *c, const struct rg_svc *s); /* no member can run it for want of agents */
/* Is there a candidate, other than this node, that may have all agents? */
bool rg_other_may_be_complete(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);

/* Exclusive ranks (rg_rank.c) */
struct rg_svc *rg_outranked(const struct rg_cluster *c, const struct rg_svc *s); /* whose node it may take; NULL: nobody's */
/* The guest of a better rank that will start on that node when its search ends; NULL: none. */
const struct rg_svc *rg_reserved_for(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);
unsigned rg_next_rank(const struct rg_cluster *c, unsigned after); /* that a service has; 0: none, or ranks play no part */

#endif
