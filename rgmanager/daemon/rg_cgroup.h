/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cgroup v2 file system and /proc, as far as rgmanager uses them. A cgroup is the path of its folder. */
#ifndef RG_CGROUP_H
#define RG_CGROUP_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "clu_buf.h"

#define RG_CGROUP_FOLDER "hawser-resources"

/* The place of a process in the v2 tree, such as "/system.slice/rgmanager.service". false: there is none. */
bool rg_cgroup_of(pid_t pid, char ret[PATH_MAX]);

/* The cgroup of this process. 0 or a negative errno. */
int rg_cgroup_own(struct clu_buf *ret);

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

/* Moves one process into it. 0 or a negative errno. */
int rg_cgroup_move(const char *cgroup, pid_t pid);

/* Moves a process and its descendants into it. -EPERM: the process belongs to another systemd service or resource. */
int rg_cgroup_adopt(const char *cgroup, pid_t pid);

struct rg_process {
	pid_t parent;
	char name[16];
	bool busy; /* it runs, or waits for a disk */
	bool before_exec; /* it still runs its parent's program */
};

/* false: there is no such process, or it is a zombie. */
bool rg_process_read(pid_t pid, struct rg_process *ret);

/* Calls `each` for the children of a process, their children, and so on. */
void rg_process_descendants(pid_t ancestor, void (*each)(void *ctx, pid_t pid), void *ctx);

#endif
