/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who may do what at a daemon's admin socket. */
#ifndef CLU_IPC_ACCESS_H
#define CLU_IPC_ACCESS_H

#include <sys/types.h>

#define CLU_GROUP_ADMIN "haclient"
#define CLU_GROUP_OPERATOR "hawser-operator"
#define CLU_GROUP_VIEWER "hawser-viewer"

/* Each includes those before it. */
enum clu_role {
	CLU_ROLE_NONE,
	CLU_ROLE_VIEWER, /* reads, and gets no secret */
	CLU_ROLE_OPERATOR, /* runs services */
	CLU_ROLE_ADMIN /* changes cluster.conf, which equals root */
};

/*
 * The role of a process with this uid and effective gid. haclient gives the administrator's role as the effective group
 * only; its listed members are viewers. Only the two files count, not the name service: a directory server that hangs
 * must not hold up the daemon.
 */
enum clu_role clu_ipc_role(const char *passwd_file, const char *group_file, uid_t uid, gid_t gid);

#endif
