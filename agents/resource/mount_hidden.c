/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_hidden.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "compat_mount.h"
#include "mount_table.h"

struct process {
	pid_t pid, parent;
	int fd; /* its folder in /proc */
	bool has_terminal;
};

static const char *read_start(int folder, const char *name, char *ret, size_t size)
{
	int fd = openat(folder, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
	ssize_t n = fd < 0 ? 0 : read(fd, ret, size - 1);

	ret[n > 0 ? n : 0] = '\0';
	if (fd >= 0)
		close(fd);
	return ret;
}

static DIR *open_folder(int parent, const char *name)
{
	int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *d = fd < 0 ? NULL : fdopendir(fd);

	if (!d && fd >= 0)
		close(fd);
	return d;
}

/* A folder that cannot be read may hold anything. */
static bool is_empty(int parent, const char *name)
{
	DIR *d = open_folder(parent, name);
	bool empty = d || errno == ENOENT;

	for (const struct dirent *e; d && empty && (e = readdir(d));)
		empty = !strcmp(e->d_name, ".") || !strcmp(e->d_name, "..");
	if (d)
		closedir(d);
	return empty;
}

/* A copy of the parent's mount lacks the mounts on it. Where the kernel makes none, the folder may hold anything. */
bool mount_hidden_files(const char *dir, bool mounted)
{
	const char *name = strrchr(dir, '/') + 1;
	char parent[PATH_MAX];
	bool empty;
	int fd;

	if (!mounted)
		return !is_empty(AT_FDCWD, dir);
	snprintf(parent, sizeof(parent), "%.*s", (int)(name - dir), dir);
	fd = open_tree(AT_FDCWD, parent, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
	if (fd < 0)
		return true;
	empty = is_empty(fd, name);
	close(fd);
	return !empty;
}

/* The text comes first, since other file systems may hang. In a container the same text may name another file. */
static bool leads_into(int folder, const char *link, const char *dir, mode_t type)
{
	char path[PATH_MAX] = "";
	struct stat theirs, ours;

	return readlinkat(folder, link, path, sizeof(path) - 1) > 0 && (!strcmp(path, dir) || mount_path_below(path, dir)) &&
	       !stat(path, &ours) && (ours.st_mode & S_IFMT) == type && !fstatat(folder, link, &theirs, 0) &&
	       ours.st_dev == theirs.st_dev && ours.st_ino == theirs.st_ino;
}

/* On a terminal only a locked file counts: a database locks its files, and an editor does not. */
static bool writes_into(const struct process *p, const char *dir)
{
	DIR *d = open_folder(p->fd, "fd");
	bool found = false;

	for (const struct dirent *e; d && !found && (e = readdir(d));) {
		char name[32], info[512];
		const char *flags;

		if (!leads_into(dirfd(d), e->d_name, dir, S_IFREG))
			continue;
		snprintf(name, sizeof(name), "fdinfo/%.16s", e->d_name);
		flags = strstr(read_start(p->fd, name, info, sizeof(info)), "flags:");
		found = flags && (strtoul(flags + strlen("flags:"), NULL, 8) & O_ACCMODE) != O_RDONLY &&
			(!p->has_terminal || strstr(info, "lock:"));
	}
	if (d)
		closedir(d);
	return found;
}

/* An idle PostgreSQL may have no file open. */
static bool has_pid_file_in_cwd(const struct process *p)
{
	DIR *d = open_folder(p->fd, "cwd");
	bool found = false;
	char text[32];

	for (const struct dirent *e; d && !found && (e = readdir(d));)
		found = (e->d_type == DT_REG || e->d_type == DT_UNKNOWN) && !fnmatch("*.pid", e->d_name, 0) &&
			atol(read_start(dirfd(d), e->d_name, text, sizeof(text))) == p->pid;
	if (d)
		closedir(d);
	return found;
}

/* A service of systemd, or a resource of the cluster. */
static bool is_system_service(const struct process *p)
{
	char groups[4096];
	const char *slice = strstr(read_start(p->fd, "cgroup", groups, sizeof(groups)), "/system.slice/");

	return strstr(groups, "/hawser-resources/") || (p->parent == 1 && !p->has_terminal && slice && strstr(slice, ".service\n"));
}

static bool keeps_data_in(struct process *p, const char *dir)
{
	char line[512];
	const char *fields = strrchr(read_start(p->fd, "stat", line, sizeof(line)), ')');
	int terminal;

	if (!fields || sscanf(fields, ") %*c %d %*d %*d %d", &p->parent, &terminal) != 2)
		return false;
	p->has_terminal = terminal != 0;
	if (leads_into(p->fd, "cwd", dir, S_IFDIR) && (is_system_service(p) || has_pid_file_in_cwd(p)))
		return true;
	return writes_into(p, dir);
}

pid_t mount_hidden_writer(const char *dir)
{
	return mount_hidden_user(dir, NULL, NULL);
}

pid_t mount_hidden_user(const char *dir, bool (*counts)(void *ctx, pid_t pid, bool writes), void *ctx)
{
	pid_t found = 0;
	DIR *proc;

	if (is_empty(AT_FDCWD, dir))
		return 0;
	proc = opendir("/proc");
	if (!proc)
		return -errno;
	for (const struct dirent *e; !found && (e = readdir(proc));) {
		struct process p = { .pid = (pid_t)atol(e->d_name) };

		p.fd = p.pid > 0 ? openat(dirfd(proc), e->d_name, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
		if (p.fd < 0)
			continue;
		if (counts ? counts(ctx, p.pid, keeps_data_in(&p, dir)) : keeps_data_in(&p, dir))
			found = p.pid;
		close(p.fd);
	}
	closedir(proc);
	return found;
}
