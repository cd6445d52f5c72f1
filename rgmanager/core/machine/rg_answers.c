/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The members' answers (rg_answer.h). A disk or an address that is active on one member starts on no other.
 *
 * A planned start, a resource that an update adds, and a move by a rule each open a round. They wait until every member has
 * answered from a check that began after it. So whatever an operator did before the command or the update is seen.
 * A failover waits for no round. It uses the answers at hand, which follow the kernel's events.
 *
 * A node's answers end with its fencing. If it leaves in order, what it has last found active stays a bar: a shutdown unmounts
 * disks only later. A forced disable overrules such a bar. So does the failover of a service that has had the resource.
 * No node would repeat such a bar, or the refusal of a mount after its server has stopped. So the ledger file keeps both.
 */
#include <errno.h>
#include <stdio.h>

#include "rg_machine_priv.h"
#include "rg_v7.h"

#define UNLISTED_BAR(n, i) ((struct rg_obstacle){ (n)->nodeid, RG_ACTIVE_THERE, .resource = (n)->unlisted.id[i] })

/* ---- rounds ---- */

void rg_plan_answers(struct rg *rg, struct rg_svc *s)
{
	s->planned = rg_round_laggard(&rg->cluster, UINT64_MAX) != NULL;
	s->round = 0;
}

void rg_answers_waive(const struct rg_cluster *c, struct rg_svc *s)
{
	for (const struct rg_node *n = c->nodes; s->n_obstacles && n < c->nodes + c->n_nodes; n++)
		if (!n->answers && !n->lost && n->nodeid != s->owner)
			rg_obstacles_drop(s, n->nodeid, RG_ACTIVE_THERE);
}

void rg_hand_back(struct rg *rg, struct rg_svc *s)
{
	rg_v7_hand_back(&rg->cluster, s);
	rg_plan_answers(rg, s);
}

bool rg_answers_are_fresh(struct rg *rg, struct rg_svc *s)
{
	struct rg_cluster *c = &rg->cluster;

	if (!rg->dry_run && !rg->opt.assumes_answers && rg_round_laggard(c, s->round ? s->round : UINT64_MAX)) {
		if (!s->round)
			s->round = ++c->round;
		return false;
	}
	s->planned = false;
	return true;
}

/* A bar without a text gets one. */
static bool is_barred(void *obstacle, const struct rg_resource *r)
{
	struct rg_obstacle *bar = obstacle;
	bool same = rg_identity_hash(r->identity) == bar->resource;

	if (same && !*bar->why)
		snprintf(bar->why, sizeof(bar->why), "%.100s was active outside of the cluster's control on a node that has left", r->identity);
	return same;
}

const struct rg_obstacle *rg_bar_left_by(const struct rg_svc *s, const struct rg_node *n)
{
	return !n || n->answers || s->gone ? NULL : rg_obstacle_at(s, n->nodeid, RG_ACTIVE_THERE);
}

/* The bar goes to each service that has its resource. While none has, the node keeps it. */
static void follow_resource(struct rg *rg, struct rg_node *n, struct rg_obstacle bar)
{
	rg_ids_add(&n->unlisted, bar.resource);
	for (struct rg_svc **s = rg->cluster.svcs; s < rg->cluster.svcs + rg->cluster.n_svcs; s++)
		if (rg_each_resource((*s)->policy, is_barred, &bar)) {
			rg_ids_del(&n->unlisted, bar.resource);
			rg->error = rg_obstacle_set(*s, &bar) ?: rg->error;
		}
}

static void renew_bars_of(struct rg *rg, struct rg_svc *s, struct rg_node *n)
{
	struct clu_buf before = CLU_BUF_INIT;

	clu_buf_append(&before, s->obstacles, s->n_obstacles * sizeof(*s->obstacles));
	/* An added disk may be a barred one under another name. */
	if (s->disk_since != rg->cluster.version)
		rg_obstacles_drop(s, n->nodeid, RG_ACTIVE_THERE);
	for (const struct rg_obstacle *o = (void *)before.data; (const char *)o < before.data + before.len; o++)
		if (o->nodeid == n->nodeid && o->kind == RG_ACTIVE_THERE)
			follow_resource(rg, n, *o);
	rg->error = before.error ?: rg->error;
	clu_buf_free(&before);
}

void rg_bars_renew(struct rg *rg)
{
	for (struct rg_node *n = rg->cluster.nodes; n < rg->cluster.nodes + rg->cluster.n_nodes; n++) {
		for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
			if (rg_bar_left_by(rg->cluster.svcs[i], n))
				renew_bars_of(rg, rg->cluster.svcs[i], n);
		for (unsigned i = n->unlisted.n; i--;)
			follow_resource(rg, n, UNLISTED_BAR(n, i));
	}
}

static bool is_gained(void *old, const struct rg_resource *r)
{
	return clu_res_is_exclusive(&r->res) && !rg_names_identity(old, true, r->identity, NULL);
}

void rg_answers_renew(struct rg *rg, const struct rg_rm *next)
{
	struct rg_cluster *c = &rg->cluster;

	for (unsigned i = 0; i < c->n_nodes; i++)
		c->nodes[i].checked = false;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		struct rg_svc *s = c->svcs[i];
		const struct rg_policy *p = rg_rm_policy(next, s->name);
		bool gains = rg_each_resource(p, is_gained, (void *)s->policy);

		s->gains |= gains;
		s->keeps_node = false;
		rg_obstacles_drop(s, 0, RG_START_HAS_FAILED);
		if (p && (s->planned || s->state == RG_STOPPED || gains))
			rg_plan_answers(rg, s);
	}
}

/* ---- obstacles ---- */

/* The node's answer may be older than its stop of a service that it owns, or that is planned. */
void rg_answers_void(struct rg *rg, struct rg_node *n, bool all)
{
	n->answers = n->checked = false;
	n->round = 0;
	n->unlisted.n = all ? 0 : n->unlisted.n;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];
		const struct rg_obstacle *active = rg_obstacle_at(s, n->nodeid, RG_ACTIVE_THERE);
		bool may_have_ended = active && !active->outlasts_stop && !n->lost && (s->planned || s->owner == n->nodeid);

		for (enum rg_obstacle_kind kind = 0; s->n_obstacles && kind < RG_NOBSTACLES; kind++)
			if (kind != RG_FILES_COVERED && (kind != RG_ACTIVE_THERE || all || may_have_ended))
				rg_obstacles_drop(s, n->nodeid, kind);
	}
}

void rg_answer_by_failure(struct rg *rg, struct rg_svc *s, const char *why)
{
	struct rg_obstacle o = { .nodeid = s->owner, .kind = RG_START_HAS_FAILED, .ability = RG_UNABLE };
	bool related = s->policy && s->policy->related; /* the text may explain why another service stays */

	snprintf(o.why, sizeof(o.why), "%s%s last start there failed: %.500s",
		related ? s->name : "its", related ? "'s" : "", why);
	if (rg_node_find(&rg->cluster, s->owner)->answers && rg_obstacle_set(s, &o) < 0)
		rg->error = -ENOMEM;
}

void rg_obstacle_pack(const struct rg_svc *s, const struct rg_obstacle *o, struct clu_buf *ret)
{
	Hawser__RgObstacle one = { PROTOBUF_C_MESSAGE_INIT(&hawser__rg_obstacle__descriptor), .svc = (char *)(s ? s->name : ""),
		.nodeid = o->nodeid, .kind = o->kind, .ability = o->ability, .shortfall = o->shortfall, .why = (char *)o->why,
		.resource = o->resource, .outlasts_stop = o->outlasts_stop, .services = (char *)o->services };

	clu_pb_add(ret, CLU_PB_FIELD(rg_obstacles, list), &one.base, NULL);
}

int rg_obstacles_save(const struct rg_cluster *c, size_t file_room, struct clu_buf *ret)
{
	for (struct rg_svc *const *s = c->svcs; s < c->svcs + c->n_svcs && (!file_room || ret->len < file_room); s++) {
		if (file_room && (*s)->hides_data && !(*s)->gone)
			rg_obstacle_pack(*s, &(struct rg_obstacle){ (*s)->hides_data, .kind = RG_DATA_IN_USE }, ret);
		for (unsigned k = 0; k < (*s)->n_obstacles && !rg_svc_is_over(*s); k++) {
			const struct rg_obstacle *o = &(*s)->obstacles[k];

			if (!file_room || o->kind == RG_FILES_COVERED ||
				(o->kind == RG_ACTIVE_THERE && rg_bar_left_by(*s, rg_node_find(c, o->nodeid))))
				rg_obstacle_pack(*s, o, ret);
		}
	}
	for (const struct rg_node *n = c->nodes; n < c->nodes + c->n_nodes; n++)
		for (unsigned i = 0; i < n->unlisted.n; i++)
			rg_obstacle_pack(NULL, &UNLISTED_BAR(n, i), ret);
	return ret->error;
}

void rg_set_hides_data(struct rg_cluster *c, struct rg_svc *s, uint32_t nodeid)
{
	c->drains += s->hides_data != nodeid;
	s->hides_data = nodeid;
}

/* A group that has placed the service knows better than a file, and so does a member about its own node. */
static void restore(struct rg *rg, struct rg_svc *s, const struct rg_obstacle *o)
{
	struct rg_node *n = clu_conf_node_name(rg->cluster.rm->conf, o->nodeid) ? rg_node_get(rg, o->nodeid) : NULL;

	if (s ? s->gone || s->owner || s->last_owner : rg->cluster.go)
		return;
	if (s && o->kind == RG_FILES_COVERED && rg_has(&rg->cluster, RG_F_ANSWERS) && !rg_reads_disk_of(s, o->services))
		rg->error = rg_obstacle_set(s, o) ?: rg->error;
	else if (n && s && o->kind == RG_DATA_IN_USE && rg_has(&rg->cluster, RG_F_ANSWERS))
		s->hides_data = o->nodeid;
	else if (n && o->kind == RG_ACTIVE_THERE && !n->present)
		follow_resource(rg, n, *o);
}

int rg_obstacles_load(struct rg *rg, const ProtobufCBinaryData *bytes, uint32_t from, bool of_file)
{
	Hawser__RgObstacles *all = hawser__rg_obstacles__unpack(NULL, bytes->len, bytes->data);

	if (!all)
		return -EBADMSG;
	for (size_t i = 0; i < all->n_list; i++) {
		const Hawser__RgObstacle *e = all->list[i];
		struct rg_svc *s = rg_svc_find(&rg->cluster, e->svc);
		struct rg_obstacle o = { from ? from : e->nodeid, e->kind, e->ability, e->shortfall, (uint32_t)e->resource,
			e->outlasts_stop, "", "" };

		snprintf(o.why, sizeof(o.why), "%s", e->why);
		snprintf(o.services, sizeof(o.services), "%s", e->services);
		if (e->kind >= RG_NOBSTACLES || e->ability > RG_UNABLE || !rg->cluster.rm)
			continue;
		if (of_file)
			restore(rg, s, &o);
		else if (s)
			rg->error = rg_obstacle_set(s, &o) ?: rg->error;
		else if (!from && rg_node_find(&rg->cluster, o.nodeid))
			rg_ids_add(&rg_node_find(&rg->cluster, o.nodeid)->unlisted, o.resource);
	}
	hawser__rg_obstacles__free_unpacked(all, NULL);
	return 0;
}
