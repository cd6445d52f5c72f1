/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state for people: a dump, and what clustat shows. */
#include <inttypes.h>

#include "rg_request_priv.h"
#include "rg_v7.h"

static void dump_ids(struct clu_buf *b, const char *name, const struct rg_ids *ids)
{
	if (!ids->n)
		return;
	clu_buf_printf(b, " %s=", name);
	for (unsigned i = 0; i < ids->n; i++)
		clu_buf_printf(b, "%s%u", i ? "," : "", ids->id[i]);
}

static void dump_service(const struct rg_svc *s, struct clu_buf *b)
{
	const struct rg_local *l = s->local;
	const struct rg_ids left = rg_ledger_nodes(s, RG_UNATTENDED);

	clu_buf_printf(b,
		"service %s state=%s owner=%u last_owner=%u restarts=%u flags=%u txn=%" PRIu64
		" want=%d target=%u moving=%u home=%u armed=%d gone=%d verb=%d",
		s->name, rg_state_name(s->state), s->owner, s->last_owner,
		s->restarts, s->flags, s->txn, s->want, s->target, s->moving, rg_wire_home(s), s->armed, s->gone, s->req_verb);
	dump_ids(b, "tried", &s->tried);
	dump_ids(b, "init_wait", &s->init_wait);
	dump_ids(b, "late", &s->late);
	if (s->failures)
		clu_buf_printf(b, " failures=%u paused=%d", s->failures, s->paused);
	if (s->fence_at)
		clu_buf_printf(b, " fence_at=%u fence_due=%d", s->fence_at, s->fence_due);
	if (s->decision.stamp)
		clu_buf_printf(b, " decision=%" PRIu64 "%s%s", s->decision.stamp, s->decision.disabled.on ? ",disabled" : "",
			s->decision.frozen.on ? ",frozen" : "");
	for (unsigned i = 0; i < s->n_lacks; i++)
		clu_buf_printf(b, " lack=%u:\"%s\"", s->lacks[i].nodeid, s->lacks[i].why);
	if (s->sync) {
		clu_buf_printf(b, " epoch=%" PRIu64 " serial=%" PRIu64 " primary=%u floor=%" PRIu64 " confirmed=%d in_force=%d",
			s->sync->record.epoch, s->sync->record.serial, s->sync->record.primary, s->sync->floor,
			s->sync->confirmed, s->sync->in_force);
		dump_ids(b, "in_sync", &s->sync->record.set);
		dump_ids(b, "former", &s->sync->record.former);
	}
	dump_ids(b, s->noted ? "noted_at" : "left_at", &left);
	clu_buf_printf(b, " why=\"%s\"\n", s->why);
	clu_buf_printf(b, "local %s active=%d inited=%d stop_failed=%d op=%d step=%u/%u child=%" PRIu64 " fault=\"%s\"\n", s->name,
		l->active, l->inited, l->stop_failed, l->op.kind, l->op.at, l->op.plan.n, l->op.child, clu_buf_text(&l->fault));
}

static void dump_entry(const char *identity, uint32_t nodeid, const char *svc, enum rg_certainty certainty, struct clu_buf *b)
{
	clu_buf_printf(b, "ledger %s node=%u service=%s %s\n", identity, nodeid, svc, rg_certainty_name(certainty));
}

static void dump_ledger(const struct rg_cluster *c, struct clu_buf *b)
{
	for (unsigned k = 0; k < c->n_svcs; k++) {
		const struct rg_svc *s = c->svcs[k];
		struct rg_inst *tree = s->local->next ? s->local->next : s->local->tree;

		for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i))
			for (unsigned n = 0; n < s->holdings.n && (i->identity || i == tree); n++)
				dump_entry(i->identity ? i->identity : s->name, s->holdings.nodeid[n], s->name,
					s->holdings.certainty[n], b);
	}
	for (unsigned k = 0; k < c->claims.n; k++)
		dump_entry(c->claims.list[k].identity, c->claims.list[k].nodeid, c->claims.list[k].svc, RG_CLAIMED, b);
}

void rg_dump(const void *core, struct clu_buf *ret)
{
	const struct rg *rg = core;

	clu_buf_printf(ret,
		"self %u admitted=%d quorate=%d local_quorate=%d view=%" PRIu64 " locked=%d go=%d config=%" PRIu64
		" ready_sent=%d fenced_heard=%d shutdown=%d\n",
		rg->self, rg->admitted, rg->cluster.quorate, rg->local_quorate,
		rg->cluster.view_no, rg->cluster.locked, rg->cluster.go, rg->cluster.version, rg->ready_sent,
		rg->tracker.heard, rg->shutdown);
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		const struct rg_node *n = &rg->cluster.nodes[i];

		clu_buf_printf(ret, "node %u present=%d ready=%d leaving=%d quorum=%u lost=%d left_behind=%d told=%d drained=%d fence_seq=%" PRIu64 "\n",
			n->nodeid, n->present, n->ready, n->leaving, n->quorum, n->lost, n->left_behind, n->told, n->drained,
			n->fence_seq);
	}
	if (rg->cluster.maintenance)
		clu_buf_printf(ret, "maintenance %s survey=%" PRIu64 "\n", rg_maintenance_name(rg->cluster.maintenance),
			rg->cluster.survey);
	clu_buf_printf(ret, "note durable=%d said=%d\n%s", rg_file_durable(rg, RG_FILE_LEFT), rg->ledger.said,
		clu_buf_text(&rg->files[RG_FILE_LEFT].content));
	dump_ledger(&rg->cluster, ret);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		dump_service(rg->cluster.svcs[i], ret);
		if (rg->cluster.svcs[i]->local->tree)
			rg_tree_print(rg->cluster.svcs[i]->local->tree, ret);
	}
	clu_buf_printf(ret, "stats stale_results=%" PRIu64 " ignored=%" PRIu64 " bad_messages=%" PRIu64 "\n",
		rg->stats.stale_results, rg->stats.ignored, rg->stats.bad_messages);
}

static void add_node(const struct rg *rg, uint32_t nodeid, const char *conf_name, struct clu_buf *ret)
{
	const struct rg_node *node = rg_node_find(&rg->cluster, nodeid);
	Hawser__RgNodeInfo o = HAWSER__RG_NODE_INFO__INIT;

	o.nodeid = nodeid;
	o.name = (char *)(conf_name ? conf_name : rg_node_name(rg, nodeid));
	o.configured = conf_name != NULL;
	o.local = nodeid == rg->self;
	o.online = rg_ids_has(&rg->up, nodeid) && !rg->corosync_gone;
	o.rgmanager = o.online && (rg_takes_part(node) || (rg->cluster.maintenance && node && node->present));
	o.drained = node && node->drained;
	o.lost = node && node->lost;
	clu_pb_add(ret, CLU_PB_FIELD(rg_status, nodes), &o.base, NULL);
}

/* Nodes of cluster.conf by id, then those that only the cluster knows. */
static void add_nodes(const struct rg *rg, struct clu_buf *ret)
{
	struct clu_conf_node conf[RG_MAX_NODES];
	unsigned n = rg->cluster.rm ? clu_conf_nodes(rg->cluster.rm->conf, conf, RG_MAX_NODES) : 0;
	struct rg_ids others = rg->up;

	for (uint32_t last = 0;;) {
		const struct clu_conf_node *next = NULL;

		for (unsigned i = 0; i < n; i++)
			if (conf[i].nodeid > last && (!next || conf[i].nodeid < next->nodeid))
				next = &conf[i];
		if (!next)
			break;
		last = next->nodeid;
		add_node(rg, last, next->name, ret);
		rg_ids_del(&others, last);
	}
	for (unsigned i = 0; i < others.n; i++)
		add_node(rg, others.id[i], NULL, ret);
}

struct info {
	Hawser__RgServiceInfo m;
	struct rg_ids left_at;
	struct clu_buf wait;
	struct clu_remedy remedy;
};

/*
 * Frozen, and its node is no member: it is shown as stopped, though the state that all share says "started" until it is
 * unfrozen. A node that has left in order may still run it. True: told so.
 */
static bool fill_frozen(const struct rg *rg, const struct rg_svc *s, struct info *o)
{
	const struct rg_node *owner = rg_node_find(&rg->cluster, s->owner);
	const char *node = rg_node_name(rg, s->owner);

	if (!rg_is_left_alone(s) || s->noted || rg->corosync_gone || rg->cluster.maintenance || rg_ids_has(&rg->up, s->owner))
		return false;
	if (owner && owner->left_behind) {
		clu_buf_printf(&o->wait, "rgmanager to be started on %s: it may still run there", node);
		clu_remedy_add(&o->remedy, CLU_DO_FENCE, node);
		o->m.why = (char *)"it is frozen, and was left running on a node that has left the cluster";
		o->left_at = (struct rg_ids){ 1, { s->owner } };
	} else {
		clu_buf_printf(&o->wait, "it to be unfrozen: it ran on %s, which is no member any more", node);
		clu_remedy_add(&o->remedy, CLU_DO_UNFREEZE, s->name);
	}
	o->m.state = RG_STOPPED;
	o->m.owner = 0;
	o->m.last_owner = s->owner;
	return true;
}

static void fill_state(const struct rg *rg, const struct rg_svc *s, Hawser__RgServiceInfo *o)
{
	/* Nobody can start it, and no rgmanager can do anything about that: whoever watches over states must see it. */
	o->state = rg_lacked_everywhere(&rg->cluster, s) && !rg_ledger_first(s, RG_UNPROVEN, 0) ? RG_FAILED : s->state;
	o->cannot_start = o->state != s->state;
	o->removed = s->gone;
	o->deferred = s->deferred;
	o->failures_in_a_row = rg_pause_ms(s) ? s->failures : 0;
	o->owner = s->owner;
	o->last_owner = s->last_owner;
	o->restarts = s->restarts;
	o->transition_us = s->transition_us;
	o->flags = s->flags;
	if (rg_missing_part(rg, s) || (s->state == RG_STARTED && s->local->fault.len))
		o->flags |= RG_FLAG_PARTIAL;
	o->why = (char *)s->why;
	o->restarting = s->restarting;
	if (s->restarting) {
		o->state = RG_STARTING;
		o->why = (char *)"its configuration changed, and resources restart";
	}
	o->migrates_to = s->moving;
	rg_describe(&rg->cluster, s, o);
	if (s->state == RG_STOPPED && !*o->replica_of && rg_failed_everywhere(s) && rg_start_failure_at(s, s->last_owner))
		o->agent_error = (char *)rg_start_failure_at(s, s->last_owner);
}

void rg_service_info(struct rg *rg, const struct rg_svc *s, const char *name, const ProtobufCFieldDescriptor *field,
	struct clu_buf *ret)
{
	struct info o = { .m = HAWSER__RG_SERVICE_INFO__INIT };
	struct clu_buf decision = CLU_BUF_INIT;

	fill_state(rg, s, &o.m);
	o.m.name = (char *)name;
	o.m.has_reason = rg_decision_text(s, &decision);
	o.m.decision = (char *)clu_buf_text(&decision);
	if (rg_is_failed(s) || s->noted)
		o.left_at = rg_ledger_nodes(s, RG_UNATTENDED);
	else if (s->state == RG_DISABLED || s->state == RG_STOPPED)
		o.left_at = rg_ledger_nodes(s, RG_UNPROVEN);
	if (fill_frozen(rg, s, &o) || rg_svc_waits(rg, s, &o.wait, &o.remedy)) {
		o.m.wait = (char *)clu_buf_text(&o.wait);
		o.m.remedy = (char *)clu_buf_text(&o.remedy.text);
		o.m.remedy_verb = (char *)clu_verb_name(o.remedy.verb);
		o.m.remedy_first = (char *)o.remedy.arguments[0];
		o.m.remedy_second = (char *)o.remedy.arguments[1];
	}
	o.m.left_at = o.left_at.id;
	o.m.n_left_at = o.left_at.n;
	clu_pb_add(ret, field, &o.m.base, NULL);
	clu_buf_free(&decision);
	clu_buf_free(&o.wait);
	clu_buf_free(&o.remedy.text);
}

void rg_status(struct rg *rg, uint64_t client)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	Hawser__RgStatus st = HAWSER__RG_STATUS__INIT;
	struct clu_buf maintenance = CLU_BUF_INIT, lists = CLU_BUF_INIT, answer = CLU_BUF_INIT;

	st.cluster = rg->cluster.rm ? (char *)clu_conf_cluster_name(rg->cluster.rm->conf) : (char *)"";
	st.version = rg->cluster.version;
	st.nodeid = rg->self;
	st.quorate = rg->local_quorate;
	st.locked = rg->cluster.locked;
	rg_maintenance_text(&rg->cluster, &rg->up, &maintenance);
	rg_handback_text(rg, &maintenance);
	st.maintenance = (char *)clu_buf_text(&maintenance);
	st.ring_seq = rg->quorum_ring.seq;
	st.joined = rg_takes_part(rg_node_find(&rg->cluster, rg->self));
	add_nodes(rg, &lists);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (!s->gone || s->state == RG_FAILED)
			rg_service_info(rg, s, s->name, CLU_PB_FIELD(rg_status, services), &lists);
	}
	clu_pb_add(&answer, CLU_PB_FIELD(rg_answer, status), &st.base, &lists);
	rg->notice_due = true;
	rg_reply_with(rg, client, &a, &answer);
	clu_buf_free(&maintenance);
}
