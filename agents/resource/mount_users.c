/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_users.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

struct numbers {
	uint64_t *list;
	size_t n;
	int error;
};

static bool has(const struct numbers *s, uint64_t value)
{
	for (size_t i = 0; i < s->n; i++)
		if (s->list[i] == value)
			return true;
	return false;
}

static void add(struct numbers *s, uint64_t value)
{
	uint64_t *more = reallocarray(s->list, s->n + 1, sizeof(*more));

	if (!more) {
		s->error = -ENOMEM;
		return;
	}
	s->list = more;
	s->list[s->n++] = value;
}

static pid_t next_pid(DIR *proc)
{
	for (const struct dirent *e = readdir(proc); e; e = readdir(proc))
		if (*e->d_name >= '1' && *e->d_name <= '9')
			return (pid_t)atol(e->d_name);
	return 0;
}

int mount_each_foreign(void (*fn)(void *ctx, const struct mount_entry *e, pid_t pid), void *ctx)
{
	struct numbers seen = { 0 };
	struct stat st;
	DIR *proc;

	if (stat("/proc/self/ns/mnt", &st) < 0 || !(proc = opendir("/proc")))
		return -errno;
	add(&seen, st.st_ino);
	for (pid_t pid; !seen.error && (pid = next_pid(proc));) {
		struct mount_table t;
		char path[64];
		int r;

		snprintf(path, sizeof(path), "/proc/%d/ns/mnt", pid);
		if (stat(path, &st) < 0 || has(&seen, st.st_ino))
			continue;
		snprintf(path, sizeof(path), "/proc/%d/mountinfo", pid);
		r = mount_table_read(path, &t);
		if (r == -ENOMEM || r == -EBADMSG)
			seen.error = r;
		if (r < 0) /* The process has ended. */
			continue;
		add(&seen, st.st_ino);
		for (size_t i = 0; i < t.n; i++)
			fn(ctx, &t.entries[i], pid);
		mount_table_free(&t);
	}
	closedir(proc);
	free(seen.list);
	return seen.error;
}

/* Files on the mounts in ids, and the sockets (by inode) that are bound there; without a mount, files on the device. */
struct wanted {
	const struct mount_entry *mount;
	struct numbers ids, sockets;
	dev_t dev;
};

static bool is_wanted(const struct wanted *w, int dir, const char *link)
{
	struct statx st;

	if (statx(dir, link, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, STATX_MNT_ID, &st) < 0)
		return false;
	if (!w->mount)
		return makedev(st.stx_dev_major, st.stx_dev_minor) == w->dev;
	return (st.stx_mask & STATX_MNT_ID) && has(&w->ids, st.stx_mnt_id);
}

/* A file system that has shut down after an I/O error fails statx(). fdinfo still names the mount. */
static bool descriptor_is_wanted(const struct wanted *w, int process, const char *number)
{
	char path[32], text[256] = "";
	const char *line;
	int fd;

	snprintf(path, sizeof(path), "fdinfo/%.16s", number);
	fd = openat(process, path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	line = read(fd, text, sizeof(text) - 1) > 0 ? strstr(text, "mnt_id:") : NULL;
	close(fd);
	return line && has(&w->ids, strtoull(line + strlen("mnt_id:"), NULL, 10));
}

/* For the same reason, a link that cannot be followed is judged by its text. */
static bool link_is_wanted(const struct wanted *w, int dir, const char *link)
{
	char target[4096] = "";

	errno = 0;
	if (is_wanted(w, dir, link))
		return true;
	return w->mount && (errno == EIO || errno == ESTALE || errno == ENOTCONN) &&
	       readlinkat(dir, link, target, sizeof(target) - 1) > 0 &&
	       (!strcmp(target, w->mount->dir) || mount_path_below(target, w->mount->dir));
}

static bool socket_is_wanted(const struct wanted *w, int dir, const char *link)
{
	char target[64] = "";

	return w->sockets.n && readlinkat(dir, link, target, sizeof(target) - 1) > 0 && !strncmp(target, "socket:[", 8) &&
	       has(&w->sockets, strtoull(target + 8, NULL, 10));
}

static bool folder_has_wanted(const struct wanted *w, int process, const char *name)
{
	int fd = openat(process, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool found = false, by_fdinfo = w->mount && !strcmp(name, "fd");
	DIR *d = fd < 0 ? NULL : fdopendir(fd);

	if (!d) {
		if (fd >= 0)
			close(fd);
		return false;
	}
	for (const struct dirent *e; !found && (e = readdir(d));)
		if (*e->d_name != '.' && by_fdinfo)
			found = descriptor_is_wanted(w, process, e->d_name) || socket_is_wanted(w, fd, e->d_name);
		else if (*e->d_name != '.')
			found = link_is_wanted(w, fd, e->d_name);
	closedir(d);
	return found;
}

static pid_t scan(const struct wanted *w, int sig)
{
	DIR *proc = opendir("/proc");
	pid_t found = 0;

	if (!proc)
		return -errno;
	for (pid_t pid; (sig || !found) && (pid = next_pid(proc));) {
		char path[32];
		int fd;

		snprintf(path, sizeof(path), "/proc/%d", pid);
		fd = pid == getpid() ? -1 : open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (fd < 0)
			continue;
		if (link_is_wanted(w, fd, "cwd") || link_is_wanted(w, fd, "root") || link_is_wanted(w, fd, "exe") ||
			folder_has_wanted(w, fd, "fd") || folder_has_wanted(w, fd, "map_files")) {
			found = pid;
			/* Through the descriptor, so that a reused pid is not hit. */
			if (sig && pid != 1)
				(void)pidfd_send_signal(fd, sig, NULL, 0);
		}
		close(fd);
	}
	closedir(proc);
	return found;
}

static void add_copy(void *ctx, const struct mount_entry *e, pid_t pid)
{
	struct wanted *w = ctx;

	if (e->dev == w->mount->dev && !strcmp(e->root, w->mount->root) && !strcmp(e->dir, w->mount->dir))
		add(&w->ids, e->id);
}

/* A bound socket keeps its mount busy, but its descriptor does not name that mount. */
static void add_sockets(struct wanted *w)
{
	FILE *f = fopen("/proc/net/unix", "re");
	char line[512];

	while (f && fgets(line, sizeof(line), f)) {
		unsigned long long inode;
		int path = 0;

		line[strcspn(line, "\n")] = '\0';
		/* "Num RefCount Protocol Flags Type St Inode Path" */
		if (sscanf(line, "%*s %*s %*s %*s %*s %*s %llu %n", &inode, &path) == 1 &&
			mount_path_below(line + path, w->mount->dir) && is_wanted(w, AT_FDCWD, line + path))
			add(&w->sockets, inode);
	}
	if (f)
		fclose(f);
}

pid_t mount_signal_users(const struct mount_entry *e, int sig)
{
	struct wanted w = { .mount = e };
	pid_t r;

	add(&w.ids, e->id);
	r = mount_each_foreign(add_copy, &w);
	add_sockets(&w);
	if (r == 0)
		r = w.ids.error ? w.ids.error : w.sockets.error;
	if (r == 0)
		r = scan(&w, sig);
	free(w.ids.list);
	free(w.sockets.list);
	return r;
}

pid_t mount_signal_users_of(const struct mount_entry *e, int sig)
{
	uint64_t id = e->id;

	return scan(&(struct wanted){ .mount = e, .ids = { .list = &id, .n = 1 } }, sig);
}

int mount_signal_namespace(pid_t pid, int sig)
{
	struct stat wanted, st;
	char path[32];
	DIR *proc;

	snprintf(path, sizeof(path), "/proc/%d/ns/mnt", pid);
	if (stat(path, &wanted) < 0)
		return errno == ENOENT ? 0 : -errno;
	if (stat("/proc/1/ns/mnt", &st) == 0 && st.st_ino == wanted.st_ino)
		return -EPERM;
	proc = opendir("/proc");
	if (!proc)
		return -errno;
	while ((pid = next_pid(proc))) {
		int fd;

		snprintf(path, sizeof(path), "/proc/%d", pid);
		fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (fd < 0)
			continue;
		if (fstatat(fd, "ns/mnt", &st, 0) == 0 && st.st_ino == wanted.st_ino)
			(void)pidfd_send_signal(fd, sig, NULL, 0);
		close(fd);
	}
	closedir(proc);
	return 0;
}

pid_t mount_device_user(dev_t dev)
{
	return scan(&(struct wanted){ .dev = dev }, 0);
}

const char *mount_process_text(pid_t pid)
{
	static char text[64];
	char name[32] = "";
	FILE *f;

	snprintf(text, sizeof(text), "/proc/%d/comm", pid);
	f = fopen(text, "re");
	if (f) {
		if (!fgets(name, sizeof(name), f))
			*name = '\0';
		fclose(f);
	}
	snprintf(text, sizeof(text), "%d (%.*s)", pid, (int)strcspn(name, "\n"), name);
	return text;
}
