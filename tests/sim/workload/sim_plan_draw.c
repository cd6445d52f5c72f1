/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A plan from a seed. */
#include "sim_conf.h"
#include "sim_edit.h"
#include "sim_pair_faults.h"
#include "sim_placement.h"
#include "sim_extras.h"

#define MS 1000u
#define SALT_OF_PLANS 1

/* Often one upon the other, sometimes with time to settle. */
static uint64_t draw_pause(struct sim_dice *d)
{
	if (sim_dice_chance(d, 500))
		return sim_dice_below(d, 300) * MS;
	return sim_dice_below(d, sim_dice_chance(d, 500) ? 4000 : 60000) * MS;
}

void sim_plan_draw(struct sim_plan *ret, uint64_t seed, unsigned n_nodes, unsigned n_faults, unsigned with)
{
	struct sim_draw d = { .config_version = 1 };
	uint64_t at_us;

	if (with & SIM_WITH_UNSEEN) {
		sim_plan_draw(ret, seed, n_nodes, n_faults, with & ~(unsigned)SIM_WITH_UNSEEN);
		ret->unseen_losses = true;
		return;
	}
	if (with & SIM_WITH_EARLY) {
		sim_plan_draw(ret, seed, n_nodes, n_faults, with & ~(unsigned)SIM_WITH_EARLY);
		sim_early_draw(ret, seed);
		return;
	}
	*ret = (struct sim_plan){ .seed = seed, .preflight = (with & SIM_WITH_BY_HAND) != 0 };
	if (with & SIM_WITH_ROOMS) {
		sim_room_faults_draw(ret, seed);
		return;
	}
	if (with & SIM_WITH_PAIR) {
		sim_pair_faults_draw(ret, seed);
		return;
	}
	if (with & SIM_WITH_COPIES) {
		sim_copy_faults_draw(ret, seed, n_nodes);
		return;
	}
	sim_dice_seed(&d.dice, seed, SALT_OF_PLANS);
	ret->n_nodes = n_nodes ? n_nodes : 2 + (unsigned)sim_dice_below(&d.dice, 7);
	d.n_nodes = ret->n_nodes;
	if (!n_faults)
		n_faults = (unsigned)sim_dice_below(&d.dice, 20);
	sim_conf_draw(&d.dice, ret->n_nodes, &ret->conf);
	at_us = (5000 + sim_dice_below(&d.dice, 40000)) * MS;
	for (unsigned i = 0; i < n_faults; i++) {
		struct sim_fault f;

		sim_fault_draw(&d, &f);
		f.at_us = at_us;
		sim_plan_add(ret, &f);
		at_us += draw_pause(&d.dice);
	}
	ret->end_us = at_us;
	sim_qdisk_draw(ret, seed, (with & SIM_WITH_QDISK) != 0);
	sim_cmand_draw(ret, seed, (with & SIM_WITH_CMAND) != 0);
	sim_deaf_draw(ret, seed);
	sim_dlm_draw(ret, seed, (with & SIM_WITH_DLM) != 0);
	sim_signs_draw(ret, seed, (with & SIM_WITH_SIGNS) != 0);
	sim_watchdog_draw(ret, seed, (with & SIM_WITH_WATCHDOG) != 0);
	if (with & SIM_WITH_GNBD)
		sim_gnbd_draw(ret, seed);
	if (with & SIM_WITH_RULES)
		sim_placement_draw(ret, seed);
	if (with & SIM_WITH_EDITS)
		sim_edit_draw(ret, seed);
	else if (with & SIM_WITH_QUIET_EDITS)
		sim_edit_draw_quiet(ret, seed);
}
