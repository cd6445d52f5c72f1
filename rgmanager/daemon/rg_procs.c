/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_procs.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include <qb/qbloop.h>
#include <qb/qbutil.h>

#include "clu_log.h"
#include "clu_programs.h"
#include "rg_cgroup.h"
#include "rg_core.h"
#include "rg_pids.h"

#define MAX_LEADERS 4 /* watched processes of one resource */
#define MAX_LISTED 8 /* processes that a message names */
#define KILL_WAIT_MS 30000u /* what outlives SIGKILL by this time hangs in the kernel */
#define WARN_AFTER_MS 2000u /* a stop script may send a signal and not wait */
#define MIN_POLL_MS 5u
#define MAX_POLL_MS 200u

/* A running resource. Its leaders are the processes whose parents are outside of its cgroup. */
struct watch {
	struct watch *next;
	struct rg_procs *owner;
	uint64_t id;
	int leader[MAX_LEADERS]; /* pidfds */
	unsigned n_leaders;
	bool alive; /* the last scan found a process */
	bool held; /* some scan did */
	bool missing; /* a check has passed although the cgroup had become empty */
	bool escaped; /* the resource runs outside of its cgroup */
	bool recorded; /* its programs, at a check after the last scan */
};

/* What an agent's stop has left. Without reply_id it is only warned of. */
struct stop {
	struct stop *next;
	struct rg_procs *owner;
	struct rg_cgroup_request q;
	struct clu_buf cgroup;
	qb_loop_timer_handle timer;
	uint64_t kill_ms;
	uint32_t poll_ms;
	bool held, killed;
	pid_t left[MAX_LISTED];
	unsigned n_left;
};

struct rg_procs {
	struct clu_shell *shell;
	qb_loop_t *loop;
	const char *root;
	struct watch *watches;
	struct stop *stops;
};

static uint64_t now_ms(void)
{
	return qb_util_nano_current_get() / QB_TIME_NS_IN_MSEC;
}

/* ---- running resources ---- */

static struct watch **watch_of(struct rg_procs *p, uint64_t id)
{
	struct watch **at = &p->watches;

	while (*at && (*at)->id != id)
		at = &(*at)->next;
	return at;
}

static void close_leader(struct rg_procs *p, int fd)
{
	(void)qb_loop_poll_del(p->loop, fd);
	close(fd);
}

static void watch_free(struct watch **at)
{
	struct watch *w = *at;

	while (w->n_leaders)
		close_leader(w->owner, w->leader[--w->n_leaders]);
	*at = w->next;
	free(w);
}

static void report_death(const struct watch *w)
{
	struct clu_device d = { .what = RG_DEVICE_DIED, .id = w->id };

	clu_shell_device_said(w->owner->shell, &d);
}

/* The report comes first, so that no cleanup delays the recovery. The report may free the watch. */
static int on_leader_end(int32_t fd, int32_t revents, void *data)
{
	struct watch *w = data;
	struct rg_procs *p = w->owner;

	for (unsigned k = w->n_leaders; k--;)
		if (w->leader[k] == fd)
			w->leader[k] = w->leader[--w->n_leaders];
	report_death(w);
	close_leader(p, fd);
	return 0;
}

static void collect(void *pids, pid_t pid)
{
	clu_buf_append(pids, &pid, sizeof(pid));
}

static int by_number(const void *a, const void *b)
{
	return *(const pid_t *)a - *(const pid_t *)b;
}

static void find_leaders(struct watch *w, const char *cgroup)
{
	struct clu_buf list = CLU_BUF_INIT;
	pid_t *pids;
	size_t n;

	rg_cgroup_each(cgroup, collect, &list);
	pids = (void *)list.data;
	n = list.len / sizeof(*pids);
	if (n)
		qsort(pids, n, sizeof(*pids), by_number);
	for (size_t i = 0; i < n && w->n_leaders < MAX_LEADERS; i++) {
		struct rg_process p;
		int fd;

		if (!rg_process_read(pids[i], &p) || bsearch(&p.parent, pids, n, sizeof(*pids), by_number))
			continue;
		/* Where this fails, the next regular check finds the failure. */
		fd = pidfd_open(pids[i], 0);
		if (fd >= 0 && qb_loop_poll_add(w->owner->loop, QB_LOOP_HIGH, fd, POLLIN, w, on_leader_end) == 0)
			w->leader[w->n_leaders++] = fd;
		else if (fd >= 0)
			close(fd);
	}
	clu_buf_free(&list);
}

static void record_programs(const char *cgroup, const char *name)
{
	struct clu_buf pids = CLU_BUF_INIT;
	int r;

	rg_cgroup_each(cgroup, collect, &pids);
	r = pids.len ? clu_programs_record(name, (void *)pids.data, pids.len / sizeof(pid_t)) : 0;
	if (r < 0)
		clu_log(CLU_WARNING, "%s: its programs are not recorded (%s); check that /run has room", name, strerror(-r));
	clu_buf_free(&pids);
}

/* The agent has just confirmed that the server runs. One that an earlier release or an operator started is moved in. */
static void adopt(struct watch *w, const char *cgroup, const struct rg_cgroup_request *q)
{
	pid_t pid = *q->pid_file ? rg_pids_read(q->pid_file) : 0;
	struct rg_process p;
	int r;

	if (!pid || !rg_process_read(pid, &p))
		return;
	if (rg_cgroup_has(cgroup, pid)) {
		w->escaped = false;
		return;
	}
	/* Beside processes that the start has left, the pid file may be a stale one. */
	r = rg_cgroup_populated(cgroup) ? -EBUSY : rg_cgroup_adopt(cgroup, pid);
	if (r == 0)
		clu_log(CLU_NOTICE, "%s: process %d (%s) was adopted into the resource's cgroup", q->name, (int)pid, p.name);
	else if (!w->escaped)
		clu_log(CLU_WARNING, "%s: process %d (%s) runs outside of the resource's cgroup (%s); its stop is judged by the agent",
			q->name, (int)pid, p.name, strerror(-r));
	w->escaped = r < 0;
}

static void watch(struct rg_procs *p, uint64_t id, const char *cgroup, const struct rg_cgroup_request *q)
{
	struct watch **at = watch_of(p, id), *w = *at;
	bool was_alive;

	if (!w) {
		w = *at = calloc(1, sizeof(*w));
		if (!w)
			return;
		*w = (struct watch){ .owner = p, .id = id };
	}
	/* Twice: right after a start, a wrapper may not have run its server yet. */
	if (!w->n_leaders || !w->recorded)
		record_programs(cgroup, q->name);
	w->recorded = w->n_leaders != 0;
	/* No new scan while a leader lives: each short-lived job of a server would cause a check. */
	if (w->n_leaders)
		return;
	adopt(w, cgroup, q);
	find_leaders(w, cgroup);
	was_alive = w->alive;
	w->alive = w->n_leaders != 0;
	w->held = w->held || w->alive;
	if (w->alive || rg_cgroup_populated(cgroup)) {
		w->missing = false;
	} else if (was_alive) {
		/* The last process may have died after the check that has just passed. */
		w->missing = true;
		report_death(w);
	} else if (q->expects_process) {
		clu_shell_device_said(p->shell, &(struct clu_device){ .what = RG_DEVICE_NO_PROCESS, .id = id });
	} else if (w->missing && !w->escaped) {
		/* A second check has passed. An empty cgroup now proves nothing. */
		clu_log(q->server ? CLU_WARNING : CLU_DEBUG, "%s: it runs outside of its cgroup; its stop is judged by the agent", q->name);
		w->escaped = true;
	}
}

/* ---- stops ---- */

static void remember(void *ctx, pid_t pid)
{
	struct stop *s = ctx;

	if (s->n_left < MAX_LISTED)
		s->left[s->n_left++] = pid;
}

/* "17 (httpd), 18 (httpd)": those of s->left that are still there. */
static void list_left(const struct stop *s, struct clu_buf *ret)
{
	struct rg_process p;

	for (unsigned i = 0; i < s->n_left; i++)
		if (rg_cgroup_has(s->cgroup.data, s->left[i]) && rg_process_read(s->left[i], &p))
			clu_buf_printf(ret, "%s%d (%s)", ret->len ? ", " : "", (int)s->left[i], p.name);
}

static void send_signal(void *number, pid_t pid)
{
	(void)kill(pid, *(int *)number);
}

static void signal_all(const struct stop *s, int number)
{
	rg_cgroup_each(s->cgroup.data, send_signal, &number);
}

static void stop_free(struct stop *s)
{
	struct stop **at = &s->owner->stops;

	while (*at != s)
		at = &(*at)->next;
	*at = s->next;
	clu_buf_free(&s->cgroup);
	free(s);
}

static void reply(struct rg_procs *p, uint64_t id, const struct rg_cgroup_result *r)
{
	struct clu_device d = { .what = RG_DEVICE_CGROUP_STOPPED, .id = id, .data = r, .len = sizeof(*r) };

	if (id)
		clu_shell_device_said(p->shell, &d);
}

/* failure: NULL when the cgroup is empty. */
static void finish(struct stop *s, const char *failure)
{
	struct rg_cgroup_result r = { .empty = !failure, .held_server = s->held };
	struct rg_procs *p = s->owner;
	uint64_t id = s->q.reply_id;

	snprintf(r.why, sizeof(r.why), "%s", failure ? failure : "");
	if (id)
		rg_cgroup_remove(s->cgroup.data);
	stop_free(s);
	reply(p, id, &r);
}

static void call_after(struct stop *s, uint32_t ms, qb_loop_timer_dispatch_fn fn)
{
	if (qb_loop_timer_add(s->owner->loop, QB_LOOP_HIGH, ms * QB_TIME_NS_IN_MSEC, s, fn, &s->timer) < 0)
		finish(s, "rgmanager is out of memory, and cannot wait for its processes");
}

static void on_warn(void *data)
{
	struct stop *s = data;
	struct clu_buf names = CLU_BUF_INIT;

	list_left(s, &names);
	if (names.len)
		clu_log(CLU_WARNING, "%s: its stop has left processes running: %s. __kill_leftovers=\"1\" on the resource ends them",
			s->q.name, names.data);
	clu_buf_free(&names);
	finish(s, NULL);
}

static void give_up(struct stop *s)
{
	struct clu_buf names = CLU_BUF_INIT, why = CLU_BUF_INIT;

	s->n_left = 0;
	rg_cgroup_each(s->cgroup.data, remember, s);
	list_left(s, &names);
	clu_buf_printf(&why, "its cgroup is not empty after SIGKILL: %s", names.len ? names.data : "no process can be listed");
	finish(s, clu_buf_text(&why));
	clu_buf_free(&names);
	clu_buf_free(&why);
}

static void on_poll(void *data)
{
	struct stop *s = data;

	if (rg_cgroup_populated(s->cgroup.data) == 0) {
		finish(s, NULL);
		return;
	}
	if (now_ms() >= s->kill_ms + KILL_WAIT_MS && s->killed) {
		give_up(s);
		return;
	}
	if (now_ms() >= s->kill_ms && !s->killed) {
		clu_log(CLU_WARNING, "%s: processes are left %u s after SIGTERM; they get SIGKILL", s->q.name, s->q.grace_ms / 1000);
		s->killed = true;
		s->kill_ms = now_ms();
		s->poll_ms = MIN_POLL_MS;
	}
	/* Each time: a process may have forked in between. */
	if (s->killed)
		signal_all(s, SIGKILL);
	s->poll_ms = s->poll_ms * 2 < MAX_POLL_MS ? s->poll_ms * 2 : MAX_POLL_MS;
	call_after(s, s->poll_ms, on_poll);
}

static void terminate(struct stop *s)
{
	struct clu_buf names = CLU_BUF_INIT;

	list_left(s, &names);
	clu_log(CLU_NOTICE, "%s: its stop has left processes running: %s. They get SIGTERM", s->q.name, clu_buf_text(&names));
	clu_buf_free(&names);
	signal_all(s, SIGTERM);
	signal_all(s, SIGCONT);
	s->kill_ms = now_ms() + s->q.grace_ms;
	s->poll_ms = MIN_POLL_MS;
	call_after(s, s->poll_ms, on_poll);
}

static void stop(struct rg_procs *p, uint64_t id, const char *cgroup, const struct rg_cgroup_request *q)
{
	struct watch **at = watch_of(p, id);
	bool populated = rg_cgroup_populated(cgroup) != 0;
	struct rg_cgroup_result r = { .empty = !populated, .why = "rgmanager is out of memory, and cannot end its processes" };
	struct stop *s;

	r.held_server = *at ? ((*at)->held || populated) && !(*at)->escaped : populated;
	if (*at)
		watch_free(at);
	if (q->shared)
		return;
	clu_programs_forget(q->name);
	s = populated ? calloc(1, sizeof(*s)) : NULL;
	if (s)
		clu_buf_str(&s->cgroup, cgroup);
	if (!s || s->cgroup.error) {
		free(s);
		rg_cgroup_remove(cgroup);
		reply(p, q->reply_id, &r);
		return;
	}
	s->owner = p;
	s->q = *q;
	s->held = r.held_server;
	s->next = p->stops;
	p->stops = s;
	rg_cgroup_each(cgroup, remember, s);
	if (q->reply_id)
		terminate(s);
	else
		call_after(s, WARN_AFTER_MS, on_warn);
}

void rg_procs_act(struct rg_procs *p, uint32_t what, uint64_t id, const void *data, size_t len)
{
	struct rg_cgroup_request q;
	char cgroup[PATH_MAX];

	if (len != sizeof(q))
		return;
	memcpy(&q, data, sizeof(q));
	snprintf(cgroup, sizeof(cgroup), "%s/%s", p->root, q.name);
	if (what == RG_DEVICE_CGROUP_WATCH)
		watch(p, id, cgroup, &q);
	else
		stop(p, id, cgroup, &q);
}

struct rg_procs *rg_procs_new(struct clu_shell *s, void *loop, const char *root)
{
	struct rg_procs *p = calloc(1, sizeof(*p));

	if (p)
		*p = (struct rg_procs){ .shell = s, .loop = loop, .root = root };
	return p;
}

void rg_procs_free(struct rg_procs *p)
{
	if (!p)
		return;
	while (p->watches)
		watch_free(&p->watches);
	while (p->stops) {
		(void)qb_loop_timer_del(p->loop, p->stops->timer);
		stop_free(p->stops);
	}
	rg_cgroup_remove(p->root);
	free(p);
}
