/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node's records of the definitions that its services run by (rg_resume.c). They outlive rgmanager, and end with a boot. */
#ifndef SIM_DEFINITIONS_H
#define SIM_DEFINITIONS_H

#include "rg_options.h"
#include "sim_world.h"

void sim_definitions_open(struct sim_node *n, struct rg_options *ret); /* for an rgmanager that starts */
void sim_definitions_act(struct sim_node *n, const struct clu_action *a); /* passes over rgmanager's other device actions */
unsigned sim_definitions_count(const struct sim_node *n);
void sim_definitions_free(struct sim_node *n);

#endif
