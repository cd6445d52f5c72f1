/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvsd_takeover.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_store.h"
#include "lvs_clock.h"
#include "lvsd_priv.h"

#define REQUEST_MAX (1u << 20)
#define TAKEOVER_NICE (-10)
#define WAKE_MS 500 /* a standby that has not begun by then is ended */
#define FINISH_MS 5000 /* one that has begun is killed after this */

void lvsd_takeover_release(struct lvsd_prepared *p)
{
	if (p->director)
		p->director = p->director->ops->close(p->director);
}

static int prepare(const struct lvsd_opts *o, const struct lvs_conf *conf, struct lvsd_prepared *p, struct clu_buf *why)
{
	int r = p->director ? 0 : lvs_director_open(o->director, o->name, &p->director, why);

	if (r >= 0)
		r = p->director->ops->check(o->name, conf, why);
	if (r >= 0 || r == -EDOM)
		r = p->director->ops->prepare(p->director, &p->table, why);
	return r;
}

void lvsd_takeover_prepare(const struct lvsd_opts *o, const struct lvs_conf *conf, struct lvsd_prepared *p)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct lvs_table table;
	bool same;
	int r;

	if (lvs_conf_table(conf, &table) < 0)
		return; /* the next call tries again */
	same = lvs_table_equal(&table, &p->table);
	lvs_table_done(&p->table);
	p->table = table;
	/* Without a director, this table was refused or has always been empty. */
	if (same && !p->director)
		return;
	r = prepare(o, conf, p, &why);
	if (r < 0 && r != -EEXIST) {
		clu_log(CLU_WARNING, "%s: this node could not take over: %s", o->name, strerror(-r));
		lvsd_log_lines(CLU_WARNING, clu_buf_text(&why));
		lvsd_takeover_release(p);
	} else if (r >= 0 && (!same || p->error)) {
		clu_log(CLU_INFO, "%s: the standby is ready", o->name);
		(void)malloc_trim(0);
	}
	p->error = r;
	clu_buf_free(&why);
}

int lvsd_takeover_listen(const char *name)
{
	char path[PATH_MAX];
	int fd = lvsd_run_path(name, LVSD_WAKE, path);

	if (fd < 0)
		return fd;
	lvsd_file_remove(name, LVSD_WAKE);
	fd = mkfifo(path, 0600) < 0 ? -1 : open(path, O_RDWR | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

/* The request is the agent's environment; each variable ends with a NUL. An empty value counts as missing. */
static const char *parameter(const struct clu_buf *request, const char *key, const char *otherwise)
{
	for (const char *e = request->data; e < request->data + request->len; e += strlen(e) + 1)
		if (!strncmp(e, key, strlen(key)) && e[strlen(key)])
			return e + strlen(key);
	return otherwise;
}

/* Chooses as the agent does. An inline configuration replaces the request in its file, whose path goes to "path". */
static bool read_request(const struct clu_buf *request, struct lvsd_opts *o, char path[PATH_MAX])
{
	const char *config = parameter(request, "OCF_RESKEY_config=", NULL);

	o->director = parameter(request, "OCF_RESKEY_director=", "auto");
	o->is_inline = config != NULL;
	o->conf_file = config ? path : parameter(request, "OCF_RESKEY_file=", LVSD_DEFAULT_CONF);
	if (!config)
		return true;
	return lvsd_run_path(o->name, LVSD_REQUEST, path) == 0 && clu_store_write(path, config, strlen(config), 0600) == 0;
}

/* lvsd's parts are not freed: closing their sockets takes the kernel tens of milliseconds, and lvsd is waiting. */
static void serve(const struct lvsd_opts *o, struct lvsd_prepared *p)
{
	struct lvsd l = { .opts = o, .loop = qb_loop_create(), .links = -1, .peers.fd = -1, .in_standby = true };
	struct clu_buf why = CLU_BUF_INIT;
	uint64_t begin_us = clu_clock_us(CLOCK_MONOTONIC), took_us;
	int r;

	if (p->director && (!strcmp(o->director, "auto") || !strcmp(o->director, p->director->ops->name))) {
		l.director = p->director;
		p->director = NULL;
	}
	l.short_probe = lvsd_fitness_saw_router(o->name);
	r = l.loop ? lvsd_set_up(&l, &why) : -ENOMEM;
	took_us = clu_clock_us(CLOCK_MONOTONIC) - begin_us;
	if (r >= 0 && l.short_probe)
		r = lvsd_addrs_probe_held(l.addrs, lvs_core_conf(l.core), &why);
	if (r < 0) {
		clu_log(CLU_WARNING, "%s: the standby cannot take over (%s); lvsd tries again", o->name, strerror(-r));
		lvsd_log_lines(CLU_WARNING, clu_buf_text(&why));
		lvsd_end(&l, false);
	} else {
		clu_log(CLU_NOTICE, "%s: the standby has taken over in %.1f ms", o->name, (double)took_us / 1000);
	}
	clu_buf_free(&why);
}

/* Clients wait, while lvsd and other services compete for the processors. A refusal costs only time. */
bool lvsd_takeover_await(struct pollfd *fds, nfds_t n, int timeout_ms)
{
	const int policy = sched_getscheduler(0), nice = getpriority(PRIO_PROCESS, 0);
	struct sched_param usual = { .sched_priority = 0 };

	(void)sched_getparam(0, &usual);
	if (sched_setscheduler(0, SCHED_RR, &(struct sched_param){ .sched_priority = usual.sched_priority + 1 }) < 0)
		(void)setpriority(PRIO_PROCESS, 0, TAKEOVER_NICE);
	if (poll(fds, n, timeout_ms) > 0 && fds[0].revents)
		return true;
	(void)sched_setscheduler(0, policy, &usual);
	(void)setpriority(PRIO_PROCESS, 0, nice);
	return false;
}

void lvsd_takeover(const struct lvsd_opts *o, struct lvsd_prepared *p)
{
	struct clu_buf request = CLU_BUF_INIT;
	struct lvsd_opts asked = *o;
	char path[PATH_MAX];
	pid_t other;
	int lock;

	/* An end between adding an address and recording it would leave that address for ever. */
	(void)signal(SIGTERM, SIG_IGN);
	lock = lvsd_run_lock(o->pidfile, &other);
	if (lock < 0)
		return;
	if (lvsd_file_read(o->name, LVSD_REQUEST, REQUEST_MAX, &request, NULL) >= 0 && read_request(&request, &asked, path))
		serve(&asked, p);
	clu_buf_free(&request);
	close(lock);
}

/* Whether no process reads the FIFO any more. */
static bool await_close(const char *path)
{
	struct pollfd fifo = { .fd = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC) };
	bool closed;

	if (fifo.fd < 0)
		return errno == ENXIO;
	closed = poll(&fifo, 1, WAKE_MS) > 0;
	close(fifo.fd);
	return closed;
}

int lvsd_takeover_settle(const char *name)
{
	char fifo[PATH_MAX], pidfile[PATH_MAX];
	int r;

	if (!lvsd_file_exists(name, LVSD_REQUEST))
		return 0;
	if (lvsd_run_path(name, LVSD_WAKE, fifo) < 0 || lvsd_run_path(name, LVSD_STANDBY, pidfile) < 0)
		return -ENAMETOOLONG;
	r = await_close(fifo) ? 0 : lvsd_run_stop(pidfile, FINISH_MS);
	if (r < 0)
		return r;
	lvsd_file_remove(name, LVSD_REQUEST);
	return 1;
}
