/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves of services with their stages, as clustat --history and clusvcadm --dry-run show them. */
#ifndef TRIP_PRINT_H
#define TRIP_PRINT_H

#include <jansson.h>
#include <stdbool.h>

#include "clu_buf.h"
#include "rgmanager.pb-c.h"

/* happened: false for what only would happen, which has no times. */
void trip_text(const Hawser__RgTrip *t, bool happened, struct clu_buf *ret);
/* The trips of the answer; a new reference, NULL when out of memory. */
json_t *trip_json(const Hawser__RgAnswer *a, bool happened);

#endif
