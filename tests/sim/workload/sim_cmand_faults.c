/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans with cmand: its faults, and bursts of updates. */
#include <string.h>

#include "sim_cmand.h"
#include "sim_extras.h"

#define MS UINT64_C(1000)
#define SALT_OF_CMAND_FAULTS 10
#define PER_MILLE 100 /* of the seeds have it */

static void draw_fault(struct sim_dice *d, const struct sim_plan *p, struct sim_fault *f)
{
	static const char *const kinds[] = { "cman", "cman", "ccs_tool-update", "ccs_tool-update", "ccs_tool-update", "kill",
		"hang-daemon", "stop", "crash", "partition", "heal", "corosync-dies" };
	const char *kind = kinds[sim_dice_below(d, sizeof(kinds) / sizeof(kinds[0]))];
	uint64_t span = p->end_us > 5000 * MS ? p->end_us - 5000 * MS : 1;

	*f = (struct sim_fault){ .kind = (unsigned)sim_fault_kind_find(kind),
		.node = 1 + (unsigned)sim_dice_below(d, p->n_nodes) };
	f->at_us = 5000 * MS + sim_dice_below(d, span);
	if (!strcmp(kind, "cman")) {
		f->num[0] = sim_dice_below(d, 3);
		f->num[1] = sim_dice_chance(d, 100);
	} else if (!strcmp(kind, "ccs_tool-update")) {
		f->num[0] = 2 + sim_dice_below(d, 5);
		f->num[1] = sim_dice_below(d, UINT64_C(1) << 30);
	} else if (!strcmp(kind, "kill") || !strcmp(kind, "stop")) {
		f->num[0] = SIM_CMAND;
	} else if (!strcmp(kind, "hang-daemon")) {
		f->num[0] = SIM_CMAND;
		f->num[1] = (100 + sim_dice_below(d, sim_dice_chance(d, 500) ? 2000 : 40000)) * MS;
	} else if (!strcmp(kind, "partition") || !strcmp(kind, "heal")) {
		f->node = 0;
		for (unsigned i = 1; i <= p->n_nodes && *kind == 'p'; i++)
			f->num[0] |= sim_dice_below(d, 2) << i;
	}
}

static void add(struct sim_plan *p, uint64_t at_us, const char *kind, unsigned node, uint64_t num, uint64_t num1)
{
	struct sim_fault f = { .at_us = at_us, .node = node, .num = { num, num1 } };

	f.kind = (unsigned)sim_fault_kind_find(kind);
	sim_plan_add(p, &f);
}

/* Versions follow each other while the first is still being taken over, and somebody goes, or comes, in the middle of it. */
static void draw_burst(struct sim_dice *d, struct sim_plan *p, unsigned version)
{
	uint64_t at_us = p->end_us + sim_dice_below(d, 8000) * MS, first_us = at_us;
	unsigned n = 1 + (unsigned)sim_dice_below(d, 4), at = (unsigned)sim_dice_below(d, 100);
	unsigned node = 1 + (unsigned)sim_dice_below(d, p->n_nodes);

	if (sim_dice_chance(d, 500))
		add(p, at_us, "heal", 0, 0, 0);
	/* It is about to come back when all else happens. */
	if (at < 40)
		add(p, at_us, "kill", node, SIM_CMAND, 0);
	at_us += (at < 40 ? 1000 + sim_dice_below(d, 4000) : sim_dice_below(d, 3000)) * MS;
	for (unsigned i = 0; i < n; i++) {
		unsigned on = 1 + (unsigned)sim_dice_below(d, p->n_nodes);

		add(p, at_us, "ccs_tool-update", on, version + i, sim_dice_below(d, UINT64_C(1) << 30));
		at_us += (10 + sim_dice_below(d, sim_dice_chance(d, 700) ? 300 : 4000)) * MS;
	}
	if (at >= 40 && at < 80)
		add(p, first_us + sim_dice_below(d, at_us - first_us) + 50 * MS, at < 50 ? "crash" : at < 60 ? "corosync-dies"
													     : "kill",
			node,
			at < 60 ? 0 : SIM_CMAND, 0);
	p->end_us = at_us + sim_dice_below(d, 10000) * MS;
}

void sim_cmand_draw(struct sim_plan *p, uint64_t seed, bool always)
{
	struct sim_dice d;
	unsigned n;

	sim_dice_seed(&d, seed, SALT_OF_CMAND_FAULTS);
	if (!sim_dice_chance(&d, PER_MILLE) && !always)
		return;
	p->cmand = true;
	n = 2 + (unsigned)sim_dice_below(&d, 12);
	for (unsigned i = 0; i < n; i++) {
		struct sim_fault f;

		draw_fault(&d, p, &f);
		sim_plan_add(p, &f);
	}
	n = (unsigned)sim_dice_below(&d, 4);
	for (unsigned i = 0; i < n; i++)
		draw_burst(&d, p, SIM_BURST_VERSION + 10 * i);
}
