/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the parts of the semantic check share. Each looks at one part of the document. */
#ifndef CCSD_REFS_PRIV_H
#define CCSD_REFS_PRIV_H

#include <stdint.h>
#include <string.h>

#include "ccsd_refs.h"
#include "clu_resource.h"

#define CCSD_MAX_PLANS 128 /* no fence domain has more nodes */

/* An index over names: documents have thousands of them, and each is looked for. Names and nodes stay the caller's. */
struct ccsd_names;

struct ccsd_refs {
	const struct ccsd_schema *schema;
	const struct ccsd_elem *grammar;	/* of root */
	const struct clu_node *root, *cman, *totem, *quorumd, *nodes, *devices, *rm;
	const struct clu_node *resources, *defaults;	/* children of rm; set by ccsd_refs_rm() */
	struct ccsd_findings *f;
	/* A new check uses CCSD_WARNING or `refuse`, never CCSD_ERROR: see ccsd_tolerate.h. */
	enum ccsd_severity no_effect;		/* a likely typo: ccs_tool refuses it without --lax */
	enum ccsd_severity refuse;		/* endangers data or cannot run: refuses a new version, but a file in place starts */
	struct ccsd_names *names;		/* of clusternodes ("clusternode"), fence devices ("fencedevice"), ... */
	unsigned n_nodes, n_votes;
	unsigned n_unlisted;			/* parameters of fence agents that the schema does not know */
	bool one_vote_each;
};

/* ccsd_refs_names.c */
struct ccsd_names *ccsd_names_new(void);			/* NULL: out of memory */
void ccsd_names_free(struct ccsd_names *names);			/* accepts NULL */
/* The element that has this name in this scope already, or NULL: then n has it from now on. */
const struct clu_node *ccsd_names_add(struct ccsd_refs *r, const char *scope, const char *name, const struct clu_node *n);
const struct clu_node *ccsd_names_find(const struct ccsd_refs *r, const char *scope, const char *name);
/*
 * Puts the children `elem` of parent into the index by this attribute, and tells of two with the same. fold: case does
 * not tell them apart. The name in the index is then in lower case.
 */
void ccsd_names_unique(struct ccsd_refs *r, const char *scope, const struct clu_node *parent, const char *elem,
	const char *attr, bool fold);
/* The name in the lower case of ASCII, cut to size. */
void ccsd_fold(const char *name, char *ret, size_t size);
/* attr of n is the name of a child `elem` of parent, and there is none; the nearest one is named. */
void ccsd_dangling(struct ccsd_refs *r, enum ccsd_severity severity, const struct clu_node *n, const char *attr, const char *what,
	const char *remedy, const struct clu_node *parent, const char *elem, const char *elem_attr);

/* The value, "" when absent. */
static inline const char *ccsd_text(const struct clu_node *n, const char *attr)
{
	const char *s = clu_node_attr(n, attr);

	return s ? s : "";
}

/* A flag as clu_opt reads it. */
bool ccsd_is_on(const struct clu_node *n, const char *attr);
/* Decimal digits; `def` when absent or anything else (that was told before). */
uint64_t ccsd_number(const struct clu_node *n, const char *attr, uint64_t def);

/* One part each; nodes first: it fills names and counts. */
void ccsd_refs_nodes(struct ccsd_refs *r);	/* clusternodes, clusternode, altname */
void ccsd_refs_fence(struct ccsd_refs *r);	/* fencedevices, fence, unfence */
void ccsd_refs_related(struct ccsd_refs *r, const struct clu_node *n);	/* depend=, with= and apart= of a service */
/* Is `other` the service n, or does n name it in with= or depend=, directly or through others? */
bool ccsd_service_needs(const struct ccsd_refs *r, const struct clu_node *n, const struct clu_node *other);
void ccsd_refs_plans(struct ccsd_refs *r);	/* what the methods would do; part of the above */
void ccsd_refs_risks(struct ccsd_refs *r);	/* safeguards that are switched off; part of ccsd_refs_fence() */
void ccsd_refs_cman(struct ccsd_refs *r);	/* what corosync will not take, or takes in another way */
void ccsd_refs_times(struct ccsd_refs *r);	/* token, quorum disk, watchdog */
void ccsd_refs_exports(struct ccsd_refs *r);	/* gnbd, logical units */
void ccsd_refs_rm(struct ccsd_refs *r);		/* failover domains, resources, services */
/* Part of the above, for one service. Returns how many services rgmanager makes of it. */
unsigned ccsd_refs_instances(struct ccsd_refs *r, const struct clu_node *n);
unsigned ccsd_refs_count_nodes(const struct ccsd_refs *r, const struct clu_node *n); /* that may run the service */
const struct clu_node *ccsd_restricted_domain(const struct ccsd_refs *r, const struct clu_node *n); /* NULL: none */
void ccsd_refs_capacity(struct ccsd_refs *r);	/* after ccsd_refs_rm() */
void ccsd_refs_order(struct ccsd_refs *r, const struct clu_node *service);
void ccsd_refuse_instances(struct ccsd_refs *r, const struct clu_node *service, const struct clu_node *resource);

/* ccsd_refs_resource.c. n: a service, or an element in one. */
struct clu_res ccsd_resource(const struct ccsd_refs *r, const struct clu_node *n);	/* follows a reference */
const struct ccsd_elem *ccsd_resource_grammar(const struct ccsd_refs *r, const struct clu_node *n);	/* NULL: a site's type */
const struct clu_node *ccsd_service_of(const struct ccsd_refs *r, const struct clu_node *n);
bool ccsd_is_resource(const struct ccsd_refs *r, const struct clu_node *n);	/* no part of one, as <action> is */
void ccsd_refs_resources(struct ccsd_refs *r, const struct clu_node *n);	/* with all below it */
void ccsd_refs_data(struct ccsd_refs *r);	/* where the databases of all services keep theirs */

/* ccsd_refs_params.c. def: the <fencedevice> of that <device>. */
void ccsd_refs_resource_params(struct ccsd_refs *r, const struct clu_node *n, const struct clu_res *res);
void ccsd_refs_fence_params(struct ccsd_refs *r, const struct clu_node *device, const struct clu_node *def);
bool ccsd_fence_agent_takes(struct ccsd_refs *r, const char *agent, const char *attr);	/* by the installed one's metadata */

/* ccsd_refs_replication.c: returns the number of the service's replicas. */
unsigned ccsd_refs_replication(struct ccsd_refs *r, const struct clu_node *n);

#endif
