/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Members and quorum for clustat and clusvcadm. */
#ifndef RG_MEMBERS_H
#define RG_MEMBERS_H

#include "cman_info.h"

/*
 * As cman_info_get(). corosync talks to root only, so other users get rgmanager's view: the cluster's name, the ring,
 * quorum, this node's id, and the nodes. All other fields are 0 then.
 */
int rg_members_get(const struct cman_info **ret);

#endif
