/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_foreign.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct mount_entry *by_id(const struct mount_table *t, uint64_t id)
{
	for (size_t i = 0; i < t->n; i++)
		if (t->entries[i].id == id)
			return &t->entries[i];
	return NULL;
}

/* The paths of a mount table start at the root of its process. */
static int enter(pid_t pid)
{
	char path[32];
	int ns, root;

	snprintf(path, sizeof(path), "/proc/%d/ns/mnt", pid);
	ns = open(path, O_RDONLY | O_CLOEXEC);
	snprintf(path, sizeof(path), "/proc/%d/root", pid);
	root = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (ns < 0 || root < 0)
		return -ESRCH;
	return setns(ns, CLONE_NEWNS) < 0 || fchdir(root) < 0 || chroot(".") < 0 ? -errno : 0;
}

/* An unmount of the root would only make it read-only. */
bool mount_is_reachable(const struct mount_entry *e)
{
	struct statx st;

	if (!strcmp(e->dir, "/"))
		return false;
	/* A file system that has shut down after an I/O error fails statx(). */
	if (statx(AT_FDCWD, e->dir, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT | AT_SYMLINK_NOFOLLOW, STATX_MNT_ID, &st) < 0)
		return errno == EIO;
	return st.stx_mnt_id == e->id;
}

int mount_stop_propagation(const struct mount_table *t, const struct mount_entry *e)
{
	for (size_t i = 0; i < t->n; i++) {
		if (t->entries[i].parent != e->id || !mount_path_below(t->entries[i].dir, e->dir))
			continue;
		if (!mount_is_reachable(e))
			return -EPERM;
		return mount(NULL, e->dir, NULL, MS_REC | MS_SLAVE, NULL) < 0 ? -errno : 0;
	}
	return 0;
}

static int unmount(const struct mount_entry *e, int flags)
{
	if (!mount_is_reachable(e))
		return -EPERM;
	if (umount2(e->dir, flags | UMOUNT_NOFOLLOW) == 0)
		return 0;
	return errno == EINVAL ? -EPERM : -errno;
}

/* Runs in a child, which exits with its descriptors open. The mount itself is never detached: that would hide its users. */
static int unmount_in(pid_t pid, const struct mount_table *t, const struct mount_entry *e)
{
	int r = enter(pid);

	if (r == 0)
		r = mount_stop_propagation(t, e);
	/* A hidden mount gets its turn when the one on top is gone, at the latest in the next call. */
	for (size_t i = t->n; r == 0 && i-- > 0;) {
		const struct mount_entry *inner = &t->entries[i];
		int error;

		if (!mount_path_below(inner->dir, e->dir) || !mount_is_reachable(inner))
			continue;
		error = unmount(inner, inner->dev == e->dev ? 0 : MNT_DETACH);
		/* A deeper one that is locked goes with its parent. */
		r = inner->parent == e->id ? error : 0;
	}
	return r == 0 ? unmount(e, 0) : r;
}

int mount_remove_foreign(pid_t pid, const struct mount_entry *e)
{
	struct mount_table t;
	char path[32];
	int r, status;
	pid_t child;

	/* An unmount in another namespace may have propagated here since e was read. */
	snprintf(path, sizeof(path), "/proc/%d/mountinfo", pid);
	r = mount_table_read(path, &t);
	if (r < 0)
		return r == -ENOENT || r == -EINVAL ? 0 : r;
	if (by_id(&t, e->id) && by_id(&t, e->id)->dev == e->dev) {
		child = fork();
		if (child == 0)
			_exit(-unmount_in(pid, &t, by_id(&t, e->id)));
		if (child < 0 || waitpid(child, &status, 0) < 0)
			r = -errno;
		else
			r = WIFEXITED(status) ? -WEXITSTATUS(status) : -EINTR;
	}
	mount_table_free(&t);
	return r == -ESRCH ? 0 : r;
}
