/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hands each event to its layer. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_core.h"
#include "rg_duties.h"
#include "rg_preflight.h"
#include "rg_request.h"
#include "rg_track.h"
#include "rg_v7.h"

struct rg *rg_new(const struct rg_options *opt)
{
	struct rg *rg = calloc(1, sizeof(*rg));

	if (!rg)
		return NULL;
	rg->opt = *opt;
	rg->next_child = 1;
	rg->next_ticket = 1;
	rg->files[RG_FILE_HISTORY].path = opt->history_path;
	if (opt->history_len)
		clu_buf_append(&rg->record.former, opt->history, opt->history_len);
	rg->opt.ledger = rg->opt.left = rg->opt.history = NULL;
	rg->opt.decisions = rg->opt.sync = NULL;
	if (rg_sync_file_init(rg, opt->sync, opt->sync_len) < 0 || rg_ledger_init(rg, opt) < 0)
		return rg_free(rg);
	if (rg->record.former.error || rg_decisions_init(rg, opt->decisions, opt->decisions_len) < 0 || rg->error)
		return rg_free(rg);
	return rg;
}

struct rg *rg_free(struct rg *rg)
{
	if (!rg)
		return NULL;
	rg_svcs_free(rg);
	rg_rm_free(rg->cluster.rm);
	clu_conf_unref(rg->conf);
	clu_conf_unref(rg->recorded_conf);
	clu_buf_free(&rg->ledger.packed);
	clu_buf_free(&rg->record.former);
	clu_buf_free(&rg->decisions.copy);
	for (unsigned id = 0; id < RG_NFILES; id++)
		clu_buf_free(&rg->files[id].content);
	free(rg->applied);
	rg_sync_file_free(rg);
	rg_tracks_free(rg);
	rg_events_free(rg);
	rg_preflight_free(rg);
	rg_losses_free(rg);
	hawser__fenced_news__free_unpacked(rg->fence, NULL);
	free(rg);
	return NULL;
}

void rg_unstopped_services(const struct rg *rg, struct clu_buf *ret)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (s->local->active && s->local->stop_failed && !s->local->excused)
			clu_buf_printf(ret, "%s\n", s->name);
	}
}

static void on_peer(struct rg *rg, const struct clu_peer *p)
{
	if (p->kind == CLU_PEER_FENCED) {
		rg_on_fenced(rg, p);
	} else if (p->kind == CLU_PEER_CCSD && p->len == sizeof(rg->agreement)) {
		memcpy(&rg->agreement, p->data, p->len);
	} else if (p->kind == CLU_PEER_COROSYNC && !p->up && !rg->corosync_gone) {
		rg->corosync_gone = true;
		rg->admitted = false;
		rg->local_quorate = false;
		rg->exiting = false; /* a leave that is under way comes to no end any more */
		clu_out_note(rg->out, CLU_CRIT, "rg.corosync", "cluster", "member", "alone",
			"corosync is gone: shutting down uncleanly, all services are stopped", NULL);
		rg_stop_all_unmanaged(rg);
		rg_tickets_abort(rg, RG_EQUORUM, "corosync is gone");
	}
}

/* Subscribers get one notice for all changes since the status was last read, so a burst cannot fill their queues. */
static void notify_changed(struct rg *rg)
{
	rg->changes++;
	if (rg->notice_due)
		clu_out_notify(rg->out, RG_NOTICE_CHANGED, strlen(RG_NOTICE_CHANGED));
	rg->notice_due = false;
}

static void on_message(struct rg *rg, const struct clu_message *msg)
{
	Hawser__RgMessage *m = hawser__rg_message__unpack(NULL, msg->len, msg->data);
	uint64_t wall_us = rg->wall_us;

	if (!m || m->kind >= RG_NMSGS) {
		rg->stats.bad_messages++;
	} else {
		Hawser__RgMessage known = *m;

		/* Records that all members keep take the sender's time of day. */
		rg->wall_us = m->wall_us;
		rg_wire_take_flag(&known);
		if (rg_proto_filter(rg, &known)) {
			if (rg_apply(rg, msg->from, &known) && known.kind == RG_M_ALIVE)
				rg_apply_alive(rg, rg_node_find(&rg->cluster, msg->from), &known);
			if (known.kind == RG_M_PREFLIGHT)
				rg_preflight_received(rg, msg->from, &known);
			rg_trees_renew(rg);
			if (known.kind == RG_M_APPLIED)
				rg_on_applied(rg, msg->from, &known);
			rg_evaluate(rg);
			if (known.kind != RG_M_ALIVE)
				notify_changed(rg);
		} else {
			rg->stats.ignored++;
		}
		rg->wall_us = wall_us;
	}
	hawser__rg_message__free_unpacked(m, NULL);
}

static void on_state(struct rg *rg, const struct clu_message *st)
{
	rg_tickets_abort(rg, RG_EAGAIN, "this node met members with other state and took theirs");
	rg_record_set_aside(rg);
	if (rg_load(rg, st->data, st->len) < 0)
		clu_out_fatal(rg->out, 1, "the services' state from another member cannot be read; update hawser on all "
					  "nodes to versions that work together");
	rg_trees_renew(rg);
	rg->conf_donor = rg->cluster.go && rg->cluster.quorate && st->from != rg->self ? st->from : 0;
	rg_duties_reset(rg);
}

static void on_start(struct rg *rg, const struct clu_start *s)
{
	rg->self = s->nodeid;
	rg->seed = s->seed;
	snprintf(rg->self_name, sizeof(rg->self_name), "%s", s->node_name ? s->node_name : "");
	rg_resume(rg);
}

static int rg_step(void *core, const struct clu_event *ev, struct clu_out *out)
{
	struct rg *rg = core;

	rg->out = out;
	rg->now_ms = ev->now_ms;
	rg->wall_us = ev->wall_us;
	switch (ev->type) {
	case CLU_EV_START:
		on_start(rg, &ev->u.start);
		break;
	case CLU_EV_VIEW:
		rg_proto_view(rg, ev->u.view.proto);
		rg_on_view(rg, &ev->u.view);
		rg_check_quorum_waits(rg);
		rg_evaluate(rg);
		rg_preflight_view(rg, ev->u.view.n_joined != 0);
		break;
	case CLU_EV_QUORUM:
		rg_on_quorum(rg, &ev->u.quorum);
		break;
	case CLU_EV_MESSAGE:
		on_message(rg, &ev->u.message);
		break;
	case CLU_EV_STATE:
		on_state(rg, &ev->u.state);
		break;
	case CLU_EV_REQUEST:
		rg_on_request(rg, &ev->u.request);
		break;
	case CLU_EV_CLIENT_GONE:
		rg_on_client_gone(rg, ev->u.client);
		break;
	case CLU_EV_CHILD:
		if (!rg_tracks_on_child(rg, &ev->u.child) && !rg_probe_ended(rg, &ev->u.child) &&
			!rg_preflight_ended(rg, &ev->u.child))
			rg_on_child(rg, &ev->u.child);
		break;
	case CLU_EV_CONFIG:
		rg_on_config(rg, &ev->u.config);
		break;
	case CLU_EV_PEER:
		on_peer(rg, &ev->u.peer);
		break;
	case CLU_EV_SHUTDOWN:
		rg->machine_down = rg->machine_down || (rg->opt.machine_goes_down && rg->opt.machine_goes_down());
		rg_shutdown_ask(rg);
		break;
	case CLU_EV_TIMER:
		break;
	case CLU_EV_STORED:
		if (!rg_sync_file_stored(rg, &ev->u.stored))
			rg_file_stored(rg, &ev->u.stored);
		break;
	case CLU_EV_DEVICE:
		if (rg_tracks_on_device(rg, &ev->u.device))
			break;
		if (ev->u.device.what == RG_DEVICE_CHANGED) {
			rg_preflight_soon(rg);
			rg_look_soon(rg);
		} else if (ev->u.device.what == RG_DEVICE_LINK_BACK) {
			rg_retry_link_back(rg, ev->u.device.id);
		} else {
			rg_on_device(rg, &ev->u.device);
		}
		break;
	case CLU_NEVENTS:
		rg->stats.ignored++;
		break;
	}
	if (ev->type == CLU_EV_VIEW || ev->type == CLU_EV_QUORUM || ev->type == CLU_EV_STATE || ev->type == CLU_EV_PEER)
		notify_changed(rg);
	rg_duties_act(rg);
	rg->out = NULL;
	return rg->error;
}

/*
 * Services may be active where no rgmanager looks after them (any more): left running, not stopped, or on a node that was
 * lost. Whoever does not know would start them elsewhere.
 */
static bool knows_where_services_are(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].left_behind)
			return true;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->state != RG_STOPPED && rg->cluster.svcs[i]->state != RG_DISABLED)
			return true;
	return false;
}

/*
 * A member that was not ready yet has started nothing, also one that leaves again: its state must not win over one that
 * has services.
 */
static uint32_t rg_weight(const void *core)
{
	struct rg *rg = (struct rg *)core;
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	/* In maintenance mode a restarted member is not ready, and may have services all the same. */
	if (me && (me->ready || (rg->cluster.maintenance && me->quorum == 2)))
		return 2;
	return knows_where_services_are(rg);
}

static struct clu_services rg_services(const void *core)
{
	const struct rg *rg = core;
	bool all_left = rg->init_done;
	uint32_t n = 0;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (s->local->active || s->local->inherited || s->local->resumed || s->moving == rg->self ||
			(rg_is_failed(s) && rg_is_left_at(rg, s, rg->self))) {
			n++;
			all_left = all_left && rg_is_in_left_digest(rg, s, rg->self);
		}
	}
	/* Until then fenced keeps the report of the daemon before this one. */
	if (!n && !rg->init_done)
		return (struct clu_services){ .count = UINT32_MAX, .fitness = rg_fitness(rg, 0) };
	return (struct clu_services){ n, n && all_left ? rg_left_digest(rg, rg->self) : 0, rg_fitness(rg, n) };
}

const struct clu_core_ops rg_ops = {
	.name = "rgmanager",
	.proto_min = RG_PROTO_MIN,
	.proto_max = RG_PROTO_MAX,
	.step = rg_step,
	.deadline = rg_duties_deadline,
	.snapshot = rg_snapshot,
	.weight = rg_weight,
	.services = rg_services,
	.dump = rg_dump,
};
