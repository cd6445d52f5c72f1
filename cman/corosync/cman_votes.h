/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Quorum by the votes that the members really have. corosync counts a quorum device for each node by itself. Pure. */
#ifndef CMAN_VOTES_H
#define CMAN_VOTES_H

#include "cman_info.h"

/* `without`: the id of a member that is left out, or 0. */
uint32_t cman_votes_of_members(const struct cman_info *info, uint32_t without);
uint32_t cman_votes_of_device(const struct cman_info *info, uint32_t without); /* 0 unless they can count on it */

/* true: the other members would lose quorum if this one stopped, and a sentence is appended. node may be NULL. */
bool cman_votes_stop_ends_quorum(const struct cman_info *info, const struct cman_member *node, struct clu_buf *why);

#endif
