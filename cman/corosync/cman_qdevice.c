/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_qdevice.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_spawn.h"
#include "cman_call.h"
#include "cman_doc.h"
#include "cman_register.h"
#include "cman_stage.h"
#include "cman_start.h"

#define PROGRAM "/usr/sbin/corosync-qdevice"
#define DEVICE_NAME "Qdevice" /* the program's default */
#define STOP_MS 10000
#define PAUSE_MS 10

static pid_t running(void)
{
	pid_t pid = cman_info_qdevice_pid();

	return pid > 0 ? pid : 0;
}

/* In a session of its own, so that it outlives the caller. */
static int start(const char *logfile, const char *arbiter, pid_t *ret)
{
	char setting[PATH_MAX];
	char *argv[] = { (char *)PROGRAM, (char *)"-f", (char *)"-S", setting, NULL };
	int fd, r;

	/* Without the certificates of "ccs_tool arbiter", it takes those in its own folder. */
	snprintf(setting, sizeof(setting), "net_nss_db_dir=%s/qnetd/%.*s", clu_path(CLU_PATH_KEYS), (int)strcspn(arbiter, ","),
		arbiter);
	if (access(strchr(setting, '=') + 1, F_OK) < 0)
		argv[2] = NULL;
	fd = open(logfile, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
	if (fd < 0)
		return -errno;
	r = clu_spawn(PROGRAM, argv, environ, (const int[]){ CLU_SPAWN_NULL, fd, fd }, POSIX_SPAWN_SETSID, ret);
	close(fd);
	return r;
}

static int await_end(pid_t pid, int signal, int timeout_ms)
{
	struct pollfd p = { .fd = pidfd_open(pid, 0), .events = POLLIN };
	int r;

	if (p.fd < 0)
		return errno == ESRCH ? 0 : -errno;
	if (signal)
		(void)pidfd_send_signal(p.fd, signal, NULL, 0);
	r = poll(&p, 1, timeout_ms) > 0 ? 0 : -ETIMEDOUT;
	close(p.fd);
	return r;
}

/* Keeps a stop from passing between the check and the start. A descriptor to close, or a negative errno. */
static int lock_starts(void)
{
	int fd, r;

	if (mkdir(CMAN_QDEVICE_FOLDER, 0770) < 0 && errno != EEXIST)
		return -errno;
	fd = open(CMAN_QDEVICE_FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	r = fd < 0 || flock(fd, LOCK_EX) < 0 ? -errno : fd;
	if (r < 0 && fd >= 0)
		close(fd);
	return r;
}

/* The arbiter that the process may ask now; "": none. */
static void allowed_arbiter(char ret[CMAN_ARBITER_LEN])
{
	struct clu_buf file = CLU_BUF_INIT;
	const struct cman_info *live;

	*ret = '\0';
	if (cman_info_get_brief(false, &live) < 0)
		return;
	cman_info_end_brief(0);
	cman_doc_read("corosync.conf", &file);
	if (!cman_stage_changes_arbiter(live, clu_buf_text(&file)))
		memcpy(ret, live->arbiter, CMAN_ARBITER_LEN);
	clu_buf_free(&file);
}

/* The program does not wait for a working ring, so its name is registered first. False: try later. It reports other errors. */
static bool register_ahead(void)
{
	votequorum_handle_t votes;
	cs_error_t e = votequorum_initialize(&votes, NULL);

	if (e == CS_OK) {
		e = cman_register_device(votes, DEVICE_NAME);
		(void)votequorum_finalize(votes);
	}
	return e != CS_ERR_TRY_AGAIN;
}

/* A program that has failed leaves its registration, which would keep a quorum disk out. */
static int unregister(struct clu_buf *errs)
{
	votequorum_handle_t votes;
	cs_error_t e = votequorum_initialize(&votes, NULL);

	if (e == CS_OK) {
		e = votequorum_qdevice_unregister(votes, DEVICE_NAME);
		(void)votequorum_finalize(votes);
	}
	/* NOT_EXIST: no device is registered. INVALID_PARAM: another one is. */
	if (e == CS_OK || e == CS_ERR_NOT_EXIST || e == CS_ERR_INVALID_PARAM)
		return 0;
	cman_call_explain(cman_call_errno(e), errs);
	return cman_call_errno(e);
}

static int find_or_start(const char *logfile, char arbiter[CMAN_ARBITER_LEN], pid_t *ret)
{
	int lock = lock_starts(), r = 0;

	if (lock < 0)
		return lock;
	allowed_arbiter(arbiter);
	*ret = running();
	if (!*ret)
		r = *arbiter && register_ahead() ? start(logfile, arbiter, ret) : -EAGAIN;
	/* A stop finds it by its pid file. */
	for (unsigned ms = 0; r == 0 && !running() && await_end(*ret, ms < STOP_MS ? 0 : SIGKILL, PAUSE_MS) == -ETIMEDOUT;)
		ms += PAUSE_MS;
	close(lock);
	return r;
}

int cman_qdevice_keep(struct clu_buf *errs)
{
	char logfile[PATH_MAX], before[CMAN_ARBITER_LEN] = "", after[CMAN_ARBITER_LEN];
	pid_t pid = 0;
	int r;

	snprintf(logfile, sizeof(logfile), "%s/corosync-qdevice.log", clu_path(CLU_PATH_LOG));
	r = find_or_start(logfile, before, &pid);
	if (r == -EAGAIN)
		return r;
	if (r == 0)
		r = await_end(pid, 0, -1);
	if (r < 0) {
		clu_buf_printf(errs, PROGRAM " cannot be run: %s; the quorum device gives no vote; install the package "
					     "corosync-qdevice\n",
			strerror(-r));
		return r;
	}
	allowed_arbiter(after);
	if (strcmp(before, after) != 0)
		return -EAGAIN;
	clu_buf_printf(errs, "it has ended, and is started again; its log %s ends with:\n", logfile);
	cman_start_log_tail(logfile, errs);
	return -ECHILD;
}

int cman_qdevice_stop(struct clu_buf *errs)
{
	pid_t pid;
	int lock, r;

	/* No start has been tried since the boot. */
	if (access(CMAN_QDEVICE_FOLDER, F_OK) < 0)
		return 0;
	lock = lock_starts();
	pid = running();
	r = pid ? await_end(pid, SIGTERM, STOP_MS) : 0;
	if (r < 0)
		clu_buf_printf(errs, "corosync-qdevice does not end: %s; end process %d by hand\n", strerror(-r), (int)pid);
	else
		r = unregister(errs);
	/* Without the lock, nobody can start it either. */
	if (lock >= 0)
		close(lock);
	return r;
}
