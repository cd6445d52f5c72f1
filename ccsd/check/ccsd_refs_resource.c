/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The resources of a service by what they are (clu_resource.h): a disk or an address belongs to one service, in any spelling. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "ccsd_refs_priv.h"
#include "clu_instances.h"

#define GFS2_CLUSTER_NAME_BYTES 32

struct clu_res ccsd_resource(const struct ccsd_refs *r, const struct clu_node *n)
{
	const struct clu_node *def = NULL;
	char scope[96];

	if (clu_node_attr(n, "ref")) {
		snprintf(scope, sizeof(scope), "<%.60s> resource", clu_node_name(n));
		def = ccsd_names_find(r, scope, ccsd_text(n, "ref"));
	}
	return clu_res_of(def ? def : n, r->defaults);
}

const struct ccsd_elem *ccsd_resource_grammar(const struct ccsd_refs *r, const struct clu_node *n)
{
	const struct ccsd_elem *rm = ccsd_elem_child(r->grammar, "rm");

	return ccsd_elem_child(clu_node_parent(n) == r->rm ? rm : ccsd_elem_child(rm, "resources"), clu_node_name(n));
}

bool ccsd_is_resource(const struct ccsd_refs *r, const struct clu_node *n)
{
	const struct ccsd_elem *parent = ccsd_resource_grammar(r, clu_node_parent(n));
	const struct ccsd_elem *e = parent ? ccsd_elem_child(parent, clu_node_name(n)) : NULL;

	return e ? ccsd_elem_primary(e) != NULL : strcmp(clu_node_name(n), "action") != 0;
}

const struct clu_node *ccsd_service_of(const struct ccsd_refs *r, const struct clu_node *n)
{
	while (clu_node_parent(n) != r->rm)
		n = clu_node_parent(n);
	return n;
}

/* Two elements of one type with one spelling have a finding of their own. */
static bool is_reported(const struct ccsd_refs *r, const struct clu_node *n, const struct clu_res *res)
{
	for (unsigned i = 0; i < r->f->n; i++) {
		const struct ccsd_finding *p = &r->f->list[i];

		if (p->node == n && !strcmp(p->id, "used-twice"))
			return true;
		if (p->node == res->def && !strcmp(p->id, "duplicate") && p->severity <= r->refuse && p->attr &&
			!strcmp(p->attr, res->type->attrs[CLU_RES_SUBJECT]))
			return true;
	}
	return false;
}

/* first: an earlier place with an overlapping identity, or NULL. Returns whether they conflict. */
static bool check_pair(struct ccsd_refs *r, const struct clu_node *n, const struct clu_res *res, const struct clu_node *first)
{
	struct clu_res other;

	if (!first || ccsd_service_of(r, first) == ccsd_service_of(r, n))
		return false;
	other = ccsd_resource(r, first);
	if (!clu_res_conflict(res, &other))
		return false;
	if (!is_reported(r, n, res) && !is_reported(r, first, &other))
		ccsd_found(r->f, r->refuse, "duplicate", n, res->type->attrs[CLU_RES_SUBJECT],
			"%s=\"%.80s\" in <%s>: service \"%.80s\" has it too, as the <%s> in line %d, and it must be active on one "
			"node only; keep it in one service, and give the other with= on that one",
			res->type->attrs[CLU_RES_SUBJECT], clu_res_value(res, CLU_RES_SUBJECT), clu_node_name(n),
			ccsd_text(ccsd_service_of(r, first), "name"), clu_node_name(first), clu_node_line(first));
	return true;
}

static void check_identity(struct ccsd_refs *r, const struct clu_node *n, const struct clu_res *res, const char *identity)
{
	char stem[CLU_RES_IDENTITY_MAX];
	const struct clu_node *any_part;

	snprintf(stem, sizeof(stem), "%.*s", (int)clu_res_identity_stem(identity), identity);
	any_part = ccsd_names_add(r, "stem of an identity", stem, n);
	if (!check_pair(r, n, res, ccsd_names_add(r, "identity", identity, n)))
		(void)check_pair(r, n, res, strcmp(stem, identity) ? ccsd_names_find(r, "identity", stem) : any_part);
}

static void check_node_address(struct ccsd_refs *r, const struct clu_node *n, const struct clu_res *res, const char *identity)
{
	const struct clu_node *node = clu_res_address(res) ? ccsd_names_find(r, "address", strchr(identity, ':') + 1) : NULL;

	if (node && !is_reported(r, n, res))
		ccsd_found(r->f, r->refuse, "duplicate", n, res->type->attrs[CLU_RES_SUBJECT],
			"%s=\"%.80s\" in <%s>: it is the address of a node (line %d), which would lose it when the service moves; "
			"use another one",
			res->type->attrs[CLU_RES_SUBJECT], clu_res_address(res), clu_node_name(n), clu_node_line(node));
}

/* rgmanager reads no defaults for this, and knows fewer types: see clu_instances_obstacle(). */
static void check_instances(struct ccsd_refs *r, const struct clu_node *n, const struct clu_res *res)
{
	const struct clu_res plain = clu_res_of(res->def, NULL);

	if (clu_instances_wanted(ccsd_service_of(r, n)) && clu_res_is_exclusive(res) && !clu_res_forbids_instances(&plain))
		ccsd_refuse_instances(r, ccsd_service_of(r, n), n);
}

/* The failure of an independent subtree is not one of its service. */
static void check_on_failure(struct ccsd_refs *r, const struct clu_node *n, const struct clu_res *res)
{
	if (strcmp(ccsd_text(n, "__on_failure"), "fence") != 0 && strcmp(ccsd_text(res->def, "__on_failure"), "fence") != 0)
		return;
	if (clu_node_attr(n, "replication") || clu_node_attr(clu_node_parent(n), "replication"))
		ccsd_found(r->f, r->refuse, "on-failure", n, "__on_failure",
			"__on_failure=\"fence\" in <%.60s>: a replicated resource that fails is replaced by its standby, without "
			"fencing; remove the attribute, or put it on a nested resource",
			clu_node_name(n));
	for (const struct clu_node *k = n; clu_node_parent(k) != r->rm; k = clu_node_parent(k)) {
		if (!clu_node_attr(k, "__independent_subtree") || !clu_res_truth(ccsd_text(k, "__independent_subtree")))
			continue;
		ccsd_found(r->f, r->refuse, "on-failure", n, "__on_failure",
			"__on_failure=\"fence\" in <%.60s>: __independent_subtree in line %d keeps its failure from the service, so "
			"no node would be fenced; remove one of them",
			clu_node_name(n), clu_node_line(k));
		return;
	}
}

static void check_gfs2(struct ccsd_refs *r, const struct clu_node *n, const struct clu_res *res)
{
	const char *fstype = clu_res_attr(res, "fstype");

	if (strlen(ccsd_text(r->root, "name")) > GFS2_CLUSTER_NAME_BYTES &&
		(fstype ? !strcmp(fstype, "gfs2") : clu_res_has(res, CLU_RES_CLUSTERED)))
		ccsd_found(r->f, CCSD_WARNING, "range", n, NULL,
			"<%.60s> mounts GFS2, and mkfs.gfs2 takes no cluster name of more than %d bytes; shorten the cluster's name",
			clu_node_name(n), GFS2_CLUSTER_NAME_BYTES);
}

void ccsd_refs_resources(struct ccsd_refs *r, const struct clu_node *n)
{
	const struct clu_res res = ccsd_resource(r, n);
	char identity[CLU_RES_IDENTITY_MAX];

	ccsd_refs_resource_params(r, n, &res);
	check_on_failure(r, n, &res);
	check_gfs2(r, n, &res);
	if (clu_res_has(&res, CLU_RES_ONE_NODE) && clu_res_identity(&res, identity)) {
		check_identity(r, n, &res, identity);
		check_node_address(r, n, &res, identity);
		check_instances(r, n, &res);
	}
	for (const struct clu_node *c = clu_node_child(n, NULL); c; c = clu_node_next(c, NULL))
		if (ccsd_is_resource(r, c))
			ccsd_refs_resources(r, c);
}

/* ---- data folders ---- */

struct place {
	const struct clu_node *n, *service;
	struct clu_res res;
};

struct places {
	struct place *list;
	unsigned n;
};

static void collect(struct ccsd_refs *r, const struct clu_node *n, struct places *disks, struct places *databases)
{
	const struct clu_res res = ccsd_resource(r, n);
	bool is_disk = clu_res_value(&res, CLU_RES_MOUNTPOINT) && clu_res_is_exclusive(&res);
	struct places *to = is_disk ? disks : databases;

	if (is_disk || res.type->data) {
		struct place *more = reallocarray(to->list, to->n + 1, sizeof(*more));

		if (!more) {
			r->f->error = -ENOMEM;
			return;
		}
		to->list = more;
		more[to->n++] = (struct place){ n, ccsd_service_of(r, n), res };
	}
	for (const struct clu_node *c = clu_node_child(n, NULL); c; c = clu_node_next(c, NULL))
		if (ccsd_is_resource(r, c))
			collect(r, c, disks, databases);
}

/* On the disk's node it would take over the other service's server. On any other it would write below the mount point. */
static void check_data(struct ccsd_refs *r, const struct place *db, const struct places *disks)
{
	const struct place *foreign = NULL, *end = disks->list + disks->n;
	bool has_disk = false;

	for (const struct place *d = disks->list; d < end; d++) {
		if (d->service == db->service && clu_res_keeps_data_on(&db->res, &d->res, true))
			return;
		has_disk = has_disk || d->service == db->service;
	}
	for (const struct place *d = disks->list; d < end; d++) {
		if (!clu_res_keeps_data_on(&db->res, &d->res, !has_disk))
			continue;
		if (ccsd_service_needs(r, db->service, d->service))
			return;
		foreign = d;
	}
	if (foreign)
		ccsd_found(r->f, r->refuse, "foreign-data", db->n, NULL,
			"<%.60s> keeps its data below %.80s, on the disk of service \"%.80s\" (line %d), and would run without that "
			"disk or stop a server on it; move it into that service, or set %s= to a server with other data",
			clu_node_name(db->n), clu_res_value(&foreign->res, CLU_RES_MOUNTPOINT),
			ccsd_text(foreign->service, "name"), clu_node_line(foreign->n), db->res.type->attrs[CLU_RES_SUBJECT]);
}

void ccsd_refs_data(struct ccsd_refs *r)
{
	struct places disks = { 0 }, databases = { 0 };

	for (const struct clu_node *n = clu_node_child(r->rm, NULL); n; n = clu_node_next(n, NULL))
		if (clu_res_element_has(clu_node_name(n), CLU_RES_TOP))
			collect(r, n, &disks, &databases);
	for (unsigned i = 0; i < databases.n && disks.n; i++)
		check_data(r, &databases.list[i], &disks);
	free(disks.list);
	free(databases.list);
}
