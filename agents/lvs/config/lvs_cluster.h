/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The configuration of a router by this node's cluster.conf. */
#ifndef LVS_CLUSTER_H
#define LVS_CLUSTER_H

#include "lvs_conf.h"

/*
 * Reads what <lvs name="NAME"> has: elements, a config attribute or a file. 1: *ret is set; 0: there is no such resource;
 * negative errno with errs.
 */
int lvs_cluster_load(const char *name, const char *default_file, struct lvs_conf **ret, struct clu_buf *errs,
	struct clu_buf *warns);

/*
 * Appends the name of a service that has this address, and that can run on another node than the router NAME does.
 * 1; 0: there is none; negative errno with errs.
 */
int lvs_cluster_other_owner(const char *name, const struct lvs_addr *address, struct clu_buf *ret, struct clu_buf *errs);

#endif
