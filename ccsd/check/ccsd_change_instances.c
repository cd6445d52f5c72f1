/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The first instances= needs all nodes to know the attribute: an earlier rgmanager starts a dependent without its instance.
 * An absent node may run one, and be the first to start after a stop of the cluster.
 */
#include "ccsd_validate.h"
#include "clu_instances.h"

static const struct clu_node *first_with_instances(const struct clu_conf *conf)
{
	static const char *const paths[] = { "rm/service", "rm/resources/service" };

	for (unsigned i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		for (const struct clu_node *s = clu_node_path(clu_conf_root(conf), paths[i]); s; s = clu_node_next(s, "service"))
			if (clu_instances_wanted(s))
				return s;
	return NULL;
}

void ccsd_find_early_instances(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members,
	struct ccsd_findings *f)
{
	const struct clu_node *service = first_with_instances(new);
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n;

	if (!service || !members.n || first_with_instances(old))
		return;
	n = clu_conf_nodes(new, nodes, CLU_MAX_NODES);
	if (members.proto < CCSD_PROTO_INSTANCES)
		ccsd_found(f, CCSD_ERROR, "change", service, "instances",
			"instances= in <service>: a member runs an earlier version of hawser, which would start dependents on a "
			"node without an instance; upgrade all nodes first");
	for (unsigned i = 0; i < n && i < CLU_MAX_NODES; i++)
		if (!ccsd_is_member(members, nodes[i].nodeid))
			ccsd_found(f, CCSD_ERROR, "change", service, "instances",
				"instances= in <service>: node \"%s\" is no member, so its version may not know the attribute; "
				"let it join first, or remove it from cluster.conf",
				nodes[i].name);
}
