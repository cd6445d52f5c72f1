/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Resources that several services use on this node. Two instances are the same resource when they have the same key, or
 * when they mount the same source on the same mount point. Users are found from their states, never counted along.
 */
#include <string.h>

#include "rg_exec_priv.h"
#include "rg_require.h"

/*
 * Does the instance need the resource to stay? One whose stop runs does not any more, so of two that end at once the later
 * one is the last; one whose start runs does already.
 */
static bool holds(const struct rg_svc *s, const struct rg_inst *i)
{
	const struct rg_step *st = rg_running_step(&s->local->op);

	if (st && st->inst == i && (st->kind == RG_STEP_START || st->kind == RG_STEP_STOP))
		return st->kind == RG_STEP_START;
	return i->state == RG_I_STARTED || i->state == RG_I_FAILED;
}

/*
 * A frozen service from this daemon's former life has not been checked yet, so the states of its resources say nothing. What
 * was never started here must leave them alone. If that check fails, the frozen service's own first stop ends them.
 */
static bool may_hold(const struct rg_svc *s, const struct rg_inst *asker)
{
	const struct rg_local *l = s->local;

	return asker->state == RG_I_STOPPED && l->look && !l->inited && !s->gone && l->op.kind != RG_OP_STOP;
}

static bool same_value(const struct rg_inst *a, const struct rg_inst *b, const char *param)
{
	return rg_same_text(rg_inst_value(a, param), rg_inst_value(b, param));
}

static bool same_source(const struct rg_inst *a, const struct rg_inst *b)
{
	return same_value(a, b, "device") && same_value(a, b, "host") && same_value(a, b, "export") && same_value(a, b, "source");
}

static bool same_resource(const struct rg_inst *a, const struct rg_inst *b)
{
	if (a->mountpoint && b->mountpoint)
		return !strcmp(a->mountpoint, b->mountpoint) && same_source(a, b);
	return a->key_hash == b->key_hash && !strcmp(a->key, b->key);
}

/* A Bloom filter spares the walk through most trees: three bits for each key, and one for all mount points. */
#define MOUNT_BIT UINT64_C(1)

static uint64_t key_bits(const struct rg_inst *i)
{
	const uint64_t bit = MOUNT_BIT << 1;

	return bit << i->key_hash % 63 | bit << i->key_hash / 63 % 63 | bit << i->key_hash / (63 * 63) % 63;
}

uint64_t rg_share_bits(struct rg_inst *tree)
{
	uint64_t bits = 0;

	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i))
		bits |= key_bits(i) | (i->mountpoint ? MOUNT_BIT : 0);
	return bits;
}

unsigned rg_other_users(const struct rg *rg, const struct rg_inst *i)
{
	const uint64_t key = key_bits(i), mount = i->mountpoint ? MOUNT_BIT : 0;
	unsigned n = 0;

	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		const struct rg_svc *s = rg->cluster.svcs[k];
		const struct rg_local *l = s->local;

		if ((l->tree_bits & key) != key && !(l->tree_bits & mount))
			continue;
		for (struct rg_inst *o = l->tree; o; o = rg_inst_walk(l->tree, o))
			if (o != i && same_resource(o, i) && (holds(s, o) || may_hold(s, i)))
				n++;
	}
	return n;
}

const struct rg_svc *rg_mountpoint_taken(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i)
{
	for (unsigned k = 0; k < rg->cluster.n_svcs && i->mountpoint; k++) {
		const struct rg_svc *s = rg->cluster.svcs[k];
		bool unchecked = may_hold(s, i);

		if (s == own || !(s->local->active || unchecked))
			continue;
		for (struct rg_inst *o = s->local->tree; o; o = rg_inst_walk(s->local->tree, o))
			if (o->mountpoint && !strcmp(o->mountpoint, i->mountpoint) && !same_source(o, i) &&
				(unchecked || holds(s, o)))
				return s;
	}
	return NULL;
}

/* A mount that is there already hides nothing new. Otherwise protect_mountpoint() or the agent refuses it. */
static bool mount_would_fail(const struct rg *rg, const struct rg_cluster *c, uint32_t nodeid, const struct rg_inst *i,
	struct clu_buf *why)
{
	const struct rg_svc *other = NULL;
	const char *folder = NULL;

	for (unsigned k = 0; k < c->n_svcs; k++) {
		const struct rg_svc *s = c->svcs[k];

		s = s->state == RG_STARTED && s->owner == nodeid ? rg_svc_find_at(&rg->cluster, s->name, k) : NULL;
		for (struct rg_inst *o = s ? s->local->tree : NULL; o; o = rg_inst_walk(s->local->tree, o)) {
			if (!o->mountpoint || !clu_res_path_within(o->mountpoint, i->mountpoint))
				continue;
			if (same_source(o, i) && clu_res_path_within(i->mountpoint, o->mountpoint))
				return false;
			other = s;
			folder = o->mountpoint;
		}
	}
	if (other)
		clu_buf_printf(why, "%s: %s has another file system on %s there", i->key, other->name, folder);
	return other;
}

bool rg_mounts_would_fail(const struct rg *rg, const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	const struct rg_svc *real = rg_svc_find(&rg->cluster, s->name);

	for (struct rg_inst *i = real ? real->local->tree : NULL; i; i = rg_inst_walk(real->local->tree, i))
		if (i->mountpoint && mount_would_fail(rg, c, s->owner, i, why))
			return true;
	return false;
}

static bool has_same(struct rg_inst *tree, const struct rg_inst *i)
{
	struct rg_inst *o = tree;

	while (o && !same_resource(o, i))
		o = rg_inst_walk(tree, o);
	return o;
}

bool rg_trees_overlap(struct rg_inst *a, struct rg_inst *b)
{
	for (struct rg_inst *i = a ? a->child : NULL; i; i = rg_inst_walk(a, i))
		if (i->identity ? rg_tree_find_identity(b, i->identity) != NULL : has_same(b, i))
			return true;
	return false;
}

/* Until its trees are rebuilt, a claim counts as it stands. */
bool rg_has_left(const struct rg *rg, const struct rg_svc *s, const char *identity)
{
	const struct rg_local *l = s->local;

	if (!rg_names_identity(s->policy, true, identity, NULL))
		return true;
	if (l->rebuild)
		return rg_claims_find(&rg->cluster.claims, identity, s->name, rg->self);
	return l->next && !rg_tree_find_identity(l->op.kind == RG_OP_DELTA && l->op.swapped ? l->tree : l->next, identity);
}

/* What has no identity, such as an iSCSI session, may lie under a resource that has moved. */
static bool holds_as_former(const struct rg *rg, const struct rg_svc *o, const struct rg_svc *own, const struct rg_inst *i)
{
	struct rg_inst *tree = o->local->tree;

	for (struct rg_inst *held = tree; held; held = rg_inst_walk(tree, held))
		if (held->identity && (i->identity ? !strcmp(i->identity, held->identity) : has_same(tree, i)) &&
			rg_tree_find_identity(own->local->tree, held->identity) && rg_has_left(rg, o, held->identity))
			return true;
	return false;
}

/* The configuration file or data folder of a server; NULL: it is none, or names none. */
static const char *server_path(const struct rg_inst *i)
{
	const char *attr = i->type->traits & CLU_RES_BINDS ? i->type->attrs[CLU_RES_PATH] : NULL;
	const char *path = attr ? rg_inst_value(i, attr) : NULL;

	return path && *path ? path : NULL;
}

/* An OCF agent finds its server by that path, whichever resource has started it. Hawser's own agents mark their processes. */
static bool would_stop_server_in(struct rg_inst *tree, const struct rg_inst *i)
{
	const char *path = tree && rg_is_ocf_element(i) ? server_path(i) : NULL;

	for (struct rg_inst *o = tree; o && path; o = rg_inst_walk(tree, o))
		if (o->state == RG_I_STARTED && !same_resource(o, i) && rg_same_text(server_path(o), path))
			return true;
	return false;
}

bool rg_runs_for_other(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i)
{
	for (unsigned k = 0; k < rg->cluster.n_svcs && i->identity && !i->mountpoint; k++) {
		const struct rg_svc *o = rg->cluster.svcs[k];
		struct rg_inst *tree = o != own && o->local->active ? o->local->tree : NULL;
		const struct rg_inst *same = rg_tree_find_identity(tree, i->identity);

		if (same && same->state == RG_I_STARTED && !same_resource(same, i) && !rg_has_left(rg, o, i->identity))
			return true;
		if (!same && would_stop_server_in(tree, i))
			return true;
	}
	return false;
}

static bool may_be_claimed_disk(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i)
{
	const struct rg_entry *e = rg_is_disk_identity(i->identity) ? rg_claim_against(&rg->cluster, own, rg->self) : NULL;
	const struct rg_svc *o = e && e->nodeid == rg->self ? rg_svc_find(&rg->cluster, e->svc) : NULL;

	return o && rg_may_hold_tree(o->local) && !own->local->resumed && /* else it has mounted the disk itself */
	       rg_is_unlisted_disk(rg->cluster.rm, rg_has(&rg->cluster, RG_F_LEDGER), e->identity);
}

/* What this node holds counts, not the claims: a new group may not have heard of them yet. */
bool rg_is_held_by_former(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i)
{
	for (unsigned k = 0; k < rg->cluster.n_svcs && !own->gone; k++) {
		const struct rg_svc *o = rg->cluster.svcs[k];

		if (o != own && rg_may_hold_tree(o->local) && rg_tree_may_be_former(o) && holds_as_former(rg, o, own, i))
			return !i->identity || !rg_has_left(rg, own, i->identity);
	}
	return may_be_claimed_disk(rg, own, i);
}

/* A script, and any agent that the model does not know, may do something else for each service. */
static bool is_one_thing(const struct rg_inst *a, const struct rg_inst *b)
{
	if (a->type->kind != b->type->kind || a->role || b->role)
		return false;
	if (a->res_id && b->res_id && strcmp(a->res_id, b->res_id) != 0)
		return false;
	if (a->exclusive || a->type->kind == CLU_RES_UNIT)
		return a->res_id && b->res_id;
	return (a->type->kind == CLU_RES_VOLUME || a->type->kind == CLU_RES_SERVER) && same_resource(a, b);
}

/* A volume or an address stays as long as anything may be on top. A program must end before the storage of either service. */
static bool still_needs(const struct rg_svc *s, const struct rg_inst *i)
{
	const struct rg_local *l = s->local;

	if (i->type->kind == CLU_RES_VOLUME || i->type->kind == CLU_RES_ADDRESS)
		return holds(s, i);
	return holds(s, i) && i->state != RG_I_FAILED && !l->stop_failed && l->op.kind != RG_OP_STOP;
}

bool rg_other_needs(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i)
{
	/* The other agents of mounts count the users themselves. */
	if (i->mountpoint || i->device)
		return rg_is_ocf_element(i) && rg_other_users(rg, i);
	for (unsigned k = is_one_thing(i, i) ? rg->cluster.n_svcs : 0; k--;) {
		const struct rg_svc *o = rg->cluster.svcs[k];
		struct rg_inst *tree = o != own && (rg_may_hold_tree(o->local) || may_hold(o, i)) ? o->local->tree : NULL;

		for (struct rg_inst *other = tree; other; other = rg_inst_walk(tree, other))
			if (is_one_thing(i, other) && (still_needs(o, other) || may_hold(o, i)))
				return true;
	}
	return false;
}

static bool has_resource(const struct rg *rg, struct rg_inst *tree, const char *res_id, uint64_t device)
{
	for (struct rg_inst *i = tree; i && device; i = rg_inst_walk(tree, i))
		if (i->device && rg->opt.device_number(i->device) == device)
			return true;
	return rg_tree_find_resource(tree, res_id);
}

bool rg_cluster_holds(const struct rg *rg, const char *res_id)
{
	bool has_number = rg->opt.device_number && rg_is_disk_identity(res_id);
	uint64_t device = has_number ? rg->opt.device_number(strchr(res_id, ':') + 1) : 0;

	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		const struct rg_svc *s = rg->cluster.svcs[k];
		const struct rg_local *l = s->local;
		const struct rg_inst *former = rg_tree_may_be_former(s) ? rg_tree_find_resource(l->tree, res_id) : NULL;

		/* Claims know only rg_inst.identity. Without one, the answers keep a moved resource from starting twice. */
		if (!rg_may_hold_tree(l) || (former && (!former->identity || strcmp(former->identity, res_id) != 0)))
			continue;
		if (has_resource(rg, l->tree, res_id, device) ||
			(l->op.kind == RG_OP_DELTA && has_resource(rg, l->next, res_id, device)))
			return true;
	}
	return false;
}
