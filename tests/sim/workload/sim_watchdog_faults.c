/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans with watchdog methods, dead BMCs and fast clocks. */
#include <string.h>

#include "sim_extras.h"
#include "sim_watchdog.h"

#define MS UINT64_C(1000)
#define SALT_OF_WATCHDOGS 31
#define PER_MILLE 60 /* of the seeds have watchdogs */
#define SLOW_PER_MILLE 300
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
		add(p, &d, "drift", i, sim_dice_below(&d, SIM_MAX_DRIFT));
	}
	insert_before(&p->conf, "</fencedevices>",
		sim_dice_chance(&d, SLOW_PER_MILLE) ? DOG " device=\"" SIM_SLOW_DEVICE "\"/>\n" : DOG "/>\n");
}
