/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* <sys/mount.h> with fsopen(), fsconfig() and open_tree(), which glibc has since 2.36. */
#ifndef COMPAT_MOUNT_H
#define COMPAT_MOUNT_H

#include <sys/mount.h>

#ifndef FSOPEN_CLOEXEC
#include <linux/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

static inline int fsopen(const char *type, unsigned flags)
{
	return (int)syscall(SYS_fsopen, type, flags);
}

static inline int fsconfig(int fd, unsigned command, const char *key, const void *value, int aux)
{
	return (int)syscall(SYS_fsconfig, fd, command, key, value, aux);
}

static inline int open_tree(int folder, const char *path, unsigned flags)
{
	return (int)syscall(SYS_open_tree, folder, path, flags);
}
#endif

#endif
