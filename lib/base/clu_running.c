/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_running.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "clu_path.h"

static bool lock_path(const char *daemon, char ret[PATH_MAX])
{
	return snprintf(ret, PATH_MAX, "%s/%s.pid", clu_path(CLU_PATH_RUN), daemon) < PATH_MAX;
}

bool clu_running_ever(const char *daemon)
{
	char path[PATH_MAX];

	return lock_path(daemon, path) && (access(path, F_OK) == 0 || errno != ENOENT);
}

bool clu_running(const char *daemon)
{
	char path[PATH_MAX];
	bool held;
	int fd;

	if (!lock_path(daemon, path))
		return false;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	held = flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK;
	close(fd);
	return held;
}

/* Told by its socket, which belongs to this network namespace as corosync's do. libqb may make it abstract, or a file. */
bool clu_running_pacemaker(void)
{
	FILE *sockets = fopen("/proc/net/unix", "re");
	char line[512];
	bool found = false;

	while (sockets && !found && fgets(line, sizeof(line), sockets))
		found = strstr(line, " @pacemakerd@") || strstr(line, " @pacemakerd\n") || strstr(line, "/pacemakerd\n");
	if (sockets)
		fclose(sockets);
	return found;
}

struct version_record {
	uint64_t pid, version;
};

static int open_version(const char *daemon, int flags)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.version", clu_path(CLU_PATH_RUN), daemon);
	return open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0644);
}

/* One small write in place, which a reader sees whole. */
int clu_running_set_version(const char *daemon, uint64_t version)
{
	const struct version_record record = { (uint64_t)getpid(), version };
	int fd = open_version(daemon, O_WRONLY | O_CREAT);
	int r = fd < 0 || write(fd, &record, sizeof(record)) < 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	return r;
}

uint64_t clu_running_version(const char *daemon)
{
	struct version_record record;
	int fd = open_version(daemon, O_RDONLY);
	bool whole = fd >= 0 && read(fd, &record, sizeof(record)) == (ssize_t)sizeof(record);

	if (fd >= 0)
		close(fd);
	return whole && record.pid && record.pid <= INT_MAX && !clu_running_ended((pid_t)record.pid) ? record.version : 0;
}

bool clu_running_ended(pid_t pid)
{
	char path[32], stat[512], *end;
	ssize_t n = -1;
	int fd;

	if (kill(pid, 0) < 0 && errno == ESRCH)
		return true;
	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0) {
		n = read(fd, stat, sizeof(stat) - 1);
		close(fd);
	}
	stat[n > 0 ? n : 0] = '\0';
	end = strrchr(stat, ')');
	return end && end[1] == ' ' && (end[2] == 'Z' || end[2] == 'X');
}

/* The control group of a process. */
static bool read_group(pid_t pid, char *ret, size_t size)
{
	char path[40];
	ssize_t n = -1;
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0) {
		n = read(fd, ret, size - 1);
		close(fd);
	}
	ret[n > 0 ? n : 0] = '\0';
	return n > 0;
}

bool clu_running_left_in_unit(pid_t pid)
{
	const char *started = secure_getenv("SYSTEMD_EXEC_PID");
	char own[PATH_MAX], other[PATH_MAX];

	return started && atoi(started) == getpid() && pid > 1 && read_group(getpid(), own, sizeof(own)) &&
	       read_group(pid, other, sizeof(other)) && !strcmp(own, other);
}
