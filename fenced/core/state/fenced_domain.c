/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fenced_domain.h"

const char *const fdom_reason_names[FDOM_NREASONS] = {
	[FDOM_R_NODE] = "node",
	[FDOM_R_PROCESS] = "process",
	[FDOM_R_STARTUP] = "startup",
	[FDOM_R_MERGE] = "merge",
	[FDOM_R_REQUEST] = "request",
	[FDOM_R_ABSENT] = "absent",
};

const char *const fdom_how_names[FDOM_NHOWS] = {
	[FDOM_H_NONE] = "none",
	[FDOM_H_AGENT] = "agent",
	[FDOM_H_MEMBER] = "member",
	[FDOM_H_OVERRIDE] = "override",
	[FDOM_H_EXTERNAL] = "external",
};

const struct fdom_node *fdom_domain_find(const struct fdom_domain *dom, uint32_t nodeid)
{
	for (unsigned i = 0; i < dom->n_nodes; i++)
		if (dom->nodes[i].nodeid == nodeid)
			return &dom->nodes[i];
	return NULL;
}

unsigned fdom_victim_count(const struct fdom_domain *dom)
{
	unsigned n = 0;

	for (unsigned i = 0; i < dom->n_nodes; i++)
		n += dom->nodes[i].v.state != FDOM_V_NONE;
	return n;
}

bool fdom_is_harmless(const struct fdom_domain *dom, const struct fdom_node *n)
{
	if (!n->present || n->v.state == FDOM_V_NONE)
		return false;
	/* COMPAT: release 1.0.0 takes a new daemon for a new boot, and all members must decide alike. */
	if (dom->proto < FDOM_PROTO_REPORT)
		return n->v.gone;
	return n->v.report >= FDOM_REPORT_STOPPED;
}

uint32_t fdom_next_member(const struct fdom_domain *dom, uint32_t nodeid)
{
	uint32_t lowest = 0;

	for (const struct fdom_node *n = dom->nodes; n < dom->nodes + dom->n_nodes; n++) {
		if (n->member && n->nodeid > nodeid)
			return n->nodeid;
		if (n->member && n->nodeid < nodeid && !lowest)
			lowest = n->nodeid;
	}
	return lowest;
}

bool fdom_passes_on(const struct fdom_domain *dom, const struct fdom_node *n)
{
	return n->v.state == FDOM_V_FAILED && n->v.fencer == dom->master && fdom_next_member(dom, dom->master);
}

uint32_t fdom_yielding(const struct fdom_domain *dom, const struct fdom_node *n)
{
	for (unsigned i = 0; i < dom->n_nodes; i++)
		if (dom->nodes[i].yields && &dom->nodes[i] != n)
			return dom->nodes[i].nodeid;
	return 0;
}
