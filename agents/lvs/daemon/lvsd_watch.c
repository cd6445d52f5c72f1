/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Watching the kernel: a table or an address that another program has changed is restored, and a lost link is reported.
 *
 * rgmanager checks a resource at once when a process ends that its agent has named. The sentinel "lvs-link" is that process:
 * it lives while lvsd lives and has its links. So a lost link moves the service, and a router without a cluster, or a frozen
 * one, goes on when the link returns. While rgmanager takes the reports of lvsd_survey.c, it judges a lost link by those.
 */
#include "config.h"

#include "lvsd_priv.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ip_keeper.h"
#include "lvs_clock.h"

#define AUDIT_MS 1000 /* ip_vs announces no changes */
#define AUDIT_MS_PER_SERVER 2 /* a large table is read less often */
#define SETTLE_MS 5 /* notifications come in bursts */

static void end_sentinel(struct lvsd *l)
{
	if (!l->sentinel)
		return;
	lvsd_file_remove(l->opts->name, LVSD_WATCH);
	(void)kill(l->sentinel, SIGKILL);
	(void)waitpid(l->sentinel, NULL, 0);
	close(l->sentinel_pipe);
	l->sentinel = 0;
}

static void __attribute__((noreturn)) be_sentinel(int from_lvsd)
{
	char byte;

	(void)prctl(PR_SET_NAME, "lvs-link");
	(void)signal(SIGHUP, SIG_IGN);
	(void)signal(SIGUSR1, SIG_IGN);
	(void)signal(SIGTERM, SIG_DFL);
	(void)signal(SIGINT, SIG_DFL);
	(void)dup2(from_lvsd, 0);
	closefrom(1);
	while (read(0, &byte, 1) < 0 && errno == EINTR)
		;
	_exit(0);
}

static void begin_sentinel(struct lvsd *l)
{
	struct clu_buf text = CLU_BUF_INIT;
	int ends[2];

	if (l->sentinel && waitpid(l->sentinel, NULL, WNOHANG) == l->sentinel) {
		close(l->sentinel_pipe);
		l->sentinel = 0;
	}
	/* Without it the agent's next regular check notices. */
	if (l->sentinel || pipe2(ends, O_CLOEXEC) < 0)
		return;
	l->sentinel = fork();
	if (l->sentinel == 0)
		be_sentinel(ends[0]);
	close(ends[0]);
	if (l->sentinel < 0) {
		l->sentinel = 0;
		close(ends[1]);
		return;
	}
	l->sentinel_pipe = ends[1];
	clu_buf_printf(&text, "%d\n", (int)l->sentinel);
	(void)lvsd_file_write(l->opts->name, LVSD_WATCH, &text);
	clu_buf_free(&text);
}

void lvsd_reconnected(struct lvsd *l)
{
	lvsd_addrs_announce(l->addrs);
	(void)lvsd_feed(l, &(struct lvs_event){ .type = LVS_EV_RECONNECTED }, NULL);
}

int lvsd_watch_links(struct lvsd *l, struct clu_buf *why)
{
	size_t before = why->len;
	int r;

	if (!l->opts->no_restore)
		lvsd_addrs_restore(l->addrs, lvs_core_conf(l->core));
	r = lvsd_addrs_verify(l->addrs, why);
	if (lvsd_addrs_take_new_index(l->addrs))
		lvsd_record(l);
	if (r < 0 && !l->link_lost)
		clu_log(CLU_ERR, "%s", clu_buf_text(why) + before);
	if (r >= 0 && l->link_lost) {
		clu_log(CLU_NOTICE, "all addresses are on devices with a link again");
		lvsd_reconnected(l);
	}
	if (l->link_lost != (r < 0))
		lvsd_changed(l);
	l->link_lost = r < 0;
	if (r == -ENOLINK && lvsd_fitness_is_judged(l->opts->name, NULL))
		r = 0;
	if (r < 0)
		end_sentinel(l);
	else
		begin_sentinel(l);
	return r;
}

static void on_link_timer(struct lvsd *l)
{
	struct clu_buf why = CLU_BUF_INIT;

	(void)lvsd_watch_links(l, &why);
	clu_buf_free(&why);
}

static int32_t on_links(int32_t fd, int32_t revents, void *data)
{
	struct lvsd *l = data;

	hwip_changes_wait(fd, 0);
	if (!l->link_timer.at_ms)
		lvsd_timer_set(l, &l->link_timer, lvs_now_ms() + SETTLE_MS, on_link_timer);
	return 0;
}

static void on_audit_timer(struct lvsd *l)
{
	struct clu_buf why = CLU_BUF_INIT;

	/* The core has logged a failed change. */
	if (lvsd_audit(l, NULL, &why) < 0 && !l->apply_error)
		clu_log(CLU_ERR, "%s", clu_buf_text(&why));
	clu_buf_free(&why);
	/* No notification tells that another host has released an address. */
	if (l->link_lost)
		on_link_timer(l);
	/* Loading a table or a burst of checks leaves many free pages inside the heap. */
	(void)malloc_trim(0);
}

static void plan_audit(struct lvsd *l)
{
	const struct lvs_table *t = lvs_core_have(l->core);
	uint64_t ms = AUDIT_MS;

	for (unsigned i = 0; !lvs_core_needs_counts(l->core) && i < t->n_svcs; i++)
		ms += (uint64_t)t->svcs[i].n_dests * AUDIT_MS_PER_SERVER;
	lvsd_timer_set(l, &l->audit_timer, lvs_now_ms() + ms, on_audit_timer);
}

static void watch_firewall(struct lvsd *l)
{
	bool blocked = l->director->ops->is_blocked(l->director);

	if (blocked == l->blocked)
		return;
	l->blocked = blocked;
	clu_log(blocked ? CLU_ERR : CLU_NOTICE, "%s",
		blocked ? l->director->ops->blocked_text : "the firewall no longer drops the clients' packets");
	lvsd_changed(l);
}

int lvsd_audit(struct lvsd *l, struct lvs_table *ret, struct clu_buf *why)
{
	struct lvs_table found = { NULL, 0 };
	struct lvs_event ev = { .type = LVS_EV_KERNEL, .binding = l->binding, .u.kernel = &found };
	int r = l->director->ops->read(l->director, lvs_core_have(l->core), ret || lvs_core_needs_counts(l->core), &found, why);

	if (r >= 0)
		(void)lvsd_feed(l, &ev, NULL);
	if (r >= 0 && (r = l->apply_error) < 0)
		clu_buf_printf(why, "the table is not in the kernel: %s", l->apply_why);
	if (r >= 0 && l->has_marks)
		r = lvs_marks_apply(l->marks, lvs_core_conf(l->core), why);
	if (r >= 0)
		r = lvsd_ensure_forwarding(lvs_core_conf(l->core), why);
	if (ret)
		*ret = found;
	else
		lvs_table_done(&found);
	watch_firewall(l);
	plan_audit(l);
	return r;
}

static int32_t on_table_changed(int32_t fd, int32_t revents, void *data)
{
	on_audit_timer(data);
	return 0;
}

int lvsd_watch_begin(struct lvsd *l, struct clu_buf *why)
{
	int r = l->links = hwip_changes_open();

	if (r >= 0)
		r = qb_loop_poll_add(l->loop, QB_LOOP_HIGH, l->links, POLLIN, l, on_links);
	if (r >= 0 && l->director->changes >= 0)
		r = qb_loop_poll_add(l->loop, QB_LOOP_HIGH, l->director->changes, POLLIN, l, on_table_changed);
	if (r < 0) {
		clu_buf_printf(why, "links cannot be watched: %s\n", strerror(-r));
		return r;
	}
	plan_audit(l);
	r = lvsd_watch_links(l, why);
	if (r < 0)
		clu_buf_str(why, "\n");
	return r;
}

void lvsd_watch_end(struct lvsd *l)
{
	end_sentinel(l);
	if (l->links >= 0)
		close(l->links);
}
