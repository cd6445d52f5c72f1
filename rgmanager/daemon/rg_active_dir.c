/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_active_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_path.h"

#define TYPE_MAX 512
#define INCOMPLETE ".incomplete" /* in the folder: it was made after an earlier release had run */

static char folder[PATH_MAX];
static DIR *dir;
static bool incomplete;
static int last_error; /* a full file system is logged once, not with every check */

static bool exists_in_run(const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", clu_path(CLU_PATH_RUN), name);
	return lstat(path, &st) == 0;
}

bool rg_active_dir_incomplete(void)
{
	incomplete = exists_in_run(exists_in_run(RG_ACTIVE_FOLDER) ? RG_ACTIVE_FOLDER "/" INCOMPLETE : "rgmanager.pid");
	return incomplete;
}

static int check_agent(struct rg_agents *agents, const char *name, struct clu_buf *why)
{
	const struct rg_registry registry = rg_agents_registry(agents);
	const char *lack = "";
	char type[TYPE_MAX] = "";

	if (readlinkat(dirfd(dir), name, type, sizeof(type) - 1) < 0) {
		const int error = errno;

		clu_buf_printf(why, "%s/%s is no readable link: %s. Make sure that this resource is stopped, then remove it",
			folder, name, strerror(error));
		return -error;
	}
	if (registry.lookup(registry.ctx, type, &lack))
		return 0;
	clu_buf_printf(why,
		"a resource may be active on this node, and could not be stopped: this node %s. Install the agent, or reboot, "
		"or stop the resource by hand and remove %s/%s",
		lack, folder, name);
	return -ENOENT;
}

int rg_active_dir_open(struct rg_agents *agents, struct clu_buf *why)
{
	int r;

	snprintf(folder, sizeof(folder), "%s/" RG_ACTIVE_FOLDER, clu_path(CLU_PATH_RUN));
	r = clu_path_mkdirs(folder, 0);
	dir = r == 0 ? opendir(folder) : NULL;
	if (!dir || (incomplete && mkdirat(dirfd(dir), INCOMPLETE, 0755) < 0 && errno != EEXIST)) {
		r = r < 0 ? r : -errno;
		clu_buf_printf(why, "%s cannot be made: %s. Repair the file system", folder, strerror(-r));
		return r;
	}
	for (const struct dirent *e; r == 0 && (e = readdir(dir));)
		if (*e->d_name != '.')
			r = check_agent(agents, e->d_name, why);
	return r;
}

void rg_active_dir_close(void)
{
	if (dir)
		closedir(dir);
	dir = NULL;
}

bool rg_active_dir_has(const char *name)
{
	struct stat st;

	return fstatat(dirfd(dir), name, &st, AT_SYMLINK_NOFOLLOW) == 0 || errno != ENOENT;
}

static void report(const char *name, int error)
{
	if (error && error != last_error)
		clu_log(CLU_ERR, "%s/%s cannot be updated: %s. Repair the file system, and let the service be checked before "
				 "rgmanager is restarted",
			folder, name, strerror(error));
	last_error = error;
}

static void add(const char *name, const char *type)
{
	if (!type)
		report(name, ENOENT);
	else
		report(name, symlinkat(type, dirfd(dir), name) < 0 && errno != EEXIST ? errno : 0);
}

void rg_active_dir_add(const struct rg_agents *agents, const struct rg_active_request *q)
{
	add(q->name, rg_agents_type_at(agents, q->agent));
}

void rg_active_dir_add_type(const struct rg_active_request *q)
{
	add(q->name, q->agent);
}

void rg_active_dir_remove(const struct rg_active_request *q)
{
	if (unlinkat(dirfd(dir), q->name, 0) < 0 && errno != ENOENT)
		report(q->name, errno);
}
