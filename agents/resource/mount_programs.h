/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which resources run programs, and which processes are theirs. */
#ifndef MOUNT_PROGRAMS_H
#define MOUNT_PROGRAMS_H

#include <sys/types.h>

#include "rg_identity.h"

#define MOUNT_KEY_MAX 256

/* Returns true to end the search. */
typedef bool mount_cgroup_fn(void *ctx, const char *name);

const char *mount_resource_key(const struct rg_resource *r, char ret[MOUNT_KEY_MAX]); /* TYPE:NAME */
/* For rg_each_element(). */
bool mount_is_program(void *unused, const struct rg_resource *r);
bool mount_is_on(void *folder, const struct rg_resource *r);

/* A process belongs to a resource if these two call fn with the same name. Each returns whether fn has ended the search. */
bool mount_each_cgroup_of_resource(const struct rg_resource *r, mount_cgroup_fn *fn, void *ctx);
bool mount_each_cgroup_of_process(pid_t pid, mount_cgroup_fn *fn, void *ctx);
bool mount_each_cgroup_in_use(mount_cgroup_fn *fn, void *ctx); /* those of all processes */

/* The process is in no service of systemd, no resource and no container. A program may have started any of those. */
bool mount_is_started_by_hand(pid_t pid);

#endif
