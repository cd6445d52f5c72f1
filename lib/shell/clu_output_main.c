/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-output DAEMON: reads what programs write that a daemon has started and left running (clu_output.h). Reading never
 * waits: a thread writes the log, and what a slow log does not take in time is counted and left out.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "clu_clock.h"
#include "clu_log.h"
#include "clu_output.h"

#define LINE_BYTES 1024
#define WAITING_LINES 2048 /* that the log has not taken yet */
#define WINDOW_S 10u
#define LINES_PER_WINDOW 500 /* of one program; who writes more has a log of its own */
#define LAST_LINES_S 5
#define IDLE_S 30 /* without a line for so long, the log file is closed */

struct line {
	struct line *next;
	char text[];
};

struct stream {
	uint64_t id;
	int fd;
	bool reading; /* by us: the daemon does not any more */
	char name[sizeof(((struct clu_output_packet *)NULL)->name)];
	char line[LINE_BYTES];
	size_t len;
	time_t since;
	unsigned lines, left_out;
};

static struct stream *streams;
static unsigned n_streams, cap_streams;
static int control = 0;

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t more = PTHREAD_COND_INITIALIZER;
static struct line *first, **last = &first;
static unsigned waiting, dropped;

static time_t now_s(void)
{
	return (time_t)(clu_clock_ms(CLOCK_MONOTONIC) / 1000);
}

/* ---- the log ---- */

/* With the mutex held: waits for a line; the log file, if open, is closed when none has come for a while. */
static void wait_for_line(bool *is_open)
{
	struct timespec until;

	while (!first) {
		if (!*is_open) {
			(void)pthread_cond_wait(&more, &mutex);
			continue;
		}
		until = clu_clock_after(CLOCK_MONOTONIC, IDLE_S * UINT64_C(1000));
		if (pthread_cond_clockwait(&more, &mutex, CLOCK_MONOTONIC, &until) == ETIMEDOUT && !first) {
			(void)pthread_mutex_unlock(&mutex);
			clu_log_close();
			*is_open = false;
			(void)pthread_mutex_lock(&mutex);
		}
	}
}

static void *write_lines(void *ctx)
{
	bool is_open = false;

	for (;;) {
		struct line *l;
		unsigned n;

		(void)pthread_mutex_lock(&mutex);
		wait_for_line(&is_open);
		l = first;
		first = l->next;
		if (!first)
			last = &first;
		n = dropped;
		dropped = 0;
		(void)pthread_mutex_unlock(&mutex);
		if (!is_open)
			(void)clu_log_open(ctx, false, false);
		is_open = true;
		if (n)
			clu_log(CLU_WARNING, "%u lines of output were left out: the log did not take them in time", n);
		clu_log(CLU_INFO, "%s", l->text);
		free(l);
		(void)pthread_mutex_lock(&mutex);
		waiting--;
		(void)pthread_mutex_unlock(&mutex);
	}
	return NULL;
}

static void put(const char *name, const char *text)
{
	size_t len = strlen(name) + strlen(text) + 3;
	struct line *l;

	(void)pthread_mutex_lock(&mutex);
	l = waiting < WAITING_LINES ? malloc(sizeof(*l) + len) : NULL;
	if (l) {
		snprintf(l->text, len, "%s: %s", name, text);
		l->next = NULL;
		*last = l;
		last = &l->next;
		waiting++;
		(void)pthread_cond_signal(&more);
	} else {
		dropped++;
	}
	(void)pthread_mutex_unlock(&mutex);
}

/* ---- the programs ---- */

static void end_window(struct stream *s)
{
	char text[64];

	if (s->left_out) {
		snprintf(text, sizeof(text), "%u more lines in %u s were left out", s->left_out, WINDOW_S);
		put(s->name, text);
	}
	s->since = now_s();
	s->lines = s->left_out = 0;
}

static void end_line(struct stream *s)
{
	s->line[s->len] = '\0';
	if (now_s() - s->since >= WINDOW_S)
		end_window(s);
	if (s->len && s->lines++ < LINES_PER_WINDOW)
		put(s->name, s->line);
	else if (s->len)
		s->left_out++;
	s->len = 0;
}

/* False when nobody can write to it any more. */
static bool read_stream(struct stream *s)
{
	char buf[4096];
	ssize_t n = read(s->fd, buf, sizeof(buf));

	if (n < 0)
		return errno == EAGAIN || errno == EINTR;
	for (ssize_t i = 0; i < n; i++) {
		if (buf[i] == '\n' || s->len == sizeof(s->line) - 1)
			end_line(s);
		if (buf[i] != '\n')
			s->line[s->len++] = buf[i];
	}
	return n > 0;
}

static void drop(unsigned i)
{
	end_line(&streams[i]);
	end_window(&streams[i]);
	close(streams[i].fd);
	streams[i] = streams[--n_streams];
}

static void hold(const struct clu_output_packet *p, int fd)
{
	if (n_streams == cap_streams) {
		unsigned cap = cap_streams ? cap_streams * 2 : 16;
		struct stream *s = realloc(streams, cap * sizeof(*s));

		if (!s) {
			close(fd);
			return;
		}
		streams = s;
		cap_streams = cap;
	}
	streams[n_streams] = (struct stream){ .id = p->id, .fd = fd, .since = now_s() };
	snprintf(streams[n_streams++].name, sizeof(p->name), "%.*s", (int)sizeof(p->name) - 1, p->name);
}

/* ---- the daemon ---- */

static void obey(const struct clu_output_packet *p, int fd)
{
	if (p->what == CLU_OUTPUT_HOLD && fd >= 0) {
		hold(p, fd);
		return;
	}
	for (unsigned i = 0; i < n_streams; i++) {
		if (streams[i].id != p->id)
			continue;
		if (p->what == CLU_OUTPUT_DROP)
			drop(i);
		else
			streams[i].reading = true;
		return;
	}
}

/* False when the daemon has gone. */
static bool hear(void)
{
	union {
		struct cmsghdr head;
		char room[CMSG_SPACE(sizeof(int))];
	} room;
	struct clu_output_packet p;
	struct iovec io = { .iov_base = &p, .iov_len = sizeof(p) };
	struct msghdr m = { .msg_iov = &io, .msg_iovlen = 1, .msg_control = &room, .msg_controllen = sizeof(room) };
	ssize_t n = recvmsg(control, &m, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);
	const struct cmsghdr *c = n > 0 ? CMSG_FIRSTHDR(&m) : NULL;
	int fd = -1;

	if (n < 0)
		return errno == EAGAIN || errno == EINTR;
	if (c && c->cmsg_type == SCM_RIGHTS)
		memcpy(&fd, CMSG_DATA(c), sizeof(fd));
	if (n == (ssize_t)sizeof(p))
		obey(&p, fd);
	return n > 0;
}

static void daemon_gone(void)
{
	close(control);
	control = -1;
	for (unsigned i = 0; i < n_streams; i++)
		streams[i].reading = true;
}

/* One round of waiting and reading. */
static void serve(void)
{
	struct pollfd *p = calloc(n_streams + 1, sizeof(*p));
	unsigned n = n_streams;

	if (!p) {
		(void)poll(NULL, 0, 100);
		return;
	}
	for (unsigned i = 0; i < n; i++)
		p[i] = (struct pollfd){ .fd = streams[i].reading ? streams[i].fd : -1, .events = POLLIN };
	p[n] = (struct pollfd){ .fd = control, .events = POLLIN };
	if (poll(p, n + 1, -1) > 0) {
		/* From behind: one that is dropped gives its place to the last. */
		for (unsigned i = n; i--;)
			if (p[i].revents && !read_stream(&streams[i]))
				drop(i);
		if (p[n].revents && !hear())
			daemon_gone();
	}
	free(p);
}

static void prepare(void)
{
	struct rlimit r;
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	/* It holds next to nothing, and its end would take the output of every service away. */
	if (fd >= 0) {
		(void)!write(fd, "-1000", 5);
		close(fd);
	}
	if (getrlimit(RLIMIT_NOFILE, &r) == 0) {
		r.rlim_cur = r.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &r);
	}
	/* The daemon's own log file, which libqb leaves open for whoever is started. */
	(void)close_range(3, ~0U, 0);
	(void)prctl(PR_SET_NAME, "hawser-output");
	/* It ends behind those that write to it. */
	(void)signal(SIGTERM, SIG_IGN);
	(void)signal(SIGINT, SIG_IGN);
	(void)signal(SIGHUP, SIG_IGN);
	(void)!chdir("/");
	(void)umask(077);
}

int main(int argc, char **argv)
{
	sigset_t all, old;
	pthread_t writer;

	if (argc != 2 || fcntl(control, F_GETFD) < 0) {
		fprintf(stderr, "hawser-output is started by Hawser's daemons alone\n");
		return 2;
	}
	prepare();
	sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &old);
	if (pthread_create(&writer, NULL, write_lines, argv[1]) != 0)
		return 1;
	(void)pthread_sigmask(SIG_SETMASK, &old, NULL);
	while (control >= 0 || n_streams)
		serve();
	for (time_t until = now_s() + LAST_LINES_S; now_s() < until;) {
		(void)pthread_mutex_lock(&mutex);
		if (!waiting)
			until = 0;
		(void)pthread_mutex_unlock(&mutex);
		(void)poll(NULL, 0, until ? 20 : 0);
	}
	_exit(0);
}
