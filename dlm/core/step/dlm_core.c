/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "dlm_core.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_conf.h"
#include "dlm_space.h"

/* ---- life ---- */

struct dlm *dlm_new(const struct dlm_options *opt)
{
	struct dlm *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->opt = *opt;
	d->heartbeat.next_ms = CLU_HEARTBEAT_MS;
	if (!d->opt.toss_ms)
		d->opt.toss_ms = DLM_TOSS_MS;
	return d;
}

struct dlm *dlm_free(struct dlm *d)
{
	if (!d)
		return NULL;
	while (d->clients)
		dlm_client_free(d, d->clients);
	while (d->spaces)
		dlm_space_free(d, d->spaces);
	for (unsigned i = 0; i < d->n_nodes; i++)
		clu_buf_free(&d->nodes[i].out);
	dlm_accounts_free(d);
	dlm_admin_free(d);
	if (d->fence)
		hawser__fenced_news__free_unpacked(d->fence, NULL);
	clu_conf_unref(d->conf);
	free(d);
	return NULL;
}

/* ---- events ---- */

static void on_message(struct dlm *d, const struct clu_message *msg)
{
	Hawser__DlmMessage *m = hawser__dlm_message__unpack(NULL, msg->len, msg->data);

	if (!m) {
		d->stats.ignored++;
		return;
	}
	dlm_alive_message(d, msg->from, m->kind == HAWSER__DLM_KIND__DLM_ALIVE);
	switch ((int)m->kind) {
	case HAWSER__DLM_KIND__DLM_ALIVE:
		break;
	case HAWSER__DLM_KIND__DLM_JOIN:
	case HAWSER__DLM_KIND__DLM_LEAVE:
	case HAWSER__DLM_KIND__DLM_WORD:
	case HAWSER__DLM_KIND__DLM_AGAIN:
		dlm_space_message(d, msg->from, m);
		break;
	case HAWSER__DLM_KIND__DLM_FENCED:
	case HAWSER__DLM_KIND__DLM_CLEAN:
		dlm_lost_message(d, msg->from, m);
		break;
	case HAWSER__DLM_KIND__DLM_PEER:
		if (m->nodeid == d->self && msg->from != d->self)
			dlm_peer_receive(d, msg->from, m->data.data, m->data.len);
		break;
	case HAWSER__DLM_KIND__DLM_ASK:
	case HAWSER__DLM_KIND__DLM_TELL:
	case HAWSER__DLM_KIND__DLM_BREAK:
		dlm_admin_message(d, msg->from, m);
		break;
	case HAWSER__DLM_KIND__DLM_PURGE:
		dlm_purge_message(d, msg->from, m);
		break;
	case HAWSER__DLM_KIND__DLM_NOTHING:
	default:
		d->stats.ignored++;
	}
	hawser__dlm_message__free_unpacked(m, NULL);
}

static void on_device(struct dlm *d, const struct clu_device *v)
{
	switch ((enum dlm_said)v->what) {
	case DLM_SAID_CALL:
		dlm_client_call(d, v->id, v->data, v->len);
		break;
	case DLM_SAID_REQUESTS:
		dlm_owner_requests(d, v->id, v->data, v->len);
		break;
	case DLM_SAID_GONE:
		dlm_client_gone(d, v->id);
		break;
	case DLM_SAID_PEER:
		dlm_peer_receive(d, (uint32_t)v->id, v->data, v->len);
		break;
	case DLM_SAID_LINK:
		dlm_peer_link(d, (uint32_t)v->id, v->result != 0);
		break;
	case DLM_SAID_NOT_RECORDED:
		d->used = false; /* the next join asks again */
		dlm_clients_refuse(d, EIO);
		break;
	default:
		d->stats.ignored++;
	}
}

static bool any_local(const struct dlm *d)
{
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		if (sp->users || sp->n_locks || sp->local || sp->join_sent)
			return true;
	return false;
}

static void on_corosync_gone(struct dlm *d)
{
	d->quorate = false;
	if (any_local(d))
		clu_out_fatal(d->out, CLU_FATAL_RESET,
			"corosync has gone, and programs of this node use lock spaces: the cluster will "
			"give their locks to others, so the machine is reset");
	else if (d->shutdown)
		clu_out_exit(d->out);
	else
		clu_out_fatal(d->out, 1, "cluster is down (corosync has gone), exiting");
}

/* A lock space without handles and orphans here does not hold up the end, whoever has joined it. */
static void leave_idle_spaces(struct dlm *d)
{
	for (struct dlm_space *sp = d->spaces; sp; sp = sp->next) {
		const struct dlm_client *c = d->clients;

		while (c && c->sp != sp)
			c = c->next;
		if (c || !sp->users || dlm_count_locks(sp).orphans)
			continue;
		sp->users = 0;
		dlm_space_leave(d, sp);
	}
}

static void on_shutdown(struct dlm *d)
{
	dlm_clients_refuse(d, ESHUTDOWN);
	if ((d->shutdown || !d->admitted) && !any_local(d)) {
		clu_out_exit(d->out);
		return;
	}
	d->shutdown = true;
	leave_idle_spaces(d);
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		if (sp->users)
			clu_out_note(d->out, CLU_WARNING, "dlm.end_waits", "dlmd", "running", "running",
				"it ends when this node has left the lock space: end the programs that use it; "
				"dlm_tool leave gives up its orphan locks",
				"space=%s orphans=%u", sp->name, dlm_count_locks(sp).orphans);
}

static void on_quorum(struct dlm *d, const struct clu_quorum *q)
{
	d->quorate = q->quorate;
	d->quorum_ring = q->ring;
}

/* ---- time ---- */

/* A resource that nobody has used for a while is forgotten, with its value block; the oldest sooner if there are many. */
static void toss(struct dlm *d, struct dlm_space *sp)
{
	while (sp->tossed && (sp->tossed->u.toss.until_ms <= d->now_ms || sp->n_tossed > DLM_MAX_UNUSED)) {
		struct dlm_res *r = sp->tossed;
		struct dlm_msg m = { .type = DLM_MSG_REMOVE, .gr = DLM_IV, .mode = DLM_IV, .len = r->len };
		uint32_t dir = dlm_dir_node(sp, r->hash);

		if (r->master == d->self && dir != d->self) {
			memcpy(m.name, r->name, r->len);
			dlm_peer_send(d, sp, dir, &m);
		}
		dlm_res_free(sp, r);
	}
}

static void on_time(struct dlm *d)
{
	dlm_alive_timer(d);
	for (struct dlm_space *sp = d->spaces; sp; sp = sp->next) {
		if (dlm_space_runs(d, sp))
			toss(d, sp);
		dlm_owner_timers(d, sp);
	}
}

static uint64_t dlm_deadline(const void *core)
{
	const struct dlm *d = core;
	uint64_t first = dlm_lost_due(d), join = dlm_space_due(d), alive = dlm_alive_due(d);

	first = alive < first ? alive : first;
	first = join < first ? join : first;
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next) {
		/* Once a second is often enough for what is only forgotten. */
		if (sp->tossed && dlm_space_runs(d, sp)) {
			uint64_t t = (sp->tossed->u.toss.until_ms + 999) / 1000 * 1000;

			first = t < first ? t : first;
		}
		first = sp->due_ms < first ? sp->due_ms : first;
	}
	return first;
}

static int dlm_step(void *core, const struct clu_event *ev, struct clu_out *out)
{
	struct dlm *d = core;

	d->out = out;
	d->now_ms = ev->now_ms;
	d->wall_us = ev->wall_us;
	d->error = 0;
	switch (ev->type) {
	case CLU_EV_START:
		d->self = ev->u.start.nodeid;
		break;
	case CLU_EV_VIEW:
		dlm_on_view(d, &ev->u.view);
		break;
	case CLU_EV_QUORUM:
		on_quorum(d, &ev->u.quorum);
		break;
	case CLU_EV_MESSAGE:
		on_message(d, &ev->u.message);
		break;
	case CLU_EV_STATE:
		dlm_on_state(d, &ev->u.state);
		break;
	case CLU_EV_REQUEST:
		dlm_on_request(d, &ev->u.request);
		break;
	case CLU_EV_CLIENT_GONE:
		dlm_admin_gone(d, ev->u.client);
		break;
	case CLU_EV_CONFIG:
		clu_conf_unref(d->conf);
		d->conf = clu_conf_ref((struct clu_conf *)ev->u.config.conf);
		if (clu_conf_cluster_name(d->conf))
			clu_out_device(out, DLM_ASK_CLUSTER, d->self, clu_conf_cluster_name(d->conf),
				strlen(clu_conf_cluster_name(d->conf)));
		break;
	case CLU_EV_PEER:
		if (ev->u.peer.kind == CLU_PEER_FENCED)
			dlm_on_fenced(d, &ev->u.peer);
		else if (ev->u.peer.kind == CLU_PEER_COROSYNC && !ev->u.peer.up)
			on_corosync_gone(d);
		break;
	case CLU_EV_TIMER:
		on_time(d);
		break;
	case CLU_EV_SHUTDOWN:
		on_shutdown(d);
		break;
	case CLU_EV_DEVICE:
		on_device(d, &ev->u.device);
		break;
	case CLU_EV_CHILD:
	case CLU_EV_STORED:
	case CLU_NEVENTS:
		d->stats.ignored++;
		break;
	}
	if (ev->type != CLU_EV_DEVICE) {
		dlm_lost_progress(d);
		dlm_spaces_sweep(d);
	}
	dlm_recover_progress(d);
	dlm_clients_adopt(d);
	for (struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		if (sp->n_tossed > DLM_MAX_UNUSED && dlm_space_runs(d, sp))
			toss(d, sp);
	if (d->shutdown)
		leave_idle_spaces(d);
	if (d->used && !any_local(d)) {
		d->used = false;
		clu_out_device(out, DLM_ASK_USED, 0, NULL, 0);
	}
	dlm_spaces_tell_idle(d);
	if (d->shutdown && !d->leaving && !any_local(d)) {
		d->leaving = true;
		clu_out_leave(out);
	}
	dlm_client_flush(d);
	dlm_peer_flush(d);
	d->out = NULL;
	return d->error;
}

/*
 * Who has given locks to programs must not take the state of those who have not. A lock space that stands still keeps its
 * locks, so they count more than one that runs without any.
 */
static uint32_t dlm_weight(const void *core)
{
	const struct dlm *d = core;
	uint32_t weight = 0;

	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next) {
		if (sp->n_locks && !d->idle)
			return 2;
		if (sp->members.n && sp->phase == DLM_RUNNING)
			weight = 1;
	}
	return weight;
}

const struct clu_core_ops dlm_ops = {
	.name = "dlmd",
	.proto_min = 2,
	.proto_max = 2,
	.step = dlm_step,
	.deadline = dlm_deadline,
	.snapshot = dlm_snapshot,
	.weight = dlm_weight,
	.dump = dlm_dump,
};
