/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fenced_holdings.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_definitions.h"
#include "clu_path.h"
#include "mount_table.h"

#define DLM_CONTROLD_LOCK "/run/dlm_controld/dlm_controld.pid"

static const char *in_run(const char *name, char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/%s", clu_path(CLU_PATH_RUN), name);
	return ret;
}

static bool may_exist(const char *name)
{
	char path[PATH_MAX];

	return access(in_run(name, path), F_OK) == 0 || errno != ENOENT;
}

/* dlmd gives the file one byte while no program has a handle or a lock. */
static bool may_hold_locks(void)
{
	char path[PATH_MAX];
	struct stat st;

	return stat(in_run("dlmd.spaces", path), &st) == 0 ? st.st_size != 1 : errno != ENOENT;
}

static bool is_locked(const char *path)
{
	struct flock lock = { .l_type = F_WRLCK };
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	bool locked;

	if (fd < 0)
		return errno != ENOENT;
	locked = fcntl(fd, F_OFD_GETLK, &lock) < 0 || lock.l_type != F_UNLCK;
	close(fd);
	return locked;
}

bool fenced_kernel_has_locks(struct clu_buf *why)
{
	struct mount_table mounts;
	int r = mount_table_read("/proc/self/mountinfo", &mounts);
	struct dirent *e;
	DIR *d;

	if (r < 0 && r != -ENOENT)
		clu_buf_printf(why, "cannot read /proc/self/mountinfo: %s\n", strerror(-r));
	for (size_t i = 0; i < mounts.n; i++) {
		const struct mount_entry *m = &mounts.entries[i];

		if (!strcmp(m->type, "gfs2") || !strcmp(m->type, "gfs"))
			clu_buf_printf(why, "found %s file system mounted from %s on %s\n", m->type, m->source, m->dir);
	}
	mount_table_free(&mounts);
	d = opendir("/sys/kernel/dlm");
	while (d && (e = readdir(d)))
		if (e->d_name[0] != '.')
			clu_buf_printf(why, "found dlm lockspace /sys/kernel/dlm/%s\n", e->d_name);
	if (d)
		closedir(d);
	return why->len > 0 || why->error;
}

uint32_t fenced_count_services(void)
{
	return clu_path_count_in_run(CLU_DEFINITIONS_DIR);
}

bool fenced_abandoned(void)
{
	return may_exist(FDOM_JOINED_FILE);
}

/* gnbd_serv's lock on this file lasts until its last write has landed (serv_drain.h). */
bool fenced_storage_busy(void *ctx)
{
	char path[PATH_MAX];

	return is_locked(in_run("gnbd_serv.writes", path));
}

unsigned fenced_holdings(void *ctx)
{
	struct clu_buf found = CLU_BUF_INIT;
	unsigned holdings = 0;

	if (fenced_count_services())
		holdings |= FDOM_HOLDS_SERVICE;
	if (may_hold_locks())
		holdings |= FDOM_HOLDS_LOCKSPACE;
	if (clu_path_count_in_run("gnbd"))
		holdings |= FDOM_HOLDS_IMPORT;
	/* Even without a lock space, this node's dlm_controld would have the nodes fenced that it has lost. */
	if (fenced_kernel_has_locks(&found) || is_locked(DLM_CONTROLD_LOCK))
		holdings |= FDOM_HOLDS_KERNEL_LOCKS;
	clu_buf_free(&found);
	return holdings;
}
