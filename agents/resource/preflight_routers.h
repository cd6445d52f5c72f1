/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The addresses of services and routers, for hawser-preflight. cluster.conf does not show those of an lvs.cf.
 * A list of services begins with the resource's own. Two resources share their node if their lists have a name in common.
 */
#ifndef PREFLIGHT_ROUTERS_H
#define PREFLIGHT_ROUTERS_H

#include "clu_preflight.h"

/* These take the arguments of CLU_Q_FLOATING, CLU_Q_ROUTER and CLU_Q_EARLIER_ADDRESS. 0 or -ENOMEM. */
int preflight_add_floating(const char *address);
int preflight_add_router(const char *arguments);
int preflight_add_earlier_address(const char *arguments);

/* May a service or a router bring this address? */
bool preflight_may_float(const char *address);
/* Must the address give way to a router? ret_detail gets the router's service. */
bool preflight_router_has(const char *address, const char *services, char ret_detail[CLU_PREFLIGHT_DETAIL_MAX]);
/* Has a router of the service an earlier address? ret_detail gets "ADDRESS of SERVICE". */
bool preflight_router_takes(const char *service, char ret_detail[CLU_PREFLIGHT_DETAIL_MAX]);

#endif
