/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts a world together: the engine, the models of machines and daemons, and the promises. */
#include <stdlib.h>

#include "fenced_options.h"
#include "rg_device.h"
#include "sim_agents.h"
#include "sim_cmand.h"
#include "sim_definitions.h"
#include "sim_disk.h"
#include "sim_dlm.h"
#include "sim_gnbd.h"
#include "sim_parse.h"
#include "sim_power.h"
#include "sim_qdisk.h"
#include "sim_qnetd.h"
#include "sim_signs.h"
#include "sim_tools.h"
#include "sim_tracks.h"
#include "sim_totem.h"
#include "sim_types.h"
#include "sim_watchdog.h"

static void corosync_up(struct sim_world *w, unsigned node)
{
	sim_qdisk_node_up(w, node);
	sim_qnetd_node_up(w, node);
	sim_cmand_node_up(w, node);
}

static bool may_start(struct sim_world *w, unsigned node, enum sim_daemon_kind k)
{
	return k != SIM_DLMD || sim_dlm_may_start(w, node);
}

static void started(struct sim_world *w, unsigned node, enum sim_daemon_kind k)
{
	sim_types_daemon_started(w, node, k);
	sim_gnbd_daemon_started(w, node, k);
}

static void ended(struct sim_world *w, unsigned node, enum sim_daemon_kind k)
{
	if (k == SIM_FENCED)
		sim_watchdog_closed(w, node);
	if (k == SIM_DLMD)
		sim_dlm_ended(w, node);
	sim_gnbd_daemon_ended(w, node, k);
}

static void run(struct sim_world *w, struct sim_node *n, enum sim_daemon_kind k, const struct clu_action *a)
{
	if (k == SIM_QDISKD)
		sim_qdisk_run(w, n->id, &a->u.run);
	else if (k == SIM_CMAND)
		sim_cmand_run(w, n->id, &a->u.run);
	else if (a->u.run.gated)
		sim_gated_run(w, n, &a->u.run);
	else
		sim_run_program(w, n->id, k, &a->u.run);
}

static void end_program(struct sim_world *w, struct sim_node *n, enum sim_daemon_kind k, const struct clu_action *a)
{
	/* A heuristic ends soon by itself. */
	if (k == SIM_CMAND)
		sim_cmand_kill(w, n->id, a->u.kill_id);
	else if (k != SIM_QDISKD)
		sim_kill_program(w, n->id, k, a->u.kill_id);
}

static void device(struct sim_world *w, struct sim_node *n, enum sim_daemon_kind k, const struct clu_action *a)
{
	if (k == SIM_DLMD)
		sim_dlm_act(w, n->id, a);
	else if (k == SIM_GNBD)
		sim_gnbd_act(w, n->id, a);
	else if (k == SIM_RGM && a->u.device.what == RG_DEVICE_SURVEY && a->u.device.id)
		sim_tracks_begin(w, n->id);
	/* The processes that rgmanager watches are not played: its checks find what has died. */
	else if (k == SIM_RGM)
		sim_definitions_act(n, a);
	else if (k == SIM_QDISKD)
		sim_qdisk_act(w, n->id, a);
	else if (k == SIM_FENCED && a->u.device.what == FDOM_DEVICE_MARK)
		n->joined_boot = a->u.device.id ? n->boot : 0;
	else if (k == SIM_FENCED && (a->u.device.what == FDOM_DEVICE_TOTEM || a->u.device.what == FDOM_DEVICE_DATAGRAM))
		sim_totem_act(w, n, a);
	else if (k == SIM_FENCED)
		sim_watchdog_act(w, n->id, a);
}

static void act(struct sim_world *w, struct sim_node *n, enum sim_daemon_kind k, const struct clu_action *a)
{
	if (a->type == CLU_ACT_RUN)
		run(w, n, k, a);
	else if (a->type == CLU_ACT_GATE)
		sim_gate(w, n, a->u.gate.id, a->u.gate.open);
	else if (a->type == CLU_ACT_KILL)
		end_program(w, n, k, a);
	else
		device(w, n, k, a);
}

static void device_setup(struct sim_world *w, const char *corosync_conf)
{
	sim_qnetd_setup(w);
	sim_qdisk_setup(w, w->qnetd ? "" : corosync_conf);
}

static bool device_ring(struct sim_world *w, sim_nodes members)
{
	return w->qnetd ? sim_qnetd_ring(w, members) : sim_qdisk_ring(w, members);
}

static const struct sim_models models = {
	.has_power = sim_power_has_feed,
	.boots = sim_dlm_fenced,
	.corosync_up = corosync_up,
	.may_start = may_start,
	.started = started,
	.ended = ended,
	.act = act,
	.answered = sim_requests_answered,
	.device_setup = device_setup,
	.device_ring = device_ring,
};

static const struct sim_observer promises = {
	.acked = sim_check_acked,
	.agent_failed = sim_check_agent_failed,
	.asked = sim_check_asked,
	.client_gone = sim_check_client_gone,
	.commit = sim_check_commit,
	.daemon_dead = sim_check_daemon_dead,
	.delivered = sim_check_delivered,
	.fence_begin = sim_check_fence_begin,
	.fence_end = sim_check_fence_end,
	.heard = sim_check_heard,
	.is_gone = sim_check_is_gone,
	.merge = sim_check_merge,
	.multicast = sim_check_multicast,
	.newest = sim_check_newest,
	.news = sim_check_news,
	.node_off = sim_check_node_off,
	.noted = sim_check_noted,
	.operation = sim_check_operation,
	.power_cut = sim_check_power_cut,
	.reply = sim_check_reply,
	.request = sim_check_request,
	.resource = sim_check_resource,
	.rest = sim_check_rest,
	.sent = sim_check_sent,
	.start = sim_check_start,
	.step = sim_check_step,
	.stop = sim_check_stop,
	.unsent = sim_check_unsent,
	.waits_for = sim_check_waits_for,
};

struct sim_world *sim_world_new(uint64_t seed, unsigned n_nodes, const struct sim_daemon_type *const *types,
	FILE *trace)
{
	struct sim_world *w = calloc(1, sizeof(*w));

	if (!w)
		abort();
	w->models = &models;
	w->observer = &promises;
	w->seed = seed;
	sim_dice_seed(&w->dice, seed, 0);
	w->n_nodes = n_nodes;
	w->detect_us = 2200000;
	for (unsigned k = 0; k < SIM_NDAEMONS; k++)
		w->type[k] = types[k];
	for (unsigned i = 1; i <= SIM_MAX_NODES; i++) {
		w->node[i].id = w->node[i].nodeid = i;
		snprintf(w->node[i].name, sizeof(w->node[i].name), "n%u", i);
	}
	w->trace = trace;
	sim_check_new(w);
	return w;
}

struct sim_world *sim_world_free(struct sim_world *w)
{
	if (!w)
		return NULL;
	w->calm = true;
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		for (unsigned k = 0; k < SIM_NDAEMONS; k++)
			sim_daemon_kill(w, i, (enum sim_daemon_kind)k);
		free(w->node[i].conf_bytes);
		sim_disk_free(&w->node[i]);
		sim_agents_free(&w->node[i]);
		sim_definitions_free(&w->node[i]);
	}
	sim_events_free(w);
	sim_ring_free(w);
	sim_qdisk_free(w);
	sim_cmand_free(w);
	sim_dlm_free(w);
	free(w->qnetd);
	free(w->totem);
	free(w->gnbd);
	free(w->copies);
	sim_parse_free(w);
	sim_check_free(w);
	free(w);
	return NULL;
}
