/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clustat --history: the last failovers, moves and starts, with their causes and the time of each stage. */
#ifndef CLUSTAT_HISTORY_H
#define CLUSTAT_HISTORY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "clu_buf.h"
#include "rgmanager.pb-c.h"

void clustat_history_text(const Hawser__RgAnswer *a, struct clu_buf *ret);
json_t *clustat_history_json(const Hawser__RgAnswer *a); /* a new reference, NULL when out of memory */
void clustat_history_print(FILE *f, const Hawser__RgAnswer *a, bool json);

/* A report of its own about services. */
struct clustat_view {
	const char *verb; /* of the request, and the option */
	void (*print)(FILE *f, const Hawser__RgAnswer *a, bool json);
};

/* Asks this node's rgmanager and prints; svc "": of all services. Returns the exit code. */
int clustat_ask(const struct clustat_view *view, const char *svc, bool json);

#endif
