/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans in which one node does not hear another. */
#include "sim_extras.h"

#define MS UINT64_C(1000)
#define SALT_OF_PAIRS 12
#define PER_MILLE 60 /* of the seeds have one */

void sim_deaf_draw(struct sim_plan *p, uint64_t seed)
{
	struct sim_fault f = { .kind = (unsigned)sim_fault_kind_find("deaf-pair") };
	struct sim_dice d;

	sim_dice_seed(&d, seed, SALT_OF_PAIRS);
	if (p->n_nodes < 3 || !sim_dice_chance(&d, PER_MILLE))
		return;
	f.at_us = 5000 * MS + sim_dice_below(&d, p->end_us > 5000 * MS ? p->end_us - 5000 * MS : 1);
	f.node = 1 + (unsigned)sim_dice_below(&d, p->n_nodes);
	f.node2 = 1 + (f.node + (unsigned)sim_dice_below(&d, p->n_nodes - 1)) % p->n_nodes;
	f.num[1] = (2000 + sim_dice_below(&d, sim_dice_chance(&d, 700) ? 90000 : 20000)) * MS;
	sim_plan_add(p, &f);
	if (p->end_us < f.at_us + f.num[1])
		p->end_us = f.at_us + f.num[1];
}
