/* SPDX-License-Identifier: GPL-2.0-or-later */
/* capacity= of the nodes against demand= of the services. */
#include "ccsd_refs_priv.h"
#include "clu_capacity.h"
#include "clu_core.h"

struct capacities {
	struct clu_quantities names;
	struct capacity {
		const struct clu_node *xml;
		struct clu_amounts amounts;
	} of[CLU_MAX_NODES];
	unsigned n;
	bool unreadable;
};

static bool read_amounts(struct ccsd_refs *r, const struct clu_node *n, const char *attr, struct clu_quantities *names,
	struct clu_amounts *ret)
{
	const char *fault = clu_amounts_read(clu_node_attr(n, attr), names, ret);

	if (fault)
		ccsd_found(r->f, r->refuse, "capacity", n, attr, "%s=\"%.80s\" in <%s>: %s", attr, ccsd_text(n, attr),
			clu_node_name(n), fault);
	return !fault;
}

static bool is_allowed(const struct clu_node *domain, const struct clu_node *node)
{
	const struct clu_node *k = clu_node_child(domain, "failoverdomainnode");

	while (k && strcmp(ccsd_text(k, "name"), ccsd_text(node, "name")) != 0)
		k = clu_node_next(k, "failoverdomainnode");
	return k || !domain;
}

/* The first quantity of which there is too little; CLU_MAX_QUANTITIES: none. */
static unsigned first_lacking(const struct clu_amounts *capacity, const struct clu_amounts *demand)
{
	unsigned q = 0;

	while (q < CLU_MAX_QUANTITIES && demand->of[q] <= capacity->of[q])
		q++;
	return q;
}

/* Returns whether some node could run the service alone. */
static bool check_demand(struct ccsd_refs *r, const struct capacities *all, const struct clu_node *n,
	const struct clu_amounts *demand)
{
	const struct clu_node *domain = ccsd_restricted_domain(r, n);
	const struct capacity *first = NULL;
	unsigned q;

	for (const struct capacity *c = all->of; c < all->of + all->n; c++) {
		if (!is_allowed(domain, c->xml))
			continue;
		if (first_lacking(&c->amounts, demand) == CLU_MAX_QUANTITIES)
			return true;
		first = first ? first : c;
	}
	if (!first)
		return false;
	q = first_lacking(&first->amounts, demand);
	ccsd_found(r->f, r->refuse, "capacity", n, "demand",
		"demand=\"%.80s\" in <%s>: no node that may run it has that much (\"%.80s\" has %s=%u); lower the demand, or raise "
		"capacity= of a <clusternode>",
		ccsd_text(n, "demand"), clu_node_name(n), ccsd_text(first->xml, "name"), all->names.name[q], first->amounts.of[q]);
	return false;
}

void ccsd_refs_capacity(struct ccsd_refs *r)
{
	struct capacities all = { .n = 0 };
	bool demanded = false;

	for (const struct clu_node *n = clu_node_child(r->nodes, "clusternode"); n && all.n < CLU_MAX_NODES;
		n = clu_node_next(n, "clusternode")) {
		all.of[all.n].xml = n;
		all.unreadable |= !read_amounts(r, n, "capacity", &all.names, &all.of[all.n++].amounts);
	}
	for (const struct clu_node *n = clu_node_child(r->rm, NULL); n; n = clu_node_next(n, NULL)) {
		const struct clu_node *def = ccsd_resource(r, n).def;
		struct clu_amounts demand;

		if (clu_res_element_has(clu_node_name(n), CLU_RES_TOP) && read_amounts(r, def, "demand", &all.names, &demand) &&
			clu_amounts_any(&demand) && !all.unreadable)
			demanded |= check_demand(r, &all, def, &demand);
	}
	for (const struct capacity *c = all.of; c < all.of + all.n && demanded; c++)
		if (!clu_node_attr(c->xml, "capacity"))
			ccsd_found(r->f, CCSD_WARNING, "capacity", c->xml, NULL,
				"node \"%.80s\" has no capacity=, so no service with demand= can run there; add it, with 0 if that "
				"is meant",
				ccsd_text(c->xml, "name"));
}
