/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The standby process serves clients before lvsd has loaded its libraries.
 *
 * Before rgmanager runs the agent's start, it writes a request file and wakes the standby through a FIFO (rg_takeover.c).
 * The standby activates the table, adds the addresses, records both and exits.
 * The agent runs lvsd in any case, which adopts them as it does after a crash, and gives the verdict.
 * Every start and stop first calls lvsd_takeover_settle(), so no request is carried out after it.
 *
 * With the nft director the kernel already holds the table, dormant. ip_vs has no such state: it would capture the traffic of a
 * standby that is also a client or a real server. So its modules are loaded, and its services are added at the takeover.
 */
#ifndef LVSD_TAKEOVER_H
#define LVSD_TAKEOVER_H

#include <poll.h>

#include "lvs_director.h"
#include "lvsd.h"

/* What a standby holds ready. All zero at first. */
struct lvsd_prepared {
	struct lvs_director *director; /* or NULL */
	struct lvs_table table;
	int error; /* of the last attempt */
};

/* Holds the table of conf ready; to be called again and again. Logs once what would fail a start. */
void lvsd_takeover_prepare(const struct lvsd_opts *o, const struct lvs_conf *conf, struct lvsd_prepared *p);
/* Takes the prepared table out of the kernel. */
void lvsd_takeover_release(struct lvsd_prepared *p);
/* The FIFO, which becomes readable with a request; or a negative errno. Closing it tells that the request is done. */
int lvsd_takeover_listen(const char *name);
/* poll(2) at a raised priority; fds[0] is the FIFO. true: a request has come, and the priority stays raised. */
bool lvsd_takeover_await(struct pollfd *fds, nfds_t n, int timeout_ms);
/* Carries out the request, if there is one. The process must exit afterwards. */
void lvsd_takeover(const struct lvsd_opts *o, struct lvsd_prepared *p);
/* Waits until a request is done or can no longer be carried out. 1: there was one; 0: none; negative errno. */
int lvsd_takeover_settle(const char *name);

#endif
