/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "gnbd_state.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_client.h"
#include "clu_path.h"
#include "clu_running.h"
#include "clu_store.h"
#include "gnbd_line.h"

#define FILE_MAX 4096u
#define ASK_MS 10000u
#define PLAIN_NAME_MAX 40u

enum kind { TEXT,
	NUMBER,
	LARGE,
	FLAG };

static const struct field {
	const char *name;
	enum kind kind;
	size_t off, size;
} fields[] = {
#define FIELD(f, kind)                                                                        \
	{                                                                                     \
#f, kind, offsetof(struct gnbd_state, f), sizeof(((struct gnbd_state *)0)->f) \
	}
	FIELD(name, TEXT),
	FIELD(server, TEXT),
	FIELD(node, TEXT),
	FIELD(uid, TEXT),
	FIELD(import, TEXT),
	FIELD(state, TEXT),
	FIELD(declared, TEXT),
	FIELD(index, NUMBER),
	FIELD(port, NUMBER),
	FIELD(pid, NUMBER),
	FIELD(timeout, NUMBER),
	FIELD(connections, NUMBER),
	FIELD(sectors, LARGE),
	FIELD(readonly, FLAG),
	FIELD(cached, FLAG),
	FIELD(standalone, FLAG),
	FIELD(version, NUMBER),
	FIELD(disk_id, TEXT),
	FIELD(attachment, TEXT),
	FIELD(volume, TEXT),
	FIELD(mirror, TEXT),
	FIELD(lineage, LARGE),
	FIELD(server_boot, TEXT),
	FIELD(bytes, LARGE),
	FIELD(epoch, LARGE),
	FIELD(file_record, LARGE),
	FIELD(file_changes, LARGE),
	FIELD(fenced_us, LARGE),
	FIELD(since_us, LARGE),
	FIELD(login_ms, LARGE),
	FIELD(writes_pending, FLAG),
#undef FIELD
};
#define N_FIELDS (sizeof(fields) / sizeof(*fields))

void gnbd_state_path(const char *name, char *ret, unsigned size)
{
	snprintf(ret, size, "%s/gnbd/%s", clu_path(CLU_PATH_RUN), name);
}

bool gnbd_state_good_name(const char *name)
{
	if (!*name || *name == '.' || strlen(name) >= sizeof(((struct gnbd_state *)0)->name))
		return false;
	for (const unsigned char *p = (const unsigned char *)name; *p; p++)
		if (*p <= ' ' || *p == '/' || *p == 127)
			return false;
	return true;
}

void gnbd_state_text(const struct gnbd_state *s, struct clu_buf *ret)
{
	for (unsigned i = 0; i < N_FIELDS; i++) {
		const void *at = (const char *)s + fields[i].off;

		uint64_t number = 0;

		if (fields[i].kind == TEXT) {
			clu_buf_printf(ret, "%s=%s\n", fields[i].name, (const char *)at);
			continue;
		}
		if (fields[i].kind == LARGE)
			number = *(const uint64_t *)at;
		else if (fields[i].kind == NUMBER)
			number = *(const uint32_t *)at;
		else
			number = *(const bool *)at;
		clu_buf_printf(ret, "%s=%" PRIu64 "\n", fields[i].name, number);
	}
}

int gnbd_state_write(const struct gnbd_state *s)
{
	struct clu_buf b = CLU_BUF_INIT;
	char path[PATH_MAX], dir[PATH_MAX];
	int r;

	gnbd_state_text(s, &b);
	snprintf(dir, sizeof(dir), "%s/gnbd", clu_path(CLU_PATH_RUN));
	gnbd_state_path(s->name, path, sizeof(path));
	r = clu_path_mkdirs(dir, 1);
	if (!r)
		r = b.error ? b.error : clu_store_write(path, b.data, b.len, 0600);
	clu_buf_free(&b);
	return r;
}

static void take(struct gnbd_state *s, const char *name, const char *value)
{
	for (unsigned i = 0; i < N_FIELDS; i++) {
		char *at = (char *)s + fields[i].off;

		if (strcmp(fields[i].name, name))
			continue;
		if (fields[i].kind == TEXT)
			snprintf(at, fields[i].size, "%s", value);
		else if (fields[i].kind == NUMBER)
			*(uint32_t *)at = (uint32_t)strtoul(value, NULL, 10);
		else if (fields[i].kind == LARGE)
			*(uint64_t *)at = strtoull(value, NULL, 10);
		else
			*(bool *)at = value[0] == '1';
	}
}

int gnbd_state_parse(char *text, struct gnbd_state *ret)
{
	char *save = NULL;

	memset(ret, 0, sizeof(*ret));
	for (char *line = strtok_r(text, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
		char *equals = strchr(line, '=');

		if (!equals)
			continue;
		*equals = '\0';
		take(ret, line, equals + 1);
	}
	return gnbd_state_good_name(ret->name) ? 0 : -ENOENT;
}

int gnbd_state_read(const char *name, struct gnbd_state *ret)
{
	struct clu_buf b = CLU_BUF_INIT;
	char path[PATH_MAX];
	int r;

	if (!gnbd_state_good_name(name))
		return -ENOENT;
	gnbd_state_path(name, path, sizeof(path));
	r = clu_store_read(path, FILE_MAX, &b);
	if (r >= 0)
		r = b.data ? gnbd_state_parse(b.data, ret) : -ENOENT;
	clu_buf_free(&b);
	return r < 0 ? r : strcmp(ret->name, name) ? -ENOENT
						   : 0;
}

static void names(const struct gnbd_state *s, char by_name[300], char by_index[300])
{
	snprintf(by_name, 300, "/dev/gnbd/%s", s->name);
	snprintf(by_index, 300, "/dev/gnbd%u", s->index);
}

int gnbd_state_link(const struct gnbd_state *s)
{
	char target[32], by_name[300], by_index[300];

	names(s, by_name, by_index);
	(void)mkdir("/dev/gnbd", 0755);
	(void)unlink(by_name);
	(void)unlink(by_index);
	snprintf(target, sizeof(target), "../nbd%u", s->index);
	return symlink(target, by_name) < 0 || symlink(target + 3, by_index) < 0 ? -errno : 0;
}

void gnbd_state_remove(const struct gnbd_state *s)
{
	char path[PATH_MAX], by_name[300], by_index[300];

	names(s, by_name, by_index);
	(void)unlink(by_name);
	(void)unlink(by_index);
	gnbd_state_path(s->name, path, sizeof(path));
	(void)unlink(path);
}

static int by_index(const void *a, const void *b)
{
	uint32_t x = ((const struct gnbd_state *)a)->index, y = ((const struct gnbd_state *)b)->index;

	return x < y ? -1 : x > y;
}

unsigned gnbd_state_all(struct gnbd_state *ret, unsigned max)
{
	char path[PATH_MAX];
	struct dirent *e;
	unsigned n = 0;
	DIR *d;

	snprintf(path, sizeof(path), "%s/gnbd", clu_path(CLU_PATH_RUN));
	d = opendir(path);
	while (d && n < max && (e = readdir(d)) != NULL)
		if (e->d_name[0] != '.' && gnbd_state_read(e->d_name, &ret[n]) == 0)
			n++;
	if (d)
		closedir(d);
	qsort(ret, n, sizeof(*ret), by_index);
	return n;
}

void gnbd_state_backend(const struct gnbd_state *s, char ret[GNBD_BACKEND_MAX])
{
	snprintf(ret, GNBD_BACKEND_MAX, "%s:%u/%s", s->server, s->port, s->name);
}

bool gnbd_state_sysfs(const struct gnbd_state *s, const char *name, char *ret, size_t size)
{
	char path[96];

	snprintf(path, sizeof(path), "/sys/block/nbd%u/%s", s->index, name);
	return gnbd_line(path, ret, size);
}

bool gnbd_state_has_device(const struct gnbd_state *s)
{
	char backend[GNBD_BACKEND_MAX], want[GNBD_BACKEND_MAX];

	gnbd_state_backend(s, want);
	errno = 0;
	/* A shortage of memory or descriptors is no sign that the device has gone. */
	if (!gnbd_state_sysfs(s, "backend", backend, sizeof(backend)))
		return errno != ENOENT && errno != ENODEV;
	return !*backend || !strcmp(backend, want);
}

void gnbd_state_daemon(const struct gnbd_state *s, char ret[GNBD_DAEMON_MAX])
{
	const size_t plain = strspn(s->name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

	snprintf(ret, GNBD_DAEMON_MAX, "gnbd_recvd-%.*s", (int)PLAIN_NAME_MAX,
		!s->name[plain] && plain <= PLAIN_NAME_MAX ? s->name : s->import);
}

int gnbd_state_ask(const struct gnbd_state *s, const char *request)
{
	struct clu_buf answer = CLU_BUF_INIT;
	char daemon[GNBD_DAEMON_MAX];
	int r;

	gnbd_state_daemon(s, daemon);
	r = clu_client_once(daemon, request, strlen(request), ASK_MS, &answer);
	clu_buf_free(&answer);
	return r;
}

bool gnbd_state_alive(const struct gnbd_state *s)
{
	char daemon[GNBD_DAEMON_MAX];

	gnbd_state_daemon(s, daemon);
	return clu_running(daemon);
}
