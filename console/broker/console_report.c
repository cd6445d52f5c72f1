/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This node's archive of cman_tool report. Daemons that hang make it take minutes, so it is written in the background.
 * It is read in chunks that fit a message to another console. A node keeps only its last archive.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <gnutls/gnutls.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "console_keys.h"
#include "console_verbs.h"
#include "task_secret.h"

#define CHUNK 45000
#define WRITE_SECONDS 900
#define OPEN_FOLDERS 8
#define NAME_SIZE (CONSOLE_SECRET_SIZE + 8)

/* Enters the folder and locks it. The descriptor, or a negative errno: -EWOULDBLOCK while an archive is being written. */
static int enter_folder(int lock)
{
	char path[PATH_MAX];
	struct stat st;
	int fd;

	snprintf(path, sizeof(path), "%s/console-report", clu_path(CLU_PATH_LOG));
	if (mkdir(path, 0700) && errno != EEXIST)
		return -errno;
	fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) || fchdir(fd) || flock(fd, lock | LOCK_NB))
		return -errno;
	return st.st_uid == geteuid() ? fd : -EPERM;
}

static struct console_answer folder_error(int error)
{
	return console_error(500, "Cannot use %s/console-report: %s", clu_path(CLU_PATH_LOG), strerror(error));
}

static int remove_inner(const char *path, const struct stat *st, int type, struct FTW *at)
{
	return at->level ? remove(path) : 0;
}

/* The tool holds the lock as its standard input, which it does not pass on. */
static void __attribute__((noreturn)) write_archive(int lock, int output, const char *since, const char *until, const char *id)
{
	setsid();
	console_priority_lower();
	signal(SIGCHLD, SIG_DFL);
	alarm(WRITE_SECONDS);
	if (dup2(lock, 0) == 0 && dup2(output, 1) == 1 && dup2(output, 2) == 2)
		execl(HAWSER_SBIN_DIR "/cman_tool", "cman_tool", "report", "--local", since, until, id, NULL);
	perror("cman_tool");
	_exit(127);
}

struct console_answer console_report_begin(const struct console_call *c)
{
	json_int_t from = console_number(c->arguments, "since", -1), to = console_number(c->arguments, "until", -1);
	char id[CONSOLE_SECRET_SIZE], name[NAME_SIZE], since[32], until[32], command[128];
	int lock, output;
	pid_t pid;

	if (from < 0 || to < from)
		return console_error(400, "\"since\" and \"until\" must be seconds since 1970, in this order.");
	if (task_random(id) < 0)
		return console_error(500, "The kernel gives no random numbers.");
	lock = enter_folder(LOCK_EX);
	if (lock == -EWOULDBLOCK)
		return console_error(409, "Another report is being written. Try again in a minute.");
	if (lock < 0)
		return folder_error(-lock);
	snprintf(name, sizeof(name), "%s.out", id);
	if (nftw(".", remove_inner, OPEN_FOLDERS, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) ||
		(output = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)) < 0)
		return folder_error(errno);
	snprintf(since, sizeof(since), "--since=@%lld", from);
	snprintf(until, sizeof(until), "--until=@%lld", to);
	snprintf(command, sizeof(command), "cman_tool report --local %s %s", since, until);
	pid = fork();
	if (!pid)
		write_archive(lock, output, since, until, id);
	if (pid < 0)
		return console_error(503, "Cannot start cman_tool: %s", strerror(errno));
	console_audit(c, "report", command, "requested");
	return console_ok(json_pack("{s:s}", "id", id));
}

static struct console_answer no_archive(const char *id)
{
	struct clu_buf said = CLU_BUF_INIT;
	char name[NAME_SIZE];

	snprintf(name, sizeof(name), "%s.out", id);
	if (clu_store_read(name, CHUNK, &said) == -ENOENT)
		return console_error(404, "A newer report has replaced this one. Collect it again.");
	return console_error(502, "%s", said.len ? said.data : "cman_tool report wrote no archive. Run it on that node to see why.");
}

struct console_answer console_report_read(const struct console_call *c)
{
	json_int_t offset = console_number(c->arguments, "offset", 0);
	const char *id = console_string(c->arguments, "id");
	gnutls_datum_t encoded = { (unsigned char *)"", 0 };
	unsigned char chunk[CHUNK];
	struct stat st;
	ssize_t n;
	int fd;

	if (offset < 0 || strlen(id) != CONSOLE_SECRET_SIZE - 1 || id[strspn(id, "0123456789abcdef")])
		return console_error(400, "\"id\" must come from /api/report, and \"offset\" must be a number of bytes.");
	fd = enter_folder(LOCK_SH);
	if (fd == -EWOULDBLOCK)
		return console_ok(json_pack("{s:b}", "ready", false));
	if (fd < 0)
		return folder_error(-fd);
	fd = open(id, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return no_archive(id);
	if (fd < 0 || fstat(fd, &st) || (n = pread(fd, chunk, sizeof(chunk), (off_t)offset)) < 0)
		return folder_error(errno);
	if (n && gnutls_base64_encode2(&(gnutls_datum_t){ chunk, (unsigned)n }, &encoded) < 0)
		return console_ok(NULL);
	return console_ok(json_pack("{s:b, s:I, s:s%}", "ready", true, "bytes", (json_int_t)st.st_size, "data", encoded.data,
		(size_t)encoded.size));
}
