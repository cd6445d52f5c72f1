/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out RG_DEVICE_CGROUP_WATCH and RG_DEVICE_CGROUP_STOP (rg_core.h): watches and ends the processes of resources. */
#ifndef RG_PROCS_H
#define RG_PROCS_H

#include "clu_shell.h"

/* root: see rg_cgroup_root(); not copied. loop: a qb_loop_t. NULL when out of memory. */
struct rg_procs *rg_procs_new(struct clu_shell *s, void *loop, const char *root);
void rg_procs_free(struct rg_procs *p); /* accepts NULL; signals no process */
void rg_procs_act(struct rg_procs *p, uint32_t what, uint64_t id, const void *data, size_t len);

#endif
