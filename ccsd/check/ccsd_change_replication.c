/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When replication= is removed, each node keeps its copy. A failover would then serve old data, so only one node may remain. */
#include <string.h>
#include <strings.h>

#include "ccsd_refs_priv.h"
#include "ccsd_validate.h"

static const char *name_of(const struct clu_node *resource)
{
	return ccsd_text(resource, clu_node_attr(resource, "ref") ? "ref" : "name");
}

static bool has_resource(const struct clu_node *parent, const struct clu_node *resource)
{
	for (const struct clu_node *c = clu_node_child(parent, NULL); c; c = clu_node_next(c, NULL))
		if ((!strcmp(clu_node_name(c), clu_node_name(resource)) && !strcmp(name_of(c), name_of(resource))) ||
			has_resource(c, resource))
			return true;
	return false;
}

static bool is_bound_to_one_node(const struct clu_node *rm, const struct clu_node *service)
{
	const struct clu_node *d = clu_node_path(rm, "failoverdomains/failoverdomain"), *node;

	while (d && strcasecmp(ccsd_text(d, "name"), ccsd_text(service, "domain")) != 0)
		d = clu_node_next(d, "failoverdomain");
	node = clu_node_child(d, "failoverdomainnode");
	return node && !clu_node_next(node, "failoverdomainnode") && ccsd_is_on(d, "restricted");
}

static void find_plain_users(const struct clu_node *rm, const struct clu_node *resource, struct ccsd_findings *f)
{
	for (const struct clu_node *s = clu_node_child(rm, "service"); s; s = clu_node_next(s, "service"))
		if (!clu_node_attr(s, "replication") && has_resource(s, resource) && !is_bound_to_one_node(rm, s))
			ccsd_found(f, CCSD_ERROR, "change", s, NULL,
				"service \"%.80s\": <%s> \"%.80s\" is no longer replicated, so another node would start it on old data; "
				"keep replication=, or give the service a restricted failover domain with only the primary's node",
				name_of(s), clu_node_name(resource), name_of(resource));
}

void ccsd_find_ended_replication(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_findings *f)
{
	for (const struct clu_node *s = clu_node_path(clu_conf_root(old), "rm/service"); s; s = clu_node_next(s, "service"))
		if (clu_node_attr(s, "replication") && clu_node_child(s, NULL))
			find_plain_users(clu_node_child(clu_conf_root(new), "rm"), clu_node_child(s, NULL), f);
}
