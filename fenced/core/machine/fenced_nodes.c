/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Write access to the table of nodes. */
#include "fenced_machine_priv.h"

struct fdom_node *fdom_edit(struct fdom *d, uint32_t nodeid)
{
	return (struct fdom_node *)fdom_domain_find(&d->domain, nodeid);
}

struct fdom_node *fdom_get(struct fdom *d, uint32_t nodeid)
{
	struct fdom_node *n = fdom_edit(d, nodeid);
	unsigned i;

	if (n || !nodeid)
		return n;
	if (d->domain.n_nodes == FDOM_MAX_NODES) {
		d->local.ignored++;
		return NULL;
	}
	for (i = d->domain.n_nodes; i > 0 && d->domain.nodes[i - 1].nodeid > nodeid; i--)
		d->domain.nodes[i] = d->domain.nodes[i - 1];
	d->domain.nodes[i] = (struct fdom_node){ .nodeid = nodeid, .local = &d->local.nodes[d->domain.n_nodes] };
	*d->domain.nodes[i].local = (struct fdom_node_local){ 0 };
	d->domain.n_nodes++;
	return &d->domain.nodes[i];
}
