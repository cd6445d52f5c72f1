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
