/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_readers.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "clu_store.h"
#include "preflight_listen.h"

#define MAX_COMMAND (1u << 16)

static const struct server {
	const char *program; /* how its command line begins, without the folder */
	const char *option, *usual_file;
} servers[] = {
	{ "nginx: master process ", " -c ", "/etc/nginx/nginx.conf" },
	{ "apache2 ", " -f ", "/etc/apache2/apache2.conf" },
	{ "httpd ", " -f ", "/etc/httpd/conf/httpd.conf" },
};

static bool serves(const struct server *s, const char *command, const char *dir)
{
	const char *slash = memrchr(command, '/', strcspn(command, " ")), *option = strstr(command, s->option);
	const char *name = option ? option + strlen(s->option) : s->usual_file;
	char file[PATH_MAX];

	if (strncmp(slash ? slash + 1 : command, s->program, strlen(s->program)) != 0 || *name != '/')
		return false;
	snprintf(file, sizeof(file), "%.*s", (int)strcspn(name, " "), name);
	return preflight_serves_from(file, dir);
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
