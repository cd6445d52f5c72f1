/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the verbs that write files share: a draft that tools can read. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "console_verbs.h"
#include "task_host.h"

int console_draft_open(const char *text, char ret[PATH_MAX])
{
	int fd = memfd_create("draft", MFD_CLOEXEC);

	if (fd < 0 || dprintf(fd, "%s", text) < 0)
		return -errno;
	snprintf(ret, PATH_MAX, "/proc/%d/fd/%d", (int)getpid(), fd);
	return 0;
}

void console_draft_rename(const char *said, const char *path, const char *name, struct clu_buf *ret)
{
	for (const char *at; (at = strstr(said, path)); said = at + strlen(path))
		clu_buf_printf(ret, "%.*s%s", (int)(at - said), said, name);
	clu_buf_str(ret, said);
}

struct console_answer console_write_json(const char *path, const json_t *content)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	console_dump(content, &text);
	r = text.error ? text.error : task_write_file(path, text.data, text.len, 0600);
	clu_buf_free(&text);
	return r < 0 ? console_error(500, "Cannot write %s: %s", path, strerror(-r)) : (struct console_answer){ 200, NULL };
}
