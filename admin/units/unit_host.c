/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "unit_host.h"

#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/wait.h>

#include "clu_capture.h"
#include "clu_client.h"
#include "clu_clock.h"
#include "clu_running.h"
#include "clu_spawn.h"
#include "unit_systemd.h"

#define TIMEOUT "/usr/bin/timeout" /* LVM's tools use the alarm, on which the deadline of clu_capture() rests */
#define DLMD_MS 10000
#define OPEN_FOLDERS 16

void unit_host_init(void)
{
	setenv("PATH", HAWSER_SBIN_DIR ":/usr/sbin:/usr/bin:/sbin:/bin", 1);
	setvbuf(stdout, NULL, _IOLBF, 0);
	signal(SIGCHLD, SIG_DFL);
}

static const char *const *with_deadline(unsigned deadline_s, const char *const *argv)
{
	static char seconds[12];
	static const char *words[UNIT_MAX_WORDS + 4] = { TIMEOUT, "--kill-after=10", seconds };
	unsigned n = 3;

	snprintf(seconds, sizeof(seconds), "%u", deadline_s);
	while (*argv && n < UNIT_MAX_WORDS + 3)
		words[n++] = *argv++;
	words[n] = NULL;
	return words;
}

int unit_exit_code(const char *const *argv, bool quiet)
{
	const int out = quiet ? CLU_SPAWN_NULL : CLU_SPAWN_INHERIT;
	pid_t pid;
	int status, r = clu_spawn(argv[0], (char *const *)argv, environ, (const int[]){ CLU_SPAWN_INHERIT, out, out }, 0, &pid);

	if (r)
		printf("%s cannot be run: %s\n", argv[0], strerror(-r));
	return !r && TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

bool unit_run(unsigned deadline_s, const char *const *argv)
{
	return !unit_exit_code(with_deadline(deadline_s, argv), false);
}

bool unit_exec(const char *const *argv)
{
	alarm(UNIT_ASK_S);
	execvp(argv[0], (char *const *)argv);
	printf("%s cannot be run: %s\n", argv[0], strerror(errno));
	return false;
}

static char *without_newline(struct clu_buf *b)
{
	static char empty[1];

	if (b->len && b->data[b->len - 1] == '\n')
		b->data[--b->len] = '\0';
	return b->len ? b->data : empty;
}

char *unit_output(unsigned deadline_s, const char *const *argv, bool *ret_ok)
{
	static struct clu_buf out;
	int code;

	clu_buf_free(&out);
	code = clu_capture(with_deadline(deadline_s, argv), 0, &out, NULL);
	if (ret_ok)
		*ret_ok = !code;
	return without_newline(&out);
}

char *unit_folder(const char *path)
{
	static struct clu_buf names;
	struct dirent **list = NULL;

	clu_buf_free(&names);
	for (int i = 0, n = scandir(path, &list, NULL, alphasort); i < n; i++) {
		if (*list[i]->d_name != '.')
			clu_buf_printf(&names, "%s\n", list[i]->d_name);
		free(list[i]);
	}
	free(list);
	return without_newline(&names);
}

/* Whether a piece of the file, between two separators, has the text. */
static bool file_has(const char *folder, const char *name, int separator, const char *text)
{
	char path[PATH_MAX], *piece = NULL;
	bool found = false;
	size_t size;
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	f = fopen(path, "re");
	while (f && !found && getdelim(&piece, &size, separator, f) > 0)
		found = strstr(piece, text);
	if (f)
		fclose(f);
	free(piece);
	return found;
}

static pid_t corosync_pid(void)
{
	char folder[32];

	EACH_WORD(pid, unit_output(UNIT_ASK_S, WORDS("pidof", "-c", "corosync"), NULL), " ") {
		snprintf(folder, sizeof(folder), "/proc/%s", pid);
		if (file_has(folder, "cmdline", '\0', unit_run_path("%s", "")))
			return (pid_t)strtol(pid, NULL, 10);
	}
	return 0;
}

pid_t unit_daemon_pid(const char *daemon)
{
	if (!strcmp(daemon, "corosync"))
		return corosync_pid();
	return clu_running(daemon) ? (pid_t)strtol(unit_read(unit_run_path("%s.pid", daemon)), NULL, 10) : 0;
}

void unit_await_end(const char *daemon)
{
	const int fd = open(unit_run_path("%s.pid", daemon), O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return;
	if (TEMP_FAILURE_RETRY(flock(fd, LOCK_SH)))
		printf("the end of %s cannot be awaited: %s\n", daemon, strerror(errno));
	close(fd);
}

void unit_signal(pid_t pid, int signal)
{
	if (pid > 1 && kill(pid, signal) && errno != ESRCH)
		printf("process %d cannot be ended: %s\n", (int)pid, strerror(errno));
}

static int cgroup_signal;

static int signal_members(const char *path, const struct stat *st, int type, struct FTW *at)
{
	FILE *f = strcmp(path + at->base, "cgroup.procs") ? NULL : fopen(path, "re");
	char line[24];

	while (f && fgets(line, sizeof(line), f))
		unit_signal((pid_t)strtol(line, NULL, 10), cgroup_signal);
	if (f)
		fclose(f);
	return 0;
}

bool unit_signal_cgroup(const char *path, int signal)
{
	if (!file_has(path, "cgroup.events", '\n', "populated 1"))
		return false;
	cgroup_signal = signal;
	/* A folder may vanish meanwhile. The caller looks again. */
	(void)nftw(path, signal_members, OPEN_FOLDERS, FTW_PHYS);
	return true;
}

const Hawser__DlmAnswer *unit_lock_spaces(void)
{
	static ProtobufCMessage *answer;
	Hawser__DlmRequest q = HAWSER__DLM_REQUEST__INIT;

	if (answer)
		protobuf_c_message_free_unpacked(answer, NULL);
	answer = NULL;
	q.verb = (char *)"info";
	if (clu_client_once_pb("dlmd", &q.base, DLMD_MS, &hawser__dlm_answer__descriptor, &answer) < 0)
		return NULL;
	return (const Hawser__DlmAnswer *)answer;
}

uint64_t unit_now_ms(void)
{
	return clu_clock_ms(CLOCK_MONOTONIC);
}

void unit_sleep(unsigned ms)
{
	(void)poll(NULL, 0, (int)ms);
}
