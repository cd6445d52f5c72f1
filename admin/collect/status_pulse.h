/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part "pulse" of the state. */
#ifndef STATUS_PULSE_H
#define STATUS_PULSE_H

#include <jansson.h>

#include "clu_buf.h"
#include "pulse.pb-c.h"

/* NULL, with the reason in why: pulse gave no answer. */
json_t *status_pulse(struct clu_buf *why);
/* Reads the dump of a pulse of release 1.0.0. It is cut up, and ret points into it. */
void status_compat_pulse(char *dump, Hawser__PulseStatus *ret);

#endif
