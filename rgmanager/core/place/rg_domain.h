/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Placement: which node a service should run on, and why not on each of the
 * others. Pure functions of the members, the failover domains and what runs
 * where; every member computes the same.
 */
#ifndef RG_DOMAIN_H
#define RG_DOMAIN_H

#include "rg_rm.h"

enum rg_rating { RG_ILLEGAL, RG_GOOD, RG_BETTER, RG_BEST };

enum rg_why_not {
	RG_FITS,		/* a candidate */
	RG_NOT_MEMBER,		/* offline, or its rgmanager is not ready */
	RG_LEAVING,
	RG_DRAINED,
	RG_UNFENCED,		/* lost and not known to be fenced */
	RG_OUTSIDE,		/* not in its restricted failover domain */
	RG_NOT_EMPTY,		/* the service is exclusive and something else runs there */
	RG_TAKEN,		/* an exclusive service runs there */
	RG_TRIED,		/* it failed to start there, or is being moved away from there */
	RG_NO_AGENT,		/* a resource agent is missing there */
	RG_NOT_WITH,		/* the service that it must run with is not started there */
	RG_NOT_APART,		/* a service that it must stay apart from may be active there */
	RG_UNHEALTHY,		/* it fails its health check, and a healthy node fits */
	RG_OTHER_NODE,		/* the service is the instance of another node */
	RG_ENOUGH,		/* other nodes run as many instances as are wanted, or are about to */
	RG_NO_INSTANCE,		/* the instance that it depends on is not started there */
	RG_FORMER,		/* it may still be active as it was defined before: single, or as instances */
	RG_DISPLACES,		/* a service would have to give way there, and on another node none has to */
	RG_NO_FOLLOWER,		/* a service that must run with it cannot run there, but on another node */
	RG_NOT_IN_SYNC,		/* its copy does not suit replication= or standby_of=; rg_place.other has the words */
	RG_WOULD_FAIL,		/* a move there is expected to fail, or a start would hide files; rg_place.other has the reason */
	RG_LESS_ABLE,		/* another node has given a better answer; the same */
	RG_HELD,		/* another service holds one of its resources on another node */
	RG_NO_ROOM,		/* it has too little of the quantity rg_place.other */
	RG_NWHY
};

/* One node as placement sees it; filled in by the caller except for the last two. */
struct rg_place {
	uint32_t nodeid;
	enum rg_why_not why;	/* RG_FITS, or why the caller excludes it */
	unsigned active;	/* services that run or start there, without the one in question */
	bool has_exclusive;
	bool outranks;		/* COMPAT: with RG_TRIED, the nodes behind it in an ordered domain are equal, as in protocol 7 */
	int affinity;		/* preferences that the node meets, less those that it breaks */
	const char *other;	/* the service that the reason speaks of */
	const char *displaced;	/* a service that has to give way before a start there; NULL: none */
	bool for_room;		/* ... by demand=, not by apart= */
	uint32_t needed, free;	/* with RG_NO_ROOM */
	enum rg_rating rating;
};

/*
 * Rating of `nodeid` for the service (doc/original/rgmanager.md 12). online: members that
 * take part. owner: where it runs or starts now, 0 = nowhere; it counts with
 * nofailback only.
 */
enum rg_rating rg_domain_rate(const struct rg_rm *rm, const struct rg_policy *p, const uint32_t *online, unsigned n_online,
	uint32_t nodeid, uint32_t owner);

/* Is the node outside of the service's restricted failover domain? */
bool rg_domain_forbids(const struct rg_rm *rm, const struct rg_policy *p, uint32_t nodeid);
bool rg_domain_prefers(const struct rg_domain *d, uint32_t better, uint32_t worse);	/* d may be NULL */

/*
 * The node to start on, 0 when there is none; places[].rating and .why say why.
 * Highest rating, an empty node for an exclusive service, then the highest affinity, the
 * fewest services, then the lowest node id.
 */
uint32_t rg_place(const struct rg_rm *rm, const struct rg_policy *p, struct rg_place *places, unsigned n);

/*
 * The place in an ordered domain, lowest first. A node without a priority historically came
 * before priority 1. It comes last here, as in the documentation of that time.
 */
int rg_domain_rank(const struct rg_domain_node *n);

/*
 * rg_explain.c: what made rg_place() take `chosen`, appended for people: "priority 2
 * in ordered failover domain d, before n3 (priority 3); no other node can run it".
 * Reads what rg_place() left in `places`.
 */
void rg_place_explain(const struct rg_rm *rm, const struct rg_policy *p, const struct rg_place *places, unsigned n,
	uint32_t chosen, struct clu_buf *ret);
/* By which rule of its failover domain `better` is a better place than `worse`; false when by none. */
bool rg_better_explain(const struct rg_rm *rm, const struct rg_policy *p, uint32_t better, uint32_t worse,
	struct clu_buf *ret);

/* "n1 is not in its restricted failover domain", ... for people. */
const char *rg_why_not_text(enum rg_why_not why);

enum rg_bar { RG_BAR_OTHER,
	RG_BAR_SERVICES, /* what runs on the node, or does not */
	RG_BAR_NODE, /* what the node itself has or reports */
	RG_BAR_PREFERENCE, /* it can run there, if that node is asked for */
};

enum rg_bar rg_why_not_bar(enum rg_why_not why);	/* what kind of reason it is */

#endif
