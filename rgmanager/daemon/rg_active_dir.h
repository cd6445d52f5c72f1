/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * RUN/rgmanager.active: a symbolic link for each resource that may be active on this node. Its target is the type of the
 * resource's agent. A link is made in one step, and also on a tmpfs that has no free block. A boot empties the folder.
 */
#ifndef RG_ACTIVE_DIR_H
#define RG_ACTIVE_DIR_H

#include "clu_buf.h"
#include "rg_agents.h"
#include "rg_device.h"

/*
 * COMPAT: whether an rgmanager that kept no records has run since the boot. To be called before this one takes the pid file,
 * which no rgmanager removes.
 */
bool rg_active_dir_incomplete(void);

/* 0, or a negative errno and why rgmanager must not start: it could not stop a resource that may be active. */
int rg_active_dir_open(struct rg_agents *agents, struct clu_buf *why);
void rg_active_dir_close(void);

bool rg_active_dir_has(const char *name);
void rg_active_dir_add(const struct rg_agents *agents, const struct rg_active_request *q);
void rg_active_dir_add_type(const struct rg_active_request *q);
void rg_active_dir_remove(const struct rg_active_request *q);

#endif
