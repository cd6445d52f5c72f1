/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out the survey of pulse_survey.h: reads devices, routes and neighbours, and asks by ARP and neighbour discovery. */
#ifndef PULSE_NEIGH_H
#define PULSE_NEIGH_H

#include <qb/qbloop.h>

#include "pulse_fitness.h"

struct pulse_neigh;

/*
 * name: of the router. own, partner: the public addresses of the heartbeat. Both are NULL in a cluster, where the first public
 * network stands in for that of the heartbeat. found is called after each round. NULL: no memory.
 */
struct pulse_neigh *pulse_neigh_new(qb_loop_t *loop, const char *name, const struct lvs_addr *own, const struct lvs_addr *partner,
	void (*found)(void *ctx, const struct pulse_findings *f), void *ctx);
/* heard is called with ctx for each beacon of another host. */
void pulse_neigh_listen(struct pulse_neigh *n, void (*heard)(void *ctx, enum pulse_beacon beacon));
void pulse_neigh_send_beacon(const struct pulse_neigh *n, enum pulse_beacon beacon);
/* Another router serves. Without syncdaemon, the server states that are stored here are then out of date. */
void pulse_neigh_saw_router(const struct pulse_neigh *n);
void pulse_neigh_free(struct pulse_neigh *n); /* accepts NULL */
/* The first call starts the rounds. Ownership of conf passes. */
void pulse_neigh_configure(struct pulse_neigh *n, struct lvs_conf *conf);

/* After the first pulse_neigh_configure(): is a device of a floating address without a link at this moment? */
bool pulse_neigh_lacks_link(struct pulse_neigh *n);
unsigned pulse_neigh_count_servers(const struct pulse_neigh *n); /* that are asked */

#endif
