/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_watchdog.h"

#include <string.h>

#include "clu_fence_lease.h"
#include "fenced_core.h"
#include "sim_power.h"
#include "sim_shell.h"

#define MS 1000u

bool sim_watchdog_is_used(const struct sim_world *w)
{
	return fence_lease_is_used(w->conf);
}

static void fire_watchdog(struct sim_world *w, struct sim_event *e)
{
	struct sim_node *n = &w->node[e->node];

	if (n->boot != e->id || !n->watchdog_us)
		return;
	if (n->watchdog_us > w->now_us) {
		sim_at(w, n->watchdog_us - w->now_us, fire_watchdog, n->id, NULL, 0)->id = n->boot;
		return;
	}
	sim_trace(w, "n%u is reset by its watchdog", n->id);
	sim_node_reset(w, n->id);
}

static void fire_armed(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { .what = FDOM_DEVICE_ARM } };

	memcpy(&ev.u.device.result, e->data, sizeof(ev.u.device.result));
	sim_deliver(w, e->node, SIM_FENCED, &ev);
}

void sim_watchdog_act(struct sim_world *w, unsigned node, const struct clu_action *a)
{
	struct sim_node *n = &w->node[node];

	if (a->u.device.what == FDOM_DEVICE_DISARM) {
		n->watchdog_us = 0;
		return;
	}
	if (a->u.device.what == FDOM_DEVICE_ARM) {
		const int32_t result = strcmp(a->u.device.data, SIM_SLOW_DEVICE) ? 0 : FDOM_ARMED_SLOW;

		n->watchdog_timeout_us = a->u.device.id * MS * (result ? 2 : 1) + sim_rnd(w, 400) * MS;
		sim_at(w, n->watchdog_timeout_us, fire_watchdog, node, NULL, 0)->id = n->boot;
		(void)sim_for_daemon(w, 1, fire_armed, n, SIM_FENCED, &result, sizeof(result));
	}
	n->watchdog_us = w->now_us + n->watchdog_timeout_us;
}

void sim_watchdog_closed(struct sim_world *w, unsigned node)
{
	struct sim_node *n = &w->node[node];

	if (n->watchdog_us)
		n->watchdog_us = w->now_us + n->watchdog_timeout_us;
}

static void fire_drift(struct sim_world *w, struct sim_event *e)
{
	struct sim_node *n = &w->node[e->node];
	struct sim_event *next;

	if (w->calm)
		return;
	n->mono_ms += e->id;
	next = sim_at(w, 1000 * MS, fire_drift, e->node, NULL, 0);
	next->boot = n->boot;
	next->id = e->id;
}

bool sim_run_drift(struct sim_world *w, const struct sim_fault *f)
{
	if (!w->node[f->node].power)
		return false;
	fire_drift(w, &(struct sim_event){ .node = f->node, .id = f->num[0] });
	return true;
}
