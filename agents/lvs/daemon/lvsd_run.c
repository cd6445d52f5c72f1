/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvsd_run.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "lvs_clock.h"

#define STATE_MAX (4u << 20)

int lvsd_run_path(const char *name, enum lvsd_file which, char ret[PATH_MAX])
{
	static const char *const ends[] = { [LVSD_PID] = "pid", [LVSD_STATE] = "state", [LVSD_SOCKET] = "sock",
		[LVSD_WATCH] = "link", [LVSD_STANDBY] = "standby", [LVSD_SERVERS] = "servers", [LVSD_CONNECTIONS] = "connections",
		[LVSD_MONITOR] = "monitor", [LVSD_FITNESS] = "fitness", [LVSD_WAKE] = "wake", [LVSD_REQUEST] = "request",
		[LVSD_SEEN] = "seen", [LVSD_SURVEY] = "survey" };
	int n = snprintf(ret, PATH_MAX, "%s/lvsd-%s.%s", clu_path(CLU_PATH_RUN), name, ends[which]);

	return n < 0 || n >= PATH_MAX ? -ENAMETOOLONG : 0;
}

pid_t lvsd_run_read_pid(int fd)
{
	char text[32];
	ssize_t n = pread(fd, text, sizeof(text) - 1, 0);
	long pid;

	if (n <= 0)
		return 0;
	text[n] = '\0';
	pid = strtol(text, NULL, 10);
	return pid > 0 && pid <= INT_MAX ? (pid_t)pid : 0;
}

int lvsd_run_lock(const char *pidfile, pid_t *ret_pid)
{
	int fd = open(pidfile, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	int r;

	if (fd < 0)
		return -errno;
	if (!flock(fd, LOCK_EX | LOCK_NB))
		return fd;
	r = -errno;
	*ret_pid = lvsd_run_read_pid(fd);
	close(fd);
	return r;
}

int lvsd_run_write_pid(int fd, pid_t pid)
{
	char text[32];
	int n = snprintf(text, sizeof(text), "%d\n", (int)pid);

	if (ftruncate(fd, 0) < 0 || pwrite(fd, text, (size_t)n, 0) != n)
		return -errno;
	return 0;
}

pid_t lvsd_run_holder(const char *pidfile)
{
	int fd = open(pidfile, O_RDONLY | O_CLOEXEC);
	pid_t pid;

	if (fd < 0)
		return errno == ENOENT ? -ESRCH : -errno;
	if (!flock(fd, LOCK_SH | LOCK_NB)) {
		close(fd);
		return -ESRCH;
	}
	pid = lvsd_run_read_pid(fd);
	close(fd);
	return pid ? pid : -ESRCH;
}

static int wait_end(int pidfd, unsigned ms)
{
	const uint64_t until = lvs_now_ms() + ms;

	for (;;) {
		struct pollfd p = { .fd = pidfd, .events = POLLIN };
		uint64_t now = lvs_now_ms();
		int r = poll(&p, 1, now < until ? (int)(until - now) : 0);

		if (r > 0)
			return 0;
		if (r == 0)
			return -ETIMEDOUT;
		if (errno != EINTR)
			return -errno;
	}
}

static int end_holder(const char *pidfile, int sig, unsigned wait_ms)
{
	pid_t pid = lvsd_run_holder(pidfile);
	int pidfd;
	int r;

	if (pid == -ESRCH)
		return 0;
	if (pid < 0)
		return pid;
	pidfd = pidfd_open(pid, 0);
	if (pidfd < 0)
		return errno == ESRCH ? 0 : -errno;
	/* The number could have passed to another process before the descriptor was opened. */
	if (lvsd_run_holder(pidfile) != pid) {
		close(pidfd);
		return 0;
	}
	if (pidfd_send_signal(pidfd, sig, NULL, 0) < 0 && errno != ESRCH) {
		r = -errno;
		close(pidfd);
		return r;
	}
	/* One that is stopped would not see it. */
	(void)pidfd_send_signal(pidfd, SIGCONT, NULL, 0);
	r = wait_end(pidfd, wait_ms);
	if (r == -ETIMEDOUT) {
		(void)pidfd_send_signal(pidfd, SIGKILL, NULL, 0);
		r = wait_end(pidfd, LVSD_STOP_MS);
		r = r < 0 ? r : 2;
	} else if (!r) {
		r = 1;
	}
	close(pidfd);
	return r;
}

int lvsd_run_stop(const char *pidfile, unsigned wait_ms)
{
	return end_holder(pidfile, SIGTERM, wait_ms);
}

int lvsd_run_kill(const char *pidfile)
{
	int r = end_holder(pidfile, SIGKILL, LVSD_STOP_MS);

	return r < 0 ? r : 0;
}

int lvsd_file_write(const char *name, enum lvsd_file which, const struct clu_buf *content)
{
	char path[PATH_MAX];
	int r = content->error ? content->error : lvsd_run_path(name, which, path);

	/* Only the connections name clients. */
	return r < 0 ? r : clu_store_write(path, clu_buf_text(content), content->len, which == LVSD_CONNECTIONS ? 0600 : 0644);
}

int lvsd_file_read(const char *name, enum lvsd_file which, size_t max, struct clu_buf *ret, uint64_t *ret_age_ms)
{
	char path[PATH_MAX];
	struct stat st;
	int r = lvsd_run_path(name, which, path);

	if (r >= 0 && ret_age_ms)
		*ret_age_ms = stat(path, &st) < 0 ? UINT64_MAX : lvs_wall_ms() - (uint64_t)st.st_mtime * 1000;
	return r < 0 ? r : clu_store_read(path, max, ret);
}

bool lvsd_file_exists(const char *name, enum lvsd_file which)
{
	char path[PATH_MAX];

	return lvsd_run_path(name, which, path) == 0 && access(path, F_OK) == 0;
}

void lvsd_file_remove(const char *name, enum lvsd_file which)
{
	char path[PATH_MAX];

	if (lvsd_run_path(name, which, path) >= 0)
		(void)unlink(path);
}

json_t *lvsd_run_others(const char *name)
{
	DIR *dir = opendir(clu_path(CLU_PATH_RUN));
	json_t *names = json_array();
	const struct dirent *e;

	while (dir && (e = readdir(dir)) != NULL) {
		char other[NAME_MAX];

		if (fnmatch("lvsd-?*.state", e->d_name, 0))
			continue;
		snprintf(other, sizeof(other), "%s", e->d_name + strlen("lvsd-"));
		other[strlen(other) - strlen(".state")] = '\0';
		if (strcmp(other, name))
			json_array_append_new(names, json_string(other));
	}
	if (dir)
		closedir(dir);
	return names;
}

int lvsd_state_write(const char *name, const struct lvsd_record *rec)
{
	struct clu_buf content = CLU_BUF_INIT;
	json_t *services = json_array(), *root;
	char addr[LVS_ADDR_TEXT];
	char *text;
	int r;

	for (unsigned i = 0; i < rec->services.n_svcs; i++) {
		const struct lvs_svc *s = &rec->services.svcs[i];

		json_array_append_new(services, json_pack("{s:s, s:i, s:b, s:I}", "address",
			lvs_addr_text(&s->addr, addr), "port", (int)s->port, "udp", (int)s->udp, "fwmark",
			(json_int_t)s->fwmark));
	}
	root = json_pack("{s:s, s:o, s:O, s:b, s:O*}", "director", rec->director, "services", services, "addresses",
		rec->addresses, "marks", rec->marks, "sync", rec->sync);
	text = root ? json_dumps(root, JSON_INDENT(1)) : NULL;
	json_decref(root);
	if (!text)
		return -ENOMEM;
	clu_buf_str(&content, text);
	r = lvsd_file_write(name, LVSD_STATE, &content);
	clu_buf_free(&content);
	free(text);
	return r;
}

int lvsd_state_read(const char *name, struct lvsd_record *ret)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = lvsd_file_read(name, LVSD_STATE, STATE_MAX, &text, NULL);
	json_t *root = r < 0 ? NULL : json_loads(clu_buf_text(&text), 0, NULL), *item;
	const char *director = json_string_value(json_object_get(root, "director"));
	size_t i;

	clu_buf_free(&text);
	*ret = (struct lvsd_record){ .marks = json_is_true(json_object_get(root, "marks")),
		.addresses = json_incref(json_object_get(root, "addresses")), .sync = json_incref(json_object_get(root, "sync")) };
	if (r >= 0 && (!director || (size_t)snprintf(ret->director, sizeof(ret->director), "%s", director) >= sizeof(ret->director)))
		r = -EBADMSG;
	json_array_foreach(json_object_get(root, "services"), i, item) {
		const char *addr = json_string_value(json_object_get(item, "address"));
		struct lvs_svc s = { .port = (uint16_t)json_integer_value(json_object_get(item, "port")),
			.udp = json_is_true(json_object_get(item, "udp")),
			.fwmark = (uint32_t)json_integer_value(json_object_get(item, "fwmark")) };

		if (addr && !lvs_addr_parse(addr, &s.addr) && !lvs_table_add(&ret->services, &s))
			r = -ENOMEM;
	}
	json_decref(root);
	if (r < 0)
		lvsd_record_done(ret);
	return r;
}

void lvsd_record_done(struct lvsd_record *rec)
{
	lvs_table_done(&rec->services);
	json_decref(rec->addresses);
	json_decref(rec->sync);
	*rec = (struct lvsd_record){ .marks = false };
}
