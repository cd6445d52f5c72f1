/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the simulated machines call a resource. In a world with identities a disk is its device ("fs:/dev/d1"), an address is
 * that address, and a script is its file, wherever they stand in cluster.conf. All else is "TYPE:NAME@SERVICE".
 *
 * "UUID=d1" is another name of "/dev/d1".
 * No node has a resource whose identity holds "typo". Node 2 lacks one whose identity ends in "not-on-n2".
 */
#ifndef SIM_IDENTITY_H
#define SIM_IDENTITY_H

#include "sim_world.h"

#define SIM_RESOURCE_NAME_MAX 128

struct rg;
struct rg_inst;
typedef const char *sim_param_fn(const void *ctx, const char *param); /* NULL: it has no value */

const char *sim_identity_attr(const char *type); /* NULL: the type has none */
void sim_identity_name(const char *type, const char *value, char ret[SIM_RESOURCE_NAME_MAX]);
void sim_resource_name(const struct sim_world *w, const char *type, sim_param_fn *param, const void *ctx,
	char ret[SIM_RESOURCE_NAME_MAX]);
void sim_inst_name(const struct sim_world *w, const struct rg_inst *i, char ret[SIM_RESOURCE_NAME_MAX]);
bool sim_resource_exists(const struct sim_node *n, const char *name);
const char *sim_run_service(const struct rg *rg, uint64_t id); /* for which the agent with this id runs; NULL: none */

#endif
