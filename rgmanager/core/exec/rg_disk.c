/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One device that several <fs> name, by one name or by several. The validator can refuse only the first, in an update. The
 * device is mounted on one node at a time: a start is refused while another service that names it may be active elsewhere.
 *
 * All members see the services' states in one order, so of two starts the later one sees the earlier one. The check is local
 * to the starting node, and needs no protocol version.
 */
#include <stdio.h>
#include <string.h>

#include "rg_exec_priv.h"
#include "rg_identity.h"

static bool is_read_only(const char *options)
{
	bool ro = false;

	for (const char *p = options ? options : ""; *p;) {
		size_t len = strcspn(p, ",");

		if (len == 2 && (!strncmp(p, "ro", 2) || !strncmp(p, "rw", 2)))
			ro = p[1] == 'o';
		p += len + (p[len] == ',');
	}
	return ro;
}

/* number: of the instance's device on this node; 0: only the names are compared. */
static bool is_same_device(const struct rg *rg, const char *device, const struct rg_inst *i, uint64_t number)
{
	return !strcmp(device, rg_inst_value(i, "device")) || (number && rg->opt.device_number(device) == number);
}

/* The document is read, since this node's tree of the other service lacks what is below a missing agent. */
static bool conflicts(const struct rg *rg, const struct rg_defs *defs, const struct clu_node *x, const struct rg_inst *i,
	uint64_t number)
{
	const struct clu_node *def = strcmp(clu_node_name(x), "fs") ? NULL : rg_definition(defs, x);
	const char *device = clu_node_attr(def, "device");

	if (device && is_same_device(rg, device, i, number) &&
		!(is_read_only(clu_node_attr(def, "options")) && is_read_only(rg_inst_value(i, "options"))))
		return true;
	for (const struct clu_node *c = clu_node_child(x, NULL); c; c = clu_node_next(c, NULL))
		if (conflicts(rg, defs, c, i, number))
			return true;
	return false;
}

/* A name means something on this node only if its service may run here. Else it may be a local disk of another node. */
static bool names_device(const struct rg *rg, const struct rg_svc *o, const struct rg_inst *i, uint64_t number)
{
	const struct rg_policy *p = o->policy;

	return p && p->has_storage &&
	       conflicts(rg, p->defs, p->xml, i, rg_domain_forbids(rg->cluster.rm, p, rg->self) ? 0 : number);
}

static bool is_named_by_other(const struct rg *rg, const struct rg_svc *s, const struct rg_inst *i, uint64_t number)
{
	for (unsigned k = 0; k < rg->cluster.n_svcs && number && !i->shares_device; k++)
		if (rg->cluster.svcs[k] != s && names_device(rg, rg->cluster.svcs[k], i, number))
			return true;
	return i->shares_device;
}

bool rg_is_sole_writer(const struct rg *rg, const struct rg_svc *s, const struct rg_inst *i)
{
	const char *device = strcmp(i->meta->type, "fs") ? NULL : rg_inst_value(i, "device");

	return rg_is_disk(device) && !is_read_only(rg_inst_value(i, "options")) &&
	       !is_named_by_other(rg, s, i, rg->opt.device_number ? rg->opt.device_number(device) : 0);
}

/* Another node where the service may be active; 0: none. */
static uint32_t other_node(const struct rg *rg, const struct rg_svc *s)
{
	if (rg_state_active(s->state) && s->owner != rg->self)
		return s->owner;
	for (unsigned k = 0; k < s->left_at.n; k++)
		if (s->left_at.id[k] != rg->self)
			return s->left_at.id[k];
	return 0;
}

enum rg_ruling rg_protect_disk(struct rg *rg, struct rg_svc *s, const struct rg_step *st)
{
	struct rg_op *op = &s->local->op;
	const char *device = strcmp(st->inst->meta->type, "fs") ? NULL : rg_inst_value(st->inst, "device");
	uint64_t number;
	bool later = false;

	if (st->kind != RG_STEP_START || !rg_is_disk(device))
		return RG_STEP_RUNS;
	number = rg->opt.device_number ? rg->opt.device_number(device) : 0;
	if (!is_named_by_other(rg, s, st->inst, number))
		return RG_STEP_RUNS;
	/* The services of a lost node have no owner, but its mounts last until it is fenced. */
	if (rg_any_lost(&rg->cluster))
		return RG_STEP_WAITS;
	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		const struct rg_svc *o = rg->cluster.svcs[k];
		uint32_t node = o == s || !o->policy ? 0 : other_node(rg, o);

		later = later || o == s;
		if (!node || !names_device(rg, o, st->inst, number))
			continue;
		/* Of two services that start at once, the first in the list keeps its node and the other one looks for it. */
		if (o->state == RG_STOPPING || o->state == RG_RECOVERABLE || (o->state == RG_STARTING && later))
			return RG_STEP_WAITS;
		snprintf(op->why, sizeof(op->why), "start of %s: %s may have %s mounted on %s; run both services on one node",
			st->inst->key, o->name, device, rg_node_name(rg, node));
		return RG_STEP_FAILS;
	}
	return RG_STEP_RUNS;
}
