/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Wakes the standby process of an <lvs>, which serves clients while the agent and lvsd start (lvsd_takeover.h). */
#ifndef RG_TAKEOVER_H
#define RG_TAKEOVER_H

struct clu_run;

/* Does nothing unless run is the start of Hawser's own lvs agent. Never blocks. After an error lvsd starts the router alone. */
void rg_takeover_request(const struct clu_run *run);

#endif
