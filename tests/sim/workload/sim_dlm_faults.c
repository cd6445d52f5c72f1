/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans with dlmd and its faults. */
#include <string.h>

#include "sim_extras.h"

#define MS UINT64_C(1000)
#define PER_MILLE 100 /* of the seeds have it */
#define SALT_OF_LOCKS 21

void sim_dlm_draw(struct sim_plan *p, uint64_t seed, bool always)
{
	static const char *const kinds[] = { "kill", "hang-daemon", "crash", "crash", "partition", "heal", "hang",
		"corosync-dies", "stop" };
	struct sim_dice d;
	unsigned n;

	sim_dice_seed(&d, seed, SALT_OF_LOCKS);
	if (!sim_dice_chance(&d, PER_MILLE) && !always)
		return;
	p->dlm = true;
	n = (unsigned)sim_dice_below(&d, 6);
	for (unsigned i = 0; i < n; i++) {
		const char *kind = kinds[sim_dice_below(&d, sizeof(kinds) / sizeof(kinds[0]))];
		struct sim_fault f = { .kind = (unsigned)sim_fault_kind_find(kind),
			.node = 1 + (unsigned)sim_dice_below(&d, p->n_nodes) };

		f.at_us = 8000 * MS + sim_dice_below(&d, p->end_us > 9000 * MS ? p->end_us - 8000 * MS : 1);
		if (!strcmp(kind, "kill") || !strcmp(kind, "stop") || !strcmp(kind, "hang-daemon"))
			f.num[0] = SIM_DLMD;
		if (!strcmp(kind, "hang-daemon"))
			f.num[1] = (100 + sim_dice_below(&d, sim_dice_chance(&d, 500) ? 2000 : 40000)) * MS;
		if (!strcmp(kind, "hang"))
			f.num[0] = (200 + sim_dice_below(&d, 20000)) * MS;
		if (!strcmp(kind, "partition") || !strcmp(kind, "heal"))
			f.node = 0;
		for (unsigned k = 1; k <= p->n_nodes && !strcmp(kind, "partition"); k++)
			f.num[0] |= sim_dice_below(&d, 2) << k;
		sim_plan_add(p, &f);
	}
}
