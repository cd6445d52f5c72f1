/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_readers.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "clu_store.h"
#include "preflight_listen.h"

#define MAX_COMMAND (1u << 16)

static const struct server {
	const char *program; /* how its command line begins, without the folder */
	const char *file_option, *usual_file;
	const char *usual_root; /* of relative paths; NULL: the folder of the file */
} servers[] = {
	{ "nginx: master process ", " -c ", "/etc/nginx/nginx.conf", NULL },
	{ "apache2 ", " -f ", "/etc/apache2/apache2.conf", "/etc/apache2" },
	{ "httpd ", " -f ", "/etc/httpd/conf/httpd.conf", "/etc/httpd" },
};

static void read_option(const char *command, const char *option, const char *otherwise, char ret[PATH_MAX])
{
	const char *found = strstr(command, option), *value = found ? found + strlen(option) : otherwise;

	snprintf(ret, PATH_MAX, "%.*s", (int)strcspn(value, " "), value);
}

static bool serves(const struct server *s, const char *command, const char *dir)
{
	const char *slash = memrchr(command, '/', strcspn(command, " "));
	char file[PATH_MAX], root[PATH_MAX];

	if (strncmp(slash ? slash + 1 : command, s->program, strlen(s->program)) != 0)
		return false;
	read_option(command, s->file_option, s->usual_file, file);
	read_option(command, " -d ", s->usual_root ?: file, root);
	return preflight_serves_from(file, s->usual_root ? root : dirname(root), dir);
}

bool mount_is_served_by(pid_t pid, const char *dir)
{
	struct clu_buf command = CLU_BUF_INIT;
	bool found = false;
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
	if (clu_store_read(path, MAX_COMMAND, &command) == 0) {
		for (size_t i = 0; i < command.len; i++)
			if (!command.data[i])
				command.data[i] = ' ';
		for (size_t i = 0; i < sizeof(servers) / sizeof(servers[0]) && !found; i++)
			found = serves(&servers[i], clu_buf_text(&command), dir);
	}
	clu_buf_free(&command);
	return found;
}
