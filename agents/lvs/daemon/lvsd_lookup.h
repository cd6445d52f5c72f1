/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Looks up the host names of an lvs.cf, in children that have a deadline: a name
 * server that is silent holds up nobody. What to look up, and when, is decided by
 * lvs_names.h.
 */
#ifndef LVSD_LOOKUP_H
#define LVSD_LOOKUP_H

#include <qb/qbloop.h>

#include "lvs_names.h"

struct lvsd_lookup;

/* news: from the loop, when an answer changes what lvsd_lookup_fill() writes, or was the last one awaited. */
struct lvsd_lookup *lvsd_lookup_new(qb_loop_t *loop, void (*news)(void *ctx), void *ctx);
struct lvsd_lookup *lvsd_lookup_free(struct lvsd_lookup *l); /* accepts NULL, returns NULL */
/* Begins to look up the names of this configuration, and only those. 0 or -ENOMEM. */
int lvsd_lookup_want(struct lvsd_lookup *l, const struct lvs_conf *conf);
/* Runs the loop until each name has had an answer, at most limit_ms. */
void lvsd_lookup_wait(struct lvsd_lookup *l, unsigned limit_ms);
const struct lvs_names *lvsd_lookup_names(const struct lvsd_lookup *l);

#endif
