/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's answers (rg_answers.c). They are sent whenever they differ from what the group has. */
#include <stdio.h>
#include <string.h>

#include "rg_report_priv.h"

#define MAX_HINDRANCES 256u /* bounds message and snapshot; what is active is always sent */

static void send_answers(struct rg *rg, enum rg_answers_code code, const struct clu_buf *obstacles, uint64_t round)
{
	Hawser__RgMessage m = rg_message(RG_M_ANSWERS, NULL);

	m.code = code;
	m.version = rg->cluster.version;
	m.number = round;
	if (obstacles) {
		m.obstacles = (ProtobufCBinaryData){ obstacles->len, (uint8_t *)obstacles->data };
		rg->error = obstacles->error ? obstacles->error : rg->error;
	}
	rg->answers_under_way++;
	rg_send(rg, &m);
}

static bool tracked_differs(const struct rg *rg)
{
	for (unsigned i = 0; rg->any_tracked && i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (!s->gone && !rg_obstacle_same(s->local->tracked, rg_obstacle_at(s, rg->self, RG_TRACKED)))
			return true;
	}
	return false;
}

void rg_say_answers(struct rg *rg, bool checks)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	struct clu_buf list = CLU_BUF_INIT;

	if (!me || !rg->admitted || rg->exiting || rg->answers_under_way || rg->opt.assumes_answers ||
		!rg_has(&rg->cluster, RG_F_ANSWERS))
		return;
	if (me->answers != checks)
		send_answers(rg, checks ? RG_ANSWERS_ON : RG_ANSWERS_OFF, NULL, !checks && rg->shutdown);
	if (!tracked_differs(rg))
		return;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->local->tracked && !rg->cluster.svcs[i]->gone)
			rg_obstacle_pack(rg->cluster.svcs[i], rg->cluster.svcs[i]->local->tracked, &list);
	send_answers(rg, RG_ANSWERS_TRACKED, &list, 0);
	clu_buf_free(&list);
}

/* An update that waits, or that was refused, adds the resource. So a move of s would not stop it. */
static bool is_added(const struct rg_svc *s, const struct rg_requirement *q)
{
	return s && q->res_id && s->local->tree && !rg_tree_find_resource(s->local->tree, q->res_id);
}

bool rg_is_own_work(const struct rg *rg, const struct rg_requirement *q)
{
	const struct rg_svc *s = rg_svc_find(&rg->cluster, q->svc);

	if (q->answer != CLU_A_PORT_TAKEN && q->answer != CLU_A_IN_USE && q->answer != CLU_A_OCCUPIED &&
		!(q->answer == CLU_A_ACTIVE && q->res_id))
		return false;
	/* A started service has its own disks mounted, so an update adds this one. */
	if (q->answer == CLU_A_IN_USE && s && s->state == RG_STARTED && s->txn == q->txn && rg_gains_mountpoint(s->local))
		return false;
	if (s && !is_added(s, q) && (rg_may_hold_tree(s->local) || (s->owner == rg->self && s->state == RG_STARTED)))
		return true;
	return q->res_id && rg_cluster_holds(rg, q->res_id);
}

/* A start here does not end what an operator had begun, whichever service has it now. Only a check that finds nothing does. */
static bool was_found_before(const struct rg *rg, const struct rg_svc *s, const struct rg_obstacle *now)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_obstacle *o = rg_obstacle_at(rg->cluster.svcs[i], rg->self, RG_ACTIVE_THERE);

		if (o && ((rg->cluster.svcs[i] == s && !o->outlasts_stop) || o->resource == now->resource))
			return true;
	}
	return false;
}

/* false: the answer is no obstacle. */
static bool obstacle_of(const struct rg *rg, const struct rg_svc *s, const struct rg_requirement *q, struct rg_obstacle *ret)
{
	struct clu_buf why = CLU_BUF_INIT, remedy = CLU_BUF_INIT;
	bool is_fault;

	if (q->answer == CLU_A_ACTIVE) {
		*ret = (struct rg_obstacle){ .kind = RG_ACTIVE_THERE, .ability = q->digest ? RG_UNABLE : RG_ABLE };
		ret->resource = q->res_id ? rg_identity_hash(q->res_id) : 0;
		ret->outlasts_stop = q->digest || is_added(s, q);
		snprintf(ret->why, sizeof(ret->why), "%.100s is %s on %.40s outside of the cluster's control", q->subject,
			q->question == CLU_Q_IDLE_DEVICE ? "mounted" : "active", rg_node_name(rg, rg->self));
		return q->res_id && (!rg_is_own_work(rg, q) || was_found_before(rg, s, ret));
	}
	if (q->uncertain || q->answer == CLU_A_PRESENT || q->answer == CLU_A_AT_BOOT || q->answer == CLU_A_HANGS ||
		q->answer == CLU_A_COVERS || rg_is_own_work(rg, q))
		return false;
	is_fault = rg_requirement_fault(q, &why, &remedy);
	*ret = (struct rg_obstacle){ .kind = q->answer == CLU_A_IN_USE ? RG_DATA_IN_USE : RG_CANNOT_START, .ability = RG_UNABLE };
	ret->kind = q->answer == CLU_A_SHARED ? RG_SHARED_ADDRESS : ret->kind;
	ret->kind = q->answer == CLU_A_READ ? RG_COVERS_FILES : ret->kind;
	if (q->answer == CLU_A_FULL || q->answer == CLU_A_OTHER_MOUNT)
		*ret = (struct rg_obstacle){ .kind = RG_TIED, .outlasts_stop = q->answer == CLU_A_OTHER_MOUNT };
	if (q->answer == CLU_A_IN_USE && clu_preflight_restarting_unit(q->detail))
		clu_buf_printf(&why, " (systemd restarts %s)", clu_preflight_restarting_unit(q->detail));
	else if (q->answer == CLU_A_IN_USE && *q->detail)
		clu_buf_printf(&why, " (pid %.*s)", (int)strcspn(q->detail, " "), q->detail);
	snprintf(ret->why, sizeof(ret->why), "%s", clu_buf_text(&why));
	clu_buf_free(&why);
	clu_buf_free(&remedy);
	return is_fault;
}

struct report {
	struct clu_buf list;
	unsigned hindrances;
	bool differs, any;
};

/* An update may take the first active resource from the service while this node is away. The others must bar it then. */
static void report_further_active(const struct rg *rg, const struct rg_svc *s, const struct rg_requirement *q, unsigned n,
	uint32_t first, struct report *r)
{
	struct rg_obstacle o;

	for (; n--; q++)
		if (q->answer == CLU_A_ACTIVE && !rg_is_own_work(rg, q) && obstacle_of(rg, s, q, &o) && o.resource != first) {
			rg_obstacle_pack(s, &o, &r->list);
			r->differs = true;
		}
	for (unsigned i = 0; i < s->n_obstacles; i++)
		r->differs |= s->obstacles[i].nodeid == rg->self && s->obstacles[i].kind == RG_ACTIVE_THERE &&
			      s->obstacles[i].resource != first;
}

/* The check may have found no process of it. */
static bool has_pausing_reader(const struct rg *rg, const struct rg_svc *disk, const struct rg_obstacle *o,
	const struct rg_requirements *all)
{
	for (const struct rg_requirement *q = all->list; *o->services && q < all->list + all->n; q++) {
		const struct rg_svc *s = clu_preflight_share_name(o->services, q->svc) ? rg_svc_find(&rg->cluster, q->svc) : NULL;

		if (!s || (s->owner ?: s->last_owner) != rg->self)
			continue;
		if (s->owner ? s->flags & RG_FLAG_FROZEN || s->state != RG_STARTED || s->txn != q->txn
			     : rg_is_wanted(s) && rg_reads_disk_of(s, disk->name))
			return true;
	}
	return false;
}

/* Takes the service's requirements from *at on. */
static void report_service(const struct rg *rg, const struct rg_svc *s, const struct rg_requirements *all, unsigned *at,
	struct report *r)
{
	/* A start under way hides what it will fail at. If that counted as a repair, it would be tried without end. */
	bool changes = s->owner == rg->self && s->state != RG_STARTED;
	struct rg_obstacle found[RG_NCHECKED] = { { 0 } }, o;
	const unsigned from = *at;

	for (; *at < all->n && !strcmp(all->list[*at].svc, s->name); ++*at) {
		if (obstacle_of(rg, s, &all->list[*at], &o) && (!*found[o.kind].why || o.outlasts_stop))
			found[o.kind] = o;
		if (all->list[*at].answer == CLU_A_READ)
			clu_preflight_add_names(found[RG_COVERS_FILES].services, all->list[*at].detail);
	}
	for (enum rg_obstacle_kind kind = 0; kind < RG_NCHECKED; kind++) {
		const struct rg_obstacle *known = rg_obstacle_at(s, rg->self, kind);
		const struct rg_obstacle *now = *found[kind].why ? &found[kind] : NULL;

		if ((changes && kind != RG_ACTIVE_THERE && kind != RG_SHARED_ADDRESS) ||
			(known && has_pausing_reader(rg, s, known, all)))
			now = known;
		if (now && (kind == RG_CANNOT_START || kind == RG_COVERS_FILES) && ++r->hindrances > MAX_HINDRANCES)
			now = NULL;
		r->differs |= !rg_obstacle_same(known, now);
		r->any |= now != NULL;
		if (now)
			rg_obstacle_pack(s, now, &r->list);
	}
	report_further_active(rg, s, &all->list[from], *at - from, found[RG_ACTIVE_THERE].resource, r);
}

bool rg_say_checked(struct rg *rg, const struct rg_requirements *all, uint64_t round)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	struct report r = { .list = CLU_BUF_INIT };

	if (!me || !me->answers)
		return false;
	for (unsigned at = 0; at < all->n;) {
		const struct rg_svc *s = rg_svc_find(&rg->cluster, all->list[at].svc);

		if (s)
			report_service(rg, s, all, &at, &r);
		else
			at++;
	}
	if (r.differs || !me->checked || me->round < round)
		send_answers(rg, RG_ANSWERS_CHECKED, &r.list, round);
	clu_buf_free(&r.list);
	return r.any;
}
