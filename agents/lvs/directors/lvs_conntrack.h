/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Forgetting connections to a dead server. With NAT by nf_tables the binding of
 * a connection lives in conntrack: a client that keeps its port (UDP, a resent
 * SYN) would be sent to the dead server for ever. The kernel lists what matches;
 * each entry is then deleted by its own tuple, since not every kernel knows a
 * filter for deletions (6.1, that of Debian 12, does not).
 */
#ifndef LVS_CONNTRACK_H
#define LVS_CONNTRACK_H

#include <netlink/msg.h>

#include "lvs_table.h"

/*
 * Asks for all entries of s at d. A destination or service without a port matches
 * all ports. d == NULL: all of the service, which must not be one by mark. NULL:
 * no memory.
 */
struct nl_msg *lvs_conntrack_list_msg(const struct lvs_svc *s, const struct lvs_dest *d);
/*
 * The deletion of one listed entry by its full tuple. NULL: it is none of s at d
 * (a kernel that knows no filter lists everything), or no memory.
 */
struct nl_msg *lvs_conntrack_del_msg(struct nlmsghdr *entry, const struct lvs_svc *s, const struct lvs_dest *d);
/* Drops the connections to the destinations of t, with one listing. 0 or negative errno. */
int lvs_conntrack_forget(const struct lvs_table *t);
/* Adds the open connections of the kernel's list to the counts of the destinations. 0 or negative errno. */
int lvs_conntrack_count(struct lvs_table *t);
/* Drops the UDP clients that are bound to no destination of their service, with one listing. 0 or negative errno. */
int lvs_conntrack_forget_strays(const struct lvs_table *t);
/* Drops the connections of all services that are not by mark, with one listing. 0 or negative errno. */
int lvs_conntrack_forget_all(const struct lvs_table *t);

#endif
