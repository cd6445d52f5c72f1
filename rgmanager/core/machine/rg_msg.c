/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The replicated state as bytes, for members that join. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_arena.h"
#include "rg_machine_priv.h"
#include "rg_v7.h"

#define MAX_SAVED_REASONS 512u /* of failed starts in a snapshot. The failures themselves decide placement, so all are saved. */

/* What has the same name and meaning in the state and in a snapshot. */
#define CLUSTER_FIELDS(F) F(view_no), F(quorate), F(locked), F(drains), F(go), F(survey), F(round)
#define NODE_FIELDS(F)                                                                                                        \
	F(nodeid), F(present), F(ready), F(leaving), F(quorum), F(confirmed), F(lost), F(lost_how), F(told),                  \
		F(fenced_here), F(left_behind), F(fence_seq), F(drained), F(failing), F(wavering), F(surveyed), F(known_off), \
		F(answers), F(checked), F(round)
#define SERVICE_FIELDS(F)                                                                                                  \
	F(state), F(owner), F(last_owner), F(restarts), F(transition_us), F(flags), F(txn), F(want), F(target), F(moving), \
		F(req_node), F(req_ticket), F(req_verb), F(armed), F(was_unmanaged), F(disk_since), F(gone), F(noted),     \
		F(ran_complete), F(failures), F(paused), F(fence_at), F(fence_due), F(planned), F(round), F(keeps_node),   \
		F(gains), F(hides_data), F(deferred), F(restarting), F(req_force)
#define SERVICE_SETS(F) F(tried), F(init_wait), F(late)

/* ---- saving ---- */

static void node_save(const struct rg_node *src, struct clu_buf *ret)
{
	Hawser__RgNodeState node = HAWSER__RG_NODE_STATE__INIT, *dst = &node;

	NODE_FIELDS(RG_COPY_FIELD);
	clu_pb_add(ret, CLU_PB_FIELD(rg_snapshot, nodes), &dst->base, NULL);
}

/* ret: an RgServiceState. */
static void needs_save(const struct rg_svc *s, enum rg_need first, const ProtobufCFieldDescriptor *field, struct clu_buf *ret)
{
	for (size_t n = 0; n < CLU_MAX_RELATED && *s->needed[first + n]; n++)
		clu_pb_add_text(ret, field, s->needed[first + n]);
}

static void svc_save(const struct rg *rg, const struct rg_svc *src, struct rg_told_moves *moves, struct clu_buf *ret)
{
	Hawser__RgServiceState service = HAWSER__RG_SERVICE_STATE__INIT, *dst = &service;
	struct clu_buf lists = CLU_BUF_INIT;
	struct rg_v7_places places;

	SERVICE_FIELDS(RG_COPY_FIELD);
	SERVICE_SETS(RG_SAVE_SET);
	dst->name = (char *)src->name;
	dst->why = (char *)src->why;
	dst->home = rg_wire_home(src);
	dst->asked = src->req_asked;
	dst->search = src->look;
	dst->holding_nodes = (uint32_t *)src->holdings.nodeid;
	dst->holding_certainties = (uint32_t *)src->holdings.certainty;
	dst->n_holding_nodes = dst->n_holding_certainties = rg_has(&rg->cluster, RG_F_LEDGER) ? src->holdings.n : 0;
	rg_v7_ledger_save(&rg->cluster, src, &places, dst);
	needs_save(src, RG_NEED_DEPEND, CLU_PB_FIELD(rg_service_state, needed_depend), &lists);
	needs_save(src, RG_NEED_WITH, CLU_PB_FIELD(rg_service_state, needed_with), &lists);
	rg_record_pack(rg, src, moves, &lists);
	clu_pb_add(ret, CLU_PB_FIELD(rg_snapshot, services), &dst->base, &lists);
}

static void svcs_save(const struct rg *rg, struct clu_buf *ret)
{
	struct rg_told_moves moves = rg_moves_to_tell(rg);
	unsigned failures = 0;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		/* Removed and at rest: each member drops it when its own agents have ended, sooner or later. */
		if (rg_svc_is_over(s))
			continue;
		svc_save(rg, s, &moves, ret);
		for (unsigned k = 0; k < s->n_lacks; k++)
			rg_lack_pack(s, &s->lacks[k], CLU_PB_FIELD(rg_snapshot, lacks), ret);
		for (unsigned k = 0; k < s->n_start_failures; k++) {
			struct rg_lack failure = s->start_failures[k];

			if (failures++ >= MAX_SAVED_REASONS)
				snprintf(failure.why, sizeof(failure.why), "see its log");
			rg_lack_pack(s, &failure, CLU_PB_FIELD(rg_snapshot, start_failures), ret);
		}
	}
	rg_v7_end_services(&rg->cluster, ret);
}

int rg_snapshot(const void *core, struct clu_buf *ret)
{
	const struct rg *rg = core;
	const struct rg_cluster *src = &rg->cluster;
	Hawser__RgSnapshot snap = HAWSER__RG_SNAPSHOT__INIT, *dst = &snap;
	struct clu_buf decisions = CLU_BUF_INIT, syncs = CLU_BUF_INIT, obstacles = CLU_BUF_INIT;
	bool whole = rg_decisions_pack(rg, &decisions) == 0 && rg_syncs_save(src, &syncs) == 0 &&
		     rg_obstacles_save(src, 0, &obstacles) == 0;

	CLUSTER_FIELDS(RG_COPY_FIELD);
	rg_proto_save(src, &snap);
	snap.required_version = src->required_version;
	snap.maintenance = src->maintenance;
	snap.version = src->version;
	snap.searches = src->looks;
	if (src->rm)
		snap.document.data = (uint8_t *)clu_conf_bytes(src->rm->conf, &snap.document.len);
	snap.decisions = (ProtobufCBinaryData){ decisions.len, (uint8_t *)decisions.data };
	snap.syncs = (ProtobufCBinaryData){ syncs.len, (uint8_t *)syncs.data };
	snap.obstacles = (ProtobufCBinaryData){ obstacles.len, (uint8_t *)obstacles.data };
	clu_pb_pack(ret, &snap.base);
	for (unsigned i = 0; i < src->n_nodes; i++)
		node_save(&src->nodes[i], ret);
	svcs_save(rg, ret);
	for (unsigned i = 0; i < src->claims.n; i++)
		rg_entry_pack(&src->claims.list[i], CLU_PB_FIELD(rg_snapshot, claims), ret);
	clu_buf_free(&decisions);
	clu_buf_free(&syncs);
	clu_buf_free(&obstacles);
	return whole ? ret->error : -ENOMEM;
}

/* ---- loading ---- */

static void needs_load(struct rg_svc *s, enum rg_need first, char *const *names, size_t n)
{
	for (size_t i = 0; i < CLU_MAX_RELATED; i++)
		if (i < n)
			snprintf(s->needed[first + i], RG_NAME_MAX, "%s", names[i]);
		else
			*s->needed[first + i] = '\0';
}

static void nodes_load(struct rg *rg, const Hawser__RgSnapshot *snap)
{
	for (size_t i = 0; i < snap->n_nodes; i++) {
		const Hawser__RgNodeState *src = snap->nodes[i];
		struct rg_node *dst = rg_node_get(rg, src->nodeid);

		NODE_FIELDS(RG_COPY_FIELD);
		dst->lost_how = src->lost_how <= CLU_LEFT_NODE ? dst->lost_how : CLU_LEFT_NODE;
	}
}

static void svc_load(struct rg *rg, struct rg_svc *dst, const Hawser__RgServiceState *src)
{
	struct rg_holdings *h = &dst->holdings;

	SERVICE_FIELDS(RG_COPY_FIELD);
	SERVICE_SETS(RG_LOAD_SET);
	dst->state = src->state >= RG_STOPPED && src->state <= RG_DISABLED ? dst->state : RG_STOPPED;
	dst->req_verb = src->req_verb < RG_NVERBS ? dst->req_verb : RG_V_NONE;
	dst->req_asked = src->asked;
	dst->look = src->search;
	rg_svc_want(dst, src->want < RG_NWANTS ? dst->want : RG_W_RECOVER);
	rg_svc_arm(dst, src->armed);
	rg_wire_take_home(dst, src->home);
	snprintf(dst->why, sizeof(dst->why), "%s", src->why);
	needs_load(dst, RG_NEED_DEPEND, src->needed_depend, src->n_needed_depend);
	needs_load(dst, RG_NEED_WITH, src->needed_with, src->n_needed_with);
	for (h->n = 0; h->n < src->n_holding_nodes && h->n < src->n_holding_certainties && h->n < RG_MAX_HOLDINGS; h->n++) {
		uint32_t certainty = src->holding_certainties[h->n];

		h->nodeid[h->n] = src->holding_nodes[h->n];
		h->certainty[h->n] = certainty < RG_NCERTAINTIES ? certainty : RG_UNCERTAIN;
	}
	if (!rg_has(&rg->cluster, RG_F_LEDGER))
		rg_v7_ledger_load(&rg->cluster, dst, src);
	rg_moves_load(rg, dst, src);
	if (src->uptime)
		rg_uptime_load(&dst->local->uptime, src->uptime, rg->now_ms);
}

static void svcs_load(struct rg *rg, const Hawser__RgSnapshot *snap)
{
	struct rg_svc *s;

	for (unsigned i = 0; i < snap->n_services; i++) {
		s = rg_svc_find_at(&rg->cluster, snap->services[i]->name, i);
		s = s ? s : rg_svc_add(rg, snap->services[i]->name);
		if (s)
			svc_load(rg, s, snap->services[i]);
	}
	/* Decisions follow the order of the list, and the document does not order removed services. */
	for (unsigned i = 0, k = 0; i < snap->n_services; i++)
		k += rg_svc_reorder(rg, snap->services[i]->name, k);
	for (size_t i = 0; i < snap->n_lacks; i++)
		if ((s = rg_svc_find(&rg->cluster, snap->lacks[i]->svc)))
			rg_lack_set(rg, s, snap->lacks[i], snap->lacks[i]->nodeid);
	for (size_t i = 0; i < snap->n_start_failures; i++)
		if ((s = rg_svc_find(&rg->cluster, snap->start_failures[i]->svc)))
			rg_start_failure_set(rg, s, snap->start_failures[i]->nodeid, snap->start_failures[i]->why);
}

/* Back to nothing; what this node's agents do is kept, it is stopped in rg_local_act. */
static void forget(struct rg *rg)
{
	struct rg_cluster *c = &rg->cluster;

	for (unsigned i = 0; i < rg->cluster.n_svcs;) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (rg_local_is_idle(s->local)) {
			rg_svc_drop(rg, s);
			continue;
		}
		rg_svc_reset(s);
		s->gone = true;
		i++;
	}
	rg_claims_forget(rg);
	rg->sync.under_way = rg->answers_under_way = 0;
	rg_rm_free(c->rm);
	*c = (struct rg_cluster){
		.svcs = c->svcs,
		.n_svcs = c->n_svcs,
		.room_svcs = c->room_svcs,
		.by_name = c->by_name,
	};
	rg_policies_renew(rg);
}

static bool well_formed(const Hawser__RgSnapshot *snap)
{
	if (snap->n_nodes > RG_MAX_NODES || snap->n_services > 2 * RG_MAX_SERVICES || snap->maintenance >= RG_NMAINT ||
		snap->required_version > RG_PROTO_MAX)
		return false;
	for (size_t i = 0; i < snap->n_services; i++)
		if (!*snap->services[i]->name || strlen(snap->services[i]->name) >= RG_NAME_MAX)
			return false;
	return true;
}

static int cluster_load(struct rg *rg, const Hawser__RgSnapshot *src)
{
	struct rg_cluster *dst = &rg->cluster;
	int r;

	rg_proto_load(dst, src);
	dst->required_version = src->required_version;
	nodes_load(rg, src);
	if (src->version)
		rg_apply_conf(rg, src->version, src->document.data, src->document.len);
	/* A new cluster.conf voids the members' answers, but this one is not new to them. */
	nodes_load(rg, src);
	svcs_load(rg, src);
	rg_claims_load(rg, src);
	rg_recount(rg);
	CLUSTER_FIELDS(RG_COPY_FIELD);
	dst->maintenance = dst->rm ? (enum rg_maintenance)src->maintenance : RG_MAINT_OFF;
	dst->looks = src->searches;
	rg->record.count_ms = 0;
	rg->recoveries_due = true;
	r = rg_decisions_merge(rg, &src->decisions, true);
	if (r == 0 && src->obstacles.len)
		r = rg_obstacles_load(rg, &src->obstacles, 0, false);
	return r == 0 && src->syncs.len ? rg_syncs_load(dst, &src->syncs) : r;
}

int rg_load(struct rg *rg, const void *data, size_t len)
{
	Hawser__RgSnapshot *snap;
	struct clu_arena arena;
	int r = -EBADMSG;

	forget(rg);
	if (!len)
		return 0;
	clu_arena_init(&arena);
	snap = hawser__rg_snapshot__unpack(&arena.allocator, len, data);
	if (snap)
		rg_v7_drop_end(snap);
	if (snap && well_formed(snap))
		r = cluster_load(rg, snap);
	else
		rg->stats.bad_messages++;
	clu_arena_free(&arena);
	return r;
}
