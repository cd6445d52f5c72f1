/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * <service instances="...">, as far as the validator, rgmanager and its tools must agree on it. Each node has its own
 * instance, which is called "service:NAME@NODEID".
 */
#ifndef CLU_INSTANCES_H
#define CLU_INSTANCES_H

#include "clu_conf.h"

/* How many instances the element asks for. "all" is CLU_MAX_NODES. 0: the attribute is absent or has no such value. */
unsigned clu_instances_wanted(const struct clu_node *service);

/*
 * The first resource below a service of <rm> that must be active on one node only; NULL: there is none.
 * COMPAT: release 1.0.0 has no allow_local, see clu_res_is_node_local().
 */
const struct clu_node *clu_instances_obstacle(const struct clu_node *service, bool allow_local);

/* false: the name does not fit. */
bool clu_instance_name(const char *service, uint32_t nodeid, char *ret, size_t size);
/* The node in the name of an instance; 0: the name has another form. */
uint32_t clu_instance_node(const char *name);
/* Are the names equal but for the nodes in them? */
bool clu_instances_akin(const char *a, const char *b);

#endif
