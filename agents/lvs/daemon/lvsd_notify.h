/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs up_cmd and down_cmd: one at a time, so that the last one for a server tells its present state. */
#ifndef LVSD_NOTIFY_H
#define LVSD_NOTIFY_H

#include <qb/qbloop.h>

#include "lvs_conf.h"

struct lvsd_notify;

struct lvsd_notify *lvsd_notify_new(qb_loop_t *loop); /* NULL: no memory */
/* Kills the command that runs, and drops those that wait. Accepts NULL. */
void lvsd_notify_free(struct lvsd_notify *n);
/* addr and port replace %h and %p. Everything is copied. Failures are logged. */
void lvsd_notify_add(struct lvsd_notify *n, const char *command, const struct lvs_addr *addr, uint16_t port);

#endif
