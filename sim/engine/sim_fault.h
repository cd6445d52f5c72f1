/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The arguments of one fault. The models take these; the table of kinds and the plans are in tests/sim/workload. */
#ifndef SIM_FAULT_H
#define SIM_FAULT_H

#include "sim_world.h"

#define SIM_MAX_LINE 256

struct sim_fault {
	uint64_t at_us;
	unsigned kind; /* index into sim_fault_kinds */
	unsigned node, node2; /* 0: none */
	uint64_t num[2];
	char text[64];
	char line[SIM_MAX_LINE];
};

/* What the arguments of a plan's faults are drawn from. */
struct sim_draw {
	struct sim_dice dice;
	unsigned n_nodes;
	uint64_t config_version; /* the last one an administrator took */
};

#endif
