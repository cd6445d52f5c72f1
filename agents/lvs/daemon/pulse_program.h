/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the fitness_program of an lvs.cf again and again. */
#ifndef PULSE_PROGRAM_H
#define PULSE_PROGRAM_H

#include <qb/qbloop.h>

#include "lvs_conf.h"

enum pulse_program_result { PULSE_PROGRAM_PASSED, /* also without a program */
	PULSE_PROGRAM_FAILED,
	PULSE_PROGRAM_PENDING /* its first run has not ended */ };

struct pulse_program;

struct pulse_program *pulse_program_new(qb_loop_t *loop); /* NULL: no memory */
void pulse_program_free(struct pulse_program *p); /* accepts NULL */
/* Starts the program if it is due, and returns its last result. Call it regularly. */
enum pulse_program_result pulse_program_poll(struct pulse_program *p, const struct lvs_conf *conf);

#endif
