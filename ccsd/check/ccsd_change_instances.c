/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The first instances= or replication= needs all nodes to know the attribute: an earlier rgmanager would ignore it.
 * An absent node may run one, and be the first to start after a stop of the cluster.
 */
#include <string.h>

#include "ccsd_validate.h"
#include "clu_instances.h"

struct gate {
	const char *attr;
	uint32_t proto;
	const char *harm; /* what an earlier version would do */
};

static const struct clu_node *first_with(const struct clu_conf *conf, const char *attr)
{
	static const char *const paths[] = { "rm/service", "rm/resources/service" };

	for (unsigned i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		for (const struct clu_node *s = clu_node_path(clu_conf_root(conf), paths[i]); s; s = clu_node_next(s, "service"))
			if (strcmp(attr, "instances") ? clu_node_attr(s, attr) != NULL : clu_instances_wanted(s) != 0)
				return s;
	return NULL;
}

static void find_early(const struct gate *g, const struct clu_conf *new, struct ccsd_members members, struct ccsd_findings *f)
{
	const struct clu_node *service = first_with(new, g->attr);
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(new, nodes, CLU_MAX_NODES);

	if (members.proto < g->proto)
		ccsd_found(f, CCSD_ERROR, "change", service, g->attr,
			"%s= in <service>: a member runs an earlier version of hawser, which would %s; upgrade all nodes first",
			g->attr, g->harm);
	for (unsigned i = 0; i < n && i < CLU_MAX_NODES; i++)
		if (!ccsd_is_member(members, nodes[i].nodeid))
			ccsd_found(f, CCSD_ERROR, "change", service, g->attr,
				"%s= in <service>: node \"%s\" is no member, so its version may not know the attribute; "
				"let it join first, or remove it from cluster.conf",
				g->attr, nodes[i].name);
}

void ccsd_find_early_instances(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members,
	struct ccsd_findings *f)
{
	static const struct gate gates[] = {
		{ "instances", CCSD_PROTO_INSTANCES, "start dependents on a node without an instance" },
		{ "replication", CCSD_PROTO_REPLICATION, "start the service on a copy that is out of date" },
	};

	for (size_t i = 0; i < sizeof(gates) / sizeof(gates[0]) && members.n; i++)
		if (first_with(new, gates[i].attr) && !first_with(old, gates[i].attr))
			find_early(&gates[i], new, members, f);
}
