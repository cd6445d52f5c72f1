/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files and folders. */
#include "config.h"

#include "pga.h"

#include <fcntl.h>
#include <libgen.h>
#include <sys/statvfs.h>

#include "clu_store.h"

#define MAX_FILE (4u << 20)

static int is_visible(const struct dirent *e)
{
	return e->d_name[0] != '.' && strcmp(e->d_name, "lost+found") != 0;
}

struct pga_listing pga_list(const char *folder)
{
	struct pga_listing l = { 0 };

	l.n = scandir(folder, &l.entry, is_visible, alphasort);
	if (l.n < 0)
		l.n = 0;
	return l;
}

void pga_listing_free(struct pga_listing *l)
{
	while (l->n)
		free(l->entry[--l->n]);
	free(l->entry);
}

bool pga_exists(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0;
}

bool pga_in_data(const struct pga *a, const char *name)
{
	return pga_exists(TEXT("%s/%s", a->data, name));
}

const char *pga_read(const char *path, struct clu_buf *ret)
{
	int r;

	clu_buf_free(ret);
	r = clu_store_read(path, MAX_FILE, ret);
	ret->error = r == -ENOENT ? 0 : r;
	return clu_buf_text(ret);
}

static bool cannot_write(struct pga *a, const char *path, int error)
{
	return pga_fail(a, "%s cannot be written: %s; check the free space, and the rights of %s", path, strerror(error), a->user);
}

/* A backup program may rely on the group's right to read the data folder. */
bool pga_write(struct pga *a, const char *path, const char *text)
{
	struct stat st;
	int r = clu_store_write(path, text, strlen(text), stat(a->data, &st) == 0 ? 0600 | (st.st_mode & 0040) : 0600);

	return r == 0 || cannot_write(a, path, -r);
}

bool pga_write_buf(struct pga *a, const char *path, const struct clu_buf *text)
{
	return text->error ? cannot_write(a, path, -text->error) : pga_write(a, path, clu_buf_text(text));
}

const char *pga_parent(const char *path, char ret[PATH_MAX])
{
	pga_format(ret, "%s", path);
	return dirname(ret);
}

bool pga_sync_parent(struct pga *a, const char *path)
{
	char parent[PATH_MAX];
	int fd = open(pga_parent(path, parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool ok = (fd >= 0 && fsync(fd) == 0) || cannot_write(a, path, errno);

	if (fd >= 0)
		close(fd);
	return ok;
}

bool pga_rename(struct pga *a, const char *from, const char *to)
{
	if (rename(from, to) < 0)
		return pga_fail(a, "%s cannot be renamed to %s: %s", from, to, strerror(errno));
	return pga_sync_parent(a, to);
}

bool pga_unlink(struct pga *a, const char *path)
{
	if (remove(path) == 0)
		return pga_sync_parent(a, path);
	return errno == ENOENT || pga_fail(a, "%s cannot be removed: %s", path, strerror(errno));
}

bool pga_mkdir(struct pga *a, const char *path)
{
	if (mkdir(path, 0700) == 0)
		return pga_sync_parent(a, path);
	return errno == EEXIST || cannot_write(a, path, errno);
}

bool pga_remove_tree(struct pga *a, const char *path)
{
	return !pga_exists(path) || pga_run(a, PGA_LONG_S, ARGV("rm", "-rf", "--", path), NULL);
}

bool pga_copy_tree(struct pga *a, const char *from, const char *to)
{
	return pga_run(a, PGA_LONG_S, ARGV("cp", "-afLT", "--reflink=auto", "--", from, to), NULL) &&
	       pga_run(a, PGA_LONG_S, ARGV("find", to, "-exec", "sync", "--", "{}", "+"), NULL);
}

bool pga_tree_size(struct pga *a, const char *path, uint64_t *ret)
{
	PGA_BUF(out);

	if (!pga_run(a, PGA_LONG_S, ARGV("du", "-sLB1", "--exclude=lost+found", "--", path), &out))
		return false;
	*ret = strtoull(clu_buf_text(&out), NULL, 10);
	return true;
}

uint64_t pga_free_space(const char *path)
{
	struct statvfs fs;

	return statvfs(path, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : 0;
}

bool pga_has_flag(const struct pga *a, const char *name)
{
	return pga_exists(TEXT("%s/%s", a->state, name));
}

bool pga_set_flag(struct pga *a, const char *name, const char *text)
{
	const char *path = TEXT("%s/%s", a->state, name);
	int r = 0;

	pga_act_as_root(a, true);
	if (text)
		r = clu_store_write(path, text, strlen(text), 0644);
	else if (unlink(path) < 0 && errno != ENOENT)
		r = -errno;
	pga_act_as_root(a, false);
	return r == 0 || pga_fail(a, "%s cannot be written: %s", path, strerror(-r));
}
