/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the core (RG_DEVICE_ADDRESS) of each address that is removed from this node, or whose device loses its link. */
#ifndef RG_ADDRESSES_H
#define RG_ADDRESSES_H

#include "clu_shell.h"

/* NULL, and a line in the log: the kernel's notifications cannot be had. loop: a qb_loop_t. */
struct rg_addresses *rg_addresses_new(struct clu_shell *s, void *loop);
void rg_addresses_free(struct rg_addresses *a); /* accepts NULL */

#endif
