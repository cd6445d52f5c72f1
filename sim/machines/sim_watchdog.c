/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_watchdog.h"

#include <string.h>

#include "clu_fence_lease.h"
#include "fenced_core.h"
#include "sim_power.h"
#include "sim_shell.h"

#define MS 1000u
#define SALT_OF_WATCHDOGS 31
#define PER_MILLE 60 /* of the seeds have watchdogs */
#define MAX_DRIFT 20
#define SLOW_PER_MILLE 300
#define SLOW_DEVICE "/dev/itco"
#define DOG "<fencedevice name=\"dog\" agent=\"fence_watchdog\" timeout=\"2\""

static void insert_before(struct clu_buf *conf, const char *mark, const char *text)
{
	struct clu_buf b = CLU_BUF_INIT;
	const char *rest = clu_buf_text(conf), *at;

	for (; (at = strstr(rest, mark)); rest = at + strlen(mark))
		clu_buf_printf(&b, "%.*s%s%s", (int)(at - rest), rest, text, mark);
	clu_buf_str(&b, rest);
	clu_buf_free(conf);
	*conf = b;
}

static void add(struct sim_plan *p, struct sim_dice *d, const char *kind, unsigned node, uint64_t number)
{
	struct sim_fault f = { .kind = (unsigned)sim_fault_kind_find(kind), .node = node, .num = { number } };

	f.at_us = sim_dice_below(d, p->end_us / MS / 2) * MS;
	sim_plan_add(p, &f);
}

void sim_watchdog_draw(struct sim_plan *p, uint64_t seed, bool always)
{
	struct sim_dice d;

	sim_dice_seed(&d, seed, SALT_OF_WATCHDOGS);
	if ((!sim_dice_chance(&d, PER_MILLE) && !always) || p->n_nodes < 3)
		return;
	insert_before(&p->conf, "</fence></clusternode>", "<method name=\"watchdog\"><device name=\"dog\"/></method>\n");
	for (unsigned i = 1; i <= p->n_nodes; i++) {
		add(p, &d, "bmc", i, SIM_SWITCH_DEAD);
		add(p, &d, "drift", i, sim_dice_below(&d, MAX_DRIFT));
	}
	insert_before(&p->conf, "</fencedevices>",
		sim_dice_chance(&d, SLOW_PER_MILLE) ? DOG " device=\"" SLOW_DEVICE "\"/>\n" : DOG "/>\n");
}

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
		const int32_t result = strcmp(a->u.device.data, SLOW_DEVICE) ? 0 : FDOM_ARMED_SLOW;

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
