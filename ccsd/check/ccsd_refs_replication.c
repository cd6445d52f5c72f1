/* SPDX-License-Identifier: GPL-2.0-or-later */
/* <service replication="..."> and standby_of=. */
#include <string.h>

#include "ccsd_refs_priv.h"
#include "clu_instances.h"

#define MAX_NAME 44 /* replica:NAME@NODEID has 63 bytes at most */

static void check_standby_of(struct ccsd_refs *r, const struct clu_node *n, const char *name)
{
	const char *bare = strncmp(name, "service:", strlen("service:")) ? name : name + strlen("service:");

	if (clu_node_attr(n, "replication") || clu_instances_wanted(n))
		ccsd_found(r->f, r->refuse, "replication", n, "standby_of",
			"standby_of in <service> with replication= or instances=: it is for a single, plain service; remove it");
	else if (!clu_node_attr(ccsd_names_find(r, "top service", bare), "replication"))
		ccsd_found(r->f, r->refuse, "replication", n, "standby_of",
			"standby_of=\"%.80s\" in <service>: no service of this name has replication=; correct the name", name);
}

/* NULL: it has none. */
static const char *fault_of(const struct clu_node *n, unsigned copies)
{
	const struct clu_node *outer = clu_node_child(n, NULL);

	if (clu_node_child(n, "track"))
		return "it cannot have a <track>; use health_program or health_gateway of <rm>";
	if (!outer || clu_node_next(outer, NULL))
		return "it needs exactly one outer resource, which replicates; nest the others in that one";
	if (!clu_res_element_has(clu_node_name(outer), CLU_RES_REPLICATES))
		return "its outer resource cannot replicate; use <postgresql>, <drbd>, <ocf> or a type of your own there";
	if (clu_res_element_has(clu_node_name(outer), CLU_RES_MIRROR) && strcmp(ccsd_text(n, "replication"), "sync") != 0)
		return "DRBD supports only sync; use that";
	if (clu_res_element_has(clu_node_name(outer), CLU_RES_MIRROR) && copies > 2)
		return "DRBD replicates between two nodes; give the service a restricted failover domain of two";
	if (clu_instances_wanted(n))
		return "it has one primary; remove instances=";
	if (!strcmp(ccsd_text(n, "depend_mode"), "soft"))
		return "its dependencies are always hard; remove depend_mode=";
	if (strlen(ccsd_text(n, "name")) > MAX_NAME || clu_instance_node(ccsd_text(n, "name")))
		return "its name is longer than 44 bytes, or ends in @NUMBER; rename it";
	return NULL;
}

unsigned ccsd_refs_replication(struct ccsd_refs *r, const struct clu_node *n)
{
	unsigned copies;

	if (strcmp(clu_node_name(n), "service") != 0)
		return 0;
	if (clu_node_attr(n, "standby_of"))
		check_standby_of(r, n, ccsd_text(n, "standby_of"));
	if (clu_node_attr(n, "max_lag") && strcmp(ccsd_text(n, "replication"), "async") != 0)
		ccsd_found(r->f, CCSD_WARNING, "replication", n, "max_lag",
			"max_lag in <service>: it counts only with replication=\"async\"; remove it");
	if (!clu_node_attr(n, "replication"))
		return 0;
	copies = ccsd_refs_count_nodes(r, n);
	if (fault_of(n, copies))
		ccsd_found(r->f, r->refuse, "replication", n, "replication", "service \"%.80s\" with replication=: %s",
			ccsd_text(n, "name"), fault_of(n, copies));
	return copies;
}
