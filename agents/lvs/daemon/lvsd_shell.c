/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvsd on lib/shell. The router is the shell's device; the shell owns process, loop, signals, log and admin socket. */
#include "config.h"

#include "lvsd_priv.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_ipc.h"
#include "clu_shell.h"
#include "lvs_clock.h"
#include "lvs_parse.h"

#define NOTICE_MS 100 /* changes within this time give one notice */

static void on_notice_timer(struct lvsd *l)
{
	clu_shell_device_said(l->shell, &(struct clu_device){ .what = 0 });
}

void lvsd_changed(struct lvsd *l)
{
	if (!l->notice_timer.at_ms)
		lvsd_timer_set(l, &l->notice_timer, lvs_now_ms() + NOTICE_MS, on_notice_timer);
}

static int step(void *l, const struct clu_event *ev, struct clu_out *out)
{
	static const char changed[] = "{\"changed\":true}";

	if (ev->type == CLU_EV_REQUEST) {
		struct clu_buf answer = CLU_BUF_INIT;
		int r = lvsd_answer_client(l, &ev->u.request, &answer);

		clu_out_reply(out, ev->u.request.client, r, answer.data, r < 0 ? 0 : answer.len);
		clu_buf_free(&answer);
	} else if (ev->type == CLU_EV_DEVICE) {
		clu_out_notify(out, changed, strlen(changed));
	} else if (ev->type == CLU_EV_SHUTDOWN) {
		clu_out_exit(out);
	}
	return 0;
}

static void dump(const void *core, struct clu_buf *ret)
{
	const struct lvsd *l = core;

	lvs_conf_dump(lvs_core_conf(l->core), ret);
	lvs_core_states(l->core, ret);
}

static void *router_open(struct clu_shell *s, void *loop, void *ctx, const char **why)
{
	struct lvsd *l = ctx;
	struct clu_buf *text = &l->start_text;
	int r;

	l->shell = s;
	l->loop = loop;
	(void)!chdir("/");
	r = lvsd_begin(l, text);
	if (r < 0 && !text->len)
		clu_buf_str(text, strerror(-r));
	/* The shell ends the line. */
	if (text->len && text->data[text->len - 1] == '\n')
		text->data[text->len - 1] = '\0';
	if (r < 0) {
		lvsd_end(l, false);
		*why = clu_buf_text(text);
		return NULL;
	}
	lvsd_log_lines(CLU_WARNING, clu_buf_text(text));
	if (text->len && !l->opts->to_stderr)
		clu_shell_start_warning(s, clu_buf_text(text));
	clu_log(CLU_NOTICE, "%s: serving, director %s", l->opts->name, l->director->ops->name);
	return l;
}

static void router_signalled(void *device, int sig)
{
	struct lvsd *l = device;

	if (sig == SIGHUP) {
		lvsd_reload(l);
		return;
	}
	l->ended_by = sig;
	clu_log(CLU_NOTICE, "%s: shutting down due to signal %d", l->opts->name, sig);
}

static void router_close(void *l)
{
	lvsd_end(l, true);
}

static void *state_new(void *l, const char **why)
{
	return l;
}

static void state_free(void *core)
{
	struct lvsd *l = core;

	clu_buf_free(&l->start_text);
}

int lvsd_run(const struct lvsd_opts *o, int lock_fd, bool foreground)
{
	static const struct clu_core_ops ops = { .name = "lvsd", .step = step, .dump = dump };
	static const struct clu_device_ops router = { .open = router_open, .close = router_close };
	struct lvsd l = { .opts = o, .links = -1, .peers.fd = -1 };
	char instance[sizeof("lvsd-") + LVS_NAME_MAX];
	const struct clu_daemon daemon = {
		.ops = &ops,
		.opt_ctx = &l,
		.max_request = CLU_IPC_LIMIT,
		.core_new = state_new,
		.core_free = state_free,
		.device = &router,
	};
	const struct clu_launch how = {
		.instance = instance,
		.lock_fd = lock_fd,
		.foreground = foreground,
		.to_stderr = o->to_stderr,
		.debug = o->debug,
		.signalled = router_signalled,
	};

	snprintf(instance, sizeof(instance), "lvsd-%s", o->name);
	return clu_shell_launch(&daemon, &how) ? LVSD_FAILED : LVSD_OK;
}
