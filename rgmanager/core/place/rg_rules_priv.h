/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The single rules of placement. Other layers get their combined answers from rg_place.h. */
#ifndef RG_RULES_PRIV_H
#define RG_RULES_PRIV_H

#include "rg_place.h"

/* rg_place.c */
void rg_place_exclude(struct rg_place *q, enum rg_why_not why, const char *other); /* the first reason stays */
enum rg_why_not rg_node_excluded(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_node *n);
/* Gives the reason to the nodes for which `other` names a service, unless no node would be left. true: one is left. */
bool rg_place_avoid(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, enum rg_why_not why,
	const char *const *other);
bool rg_wants_to_start(const struct rg_svc *s); /* as soon as it has a place */
bool rg_names(const struct rg_relation *r, const struct rg_svc *other);
/* The node could run it, if it ran what the service needs. */
bool rg_could_run(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);

/* rg_able.c */
void rg_place_by_answers(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
bool rg_tracking_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);

/* rg_apart.c */
bool rg_are_apart(const struct rg_svc *s, const struct rg_svc *other); /* by a hard rule */
bool rg_precedes(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_svc *o); /* by priority */
bool rg_yields_to(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s, uint32_t nodeid); /* s may stop o */
bool rg_is_bound_for(const struct rg_cluster *c, const struct rg_svc *o, uint32_t nodeid); /* its next start is there */
void rg_keep_apart(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, unsigned n);
void rg_avoid_displacing(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
bool rg_apart_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);
/* The start of s on that node waits for a service to give way, or for one with a better priority that is on its way there. */
bool rg_apart_waits(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *what);

/* rg_capacity.c */
void rg_place_by_capacity(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, unsigned n);
/* For s and its followers together, with nothing displaced. followers: a flag for each policy. */
bool rg_has_room_for_all(const struct rg_cluster *c, const struct rg_svc *s, const bool *followers, uint32_t nodeid);
bool rg_capacity_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);
bool rg_capacity_waits(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *what);

/* rg_claimed.c */
/* The other services that name an exclusive resource of s. It begins with *at = 0, and ends with NULL. */
const struct rg_svc *rg_next_sharer(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at,
	char identity[RG_IDENTITY_MAX]);

/* rg_holders.c */
void rg_avoid_claims(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
void rg_place_by_holders(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);

/* rg_colocate.c */
void rg_keep_followers(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
void rg_colocate(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, unsigned n);
bool rg_colocation_stops(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);

/* rg_depend.c */
bool rg_is_colocated(const struct rg_cluster *c, const struct rg_svc *s); /* with= and apart= may concern it */
bool rg_has_hard_with(const struct rg_cluster *c, const struct rg_svc *s);
/* The active services that need the instance s on its node. */
const struct rg_svc *rg_next_user(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at);
/* The instance that the service runs on is being stopped. That stops even a frozen service. */
bool rg_loses_needed(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);

/* rg_form.c */
bool rg_has_instances(const struct rg_cluster *c); /* rm is expanded, or a removed instance may be active */
uint32_t rg_instance_node(const struct rg_cluster *c, const struct rg_svc *s); /* also of a removed one; 0: it is no instance */

/* rg_instances.c */
void rg_place_instances(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
bool rg_instances_stop(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);
/* A service that keeps the instance on its drained node; NULL: none. */
const struct rg_svc *rg_instance_kept_by(const struct rg_cluster *c, const struct rg_svc *s);
/* The starting instance on whose node the service would be placed once it is started; NULL: none. */
const struct rg_svc *rg_instance_awaited(const struct rg_cluster *c, const struct rg_svc *s);

/* rg_promotable.c */
void rg_place_by_copies(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
bool rg_copy_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);
void rg_describe_copy(const struct rg_cluster *c, const struct rg_svc *replica, Hawser__RgServiceInfo *ret);

/* rg_rank.c */
/* The guest of a better rank that will start on that node when the members have looked for it; NULL: none. */
const struct rg_svc *rg_reserved_for(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);

/* rg_unhealthy.c */
bool rg_health_is_steady(const struct rg_node *n, bool healthy); /* that is its verdict, and its last check agrees */
void rg_avoid_unhealthy(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
bool rg_health_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);

#endif
