/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the standby processes of each <lvs> in cluster.conf running on this node. The agent's stop starts them too. But no stop
 * comes when a router is added to an existing service, when rgmanager restarts in maintenance mode, or when such a process dies.
 */
#ifndef RG_STANDBY_H
#define RG_STANDBY_H

struct rg_standby;

/* loop: a qb_loop_t. NULL: out of memory, which is logged. */
struct rg_standby *rg_standby_new(void *loop);
void rg_standby_free(struct rg_standby *s); /* accepts NULL */

#endif
