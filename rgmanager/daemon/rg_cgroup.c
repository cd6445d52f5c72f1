/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_store.h"
#include "mount_table.h"

#define PF_FORKNOEXEC 0x40u /* among the flags of /proc/PID/stat */
#define MAX_DEPTH 16 /* of cgroups below a resource's, and of a server's process tree */

static FILE *open_in(const char *dir, const char *name)
{
	char path[PATH_MAX];

	if ((size_t)snprintf(path, sizeof(path), "%s/%s", dir, name) < sizeof(path))
		return fopen(path, "re");
	errno = ENAMETOOLONG;
	return NULL;
}

static FILE *open_proc(pid_t pid, const char *name)
{
	char dir[32];

	snprintf(dir, sizeof(dir), "/proc/%d", (int)pid);
	return open_in(dir, name);
}

bool rg_process_read(pid_t pid, struct rg_process *ret)
{
	FILE *f = open_proc(pid, "stat");
	char text[256] = "", *name, *end;
	unsigned flags = 0;

	if (!f)
		return false;
	text[fread(text, 1, sizeof(text) - 1, f)] = '\0';
	fclose(f);
	/* "PID (NAME) STATE PARENT ...", and NAME may hold anything. */
	name = strchr(text, '(');
	end = strrchr(text, ')');
	if (!name || !end || end < name || strlen(end) < 5 || end[2] == 'Z')
		return false;
	ret->parent = (pid_t)strtol(end + 4, NULL, 10);
	ret->busy = end[2] == 'R' || end[2] == 'D';
	ret->before_exec = sscanf(end + 4, "%*d %*d %*d %*d %*d %u", &flags) == 1 && (flags & PF_FORKNOEXEC);
	snprintf(ret->name, sizeof(ret->name), "%.*s", (int)(end - name - 1), name + 1);
	return true;
}

int rg_cgroup_populated(const char *cgroup)
{
	FILE *f = open_in(cgroup, "cgroup.events");
	char line[64];
	int r = -EIO;

	if (!f)
		return errno == ENOENT ? 0 : -errno;
	while (fgets(line, sizeof(line), f))
		if (!strncmp(line, "populated ", 10))
			r = line[10] != '0';
	fclose(f);
	return r;
}

/* Children first. */
static void walk(const char *cgroup, unsigned depth, void (*visit)(const char *cgroup, void *ctx), void *ctx)
{
	DIR *d = depth < MAX_DEPTH ? opendir(cgroup) : NULL;

	for (const struct dirent *e = d ? readdir(d) : NULL; e; e = readdir(d)) {
		struct clu_buf below = CLU_BUF_INIT;

		if (e->d_type != DT_DIR || !strcmp(e->d_name, ".") || !strcmp(e->d_name, ".."))
			continue;
		clu_buf_printf(&below, "%s/%s", cgroup, e->d_name);
		if (!below.error)
			walk(below.data, depth + 1, visit, ctx);
		clu_buf_free(&below);
	}
	if (d)
		closedir(d);
	visit(cgroup, ctx);
}

struct visitor {
	void (*each)(void *ctx, pid_t pid);
	void *ctx;
	pid_t skip;
};

static void visit_processes(const char *cgroup, void *ctx)
{
	const struct visitor *v = ctx;
	FILE *f = open_in(cgroup, "cgroup.procs");
	char line[32];

	while (f && fgets(line, sizeof(line), f)) {
		pid_t pid = (pid_t)strtol(line, NULL, 10);

		/* A process of another pid namespace is listed as 0, which kill(2) would take for our own group. */
		if (pid > 0 && pid != v->skip)
			v->each(v->ctx, pid);
	}
	if (f)
		fclose(f);
}

void rg_cgroup_each(const char *cgroup, void (*each)(void *ctx, pid_t pid), void *ctx)
{
	struct visitor v = { each, ctx, getpid() };

	walk(cgroup, 0, visit_processes, &v);
}

static void tick_off(void *wanted, pid_t pid)
{
	if (*(pid_t *)wanted == pid)
		*(pid_t *)wanted = 0;
}

bool rg_cgroup_has(const char *cgroup, pid_t pid)
{
	pid_t wanted = pid;

	rg_cgroup_each(cgroup, tick_off, &wanted);
	return pid && !wanted;
}

static void visit_remove(const char *cgroup, void *ctx)
{
	(void)rmdir(cgroup);
}

void rg_cgroup_remove(const char *cgroup)
{
	if (rg_cgroup_populated(cgroup) == 0)
		walk(cgroup, 0, visit_remove, NULL);
}

bool rg_cgroup_of(pid_t pid, char ret[PATH_MAX])
{
	FILE *f = open_proc(pid, "cgroup");
	bool found = false;

	while (f && !found && fgets(ret, PATH_MAX, f))
		found = !strncmp(ret, "0::/", 4);
	if (f)
		fclose(f);
	if (found) {
		ret[strcspn(ret, "\n")] = '\0';
		memmove(ret, ret + 3, strlen(ret + 3) + 1);
	}
	return found;
}

static bool descends_from(pid_t pid, pid_t ancestor)
{
	struct rg_process p;

	for (unsigned depth = 0; pid != ancestor && pid > 1 && depth < MAX_DEPTH && rg_process_read(pid, &p); depth++)
		pid = p.parent;
	return pid == ancestor;
}

void rg_process_descendants(pid_t ancestor, void (*each)(void *ctx, pid_t pid), void *ctx)
{
	DIR *all = opendir("/proc");

	for (const struct dirent *e = all ? readdir(all) : NULL; e; e = readdir(all)) {
		pid_t pid = (pid_t)strtol(e->d_name, NULL, 10);

		if (pid > 1 && pid != ancestor && descends_from(pid, ancestor))
			each(ctx, pid);
	}
	if (all)
		closedir(all);
}

int rg_cgroup_move(const char *cgroup, pid_t pid)
{
	char procs[PATH_MAX];
	int fd, r;

	if ((size_t)snprintf(procs, sizeof(procs), "%s/cgroup.procs", cgroup) >= sizeof(procs))
		return -ENAMETOOLONG;
	fd = open(procs, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	r = dprintf(fd, "%d", (int)pid) < 0 ? -errno : 0;
	close(fd);
	return r;
}

struct adoption {
	const char *cgroup;
	int error;
};

static void adopt_child(void *ctx, pid_t pid)
{
	struct adoption *a = ctx;
	int r = rg_cgroup_move(a->cgroup, pid);

	if (r < 0 && r != -ESRCH)
		a->error = r;
}

int rg_cgroup_adopt(const char *cgroup, pid_t pid)
{
	struct adoption a = { .cgroup = cgroup };
	char its[PATH_MAX], ours[PATH_MAX];

	if (!rg_cgroup_of(pid, its) || !rg_cgroup_of(getpid(), ours))
		return -ESRCH;
	if (descends_from(getpid(), pid) || strstr(its, "/" RG_CGROUP_FOLDER "/") ||
		(strstr(its, ".service") && strcmp(its, ours) != 0))
		return -EPERM;
	if (mkdir(cgroup, 0755) < 0 && errno != EEXIST)
		return -errno;
	/* The parent first: what it forks from now on is born in the cgroup. */
	a.error = rg_cgroup_move(cgroup, pid);
	if (a.error == 0)
		rg_process_descendants(pid, adopt_child, &a);
	return a.error;
}

/* mountinfo may list mounts that others hide, so a folder counts only if it lists this process. */
static bool is_own_cgroup(const char *dir)
{
	pid_t wanted = getpid();
	struct visitor v = { tick_off, &wanted, 0 };

	visit_processes(dir, &v);
	return !wanted;
}

int rg_cgroup_own(struct clu_buf *ret)
{
	char own[PATH_MAX];
	struct mount_table t;
	int r = -ENOENT;

	if (!rg_cgroup_of(getpid(), own) || mount_table_read("/proc/self/mountinfo", &t) < 0)
		return r;
	for (size_t i = 0; i < t.n && r < 0; i++) {
		const struct mount_entry *e = &t.entries[i];
		size_t n = strcmp(e->root, "/") ? strlen(e->root) : 0;

		if (strcmp(e->type, "cgroup2") != 0 || strncmp(own, e->root, n) != 0)
			continue;
		clu_buf_printf(ret, "%s%s", e->dir, strcmp(own + n, "/") ? own + n : "");
		if (is_own_cgroup(clu_buf_text(ret)))
			r = 0;
		else
			clu_buf_free(ret);
	}
	mount_table_free(&t);
	return r;
}

int rg_cgroup_root(const char *record, struct clu_buf *ret)
{
	int r;

	/* An earlier rgmanager that was started from another login session has left services running there. */
	if (clu_store_read(record, PATH_MAX, ret) == 0 && strstr(clu_buf_text(ret), "/" RG_CGROUP_FOLDER) &&
		rg_cgroup_populated(clu_buf_text(ret)) > 0)
		return 0;
	clu_buf_free(ret);
	r = rg_cgroup_own(ret);
	if (r < 0)
		return r;
	clu_buf_str(ret, "/" RG_CGROUP_FOLDER);
	if (ret->error)
		return ret->error;
	if ((mkdir(ret->data, 0755) < 0 && errno != EEXIST) || access(ret->data, W_OK) < 0)
		return -errno;
	return clu_store_write(record, ret->data, ret->len, 0644);
}
