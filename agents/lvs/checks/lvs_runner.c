/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_runner.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define ID 1

static void finish(struct lvs_runner *r, int result)
{
	r->result = result;
	qb_loop_stop(r->loop);
}

static void on_check_end(void *ctx, uint64_t id, bool ok, const char *why)
{
	struct lvs_runner *r = ctx;

	snprintf(r->why, sizeof(r->why), "%s", why);
	finish(r, ok ? 0 : -EIO);
}

static void on_command_end(void *ctx, const struct clu_child_end *e)
{
	struct lvs_runner *r = ctx;
	const char *last_line = strrchr(e->tail, '\n');

	if (e->start_error)
		snprintf(r->why, sizeof(r->why), "%s", strerror(-e->start_error));
	else if (e->timed_out)
		snprintf(r->why, sizeof(r->why), "has not ended within its time limit");
	else
		snprintf(r->why, sizeof(r->why), "%s %d%s%s", e->term_signal ? "signal" : "exit code",
			e->term_signal ? e->term_signal : e->exit_code, *e->tail ? ": " : "",
			last_line ? last_line + 1 : e->tail);
	if (e->timed_out)
		finish(r, -ETIMEDOUT);
	else
		finish(r, e->exit_code ? -EIO : 0);
}

static void on_pause_end(void *ctx)
{
	finish(ctx, 0);
}

static int32_t on_wake(int32_t fd, int32_t revents, void *ctx)
{
	finish(ctx, -EINTR);
	return 0;
}

static int wait_for_result(struct lvs_runner *r, int wake_fd)
{
	bool watching = wake_fd >= 0 && !qb_loop_poll_add(r->loop, QB_LOOP_HIGH, wake_fd, POLLIN, r, on_wake);

	while (r->result == -EINPROGRESS)
		qb_loop_run(r->loop);
	if (watching)
		(void)qb_loop_poll_del(r->loop, wake_fd);
	return r->result;
}

int lvs_runner_init(struct lvs_runner *r, int wake_fd)
{
	*r = (struct lvs_runner){ .loop = qb_loop_create(), .wake_fd = wake_fd };
	r->checks = r->loop ? lvs_checks_new(r->loop, on_check_end, r) : NULL;
	r->children = r->checks ? clu_children_new(r->loop, on_command_end, r) : NULL;
	return r->children ? 0 : -ENOMEM;
}

static void on_jobs_done(void *ctx)
{
	struct lvs_runner *r = ctx;

	r->draining = false;
	qb_loop_stop(r->loop);
}

/* A check that ended as it was cancelled has left a job in the loop. libqb does not free a job that is deleted when it is due. */
static void drain(struct lvs_runner *r)
{
	r->draining = !qb_loop_job_add(r->loop, QB_LOOP_LOW, r, on_jobs_done);
	while (r->draining)
		qb_loop_run(r->loop);
}

void lvs_runner_done(struct lvs_runner *r)
{
	if (r->loop)
		drain(r);
	r->checks = lvs_checks_free(r->checks);
	r->children = clu_children_free(r->children);
	if (r->loop)
		qb_loop_destroy(r->loop);
	r->loop = NULL;
}

int lvs_runner_check(struct lvs_runner *r, const struct lvs_check_spec *spec, const struct lvs_addr *addr, uint16_t port)
{
	r->result = -EINPROGRESS;
	if (lvs_checks_start(r->checks, ID, spec, addr, port) < 0)
		on_check_end(r, ID, false, "out of memory");
	if (wait_for_result(r, r->wake_fd) == -EINTR)
		lvs_checks_cancel(r->checks, ID);
	return r->result;
}

int lvs_runner_command(struct lvs_runner *r, const struct clu_run *run)
{
	r->result = -EINPROGRESS;
	clu_children_run(r->children, run);
	return wait_for_result(r, -1);
}

int lvs_runner_pause(struct lvs_runner *r, uint64_t ms)
{
	qb_loop_timer_handle timer;

	r->result = -EINPROGRESS;
	if (qb_loop_timer_add(r->loop, QB_LOOP_HIGH, ms * UINT64_C(1000000), r, on_pause_end, &timer) < 0)
		return 0;
	if (wait_for_result(r, r->wake_fd) == -EINTR)
		(void)qb_loop_timer_del(r->loop, timer);
	return r->result;
}
