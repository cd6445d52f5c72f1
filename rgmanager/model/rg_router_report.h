/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the process lvs-fitness of lvsd(8) finds out about this node. It sends it to rgmanager in one datagram. */
#ifndef RG_ROUTER_REPORT_H
#define RG_ROUTER_REPORT_H

#include <stdint.h>

#define RG_ROUTER_SOCKET "rgmanager.routers" /* in the run directory, while rgmanager acts on the reports */

struct rg_router_report {
	char name[64];
	uint8_t lacks_link, lost_networks, failed_tracks, silent_servers;
	uint32_t spread_ms; /* all nodes notice a common fault within this time */
	char why[128];
};

#endif
