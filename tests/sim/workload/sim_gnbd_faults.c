/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans with gnbd_serv and its faults. */
#include "sim_extras.h"

#define MS UINT64_C(1000)
#define SALT_OF_SERVERS 31

void sim_gnbd_draw(struct sim_plan *p, uint64_t seed)
{
	static const char *const kinds[] = { "kill", "stop", "hang-daemon" };
	struct sim_dice d;

	sim_dice_seed(&d, seed, SALT_OF_SERVERS);
	p->gnbd = true;
	for (uint64_t n = sim_dice_below(&d, 4); n; n--) {
		const uint64_t kind = sim_dice_below(&d, 3);
		struct sim_fault f = { .kind = (unsigned)sim_fault_kind_find(kinds[kind]), .num[0] = SIM_GNBD };

		f.node = 1 + (unsigned)sim_dice_below(&d, p->n_nodes);
		f.at_us = sim_dice_below(&d, p->end_us);
		if (kind == 2)
			f.num[1] = (100 + sim_dice_below(&d, 20000)) * MS;
		sim_plan_add(p, &f);
	}
}
