/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * instances=: a service becomes one ordinary service for each node. An instance never moves, so a node has at most one,
 * and a change of the number or of the nodes leaves the other instances as they are.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_instances.h"
#include "rg_rm.h"

/* The nodes that get an instance: all, or those of a restricted failover domain. */
static unsigned nodes_of(const struct rg_rm *rm, const struct rg_policy *p, uint32_t ret[CLU_MAX_NODES])
{
	const struct rg_domain *d = *p->domain ? rg_rm_domain(rm, p->domain) : NULL;
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n_nodes = clu_conf_nodes(rm->conf, nodes, CLU_MAX_NODES), n = 0;

	for (unsigned i = 0; i < n_nodes; i++) {
		bool allowed = !d || !d->restricted || rg_domain_find(d, nodes[i].nodeid);

		for (unsigned k = 0; k < n; k++)
			allowed = allowed && ret[k] != nodes[i].nodeid;
		if (allowed && nodes[i].nodeid)
			ret[n++] = nodes[i].nodeid;
	}
	return n;
}

/* NULL: nothing is in the way. total: the number of services so far. */
static const char *why_single(const struct rg_rm *rm, const struct rg_policy *p, const uint32_t *nodes, unsigned n,
	unsigned total)
{
	char name[RG_NAME_MAX];

	if (clu_instance_node(p->name))
		return "its name ends like that of an instance; rename it";
	if (total - 1 + n > RG_MAX_SERVICES)
		return "there would be too many services; put some of them together";
	for (unsigned i = 0; i < n; i++) {
		if (!clu_instance_name(p->name, nodes[i], name, sizeof(name)))
			return "the names of its instances would be too long; shorten its name";
		if (rg_rm_policy(rm, name))
			return "another service has the name of an instance; rename that one";
	}
	return NULL;
}

/* Leaves instances= only to the services that can have them. Returns the number of policies after the expansion. */
static unsigned count_policies(struct rg_rm *rm, struct clu_buf *findings)
{
	unsigned total = rm->n_policies;

	for (struct rg_policy *p = rm->policies; p < rm->policies + rm->n_policies; p++) {
		uint32_t nodes[CLU_MAX_NODES];
		unsigned n = p->instances && !p->node ? nodes_of(rm, p, nodes) : 1;
		const char *why = p->instances && !p->node ? why_single(rm, p, nodes, n, total) : NULL;

		if (why) {
			clu_buf_printf(findings, "%s:%d: instances= of %s is ignored: %s\n", clu_node_file(p->xml),
				clu_node_line(p->xml), p->name, why);
			p->instances = 0;
		} else {
			total = total - 1 + n;
		}
	}
	return total;
}

/* COMPAT: depend= without a type has no effect on a single service. */
static const struct rg_policy *needed_instances(const struct rg_rm *rm, const struct rg_ref *ref)
{
	const struct rg_policy *needed = rg_rm_related(rm, ref->name);

	return needed && needed->instances && !needed->node ? needed : NULL;
}

/* Through services with instances. seen: a flag for each policy. */
static bool leads_to(const struct rg_rm *rm, const struct rg_policy *from, const struct rg_policy *to, bool *seen)
{
	if (from == to)
		return true;
	if (!from || seen[from - rm->policies])
		return false;
	seen[from - rm->policies] = true;
	for (const struct rg_ref *ref = from->depend.first; ref; ref = ref->next)
		if (leads_to(rm, needed_instances(rm, ref), to, seen))
			return true;
	return false;
}

/* Services in a loop never start. They get no local dependency, or their stops would wait for each other. */
static void resolve_depend(const struct rg_rm *rm, const struct rg_policy *p)
{
	for (struct rg_ref *ref = p->depend.first; ref; ref = ref->next) {
		const struct rg_policy *needed = needed_instances(rm, ref);
		bool seen[RG_MAX_SERVICES] = { false };

		if (!needed)
			continue;
		memcpy(ref->name, needed->name, sizeof(ref->name));
		ref->local = !leads_to(rm, needed, p, seen);
	}
}

static unsigned add_instances(const struct rg_rm *rm, const struct rg_policy *p, struct rg_policy *ret)
{
	uint32_t nodes[CLU_MAX_NODES];
	unsigned n = nodes_of(rm, p, nodes);

	for (unsigned i = 0; i < n; i++) {
		ret[i] = *p;
		ret[i].node = nodes[i];
		ret[i].instances = p->instances < n ? p->instances : n;
		ret[i].exclusive = 0;
		(void)clu_instance_name(p->service, nodes[i], ret[i].name, sizeof(ret[i].name));
	}
	return n;
}

static int expand(struct rg_rm *rm, struct clu_buf *findings)
{
	unsigned total = count_policies(rm, findings), n = 0;
	struct rg_policy *policies = calloc(total + 1, sizeof(*policies));

	if (!policies)
		return -ENOMEM;
	for (struct rg_policy *p = rm->policies; p < rm->policies + rm->n_policies; p++) {
		resolve_depend(rm, p);
		if (p->instances && !p->node)
			n += add_instances(rm, p, &policies[n]);
		else
			policies[n++] = *p;
	}
	return rg_rm_replace(rm, policies, n);
}

int rg_rm_replace(struct rg_rm *rm, struct rg_policy *policies, unsigned n)
{
	const struct rg_policy **by_name = calloc(n + 1, sizeof(struct rg_policy *));

	if (!by_name) {
		free(policies);
		return -ENOMEM;
	}
	free(rm->policies);
	free(rm->by_name);
	rm->policies = policies;
	rm->by_name = by_name;
	rm->n_policies = n;
	rg_rm_index(rm);
	return 0;
}

int rg_rm_upgrade(struct rg_rm *rm, uint32_t version, struct clu_buf *findings)
{
	for (struct rg_policy *p = rm->policies; p < rm->policies + rm->n_policies && version >= RG_LOCAL_INSTANCES_SINCE; p++)
		if (p->local_instances) {
			p->instances = p->local_instances;
			p->local_instances = 0;
			p->related = rm->instanced = true;
		}
	if (version >= RG_REPLICATION_SINCE && rm->replicated && rg_roles_split(rm, findings) < 0)
		return -ENOMEM;
	return version >= RG_INSTANCES_SINCE ? expand(rm, findings) : 0;
}

unsigned rg_rm_instances(const struct rg_rm *rm, const char *service, const struct rg_policy **ret)
{
	unsigned n = 0;

	for (unsigned i = rm && rm->instanced ? rm->n_policies : 0; i--;)
		if (rm->policies[i].node && !strcmp(rm->policies[i].service, service)) {
			*ret = &rm->policies[i];
			n++;
		}
	return n;
}
