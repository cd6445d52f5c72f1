/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_domain.h"

#include <limits.h>

static bool is_online(const uint32_t *online, unsigned n, uint32_t nodeid)
{
	for (unsigned i = 0; i < n; i++)
		if (online[i] == nodeid)
			return true;
	return false;
}

int rg_domain_rank(const struct rg_domain_node *n)
{
	return n->priority ? n->priority : INT_MAX;
}

enum rg_rating rg_domain_rate(const struct rg_rm *rm, const struct rg_policy *p, const uint32_t *online, unsigned n_online,
	uint32_t nodeid, uint32_t owner)
{
	const struct rg_domain *d = *p->domain ? rg_rm_domain(rm, p->domain) : NULL;
	const struct rg_domain_node *me;
	bool some = false;
	int lowest = INT_MAX;

	if (!is_online(online, n_online, nodeid))
		return RG_ILLEGAL;
	if (!d)
		return RG_BEST;
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (is_online(online, n_online, d->nodes[i].nodeid)) {
			some = true;
			if (rg_domain_rank(&d->nodes[i]) < lowest)
				lowest = rg_domain_rank(&d->nodes[i]);
		}
	me = rg_domain_find(d, nodeid);
	if (!me)
		return d->restricted ? RG_ILLEGAL : some ? RG_GOOD : RG_BEST;
	if (rg_domain_rank(me) > lowest) {
		if (!d->ordered ||
			(d->nofailback && owner == nodeid))
			return RG_BEST;
		return RG_BETTER;
	}
	if (d->nofailback && owner && owner != nodeid && is_online(online, n_online, owner))
		return RG_BETTER;
	return RG_BEST;
}

bool rg_domain_forbids(const struct rg_rm *rm, const struct rg_policy *p, uint32_t nodeid)
{
	return p->restricted && !rg_domain_find(rg_rm_domain(rm, p->domain), nodeid);
}

bool rg_domain_prefers(const struct rg_domain *d, uint32_t better, uint32_t worse)
{
	const struct rg_domain_node *b = rg_domain_find(d, better), *w = rg_domain_find(d, worse);

	return b && (!w || (d->ordered && rg_domain_rank(b) < rg_domain_rank(w)));
}

/* Of two equal places the lower node id: the one that was looked at before. */
static bool is_better(const struct rg_place *a, const struct rg_place *before)
{
	if (a->rating != before->rating)
		return a->rating > before->rating;
	return a->affinity != before->affinity ? a->affinity > before->affinity : a->active < before->active;
}

uint32_t rg_place(const struct rg_rm *rm, const struct rg_policy *p, struct rg_place *places, unsigned n)
{
	uint32_t online[CLU_MAX_NODES];
	unsigned n_online = 0;
	const struct rg_place *best = NULL;

	for (unsigned i = 0; i < n && n_online < CLU_MAX_NODES; i++)
		if (places[i].why == RG_FITS || (places[i].why == RG_TRIED && places[i].outranks))
			online[n_online++] = places[i].nodeid;
	for (unsigned i = 0; i < n; i++) {
		struct rg_place *q = &places[i];

		if (q->why == RG_HELD && rg_domain_forbids(rm, p, q->nodeid))
			q->why = RG_OUTSIDE;
		if (q->why != RG_FITS)
			continue;
		q->rating = rg_domain_rate(rm, p, online, n_online, q->nodeid, 0);
		if (q->rating == RG_ILLEGAL)
			q->why = RG_OUTSIDE;
		else if (p->exclusive && q->active)
			q->why = RG_NOT_EMPTY;
		else if (!p->exclusive && q->has_exclusive)
			q->why = RG_TAKEN;
		else if (!best || is_better(q, best))
			best = q;
	}
	return best ? best->nodeid : 0;
}

const char *rg_why_not_text(enum rg_why_not why)
{
	static const char *const text[RG_NWHY] = {
		[RG_FITS] = "could run it",
		[RG_WOULD_FAIL] = "is not expected to run it",
		[RG_LESS_ABLE] = "comes after the other nodes",
		[RG_NOT_MEMBER] = "is no member with a ready rgmanager",
		[RG_LEAVING] = "is leaving",
		[RG_DRAINED] = "is drained (clusvcadm --undrain ends that)",
		[RG_UNFENCED] = "is not known to be fenced",
		[RG_OUTSIDE] = "is not in its restricted failover domain",
		[RG_NOT_EMPTY] = "runs another service, and this one must be alone",
		[RG_TAKEN] = "runs an exclusive service",
		[RG_TRIED] = "was tried without success",
		[RG_NO_AGENT] = "does not have all its resource agents",
		[RG_UNHEALTHY] = "fails its health check",
		[RG_NOT_WITH] = "does not run the service that it must run with",
		[RG_NOT_APART] = "has a service that it must stay apart from",
		[RG_OTHER_NODE] = "is not the node of this instance",
		[RG_ENOUGH] = "is not needed: other nodes have enough instances (instances=)",
		[RG_NO_INSTANCE] = "has no started instance of the service that it depends on",
		[RG_NOT_IN_SYNC] = "has no standby that is in sync",
		[RG_FORMER] = "waits for the stop of the service as it was defined before",
		[RG_HELD] = "cannot have a resource that another service holds elsewhere; stop that one first",
		[RG_NO_ROOM] = "has no room for its demand (clusvcadm --why gives the numbers)",
		[RG_DISPLACES] = "has a service that would have to give way",
		[RG_NO_FOLLOWER] = "cannot run a service that must run with it",
	};

	return text[why];
}

enum rg_bar rg_why_not_bar(enum rg_why_not why)
{
	static const enum rg_bar bar[RG_NWHY] = {
		[RG_NOT_EMPTY] = RG_BAR_SERVICES,
		[RG_TAKEN] = RG_BAR_SERVICES,
		[RG_NOT_WITH] = RG_BAR_SERVICES,
		[RG_NOT_APART] = RG_BAR_SERVICES,
		[RG_NO_INSTANCE] = RG_BAR_SERVICES,
		[RG_FORMER] = RG_BAR_SERVICES,
		[RG_NO_ROOM] = RG_BAR_SERVICES,
		[RG_NOT_IN_SYNC] = RG_BAR_NODE,
		[RG_NO_AGENT] = RG_BAR_NODE,
		[RG_HELD] = RG_BAR_NODE,
		[RG_WOULD_FAIL] = RG_BAR_NODE,
		[RG_LESS_ABLE] = RG_BAR_PREFERENCE,
		[RG_UNHEALTHY] = RG_BAR_NODE,
		[RG_DISPLACES] = RG_BAR_PREFERENCE,
		[RG_NO_FOLLOWER] = RG_BAR_PREFERENCE,
	};

	return bar[why];
}
