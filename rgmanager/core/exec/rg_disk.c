/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One device that several mounts name, by one name or by several. The validator can refuse only the first, in an update. The
 * device is mounted on one node at a time: a start is refused while another service that names it may be active elsewhere.
 *
 * All members see the services' states in one order, so of two starts the later one sees the earlier one. The check is local
 * to the starting node, and needs no protocol version.
 */
#include <stdio.h>
#include <string.h>

#include "rg_exec_priv.h"
#include "rg_identity.h"

struct disk {
	const struct rg *rg;
	const struct rg_inst *inst;
	uint64_t number; /* of its device on this node; 0: only the names are compared */
};

static bool conflicts(void *ctx, const struct rg_resource *r)
{
	const struct disk *d = ctx;
	const char *device = clu_res_device(&r->res);

	if (!device || (!d->inst->exclusive && !clu_res_is_exclusive(&r->res)) ||
		(d->inst->read_only && clu_res_is_read_only(&r->res)))
		return false;
	return !strcmp(r->identity, d->inst->res_id) || (d->number && d->rg->opt.device_number(device) == d->number);
}

static bool is_contested(void *res_id, const struct rg_resource *r)
{
	return r->sharing == RG_CONTESTED && !strcmp(r->identity, res_id);
}

/* A name means something on this node only if its service may run here. Else it may be a local disk of another node. */
static bool names_device(const struct rg *rg, const struct rg_svc *o, const struct rg_inst *i, uint64_t number)
{
	const struct rg_policy *p = o->policy;
	struct disk disk = { rg, i, p && rg_domain_forbids(rg->cluster.rm, p, rg->self) ? 0 : number };

	/* The document is read, since this node's tree of the other service lacks what is below a missing agent. */
	return p && p->has_storage && !rg_pool_name(o) && rg_each_resource(p, conflicts, &disk);
}

static bool is_named_by_other(const struct rg *rg, const struct rg_svc *s, const struct rg_inst *i, uint64_t number)
{
	for (unsigned k = 0; k < rg->cluster.n_svcs && number && !i->shares_device; k++)
		if (rg->cluster.svcs[k] != s && names_device(rg, rg->cluster.svcs[k], i, number))
			return true;
	return i->shares_device || (s->policy && rg_each_resource(s->policy, is_contested, i->res_id));
}

bool rg_is_sole_writer(const struct rg *rg, const struct rg_svc *s, const struct rg_inst *i)
{
	return i->device && i->res_id && i->exclusive && !i->read_only &&
	       !is_named_by_other(rg, s, i, rg->opt.device_number ? rg->opt.device_number(i->device) : 0);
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
	const char *device = st->inst->device;
	uint64_t number;
	bool later = false;

	if (st->kind != RG_STEP_START || !device || !st->inst->res_id)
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
		memcpy(s->local->retry.disk_holder, o->name, sizeof(o->name));
		return RG_STEP_FAILS;
	}
	return RG_STEP_RUNS;
}

bool rg_disk_was_released(const struct rg *rg, const struct rg_svc *s)
{
	const char *name = s->local->retry.disk_holder;
	const struct rg_svc *holder = rg_svc_find(&rg->cluster, name);

	return *name && (!holder || !other_node(rg, holder));
}
