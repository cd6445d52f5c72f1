/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state for people: a dump, and what clustat shows. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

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
	dump_ids(b, "found_at", &s->found_at);
	dump_ids(b, "late", &s->late);
	dump_ids(b, "search_wait", &s->search_wait);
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

static void dump_entry(struct rg_entry e, struct clu_buf *b)
{
	clu_buf_printf(b, "ledger %s node=%u service=%s %s\n", e.identity, e.nodeid, e.svc, rg_certainty_name(e.certainty));
}

static void dump_ledger(const struct rg_cluster *c, struct clu_buf *b)
{
	for (unsigned k = 0; k < c->n_svcs; k++) {
		const struct rg_svc *s = c->svcs[k];
		struct rg_inst *tree = s->local->next ? s->local->next : s->local->tree;

		for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i))
			for (unsigned n = 0; n < s->holdings.n && (i->identity || i == tree); n++)
				dump_entry(rg_ledger_entry(s, s->holdings.nodeid[n], i->identity ? i->identity : s->name), b);
	}
	for (unsigned k = 0; k < c->claims.n; k++)
		dump_entry(c->claims.list[k], b);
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

/* Nodes of cluster.conf by id, then those that only the cluster knows. */
static unsigned fill_nodes(struct rg *rg, Hawser__RgNodeInfo *infos, Hawser__RgNodeInfo **list)
{
	struct clu_conf_node conf[RG_MAX_NODES];
	unsigned n_conf = rg->cluster.rm ? clu_conf_nodes(rg->cluster.rm->conf, conf, RG_MAX_NODES) : 0, n = 0;
	uint32_t last = 0;

	for (unsigned k = 0; k < n_conf; k++) {
		const struct clu_conf_node *next = NULL;

		for (unsigned i = 0; i < n_conf; i++)
			if (conf[i].nodeid > last && (!next || conf[i].nodeid < next->nodeid))
				next = &conf[i];
		if (!next)
			break;
		last = next->nodeid;
		hawser__rg_node_info__init(&infos[n]);
		infos[n].nodeid = next->nodeid;
		infos[n].name = (char *)next->name;
		infos[n++].configured = true;
	}
	for (unsigned i = 0; i < rg->up.n && n < 2 * RG_MAX_NODES; i++) {
		bool known = false;

		for (unsigned k = 0; k < n; k++)
			known = known || infos[k].nodeid == rg->up.id[i];
		if (known)
			continue;
		hawser__rg_node_info__init(&infos[n]);
		infos[n].nodeid = rg->up.id[i];
		infos[n++].name = (char *)rg_node_name(rg, rg->up.id[i]);
	}
	for (unsigned i = 0; i < n; i++) {
		const struct rg_node *node = rg_node_find(&rg->cluster, infos[i].nodeid);

		infos[i].local = infos[i].nodeid == rg->self;
		infos[i].online = rg_ids_has(&rg->up, infos[i].nodeid) && !rg->corosync_gone;
		infos[i].rgmanager = infos[i].online &&
				     (rg_takes_part(node) || (rg->cluster.maintenance && node && node->present));
		infos[i].drained = rg_is_drained(&rg->cluster, infos[i].nodeid);
		infos[i].lost = node && node->lost;
		list[i] = &infos[i];
	}
	return n;
}

static void fill_left_at(struct rg *rg, struct rg_ids nodes, Hawser__RgServiceInfo *o)
{
	o->left_at = nodes.n ? malloc(sizeof(nodes.id)) : NULL;
	o->n_left_at = o->left_at ? nodes.n : 0;
	if (o->left_at)
		memcpy(o->left_at, nodes.id, sizeof(nodes.id));
	else if (nodes.n)
		rg->error = -ENOMEM;
}

static void take_remedy(const struct clu_remedy *r, Hawser__RgServiceInfo *o)
{
	o->remedy = r->text.data ? r->text.data : (char *)"";
	o->remedy_verb = (char *)clu_verb_name(r->verb);
	o->remedy_first = (char *)r->arguments[0];
	o->remedy_second = (char *)r->arguments[1];
}

/*
 * Frozen, and its node is no member: it is shown as stopped, though the state that all share says "started" until it is
 * unfrozen. A node that has left in order may still run it. True: told so.
 */
static bool fill_frozen(struct rg *rg, const struct rg_svc *s, Hawser__RgServiceInfo *o)
{
	const struct rg_node *owner = rg_node_find(&rg->cluster, s->owner);
	struct clu_buf wait = CLU_BUF_INIT;
	struct clu_remedy remedy = { 0 };

	if (s->state != RG_STARTED || !(s->flags & RG_FLAG_FROZEN) || s->noted || rg->corosync_gone ||
		rg->cluster.maintenance || rg_ids_has(&rg->up, s->owner))
		return false;
	if (owner && owner->left_behind) {
		clu_buf_printf(&wait, "rgmanager to be started on %s: it may still run there", rg_node_name(rg, s->owner));
		clu_remedy_add(&remedy, CLU_DO_FENCE, rg_node_name(rg, s->owner));
		o->why = (char *)"it is frozen, and was left running on a node that has left the cluster";
		fill_left_at(rg, (struct rg_ids){ 1, { s->owner } }, o);
	} else {
		clu_buf_printf(&wait, "it to be unfrozen: it ran on %s, which is no member any more", rg_node_name(rg, s->owner));
		clu_remedy_add(&remedy, CLU_DO_UNFREEZE, s->name);
	}
	if (wait.error || remedy.text.error) {
		clu_buf_free(&wait);
		clu_buf_free(&remedy.text);
		return false;
	}
	o->state = RG_STOPPED;
	o->owner = 0;
	o->last_owner = s->owner;
	o->wait = wait.data;
	take_remedy(&remedy, o);
	return true;
}

void rg_service_info(struct rg *rg, const struct rg_svc *s, Hawser__RgServiceInfo *o)
{
	struct clu_buf wait = CLU_BUF_INIT, decision = CLU_BUF_INIT;
	struct clu_remedy remedy = { 0 };

	hawser__rg_service_info__init(o);
	o->has_reason = rg_decision_text(s, &decision);
	o->decision = decision.data ? decision.data : (char *)"";
	o->name = (char *)s->name;
	/* Nobody can start it, and no rgmanager can do anything about that: whoever watches over states must see it. */
	o->state = rg_lacked_everywhere(&rg->cluster, s) && !rg_ledger_first(s, RG_UNPROVEN, 0) ? RG_FAILED : s->state;
	o->cannot_start = o->state != s->state;
	o->removed = s->gone;
	o->failures_in_a_row = rg_pause_ms(s) ? s->failures : 0;
	o->owner = s->owner;
	o->last_owner = s->last_owner;
	o->restarts = s->restarts;
	o->transition_us = s->transition_us;
	o->flags = s->flags;
	if (rg_missing_part(rg, s) || (s->state == RG_STARTED && s->local->fault.len))
		o->flags |= RG_FLAG_PARTIAL;
	o->why = (char *)s->why;
	if (rg_is_failed(s) || s->noted)
		fill_left_at(rg, rg_ledger_nodes(s, RG_UNATTENDED), o);
	else if (s->state == RG_DISABLED || s->state == RG_STOPPED)
		fill_left_at(rg, rg_ledger_nodes(s, RG_UNPROVEN), o);
	o->migrates_to = s->moving;
	rg_describe(&rg->cluster, s, o);
	if (s->state == RG_STOPPED && !*o->replica_of && rg_failed_everywhere(s) && rg_start_failure_at(s, s->last_owner))
		o->agent_error = (char *)rg_start_failure_at(s, s->last_owner);
	if (fill_frozen(rg, s, o))
		return;
	if (rg_svc_waits(rg, s, &wait, &remedy)) {
		o->wait = wait.data ? wait.data : (char *)"";
		take_remedy(&remedy, o);
		return;
	}
	clu_buf_free(&wait);
	clu_buf_free(&remedy.text);
}

void rg_service_info_done(Hawser__RgServiceInfo *o)
{
	free(o->left_at);
	if (*o->decision)
		free(o->decision);
	if (*o->wait)
		free(o->wait);
	if (*o->remedy)
		free(o->remedy);
}

void rg_status(struct rg *rg, uint64_t client)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	Hawser__RgStatus st = HAWSER__RG_STATUS__INIT;
	Hawser__RgNodeInfo nodes[2 * RG_MAX_NODES], *node_list[2 * RG_MAX_NODES];
	Hawser__RgServiceInfo *svcs = calloc(rg->cluster.n_svcs + 1, sizeof(*svcs));
	Hawser__RgServiceInfo **svc_list = calloc(rg->cluster.n_svcs + 1, sizeof(*svc_list));
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	struct clu_buf maintenance = CLU_BUF_INIT;

	if (!svcs || !svc_list) {
		rg->error = -ENOMEM;
		free(svcs);
		free(svc_list);
		return;
	}
	st.cluster = rg->cluster.rm ? (char *)clu_conf_cluster_name(rg->cluster.rm->conf) : (char *)"";
	st.version = rg->cluster.version;
	st.nodeid = rg->self;
	st.quorate = rg->local_quorate;
	st.locked = rg->cluster.locked;
	rg_maintenance_text(&rg->cluster, &maintenance);
	rg_survey_text(rg, &maintenance);
	st.maintenance = (char *)clu_buf_text(&maintenance);
	st.ring_seq = rg->quorum_ring.seq;
	st.joined = rg_takes_part(me);
	st.n_nodes = fill_nodes(rg, nodes, node_list);
	st.nodes = node_list;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (!rg->cluster.svcs[i]->gone || rg->cluster.svcs[i]->state == RG_FAILED) {
			rg_service_info(rg, rg->cluster.svcs[i], &svcs[st.n_services]);
			svc_list[st.n_services] = &svcs[st.n_services];
			st.n_services++;
		}
	st.services = svc_list;
	a.done = true;
	a.status = &st;
	rg->notice_due = true;
	clu_out_reply_pb(rg->out, client, 0, &a.base);
	for (size_t i = 0; i < st.n_services; i++)
		rg_service_info_done(&svcs[i]);
	clu_buf_free(&maintenance);
	free(svcs);
	free(svc_list);
}
