/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the verbs that write files share: a draft that tools can read, its digest, and the lock. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "console_verbs.h"

bool console_digest(const void *data, size_t len, char ret[CONSOLE_DIGEST_SIZE])
{
	uint8_t sum[CONSOLE_DIGEST_SIZE / 2];
	size_t size = CONSOLE_DIGEST_SIZE;

	return gnutls_hash_fast(GNUTLS_DIG_SHA256, data, len, sum) >= 0 &&
	       gnutls_hex_encode(&(gnutls_datum_t){ sum, sizeof(sum) }, ret, &size) >= 0;
}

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

int console_lock_files(void)
{
	char path[PATH_MAX];
	int fd, r = clu_path_mkdirs(clu_path(CLU_PATH_RUN), 0);

	if (r < 0)
		return r;
	snprintf(path, sizeof(path), "%s/console-files.lock", clu_path(CLU_PATH_RUN));
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	return fd < 0 || flock(fd, LOCK_EX) ? -errno : 0;
}

int console_write_file(const char *path, const void *data, size_t len, mode_t mode)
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

struct console_answer console_write_json(const char *path, const json_t *content)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	console_dump(content, &text);
	r = text.error ? text.error : console_write_file(path, text.data, text.len, 0600);
	clu_buf_free(&text);
	return r < 0 ? console_error(500, "Cannot write %s: %s", path, strerror(-r)) : (struct console_answer){ 200, NULL };
}
