/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out the survey of pulse_survey.h: reads devices, routes and neighbours, and asks by ARP and neighbour discovery. */
#ifndef PULSE_NEIGH_H
#define PULSE_NEIGH_H

#include <qb/qbloop.h>

#include "pulse_fitness.h"

struct pulse_neigh;

/* own, partner: the public addresses of the heartbeat. found is called after each round. NULL: no memory. */
struct pulse_neigh *pulse_neigh_new(qb_loop_t *loop, const struct lvs_addr *own, const struct lvs_addr *partner,
	void (*found)(void *ctx, const struct pulse_findings *f), void *ctx);
void pulse_neigh_free(struct pulse_neigh *n); /* accepts NULL */
/* The first call starts the rounds. Ownership of conf passes. */
void pulse_neigh_configure(struct pulse_neigh *n, struct lvs_conf *conf);

#endif
