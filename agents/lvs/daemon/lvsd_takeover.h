/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The standby process serves clients before lvsd has loaded its libraries.
 *
 * The agent's start writes a request file and wakes the standby through a FIFO. The standby loads the table, adds the addresses,
 * records both and exits. The agent runs lvsd in any case, which adopts them as it does after a crash, and gives the verdict.
 * Every start and stop first calls lvsd_takeover_settle(), so no request is carried out after it.
 *
 * The kernel of a standby holds no table. ip_vs would capture the traffic of a node that is also a real server, and even a
 * dormant table of nf_tables turns connection tracking on.
 */
#ifndef LVSD_TAKEOVER_H
#define LVSD_TAKEOVER_H

#include "lvs_table.h"
#include "lvsd.h"

/* Has the kernel load the modules for conf, unless its table equals *prepared. Logs what would fail a start. */
void lvsd_takeover_prepare(const struct lvsd_opts *o, const struct lvs_conf *conf, struct lvs_table *prepared);
/* The FIFO, which becomes readable with a request; or a negative errno. Closing it tells that the request is done. */
int lvsd_takeover_listen(const char *name);
/* Carries out the request, if there is one. The process must exit afterwards. */
void lvsd_takeover(const struct lvsd_opts *o);
/* Waits until a request is done or can no longer be carried out. 1: there was one; 0: none; negative errno. */
int lvsd_takeover_settle(const char *name);

#endif
