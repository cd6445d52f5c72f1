/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans with signs of silent nodes. */
#include "sim_extras.h"

#define MS UINT64_C(1000)
#define SALT_OF_SIGNS 22
#define PER_MILLE 150 /* of the seeds have signs */

/* Every other sign comes with a fault of its node, which may or may not end in a fencing. The rest have no cause. */
void sim_signs_draw(struct sim_plan *p, uint64_t seed, bool always)
{
	struct sim_dice d;

	sim_dice_seed(&d, seed, SALT_OF_SIGNS);
	if (!sim_dice_chance(&d, PER_MILLE) && !always)
		return;
	for (uint64_t left = 4 + sim_dice_below(&d, 12); left; left--) {
		const struct sim_fault *cause = p->n_faults && left % 2 ? &p->fault[sim_dice_below(&d, p->n_faults)] : NULL;
		struct sim_fault f = { .kind = (unsigned)sim_fault_kind_find("sign") };

		f.at_us = cause ? cause->at_us : sim_dice_below(&d, p->end_us / MS) * MS;
		f.node = cause && cause->node ? cause->node : 1 + (unsigned)sim_dice_below(&d, p->n_nodes);
		f.num[0] = (50 + sim_dice_below(&d, left % 5 ? 4000 : 50000)) * MS;
		sim_plan_add(p, &f);
	}
}
