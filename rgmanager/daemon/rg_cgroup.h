/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cgroup v2 file system and /proc, as far as rgmanager uses them. A cgroup is the path of its folder. */
#ifndef RG_CGROUP_H
#define RG_CGROUP_H

#include <stdbool.h>
#include <sys/types.h>

#include "clu_buf.h"

/*
 * The folder for the cgroups of resources: "hawser-resources" below this process's cgroup, or the folder named in the file
 * `record` while processes live there. 0, or negative errno: no writable cgroup v2 tree holds this process.
 */
int rg_cgroup_root(const char *record, struct clu_buf *ret);

/* 1: a process lives in it or below it; 0: none does, or there is no such cgroup; negative errno. */
int rg_cgroup_populated(const char *cgroup);

/* Calls `each` for the processes in it and below it, except for this one. */
void rg_cgroup_each(const char *cgroup, void (*each)(void *ctx, pid_t pid), void *ctx);
bool rg_cgroup_has(const char *cgroup, pid_t pid);

/* Removes it, with the cgroups below it, if it is empty. */
void rg_cgroup_remove(const char *cgroup);

/* Moves a process and its descendants into it. -EPERM: the process belongs to another systemd service or resource. */
int rg_cgroup_adopt(const char *cgroup, pid_t pid);

struct rg_process {
	pid_t parent;
	char name[16];
};

/* false: there is no such process, or it is a zombie. */
bool rg_process_read(pid_t pid, struct rg_process *ret);

#endif
