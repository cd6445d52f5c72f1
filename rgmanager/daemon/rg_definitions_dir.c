/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_definitions_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_definitions.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_store.h"
#include "rg_device.h"
#include "rg_rm.h"

#define DOCUMENT ".document" /* the newest one */
#define NEW_LINK ".new"
#define INCOMPLETE ".incomplete" /* the folder was made after an earlier release had run */
#define OLD_FOLDER "rgmanager.active" /* of release 0.2.0 */
#define SLASH '\001' /* stands for a slash in a service's name; XML cannot hold it */
#define MAX_RECORDS (2 * RG_MAX_SERVICES)

struct found {
	char service[RG_NAME_MAX];
	ino_t inode;
	struct clu_buf document; /* only of the first with that inode */
};

static char folder[PATH_MAX];
static DIR *dir;
static struct found *found;
static struct rg_definition_record *records;
static unsigned n_found;
static struct clu_buf document;
static bool is_written;
static int last_error; /* a full file system is logged once */

static void replace(char ret[RG_NAME_MAX], const char *name, char from, char to)
{
	snprintf(ret, RG_NAME_MAX, "%.*s", RG_NAME_MAX - 1, name);
	for (char *c = ret; (c = strchr(c, from));)
		*c = to;
}

static int compare_found(const void *a, const void *b)
{
	const struct found *x = a, *y = b;

	return x->inode != y->inode ? (x->inode < y->inode ? -1 : 1) : strcmp(x->service, y->service);
}

static int read_document(struct found *f, struct clu_buf *why)
{
	struct clu_buf path = CLU_BUF_INIT;
	char name[RG_NAME_MAX];
	int r;

	replace(name, f->service, '/', SLASH);
	clu_buf_printf(&path, "%s/%s", folder, name);
	r = clu_store_read(clu_buf_text(&path), 2 * (size_t)CLU_CONF_MAX_BYTES, &f->document);
	if (r < 0)
		clu_buf_printf(why, "%s cannot be read: %s. Make sure that this service is stopped, then remove the file",
			clu_buf_text(&path), strerror(-r));
	clu_buf_free(&path);
	return r;
}

static int read_records(struct clu_buf *why)
{
	const struct found *first = NULL;

	for (const struct dirent *e; n_found < MAX_RECORDS && (e = readdir(dir));) {
		if (*e->d_name == '.')
			continue;
		replace(found[n_found].service, e->d_name, SLASH, '/');
		found[n_found++].inode = e->d_ino;
	}
	qsort(found, n_found, sizeof(*found), compare_found);
	for (unsigned i = 0; i < n_found; i++) {
		if (!first || first->inode != found[i].inode) {
			int r = read_document(&found[i], why);

			if (r < 0)
				return r;
			first = &found[i];
		}
		records[i] = (struct rg_definition_record){ found[i].service, first->document.data, first->document.len };
	}
	return 0;
}

static const char *in_run(const char *name, char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/%s", clu_path(CLU_PATH_RUN), name);
	return ret;
}

static bool exists_in_run(const char *name)
{
	char path[PATH_MAX];

	return access(in_run(name, path), F_OK) == 0;
}

bool rg_definitions_dir_is_incomplete(void)
{
	return exists_in_run(OLD_FOLDER) ||
	       exists_in_run(exists_in_run(CLU_DEFINITIONS_DIR) ? CLU_DEFINITIONS_DIR "/" INCOMPLETE : "rgmanager.pid");
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	return remove(path);
}

/* Release 0.2.0 would trust its outdated folder after a downgrade. */
static int mark_incomplete(void)
{
	char path[PATH_MAX];

	if (mkdirat(dirfd(dir), INCOMPLETE, 0755) < 0 && errno != EEXIST)
		return -errno;
	return nftw(in_run(OLD_FOLDER, path), remove_entry, 4, FTW_DEPTH | FTW_PHYS) < 0 && errno != ENOENT ? -errno : 0;
}

static int check_agents(const struct rg_options *opt, struct clu_buf *why)
{
	struct clu_buf lack = CLU_BUF_INIT;
	const char *service = "";
	char name[RG_NAME_MAX];
	int r = rg_resume_check(opt, &service, &lack);

	replace(name, service, '/', SLASH);
	if (r == -ENOENT)
		clu_buf_printf(why,
			"a resource may be active on this node, and could not be stopped: this node %s. Install the agent, or "
			"reboot, or stop %s by hand and remove %s/%s",
			clu_buf_text(&lack), service, folder, name);
	else if (r < 0)
		clu_buf_str(why, strerror(-r));
	clu_buf_free(&lack);
	return r;
}

int rg_definitions_dir_open(struct rg_options *ret, struct clu_buf *why)
{
	int r;

	r = clu_path_mkdirs(in_run(CLU_DEFINITIONS_DIR, folder), 0);
	dir = r == 0 ? opendir(folder) : NULL;
	if (dir && ret->after_earlier_release)
		r = mark_incomplete();
	found = dir ? calloc(MAX_RECORDS, sizeof(*found)) : NULL;
	records = found ? calloc(MAX_RECORDS, sizeof(*records)) : NULL;
	if (r < 0 || !records) {
		r = r < 0 ? r : -errno;
		clu_buf_printf(why, "%s cannot be made: %s. Repair the file system", folder, strerror(-r));
		return r;
	}
	r = read_records(why);
	ret->keeps_definitions = true;
	ret->definitions = records;
	ret->n_definitions = n_found;
	return r < 0 ? r : check_agents(ret, why);
}

void rg_definitions_dir_close(void)
{
	while (n_found)
		clu_buf_free(&found[--n_found].document);
	free(found);
	free(records);
	found = NULL;
	records = NULL;
	clu_buf_free(&document);
	if (dir)
		closedir(dir);
	dir = NULL;
}

/* cluster.conf holds passwords. The file need not outlive the power, so nothing waits for a disk. */
static int write_document(void)
{
	int fd, r;
	ssize_t written;

	if (document.error)
		return document.error;
	if (unlinkat(dirfd(dir), DOCUMENT, 0) < 0 && errno != ENOENT)
		return -errno;
	fd = openat(dirfd(dir), DOCUMENT, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	written = write(fd, document.data, document.len);
	r = written < 0 ? -errno : -ENOSPC;
	close(fd);
	is_written = written == (ssize_t)document.len;
	return is_written ? 0 : r;
}

/* A rename replaces the record in one step. */
static int link_document(const char *name)
{
	const int fd = dirfd(dir);

	if (linkat(fd, DOCUMENT, fd, name, 0) == 0)
		return 0;
	if (errno != EEXIST || (unlinkat(fd, NEW_LINK, 0) < 0 && errno != ENOENT) || linkat(fd, DOCUMENT, fd, NEW_LINK, 0) < 0 ||
		renameat(fd, NEW_LINK, fd, name) < 0)
		return -errno;
	return 0;
}

static void report(const char *name, int error)
{
	if (error && error != last_error)
		clu_log(CLU_ERR, "%s/%s cannot be updated: %s. Repair the file system, and restart the service before rgmanager",
			folder, name, strerror(-error));
	last_error = error;
}

void rg_definitions_dir_use(const void *bytes, size_t len)
{
	clu_buf_free(&document);
	clu_buf_append(&document, bytes, len);
	is_written = false;
	report(DOCUMENT, write_document());
}

void rg_definitions_dir_add(const char *service)
{
	char name[RG_NAME_MAX];
	int r = is_written ? 0 : write_document();

	replace(name, service, '/', SLASH);
	report(name, r < 0 ? r : link_document(name));
}

void rg_definitions_dir_remove(const char *service)
{
	char name[RG_NAME_MAX];

	replace(name, service, '/', SLASH);
	if (unlinkat(dirfd(dir), name, 0) < 0 && errno != ENOENT)
		report(name, -errno);
}
