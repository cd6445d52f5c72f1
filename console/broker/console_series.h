/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The arithmetic of the charts, without clock or files.
 *
 * A sample and a slot have one form: {NAME: {"sum": {FIELD: N}, "min": {...}, "max": {...}}}. In a sample, "sum" holds
 * counters, and the others gauges. A slot holds the growth of each counter, and the extremes of each gauge.
 */
#ifndef CONSOLE_SERIES_H
#define CONSOLE_SERIES_H

#include <jansson.h>

/* From clustat --availability, clustat, and the list of lvsd --status. Each may be NULL. A new reference. */
json_t *console_series_sample(const json_t *availability, const json_t *cluster, const json_t *routers);
/* A counter that is new, or has fallen since the previous sample, adds nothing. */
void console_series_add(json_t *slot, const json_t *previous, json_t *sample);

#endif
