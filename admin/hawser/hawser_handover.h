/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of "hawser takeover". Functions that return text give the reason for their failure, or NULL. */
#ifndef HAWSER_HANDOVER_H
#define HAWSER_HANDOVER_H

#include "hawser_verb.h"
#include "takeover.h"

struct hawser_step {
	const char *name; /* in the record */
	const char *title, *back_title; /* NULL: there is nothing to do in that direction */
	const char *(*take)(struct takeover *t);
	const char *(*undo)(struct takeover *t);
	bool leaves_pacemaker; /* it still runs afterwards, so a failure is undone at once */
};

/* ---- hawser_handover_steps.c ---- */

extern const struct hawser_step hawser_steps[]; /* ends with an empty one */

/* ---- hawser_handover_check.c. Neither changes anything. ---- */

/* Fills the empty record. */
const char *hawser_check_takeover(struct takeover *t, const struct hawser_args *a);
const char *hawser_check_return(struct takeover *t);
/* Those that are stopped for the change of managers, of those that run. */
json_t *hawser_restarting_services(const struct takeover *t);
/* What clustat lists for a service: itself, its instances, or its copies. */
json_t *hawser_service_rows(const json_t *state, const char *service);

#endif
