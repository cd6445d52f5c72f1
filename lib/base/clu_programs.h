/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The programs that a resource has run in its cgroup since its start, each with its user. A server that was restarted by hand
 * is outside of that cgroup, and is recognised by this record. `resource` is the name of the cgroup.
 */
#ifndef CLU_PROGRAMS_H
#define CLU_PROGRAMS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* 0 or a negative errno. */
int clu_programs_record(const char *resource, const pid_t *pids, size_t n);
void clu_programs_forget(const char *resource);

bool clu_programs_has_record(const char *resource);
/* The process runs a recorded program, as the same user. */
bool clu_programs_match(const char *resource, pid_t pid);

#endif
