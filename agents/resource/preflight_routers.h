/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The floating addresses of the cluster's routers, for hawser-preflight. cluster.conf does not show those of an lvs.cf. */
#ifndef PREFLIGHT_ROUTERS_H
#define PREFLIGHT_ROUTERS_H

#include "clu_preflight.h"
#include "ip_netlink.h"

int preflight_add_router(const char *arguments); /* of CLU_Q_ROUTER; 0 or -ENOMEM */
/* Has a router the address, other than one that shares its node with these services? ret_service gets its service. */
bool preflight_router_has(const struct hwip_addr *address, const char *services, char ret_service[CLU_PREFLIGHT_DETAIL_MAX]);

#endif
