/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the track blocks and the fitness_program of an lvs.cf. */
#ifndef PULSE_TRACKS_H
#define PULSE_TRACKS_H

#include <qb/qbloop.h>

#include "pulse_fitness.h"

struct pulse_tracks;

/* changed is called when a program changes its verdict. NULL: no memory, or no netlink socket. */
struct pulse_tracks *pulse_tracks_new(qb_loop_t *loop, const char *log, void (*changed)(void *ctx), void *ctx);
void pulse_tracks_free(struct pulse_tracks *p); /* accepts NULL */
void pulse_tracks_configure(struct pulse_tracks *p, const struct lvs_conf *conf);
/* Looks at the links, and adds the verdicts to the findings. Call it regularly. */
void pulse_tracks_poll(struct pulse_tracks *p, struct pulse_findings *f);

#endif
