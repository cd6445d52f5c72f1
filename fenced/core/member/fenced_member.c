/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a member knows of itself, of its ring and of the names of the nodes. */
#include <string.h>

#include "clu_conf_name.h"
#include "fenced_member.h"

const struct fdom_node *fdom_find(const struct fdom *d, uint32_t nodeid)
{
	return fdom_domain_find(&d->domain, nodeid);
}

const char *fdom_name(const struct fdom *d, uint32_t nodeid)
{
	return clu_conf_name_or_id(d->conf, nodeid);
}

bool fdom_is_member(const struct fdom *d)
{
	const struct fdom_node *n = d->self ? fdom_find(d, d->self) : NULL;

	return d->local.admitted && n && n->member;
}

bool fdom_is_master(const struct fdom *d)
{
	return fdom_is_member(d) && d->domain.master == d->self;
}

bool fdom_gate(const struct fdom *d)
{
	return d->local.ring.quorate && d->local.ring.quorum.seq >= d->local.ring.view.seq;
}

bool fdom_is_up(const struct fdom *d, uint32_t nodeid)
{
	for (unsigned i = 0; i < d->local.ring.n_up; i++)
		if (d->local.ring.up[i] == nodeid)
			return true;
	return false;
}

/*
 * Who has a node without its fenced restarted, and says that it was: the master; in a
 * domain that lost its last member with it, the lowest daemon there is besides, or that
 * node, and whoever else is a victim, would wait for ever.
 */
bool fdom_is_killer(const struct fdom *d, uint32_t nodeid)
{
	if (d->domain.master && d->domain.master != nodeid)
		return fdom_is_master(d);
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].present && d->domain.nodes[i].nodeid != nodeid)
			return d->domain.nodes[i].nodeid == d->self;
	return false;
}

void fdom_send(struct fdom *d, Hawser__FdomMessage *m)
{
	clu_out_send_pb(d->out, &m->base);
}

void fdom_join_again(struct fdom *d, uint32_t nodeid)
{
	if (nodeid == d->self && d->local.join.wanted && !d->local.join.due)
		d->local.join = (struct fdom_join){ .wanted = true, .due = true };
}

static size_t short_len(const char *name)
{
	return strcspn(name, ".");
}

uint32_t fdom_resolve(const struct fdom *d, const char *name)
{
	struct clu_conf_node nodes[FDOM_MAX_NODES];
	unsigned n;
	size_t len = short_len(name);

	if (!*name)
		return 0;
	/* As we call it ourselves: also a victim that is in no cluster.conf any more can be named. */
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (!strcmp(fdom_name(d, d->domain.nodes[i].nodeid), name))
			return d->domain.nodes[i].nodeid;
	if (!d->conf)
		return 0;
	n = clu_conf_nodes(d->conf, nodes, FDOM_MAX_NODES);
	if (n > FDOM_MAX_NODES)
		n = FDOM_MAX_NODES;
	for (unsigned i = 0; i < n; i++)
		if (!strcmp(nodes[i].name, name))
			return nodes[i].nodeid;
	for (unsigned i = 0; i < n; i++)
		if ((!name[len] || !nodes[i].name[short_len(nodes[i].name)]) &&
			short_len(nodes[i].name) == len && !strncmp(nodes[i].name, name, len))
			return nodes[i].nodeid;
	return 0;
}

bool fdom_targets_have(const struct fdom_targets *set, uint64_t target)
{
	for (unsigned i = 0; i < set->n; i++)
		if (set->target[i] == target)
			return true;
	return false;
}

bool fdom_targets_power(const struct fdom_targets *t, const struct fence_method *m)
{
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++)
		if (s->cuts & (FENCE_CUTS_POWER | FENCE_CUTS_UNKNOWN) && fdom_targets_have(t, s->target))
			return true;
	return false;
}

void fdom_targets_add(struct fdom_targets *set, uint64_t target)
{
	if (!fdom_targets_have(set, target) && set->n < sizeof(set->target) / sizeof(set->target[0]))
		set->target[set->n++] = target;
}
