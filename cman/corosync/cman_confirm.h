/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether the daemons of each member have a version of cluster.conf. The others are asked as cman_peer.h describes. */
#ifndef CMAN_CONFIRM_H
#define CMAN_CONFIRM_H

#include "clu_conf.h"

/* A bit for each daemon that runs on this node with an earlier version. The bits are sent between nodes. */
uint8_t cman_daemons_behind(uint64_t version);

#endif
