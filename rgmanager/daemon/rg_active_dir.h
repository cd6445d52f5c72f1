/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * RUN/rgmanager.active: a file for each resource that may be active on this node. It holds the type of the resource's agent.
 * The folder ends with the boot, as the resources do.
 */
#ifndef RG_ACTIVE_DIR_H
#define RG_ACTIVE_DIR_H

#include "clu_buf.h"
#include "rg_agents.h"
#include "rg_device.h"

/* 0, or a negative errno and why rgmanager must not start: it could not stop a resource that may be active. */
int rg_active_dir_open(struct rg_agents *agents, struct clu_buf *why);
void rg_active_dir_close(void);

bool rg_active_dir_has(const char *name);
void rg_active_dir_add(const struct rg_agents *agents, const struct rg_active_request *q);
void rg_active_dir_remove(const struct rg_active_request *q);

#endif
