/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "task_host.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <syslog.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"

#define MAX_FILE (4u << 20)

const char *task_hostname(void)
{
	static char host[HOST_NAME_MAX + 1];

	gethostname(host, sizeof(host) - 1);
	return host;
}

int task_lock_files(void)
{
	int fd, r = clu_path_mkdirs(clu_path(CLU_PATH_RUN), 0);

	if (r < 0)
		return r;
	fd = open(task_format("%s/console-files.lock", clu_path(CLU_PATH_RUN)), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	return fd < 0 || flock(fd, LOCK_EX) ? -errno : fd;
}

int task_write_file(const char *path, const void *data, size_t len, mode_t mode)
{
	char folder[PATH_MAX];
	char *slash;
	int r = 0;

	snprintf(folder, sizeof(folder), "%s", path);
	slash = strrchr(folder, '/');
	if (slash && slash != folder) {
		*slash = 0;
		r = access(folder, F_OK) ? clu_path_mkdirs(folder, !(mode & 077)) : 0;
	}
	return r < 0 ? r : clu_store_write(path, data, len, mode);
}

const char *task_file_text(const char *path)
{
	struct clu_buf text = CLU_BUF_INIT;

	return clu_store_read(path, MAX_FILE, &text) < 0 ? "" : clu_buf_text(&text);
}

static bool has_link(const char *prefix, const char *service)
{
	return readlink(task_format("%s%s.service", prefix, service), (char[1]){ 0 }, 1) > 0;
}

bool task_unit_runs(const char *service)
{
	return has_link("/run/systemd/units/invocation:", service);
}

bool task_unit_is_enabled(const char *service)
{
	return has_link("/etc/systemd/system/multi-user.target.wants/", service);
}

int task_drop_root(const char *user)
{
	const struct passwd *pw = getpwnam(user);

	if (!pw || !pw->pw_uid || !pw->pw_gid)
		return -ENOENT;
	if (chdir("/") || setgroups(0, NULL) || setresgid(pw->pw_gid, pw->pw_gid, pw->pw_gid) ||
		setresuid(pw->pw_uid, pw->pw_uid, pw->pw_uid) || prctl(PR_SET_DUMPABLE, 0))
		return -errno;
	return 0;
}

static void to_syslog(const char *action, const char *command, const char *status)
{
	syslog(LOG_AUTHPRIV | LOG_NOTICE, "%s: %s: %s", action, command, status);
}

void (*task_audit)(const char *action, const char *command, const char *status) = to_syslog;
