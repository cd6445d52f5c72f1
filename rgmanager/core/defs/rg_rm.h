/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What cluster.conf alone says about services: their names, policies and
 * failover domains. It is read from the document only, never from the agents of
 * one node, so that all nodes with one document hold the same policies.
 */
#ifndef RG_RM_H
#define RG_RM_H

#include "clu_capacity.h"
#include "clu_conf.h"
#include "clu_core.h"
#include "clu_related.h"
#include "rg_defs.h"
#include "rg_probe.h"

#define RG_NAME_MAX 64 /* TYPE:NAME with its NUL */
#define RG_MAX_SERVICES CLU_MAX_SERVICES
#define RG_INSTANCES_SINCE 6 /* version of the protocol */
#define RG_REPLICATION_SINCE 7
#define RG_LOCAL_INSTANCES_SINCE 8 /* instances with node-local resources */

/* replication= */
enum rg_mode {
	RG_UNREPLICATED,
	RG_SYNC,
	RG_STRICT,
	RG_ASYNC
};

/* The two services that one with replication= becomes (rg_roles.c). */
enum rg_role {
	RG_ROLE_NONE,
	RG_ROLE_PRIMARY,
	RG_ROLE_COPY
};

enum rg_recovery { RG_RESTART,
	RG_RELOCATE,
	RG_DISABLE,
	RG_RESTART_DISABLE,
	RG_MANUAL, /* as RG_DISABLE, also when its node is lost */
};

/* One name in depend=, with= or apart=. */
struct rg_ref {
	struct rg_ref *next; /* in the attribute */
	struct rg_ref *next_of_rm;
	bool local; /* depend=: on the instance of the dependent's own node */
	char name[RG_NAME_MAX]; /* TYPE:NAME; a single depend= may lack the type, and has no effect then */
};

/* depend=, with= or apart=. */
struct rg_relation {
	struct rg_ref *first; /* NULL: the attribute is absent */
	bool soft; /* a preference; of depend=: needed for the start only */
};

struct rg_policy {
	char name[RG_NAME_MAX];
	bool related; /* to another service: it has depend=, with=, apart= or instances= */
	bool restricted; /* its failover domain is */
	uint32_t node; /* of an instance: the only one that runs it; 0: it is no instance */
	unsigned instances; /* so many run at most; 0: the service has no instances= */
	unsigned local_instances; /* becomes `instances` with RG_LOCAL_INSTANCES_SINCE */
	char service[RG_NAME_MAX]; /* the name without an instance's node */
	char domain[RG_NAME_MAX]; /* "" = none */
	struct rg_relation depend, with, apart;
	bool followed, avoided; /* another service has a hard with= on it; a hard apart= */
	bool stop_failure_fences; /* on_stop_failure="fence" */
	bool autostart;
	bool has_guest; /* it is a <vm>, or holds one */
	bool has_storage;
	bool contested; /* a resource of it may be active on one node only, and cluster.conf names that twice */
	unsigned exclusive; /* its rank, 1 the best; 0: it shares its node */
	enum rg_recovery recovery;
	uint32_t max_restarts, restart_expire_s;
	enum rg_mode mode;
	enum rg_role role; /* none, with a mode: it must not start */
	uint64_t max_lag; /* in bytes: a standby that lags more does not join the set, and leaves it under RG_ASYNC */
	const char *standby_of; /* NULL: the attribute is absent */
	int priority;
	bool demands; /* something */
	struct clu_amounts demand;
	unsigned place; /* in the document */
	const struct clu_node *xml; /* the element below <rm> */
	const struct rg_defs *defs; /* of the whole document */
};

struct rg_domain_node {
	uint32_t nodeid; /* 0: named, but no cluster node */
	int priority; /* 1 to 100; 0 = none given */
};

struct rg_domain {
	char name[RG_NAME_MAX];
	bool ordered, restricted, nofailback;
	uint32_t window_from_s, window_s; /* failback_window: its start after midnight UTC, and its length; 0 = none */
	struct rg_domain_node nodes[CLU_MAX_NODES];
	unsigned n_nodes;
};

struct rg_capacity {
	uint32_t nodeid;
	struct clu_amounts amounts;
};

struct rg_rm {
	struct clu_conf *conf; /* held */
	struct rg_defs *defs;
	struct rg_ref *refs; /* of all policies */
	bool exclusive; /* a service is */
	bool ranked; /* a service has an exclusive rank above 1 */
	bool colocated; /* a service has with= or apart= */
	bool instanced; /* a service has instances= */
	bool local_instances; /* a service has, or had before rg_rm_upgrade() */
	bool replicated; /* a service has replication= */
	bool windows; /* a failover domain has a failback window */
	struct rg_probe probe;
	bool persistent_states; /* disabled and frozen services stay so through a restart of all nodes */
	bool maintenance;
	bool disabled; /* <rm disabled="1">: no service runs */
	struct rg_policy *policies; /* by priority, then in document order */
	unsigned n_policies;
	const struct rg_policy **by_name; /* the same, for rg_rm_policy */
	struct rg_domain *domains;
	unsigned n_domains;
	struct clu_quantities quantities;
	struct rg_capacity capacities[CLU_MAX_NODES];
	unsigned n_capacities;
};

/* Faults are appended to findings (FILE:LINE: what: why; what to do) and the faulty thing left out. 0 or -ENOMEM. */
int rg_rm_read(struct clu_conf *conf, struct rg_rm **ret, struct clu_buf *findings);
struct rg_rm *rg_rm_free(struct rg_rm *rm); /* accepts NULL, returns NULL */

/*
 * rg_rm_read() gives the services that every protocol version sees. This makes them those of the given version, once
 * (rg_expand.c). Pointers to policies become invalid. 0 or -ENOMEM.
 */
int rg_rm_upgrade(struct rg_rm *rm, uint32_t version, struct clu_buf *findings);
/* How many instances the service has; they follow each other from *ret on. */
unsigned rg_rm_instances(const struct rg_rm *rm, const char *service, const struct rg_policy **ret);
void rg_rm_index(struct rg_rm *rm); /* fills by_name */
int rg_rm_replace(struct rg_rm *rm, struct rg_policy *policies, unsigned n); /* takes them in any case; 0 or -ENOMEM */
/* Reads depend=, with= and apart= of a policy from its defining element, once all are indexed (rg_relation.c). 0 or -ENOMEM. */
int rg_relations_read(struct rg_rm *rm, struct rg_policy *p, const struct clu_node *x, struct clu_buf *findings);
/* Lists p and those on whose node with= keeps it, in the empty ret. Two services share their node if their lists share a name. */
void rg_put_leaders(const struct rg_rm *rm, const struct rg_policy *p, struct clu_buf *ret);
/* They are meant to meet on a node, or one of them stops before the other starts there. */
bool rg_may_share_disk(const struct rg_rm *rm, const struct rg_policy *a, const struct rg_policy *b);

/* rg_roles.c */
const char *rg_mode_name(enum rg_mode mode);
void rg_roles_read(struct rg_rm *rm, struct rg_policy *p, const struct clu_node *x);
int rg_roles_split(struct rg_rm *rm, struct clu_buf *findings); /* a part of rg_rm_upgrade() */
void rg_role_name(const char *service, enum rg_role role, char ret[RG_NAME_MAX]); /* from the name in either role */

const struct rg_policy *rg_rm_policy(const struct rg_rm *rm, const char *name);
const struct rg_policy *rg_rm_related(const struct rg_rm *rm, const char *value); /* a name without a type is a service's */
const struct rg_domain *rg_rm_domain(const struct rg_rm *rm, const char *name); /* compared without case */
const struct rg_domain_node *rg_domain_find(const struct rg_domain *d, uint32_t nodeid); /* NULL: none; d may be NULL */

bool rg_may_be_storage(const char *type); /* of a resource; any <ocf> may be */
/* Does cluster.conf name a fence device for this node? */
bool rg_rm_has_fencing(const struct rg_rm *rm, uint32_t nodeid);
/* Do these nodes have quorum by the votes in cluster.conf? A quorum disk or device is taken to vote for them. */
bool rg_rm_has_quorum(const struct rg_rm *rm, const uint32_t *nodeids, unsigned n);

bool rg_same_text(const char *a, const char *b); /* each may be NULL, which equals only NULL */
int rg_name_compare(const void *a, const void *b); /* for tsearch(3) */

#endif
