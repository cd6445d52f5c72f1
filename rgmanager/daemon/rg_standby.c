/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_standby.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_child.h"
#include "clu_conf.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_resource.h"
#include "clu_running.h"
#include "clu_store.h"

#define TICK_NS UINT64_C(1000000000)
#define GRACE_TICKS 2 /* a router that starts or stops has no standby for a moment */
#define RETRY_TICKS 60
#define DEADLINE_MS 20000
#define PID_FILE_MAX 32

struct router {
	struct router *next;
	char name[128], director[16];
	unsigned missing_ticks;
};

struct rg_standby {
	qb_loop_t *loop;
	qb_loop_timer_handle timer;
	struct clu_children *children;
	uint64_t next_child;
	struct timespec conf_changed;
	struct router *routers;
};

static void forget_routers(struct rg_standby *s)
{
	for (struct router *r = s->routers; r; r = s->routers) {
		s->routers = r->next;
		free(r);
	}
}

/* The XML parser bounds the depth. False: out of memory. */
static bool collect_routers(struct rg_standby *s, const struct clu_node *parent)
{
	for (const struct clu_node *n = clu_node_child(parent, NULL); n; n = clu_node_next(n, NULL)) {
		const char *name = clu_node_attr(n, "name"), *director = clu_node_attr(n, "director");

		if (name && clu_res_element_is(clu_node_name(n), CLU_RES_ROUTER)) {
			struct router *r = calloc(1, sizeof(*r));

			if (!r)
				return false;
			snprintf(r->name, sizeof(r->name), "%s", name);
			snprintf(r->director, sizeof(r->director), "%s", director && *director ? director : "auto");
			r->next = s->routers;
			s->routers = r;
		}
		if (!collect_routers(s, n))
			return false;
	}
	return true;
}

/* The file on disk counts, because the standby processes read that. ccsd reports a faulty one. */
static void follow_conf(struct rg_standby *s)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	struct clu_conf *conf;
	struct stat st;

	if (stat(clu_path(CLU_PATH_CONF), &st) < 0 ||
		(st.st_ctim.tv_sec == s->conf_changed.tv_sec && st.st_ctim.tv_nsec == s->conf_changed.tv_nsec))
		return;
	s->conf_changed = st.st_ctim;
	if (clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &ignored) >= 0) {
		const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");

		forget_routers(s);
		if (rm && !collect_routers(s, rm))
			s->conf_changed.tv_sec = 0;
		clu_conf_unref(conf);
	}
	clu_buf_free(&ignored);
}

/* By the number in a pid file of lvsd(8). Testing the file's lock could make a start fail. */
static bool runs(const struct router *r, const char *suffix)
{
	struct clu_buf text = CLU_BUF_INIT;
	char path[PATH_MAX];
	pid_t pid;

	snprintf(path, sizeof(path), "%s/lvsd-%s.%s", clu_path(CLU_PATH_RUN), r->name, suffix);
	pid = clu_store_read(path, PID_FILE_MAX, &text) < 0 ? 0 : atoi(clu_buf_text(&text));
	clu_buf_free(&text);
	return pid > 0 && !clu_running_ended(pid);
}

static void supervise(struct rg_standby *s, struct router *r)
{
	const char *const argv[] = { HAWSER_SBIN_DIR "/lvsd", "--standby", "--name", r->name, "--director", r->director, NULL };

	if (runs(r, "survey") && (runs(r, "pid") || runs(r, "standby")))
		r->missing_ticks = 0;
	else if (++r->missing_ticks % RETRY_TICKS == GRACE_TICKS)
		clu_children_run(s->children,
			&(struct clu_run){ .id = ++s->next_child, .argv = argv, .deadline_ms = DEADLINE_MS });
}

static void on_child_end(void *ctx, const struct clu_child_end *e)
{
	if (e->start_error || e->timed_out || e->exit_code)
		clu_log(CLU_WARNING, "\"lvsd --standby\" has failed, so this node may be unable to take over a router: %s",
			e->start_error ? strerror(-e->start_error) : e->tail);
}

static void on_tick(void *data)
{
	struct rg_standby *s = data;

	follow_conf(s);
	for (struct router *r = s->routers; r; r = r->next)
		supervise(s, r);
	s->timer = 0;
	if (qb_loop_timer_add(s->loop, QB_LOOP_LOW, TICK_NS, s, on_tick, &s->timer) < 0)
		clu_log(CLU_ERR, "standby routers are no longer started: out of memory; restart rgmanager");
}

struct rg_standby *rg_standby_new(void *loop)
{
	struct rg_standby *s = calloc(1, sizeof(*s));

	if (s)
		s->children = clu_children_new(loop, on_child_end, s);
	if (!s || !s->children) {
		clu_log(CLU_ERR, "standby routers are not started: out of memory; restart rgmanager");
		free(s);
		return NULL;
	}
	s->loop = loop;
	on_tick(s);
	return s;
}

void rg_standby_free(struct rg_standby *s)
{
	if (!s)
		return;
	if (s->timer)
		(void)qb_loop_timer_del(s->loop, s->timer);
	clu_children_free(s->children);
	forget_routers(s);
	free(s);
}
