/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who did what: one JSON object a line in console-audit.log, and the same in syslog. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "clu_path.h"
#include "console_verbs.h"
#include "clu_table.h"

#define LISTED_BYTES 131072L

static const char *audit_path(char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/console-audit.log", clu_path(CLU_PATH_LOG));
	return ret;
}

/* A full disk does not keep an operator from acting. */
void console_audit(const struct console_call *c, const char *action, const char *command, const char *status)
{
	json_t *j = json_pack("{s:I, s:s, s:s, s:s, s:o, s:o}", "time", (json_int_t)time(NULL), "user", c->user, "address",
		c->address,
		"action", action, "command", clu_json_text(command), "status", clu_json_text(status));
	struct clu_buf line = CLU_BUF_INIT;
	char path[PATH_MAX];
	int fd;

	console_dump(j, &line);
	clu_buf_str(&line, "\n");
	clu_path_mkdirs(clu_path(CLU_PATH_LOG), 0);
	fd = open(audit_path(path), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0 || write(fd, line.data, line.len) != (ssize_t)line.len)
		syslog(LOG_AUTHPRIV | LOG_ERR, "cannot write %s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	syslog(LOG_AUTHPRIV | LOG_NOTICE, "%s", clu_buf_text(&line));
	clu_buf_free(&line);
	json_decref(j);
}

struct console_answer console_audit_list(const struct console_call *c)
{
	char path[PATH_MAX], *line = NULL;
	FILE *f = fopen(audit_path(path), "re");
	json_t *list = json_array();
	size_t size = 0;

	if (!f && errno != ENOENT)
		return console_error(500, "Cannot read %s: %s", path, strerror(errno));
	if (f && fseek(f, -LISTED_BYTES, SEEK_END))
		rewind(f);
	/* The first line may be cut, and then does not parse. */
	while (f && getline(&line, &size, f) > 0)
		if (*line == '{')
			json_array_insert_new(list, 0, json_loads(line, 0, NULL));
	free(line);
	if (f)
		fclose(f);
	return console_ok(json_pack("{s:o}", "audit", list));
}
