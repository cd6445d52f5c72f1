/* SPDX-License-Identifier: GPL-2.0-or-later */
/* <service instances="...">: what may run on many nodes. */
#include <stdio.h>

#include "ccsd_refs_priv.h"
#include "clu_core.h"
#include "clu_instances.h"

#define NAME_SIZE 64 /* TYPE:NAME@NODEID, as rgmanager holds it */

const struct clu_node *ccsd_restricted_domain(const struct ccsd_refs *r, const struct clu_node *n)
{
	const struct clu_node *d;
	char folded[256];

	ccsd_fold(ccsd_text(n, "domain"), folded, sizeof(folded));
	d = ccsd_names_find(r, "failoverdomain", folded);
	return d && ccsd_is_on(d, "restricted") ? d : NULL;
}

unsigned ccsd_refs_count_nodes(const struct ccsd_refs *r, const struct clu_node *n)
{
	const struct clu_node *d = ccsd_restricted_domain(r, n);
	unsigned count = 0;

	for (const struct clu_node *k = clu_node_child(d, "failoverdomainnode"); k; k = clu_node_next(k, "failoverdomainnode"))
		count++;
	return d ? count : r->n_nodes;
}

static void check_names(struct ccsd_refs *r, const struct clu_node *n)
{
	const char *name = ccsd_text(n, "name"), *why = clu_instance_node(name) ? "its name ends like that of an instance" : NULL;
	char instance[NAME_SIZE - sizeof("service:") + 1];

	for (const struct clu_node *k = clu_node_child(r->nodes, "clusternode"); k && !why; k = clu_node_next(k, "clusternode"))
		if (!clu_instance_name(name, (uint32_t)ccsd_number(k, "nodeid", 0), instance, sizeof(instance)))
			why = "service:NAME@NODEID would be longer than 63 bytes";
		else if (ccsd_names_find(r, "top service", instance))
			why = "another service is called NAME@NODEID, as one of its instances";
	if (why)
		ccsd_found(r->f, r->refuse, "instances", n, "name", "name=\"%.80s\" in <service> with instances=: %s; rename it", name, why);
}

void ccsd_refuse_instances(struct ccsd_refs *r, const struct clu_node *service, const struct clu_node *resource)
{
	ccsd_found(r->f, r->refuse, "instances", resource, NULL,
		"<%.60s> in service \"%.80s\", which has instances=: this resource must be active on one node only; move it "
		"to a service of its own, with depend=\"service:%.80s\"",
		clu_node_name(resource), ccsd_text(service, "name"), ccsd_text(service, "name"));
}

unsigned ccsd_refs_instances(struct ccsd_refs *r, const struct clu_node *n)
{
	unsigned wanted = strcmp(clu_node_name(n), "service") ? 0 : clu_instances_wanted(n), nodes;
	const struct clu_node *obstacle;

	if (!wanted)
		return 1;
	nodes = ccsd_refs_count_nodes(r, n);
	obstacle = clu_instances_obstacle(n, true);
	if (obstacle)
		ccsd_refuse_instances(r, n, obstacle);
	if (ccsd_is_on(n, "exclusive"))
		ccsd_found(r->f, r->refuse, "instances", n, "exclusive",
			"exclusive in <service> with instances=: an instance shares its node with any service; remove one of the attributes");
	if (wanted > nodes && strcmp(ccsd_text(n, "instances"), "all") != 0)
		ccsd_found(r->f, CCSD_WARNING, "instances", n, "instances",
			"instances=\"%u\" in <service>: only %u nodes may run it, each of them once; write instances=\"all\"", wanted, nodes);
	check_names(r, n);
	return nodes;
}
