/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans with early rings: deaths, false evidence, and a second fault while the ring is forced. */
#include "sim_extras.h"

#define MS UINT64_C(1000)
#define SALT_OF_EARLY 0x6561726c

static void add(struct sim_plan *p, struct sim_fault f, const char *kind, uint64_t number)
{
	f.kind = (unsigned)sim_fault_kind_find(kind);
	f.num[0] = number;
	sim_plan_add(p, &f);
}

static void add_fault(struct sim_dice *d, struct sim_plan *p, uint64_t at_us, unsigned per_mille_dead)
{
	struct sim_fault f = { .at_us = at_us, .node = 1 + (unsigned)sim_dice_below(d, p->n_nodes) };

	if (sim_dice_chance(d, per_mille_dead)) {
		add(p, f, sim_dice_chance(d, 500) ? "crash" : "corosync-dies", 0);
		return;
	}
	if (sim_dice_chance(d, 700))
		add(p, f, "hang", (50 + sim_dice_below(d, 2000)) * MS);
	if (sim_dice_chance(d, 250))
		add(p, f, "false-off", sim_dice_below(d, 3000) * MS);
	f.at_us = at_us + 500 * MS - sim_dice_below(d, 1500) * MS;
	if (sim_dice_chance(d, 400))
		add(p, f, "announce", sim_dice_below(d, 3));
}

void sim_early_draw(struct sim_plan *p, uint64_t seed)
{
	struct sim_dice d;

	sim_dice_seed(&d, seed, SALT_OF_EARLY);
	add(p, (struct sim_fault){ 0 }, "totem", 0);
	/* The promise of a pair allows for one fault. */
	for (unsigned left = p->pair_promise || p->end_us < 11000 * MS ? 0 : 3; left; left--) {
		const uint64_t at_us = (8000 + sim_dice_below(&d, p->end_us / MS - 10000)) * MS;

		add_fault(&d, p, at_us, 600);
		if (sim_dice_chance(&d, 700))
			add_fault(&d, p, at_us + sim_dice_below(&d, 800) * MS, 150);
	}
}
