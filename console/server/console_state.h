/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The live state of the cluster as this node sees it. Each part is the JSON of a tool, read by a job of its own, so that a
 * daemon that hangs costs only its part. Nothing is read while nobody watches.
 */
#ifndef CONSOLE_STATE_H
#define CONSOLE_STATE_H

#include <jansson.h>
#include <poll.h>
#include <stdbool.h>

#include "clu_buf.h"

#define CONSOLE_STATE_FDS 12

/* Keeps the state current for the next seconds. */
void console_state_watch(void);
/* Has every part read again soon, as after a notice. */
void console_state_refresh(void);
/* Whether every part has been read, or has had its time, since the watch began. */
bool console_state_ready(void);
/* Fills at most CONSOLE_STATE_FDS, and returns how many. *wait_ms is lowered to when the next step is due. */
unsigned console_state_pollfds(struct pollfd *ret, int *wait_ms);
/* True if the state has changed. */
bool console_state_step(void);
json_t *console_state(void); /* a new reference */

/* The state for Prometheus (console_metrics.c) and for a browser without scripts (console_status.c). */
void console_metrics(const json_t *state, unsigned logins_ok, unsigned logins_failed, struct clu_buf *ret);
void console_status(const json_t *state, struct clu_buf *ret);

#endif
