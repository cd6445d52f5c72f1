/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The replicated state as bytes, for members that join. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_arena.h"
#include "rg_machine_priv.h"
#include "rg_v7.h"

static void node_save(const struct rg_node *n, Hawser__RgNodeState *o)
{
	hawser__rg_node_state__init(o);
	o->nodeid = n->nodeid;
	o->present = n->present;
	o->ready = n->ready;
	o->leaving = n->leaving;
	o->quorum = n->quorum;
	o->confirmed = n->confirmed;
	o->lost = n->lost;
	o->lost_how = n->lost_how;
	o->lost_us = n->lost_us;
	o->fenced_here = n->fenced_here;
	o->left_behind = n->left_behind;
	o->told = n->told;
	o->fence_seq = n->fence_seq;
	o->drained = n->drained;
	o->failing = n->failing;
	o->wavering = n->wavering;
	o->surveyed = n->surveyed;
	o->known_off = n->known_off;
	o->answers = n->answers;
	o->checked = n->checked;
	o->round = n->round;
}

/* Returns the number of names. They are taken from *room. */
static size_t needs_save(const struct rg_svc *s, enum rg_need first, char ***room)
{
	size_t n = 0;

	for (; n < CLU_MAX_RELATED && *s->needed[first + n]; n++)
		*(*room)++ = (char *)s->needed[first + n];
	return n;
}

static void svc_save(const struct rg_svc *s, Hawser__RgServiceState *o, char **room)
{
	hawser__rg_service_state__init(o);
	o->name = (char *)s->name;
	o->state = s->state;
	o->owner = s->owner;
	o->last_owner = s->last_owner;
	o->restarts = s->restarts;
	o->transition_us = s->transition_us;
	o->flags = s->flags;
	o->txn = s->txn;
	o->want = s->want;
	o->target = s->target;
	o->home = rg_wire_home(s);
	o->moving = s->moving;
	o->tried = (uint32_t *)s->tried.id;
	o->n_tried = s->tried.n;
	o->req_node = s->req_node;
	o->req_ticket = s->req_ticket;
	o->req_verb = s->req_verb;
	o->asked = s->req_asked;
	o->why = (char *)s->why;
	o->armed = s->armed;
	o->was_unmanaged = s->was_unmanaged;
	o->disk_since = s->disk_since;
	o->gone = s->gone;
	o->init_wait = (uint32_t *)s->init_wait.id;
	o->n_init_wait = s->init_wait.n;
	o->late = (uint32_t *)s->late.id;
	o->n_late = s->late.n;
	o->noted = s->noted;
	o->search = s->search;
	o->search_wait = (uint32_t *)s->search_wait.id;
	o->n_search_wait = s->search_wait.n;
	o->ran_complete = s->ran_complete;
	o->found_at = (uint32_t *)s->found_at.id;
	o->n_found_at = s->found_at.n;
	o->in_doubt = s->in_doubt;
	o->needed_depend = room;
	o->n_needed_depend = needs_save(s, RG_NEED_DEPEND, &room);
	o->needed_with = room;
	o->n_needed_with = needs_save(s, RG_NEED_WITH, &room);
	o->failures = s->failures;
	o->paused = s->paused;
	o->fence_at = s->fence_at;
	o->fence_due = s->fence_due;
	o->planned = s->planned;
	o->round = s->round;
	o->keeps_node = s->keeps_node;
}

static void holdings_save(const struct rg_cluster *c, const struct rg_svc *s, struct rg_v7_places *room,
	Hawser__RgServiceState *o)
{
	rg_v7_ledger_save(c, s, room, o);
	o->holding_nodes = (uint32_t *)s->holdings.nodeid;
	o->holding_certainties = (uint32_t *)s->holdings.certainty;
	o->n_holding_nodes = o->n_holding_certainties = rg_has(c, RG_F_LEDGER) ? s->holdings.n : 0;
}

/* What the packed form of one service points to. */
struct svc_room {
	Hawser__RgUptime uptime;
	char *needs[RG_NNEEDS];
	struct rg_v7_places places;
};

int rg_snapshot(const void *core, struct clu_buf *ret)
{
	const struct rg *rg = core;
	Hawser__RgSnapshot snap = HAWSER__RG_SNAPSHOT__INIT;
	Hawser__RgNodeState nodes[RG_MAX_NODES], *node_list[RG_MAX_NODES];
	Hawser__RgServiceState *svcs = calloc(rg->cluster.n_svcs + 1, sizeof(*svcs));
	Hawser__RgServiceState **svc_list = calloc(rg->cluster.n_svcs + 1, sizeof(*svc_list));
	struct svc_room *rooms = malloc((rg->cluster.n_svcs + 1) * sizeof(*rooms));
	struct rg_lack_list lacks = { 0 }, failures = { 0 };
	struct rg_told_moves moves = { 0 };
	struct clu_buf decisions = CLU_BUF_INIT, syncs = CLU_BUF_INIT, obstacles = CLU_BUF_INIT;
	void *room = NULL;

	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		node_save(&rg->cluster.nodes[i], &nodes[i]);
		node_list[i] = &nodes[i];
	}
	snap.n_nodes = rg->cluster.n_nodes;
	snap.nodes = node_list;
	snap.n_claims = rg->cluster.claims.n;
	snap.claims = rg_claims_pack(&rg->cluster.claims);
	if (svcs && svc_list && rooms && snap.claims && rg_lacks_save(rg, false, &lacks) &&
		rg_syncs_save(&rg->cluster, &syncs) == 0 && rg_obstacles_save(&rg->cluster, &obstacles) == 0 &&
		rg_lacks_save(rg, true, &failures) && rg_moves_save(rg, &moves) && rg_decisions_pack(rg, &decisions) == 0) {
		for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
			/* Removed and at rest: each member drops it when its own agents have ended, sooner or later. */
			if (rg_svc_is_over(rg->cluster.svcs[i]))
				continue;
			svc_save(rg->cluster.svcs[i], &svcs[snap.n_services], rooms[i].needs);
			holdings_save(&rg->cluster, rg->cluster.svcs[i], &rooms[i].places, &svcs[snap.n_services]);
			rg_moves_put(rg, rg->cluster.svcs[i], &moves, &svcs[snap.n_services]);
			rg_record_uptime(rg, rg->cluster.svcs[i], &rooms[i].uptime);
			svcs[snap.n_services].uptime = &rooms[i].uptime;
			svc_list[snap.n_services] = &svcs[snap.n_services];
			snap.n_services++;
		}
		/* COMPAT: version 7 expects a last service without a name. */
		if (rg->cluster.required_version) {
			svc_list[snap.n_services] = &svcs[snap.n_services];
			hawser__rg_service_state__init(svc_list[snap.n_services++]);
		}
		snap.required_version = rg->cluster.required_version;
		snap.services = svc_list;
		snap.version = rg->cluster.version;
		if (rg->cluster.rm)
			snap.document.data = (uint8_t *)clu_conf_bytes(rg->cluster.rm->conf, &snap.document.len);
		snap.view_no = rg->cluster.view_no;
		snap.quorate = rg->cluster.quorate;
		snap.locked = rg->cluster.locked;
		snap.drains = rg->cluster.drains;
		snap.go = rg->cluster.go;
		snap.searches = rg->cluster.searches;
		snap.maintenance = rg->cluster.maintenance;
		snap.survey = rg->cluster.survey;
		snap.decisions = (ProtobufCBinaryData){ decisions.len, (uint8_t *)decisions.data };
		snap.syncs = (ProtobufCBinaryData){ syncs.len, (uint8_t *)syncs.data };
		snap.obstacles = (ProtobufCBinaryData){ obstacles.len, (uint8_t *)obstacles.data };
		snap.round = rg->cluster.round;
		rg_proto_save(rg, &snap);
		snap.n_lacks = lacks.n;
		snap.lacks = lacks.list;
		snap.n_start_failures = failures.n;
		snap.start_failures = failures.list;
		room = clu_buf_grow(ret, hawser__rg_snapshot__get_packed_size(&snap));
	}
	if (room)
		hawser__rg_snapshot__pack(&snap, room);
	free(snap.claims);
	free(lacks.items);
	free(lacks.list);
	free(failures.items);
	free(failures.list);
	free(moves.items);
	free(moves.list);
	clu_buf_free(&decisions);
	clu_buf_free(&syncs);
	clu_buf_free(&obstacles);
	free(rooms);
	free(svcs);
	free(svc_list);
	return room ? 0 : -ENOMEM;
}

static void ids_load(struct rg_ids *ids, const uint32_t *from, size_t n)
{
	ids->n = 0;
	for (size_t i = 0; i < n; i++)
		rg_ids_add(ids, from[i]);
}

static void needs_load(struct rg_svc *s, enum rg_need first, char *const *names, size_t n)
{
	for (size_t i = 0; i < CLU_MAX_RELATED; i++)
		if (i < n)
			snprintf(s->needed[first + i], RG_NAME_MAX, "%s", names[i]);
		else
			*s->needed[first + i] = '\0';
}

static void node_load(struct rg_node *n, const Hawser__RgNodeState *o)
{
	*n = (struct rg_node){
		.nodeid = o->nodeid,
		.present = o->present,
		.ready = o->ready,
		.leaving = o->leaving,
		.quorum = o->quorum,
		.confirmed = o->confirmed,
		.lost = o->lost,
		.lost_how = o->lost_how <= CLU_LEFT_NODE ? (enum clu_left)o->lost_how : CLU_LEFT_NODE,
		.lost_us = o->lost_us,
		.fenced_here = o->fenced_here,
		.fence_seq = o->fence_seq,
		.left_behind = o->left_behind,
		.told = o->told,
		.drained = o->drained,
		.failing = o->failing,
		.surveyed = o->surveyed,
		.known_off = o->known_off,
		.wavering = o->wavering,
		.answers = o->answers,
		.round = o->round,
	};
}

static void svc_load(struct rg_svc *s, const Hawser__RgServiceState *o)
{
	s->state = o->state >= RG_STOPPED && o->state <= RG_DISABLED ? (enum rg_state)o->state : RG_STOPPED;
	s->owner = o->owner;
	s->last_owner = o->last_owner;
	s->restarts = o->restarts;
	s->transition_us = o->transition_us;
	s->flags = o->flags;
	s->txn = o->txn;
	s->want = o->want < RG_NWANTS ? (enum rg_want)o->want : RG_W_RECOVER;
	s->target = o->target;
	rg_wire_take_home(s, o->home);
	s->moving = o->moving;
	ids_load(&s->tried, o->tried, o->n_tried);
	s->req_node = o->req_node;
	s->req_ticket = o->req_ticket;
	s->req_verb = o->req_verb < RG_NVERBS ? (enum rg_verb)o->req_verb : RG_V_NONE;
	s->req_asked = o->asked;
	snprintf(s->why, sizeof(s->why), "%s", o->why);
	rg_svc_arm(s, o->armed);
	s->gone = o->gone;
	s->was_unmanaged = o->was_unmanaged;
	s->disk_since = o->disk_since;
	ids_load(&s->init_wait, o->init_wait, o->n_init_wait);
	ids_load(&s->late, o->late, o->n_late);
	s->noted = o->noted;
	s->search = o->search;
	ids_load(&s->search_wait, o->search_wait, o->n_search_wait);
	s->ran_complete = o->ran_complete;
	ids_load(&s->found_at, o->found_at, o->n_found_at);
	s->in_doubt = o->in_doubt;
	needs_load(s, RG_NEED_DEPEND, o->needed_depend, o->n_needed_depend);
	needs_load(s, RG_NEED_WITH, o->needed_with, o->n_needed_with);
	s->failures = o->failures;
	s->paused = o->paused;
	s->fence_at = o->fence_at;
	s->fence_due = o->fence_due;
	s->planned = o->planned;
	s->round = o->round;
	s->keeps_node = o->keeps_node;
}

static void holdings_load(const struct rg_cluster *c, struct rg_svc *s, const Hawser__RgServiceState *o)
{
	struct rg_holdings *h = &s->holdings;

	for (h->n = 0; h->n < o->n_holding_nodes && h->n < o->n_holding_certainties && h->n < RG_MAX_NODES; h->n++) {
		h->nodeid[h->n] = o->holding_nodes[h->n];
		h->certainty[h->n] = o->holding_certainties[h->n] < RG_NCERTAINTIES ? o->holding_certainties[h->n] : RG_UNCERTAIN;
	}
	if (!rg_has(c, RG_F_LEDGER))
		rg_v7_ledger_load(c, s, o);
}

/* Back to nothing; what this node's agents do is kept, it is stopped in rg_local_act. */
static void forget(struct rg *rg)
{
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
	rg->cluster.n_nodes = 0;
	rg->cluster.version = 0;
	rg->cluster.rm = rg_rm_free(rg->cluster.rm);
	rg_policies_renew(rg);
	rg->cluster.view_no = rg->cluster.drains = rg->cluster.searches = rg->cluster.survey = rg->cluster.round = 0;
	rg->cluster.maintenance = RG_MAINT_OFF;
	rg->cluster.quorate = rg->cluster.locked = rg->cluster.go = false;
	rg->cluster.required_version = 0;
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

int rg_load(struct rg *rg, const void *data, size_t len)
{
	Hawser__RgSnapshot *snap = NULL;
	struct rg_arena arena;
	int r;

	forget(rg);
	if (!len)
		return 0;
	rg_arena_init(&arena);
	snap = hawser__rg_snapshot__unpack(&arena.allocator, len, data);
	if (snap && snap->required_version && snap->n_services)
		snap->n_services--;
	if (!snap || !well_formed(snap)) {
		rg->stats.bad_messages++;
		rg_arena_free(&arena);
		return -EBADMSG;
	}
	rg_proto_load(rg, snap);
	rg->cluster.required_version = snap->required_version;
	for (size_t i = 0; i < snap->n_nodes; i++) {
		struct rg_node *n = rg_node_get(rg, snap->nodes[i]->nodeid);

		if (n)
			node_load(n, snap->nodes[i]);
	}
	if (snap->version)
		rg_apply_conf(rg, snap->version, snap->document.data, snap->document.len);
	for (size_t i = 0; i < snap->n_services; i++) {
		struct rg_svc *s = rg_svc_find_at(&rg->cluster, snap->services[i]->name, (unsigned)i);

		if (!s)
			s = rg_svc_add(rg, snap->services[i]->name);
		if (!s)
			continue;
		svc_load(s, snap->services[i]);
		holdings_load(&rg->cluster, s, snap->services[i]);
		rg_moves_load(rg, s, snap->services[i]);
		if (snap->services[i]->uptime)
			rg_uptime_load(&s->local->uptime, snap->services[i]->uptime, rg->now_ms);
	}
	/* Decisions follow the order of the list, and the document does not order removed services. */
	for (unsigned i = 0, k = 0; i < snap->n_services; i++)
		k += rg_svc_reorder(rg, snap->services[i]->name, k);
	for (size_t i = 0; i < snap->n_lacks; i++) {
		struct rg_svc *s = rg_svc_find(&rg->cluster, snap->lacks[i]->svc);

		if (s)
			rg_lack_set(rg, s, snap->lacks[i], snap->lacks[i]->nodeid);
	}
	for (size_t i = 0; i < snap->n_start_failures; i++) {
		struct rg_svc *s = rg_svc_find(&rg->cluster, snap->start_failures[i]->svc);

		if (s)
			rg_start_failure_set(rg, s, snap->start_failures[i]->nodeid, snap->start_failures[i]->why);
	}
	rg_claims_load(rg, snap);
	rg_recount(rg);
	rg->cluster.view_no = snap->view_no;
	rg->cluster.quorate = snap->quorate;
	rg->cluster.locked = snap->locked;
	rg->cluster.drains = snap->drains;
	rg->cluster.go = snap->go;
	rg->cluster.searches = snap->searches;
	rg->cluster.maintenance = rg->cluster.rm ? (enum rg_maintenance)snap->maintenance : RG_MAINT_OFF;
	rg->cluster.survey = snap->survey;
	rg->cluster.round = snap->round;
	for (size_t i = 0; i < snap->n_nodes; i++)
		rg_node_find(&rg->cluster, snap->nodes[i]->nodeid)->checked = snap->nodes[i]->checked;
	rg->record.count_ms = 0;
	rg->recoveries_due = true;
	r = rg_decisions_merge(rg, &snap->decisions, true);
	if (r == 0 && snap->obstacles.len)
		r = rg_obstacles_load(rg, &snap->obstacles, 0);
	if (r == 0 && snap->syncs.len)
		r = rg_syncs_load(&rg->cluster, &snap->syncs);
	rg_arena_free(&arena);
	return r;
}
