/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The console reads its settings and keys at its start. It records those files, and locks the record for as long as it runs. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_path.h"
#include "status_parts.h"

static int open_record(int flags)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/console.files", clu_path(CLU_PATH_RUN));
	return open(path, flags | O_CLOEXEC, 0600);
}

static json_t *stamp_of(const char *file)
{
	struct stat st;

	if (stat(file, &st) < 0)
		return json_null();
	return json_sprintf("%ju %jd.%ld", (uintmax_t)st.st_ino, (intmax_t)st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
}

int status_console_record(const char *const *files)
{
	int r = clu_path_mkdirs(clu_path(CLU_PATH_RUN), 0);
	const int fd = r < 0 ? -1 : open_record(O_WRONLY | O_CREAT);
	json_t *stamps;

	if (fd < 0)
		return r < 0 ? r : -errno;
	stamps = json_object();
	for (; *files; files++)
		json_object_set_new(stamps, *files, stamp_of(*files));
	r = lockf(fd, F_TLOCK, 0) < 0 || ftruncate(fd, 0) < 0 || json_dumpfd(stamps, fd, 0) < 0 ? -errno : 0;
	json_decref(stamps);
	if (r < 0)
		close(fd);
	return r;
}

json_t *status_console(void)
{
	const int fd = open_record(O_RDONLY);
	json_t *stamps = fd >= 0 && lockf(fd, F_TEST, 0) < 0 ? json_loadfd(fd, 0, NULL) : NULL, *changed = json_array(), *then;
	const char *file;

	json_object_foreach(stamps, file, then) {
		json_t *now = stamp_of(file);

		if (!json_equal(then, now))
			json_array_append_new(changed, json_string(file));
		json_decref(now);
	}
	json_decref(stamps);
	if (fd >= 0)
		close(fd);
	return changed;
}
