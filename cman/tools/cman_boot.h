/* SPDX-License-Identifier: GPL-2.0-or-later */
/* At a boot the name service and further interfaces may come late, and nobody is there to repeat a failed join. */
#ifndef CMAN_BOOT_H
#define CMAN_BOOT_H

#include "cman_peer.h"

#define CMAN_BOOT_LACKS_US "has no address for this node yet; add it to /etc/hosts on every node"

/* A name in conf has no address, but a member offers its corosync.conf. ret gets a plan without those addresses. */
bool cman_boot_can_borrow(const struct clu_conf *conf, const char *node_name, struct cman_plan *ret);
/* A name in conf has no address, but this node and most votes have theirs. ret gets a plan in which the rest is unreachable. */
bool cman_boot_plan_without_names(const struct clu_conf *conf, const char *node_name, struct cman_plan *ret);
/* A member that runs with such a plan, and so cannot hear this node; NULL: none. A join would stall the ring. */
const char *cman_boot_member_without_us(const struct cman_plan *plan, const struct cman_peer *peers);
/*
 * During systemd's boot, waits until all names resolve and one node is this machine, or until it can borrow.
 * After a minute a plan without some names ends the wait too. Returns whether that minute is over. node_name: -n, or NULL.
 */
bool cman_boot_await_names(const char *node_name);

#endif
