/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_active_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_path.h"
#include "clu_store.h"

#define TYPE_MAX 512

static char folder[PATH_MAX];
static DIR *dir;
static int last_error; /* a full file system is logged once, not with every check */

/* A file without a whole line was being written when its daemon died, and the start had not begun. */
static int check_agent(struct rg_agents *agents, const char *name, struct clu_buf *why)
{
	const struct rg_registry registry = rg_agents_registry(agents);
	struct clu_buf path = CLU_BUF_INIT, type = CLU_BUF_INIT;
	const char *lack = "";
	char *end;
	int r;

	clu_buf_printf(&path, "%s/%s", folder, name);
	r = clu_store_read(clu_buf_text(&path), TYPE_MAX, &type);
	end = type.len ? memchr(type.data, '\n', type.len) : NULL;
	if (r < 0) {
		clu_buf_printf(why, "%s cannot be read: %s. Make sure that this resource is stopped, then remove the file",
			clu_buf_text(&path), strerror(-r));
	} else if (!end) {
		r = unlinkat(dirfd(dir), name, 0) < 0 ? -errno : 0;
		if (r < 0)
			clu_buf_printf(why, "%s cannot be removed: %s. Repair the file system", clu_buf_text(&path), strerror(-r));
	} else {
		*end = '\0';
		r = registry.lookup(registry.ctx, type.data, &lack) ? 0 : -ENOENT;
		if (r < 0)
			clu_buf_printf(why,
				"%s may be active on this node, and could not be stopped: this node %s. Install the agent, or "
				"reboot, or stop the resource by hand and remove %s",
				name, lack, clu_buf_text(&path));
	}
	clu_buf_free(&path);
	clu_buf_free(&type);
	return r;
}

int rg_active_dir_open(struct rg_agents *agents, struct clu_buf *why)
{
	int r;

	snprintf(folder, sizeof(folder), "%s/rgmanager.active", clu_path(CLU_PATH_RUN));
	r = clu_path_mkdirs(folder, 0);
	dir = r == 0 ? opendir(folder) : NULL;
	if (!dir) {
		r = r < 0 ? r : -errno;
		clu_buf_printf(why, "%s cannot be opened: %s. Repair the file system", folder, strerror(-r));
		return r;
	}
	for (const struct dirent *e; r == 0 && (e = readdir(dir));)
		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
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
	return faccessat(dirfd(dir), name, F_OK, 0) == 0;
}

static void report(const char *name, int error)
{
	if (error && error != last_error)
		clu_log(CLU_ERR, "%s/%s cannot be updated: %s. Repair the file system before rgmanager is restarted", folder, name,
			strerror(error));
	last_error = error;
}

void rg_active_dir_add(const struct rg_agents *agents, const struct rg_active_request *q)
{
	const int fd = openat(dirfd(dir), q->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	const char *type;
	int error;

	if (fd < 0) {
		if (errno != EEXIST)
			report(q->name, errno);
		return;
	}
	type = rg_agents_type_at(agents, q->agent);
	error = !type ? ENOENT : 0;
	if (type && dprintf(fd, "%s\n", type) < 0)
		error = errno;
	close(fd);
	if (error)
		(void)unlinkat(dirfd(dir), q->name, 0); /* the next check tries again */
	report(q->name, error);
}

void rg_active_dir_remove(const struct rg_active_request *q)
{
	if (unlinkat(dirfd(dir), q->name, 0) < 0 && errno != ENOENT)
		report(q->name, errno);
}
