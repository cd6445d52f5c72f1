/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node's answer for a service lists obstacles: one of each kind, or one for each active resource. See rg_answers.c. */
#ifndef RG_ANSWER_H
#define RG_ANSWER_H

#include "clu_preflight.h"
#include "rg_cluster.h"

/* The numbers of both enums are in messages and snapshots. */
enum rg_ability {
	RG_ABLE,
	RG_IMPAIRED,
	RG_UNABLE
};

enum rg_obstacle_kind {
	RG_ACTIVE_THERE, /* a disk or an address of the service is active there, and no service has started it */
	RG_DATA_IN_USE, /* a mount would hide the data of a running server */
	RG_CANNOT_START,
	RG_SHARED_ADDRESS, /* a router and another service have one address; it bars the later of the two on all nodes */
	RG_COVERS_FILES, /* a mount would hide files that other services read */
	RG_TIED, /* only of the owner: its stop would fail, or the next start on any node */
	RG_TRACKED, /* by the programs and links that the service tracks */
	RG_FILES_COVERED, /* the reverse of RG_COVERS_FILES; see rg_readers.c */
	RG_START_HAS_FAILED,
	RG_NOBSTACLES
};

#define RG_WHY_HIDES_DATA "an update has added a mount that would hide data which was in use there"
#define RG_NCHECKED RG_TRACKED /* the kinds before it come from the preflight check */

struct rg_obstacle {
	uint32_t nodeid;
	enum rg_obstacle_kind kind;
	enum rg_ability ability;
	uint32_t shortfall; /* orders nodes of equal ability; 0 is the best */
	uint32_t resource; /* RG_ACTIVE_THERE: the hash of its identity; 0: it has none. RG_FILES_COVERED: of the mount points */
	bool outlasts_stop; /* RG_ACTIVE_THERE, RG_TIED: a stop of the service on that node would leave it active */
	char why[RG_WHY_MAX];
	char services[CLU_PREFLIGHT_DETAIL_MAX]; /* RG_COVERS_FILES: the readers; RG_FILES_COVERED: the one with the disk */
};

uint32_t rg_identity_hash(const char *identity);
struct rg_obstacle *rg_obstacle_at(const struct rg_svc *s, uint32_t nodeid, enum rg_obstacle_kind kind); /* the first, or NULL */
bool rg_reads_disk_of(const struct rg_svc *s, const char *service); /* s has an RG_FILES_COVERED for it */
bool rg_obstacle_same(const struct rg_obstacle *a, const struct rg_obstacle *b); /* each may be NULL */
int rg_obstacle_set(struct rg_svc *s, const struct rg_obstacle *o); /* 0 or -ENOMEM */
void rg_obstacles_drop(struct rg_svc *s, uint32_t nodeid, enum rg_obstacle_kind kind); /* nodeid 0: on all nodes */
/* Lower is better. 0 for NULL, and for an obstacle that does not hinder a start on its own node. */
uint64_t rg_obstacle_weight(const struct rg_obstacle *o);
const struct rg_obstacle *rg_worst_obstacle(const struct rg_svc *s, uint32_t nodeid); /* NULL: none has a weight */
/* What forbids a start on the node. The owner's own obstacle does not count: its stop may end that. NULL: nothing. */
const struct rg_obstacle *rg_active_elsewhere(const struct rg_svc *s, uint32_t nodeid);
/* What the node's first stop of a new service waits for; NULL: nothing. */
const struct rg_obstacle *rg_first_stop_obstacle(const struct rg_svc *s, uint32_t nodeid);
/* A member that has not answered the round; NULL: all have. */
const struct rg_node *rg_round_laggard(const struct rg_cluster *c, uint64_t round);

#endif
