/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_serv: block devices for the nodes of the cluster. The core on the shell, with its connections as device. */
#include "config.h"

#include <corosync/cmap.h>
#include <errno.h>
#include <poll.h>
#include <qb/qbutil.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_key.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_shell.h"
#include "clu_store.h"
#include "gnbd_ask.h"
#include "gnbd_protect.h"
#include "serv_aio.h"
#include "serv_drain.h"
#include "serv_engine.h"
#include "serv_listen.h"

#define FENCE_FILE_MAX (2u * 1024 * 1024) /* the history with the most imports of earlier releases */
#define EXIT_NOT_CLOSED 8 /* also in gnbd_serv.service; systemd has other names for 2 to 7 */
#define MAX_ADDRESSES 16u
#define DRAIN_START_MS 2000u /* the kernel needs a moment for an idle ring as well */
#define DRAIN_RETRY_MS 100u
#define POLL_MS 50u /* while an export is closing */

static struct serv_engine_cfg cfg = { .port = GNBD_DEFAULT_PORT };
static bool no_uring;
static const char *addresses[MAX_ADDRESSES];
static unsigned n_addresses;

struct device {
	struct clu_shell *s;
	qb_loop_t *loop;
	struct serv_engine *engine;
	struct serv_listen *listen[MAX_ADDRESSES];
	bool draining, polling; /* the timer is set */
	qb_loop_timer_handle drain_timer, poll_timer;
};

/* ---- what the shell calls ---- */

static int on_words(int32_t fd, int32_t revents, void *data)
{
	struct device *d = data;
	struct serv_word *w;

	while ((w = serv_engine_word(d->engine)) != NULL) {
		struct clu_device said = { .what = w->what, .id = w->id, .result = w->result, .data = w->data, .len = w->len };

		clu_shell_device_said(d->s, &said);
		free(w);
	}
	return 0;
}

static void on_drain_timer(void *data)
{
	struct device *d = data;

	if (serv_drain_try(cfg.drain, d->draining ? 0 : DRAIN_START_MS)) {
		if (d->draining)
			clu_log(CLU_NOTICE, "the last write of the gnbd_serv that ran before has ended");
		d->draining = false;
		serv_engine_drained(d->engine);
		return;
	}
	if (!d->draining)
		clu_log(CLU_WARNING, "a write of the gnbd_serv that ran before is still at a disk: until it ends no client is let "
				     "in and no fencing is confirmed; look for a disk that hangs");
	d->draining = true;
	(void)qb_loop_timer_add(d->loop, QB_LOOP_MED, DRAIN_RETRY_MS * QB_TIME_NS_IN_MSEC, d, on_drain_timer, &d->drain_timer);
}

static void on_poll_timer(void *data)
{
	struct device *d = data;

	d->polling = serv_engine_poll(d->engine);
	if (d->polling)
		(void)qb_loop_timer_add(d->loop, QB_LOOP_MED, POLL_MS * QB_TIME_NS_IN_MSEC, d, on_poll_timer,
			&d->poll_timer);
}

/* The lock of cfg.drain goes with the process, whose threads may still be at a disk. */
static void device_close(void *device)
{
	struct device *d = device;

	if (d->draining)
		(void)qb_loop_timer_del(d->loop, d->drain_timer);
	if (d->polling)
		(void)qb_loop_timer_del(d->loop, d->poll_timer);
	for (unsigned i = 0; i < MAX_ADDRESSES; i++)
		serv_listen_free(d->listen[i]);
	(void)qb_loop_poll_del(d->loop, d->engine->event);
	if (!serv_engine_free(d->engine))
		clu_shell_close_failed(d->s, EXIT_NOT_CLOSED);
	free(d);
}

/* A node may import a floating export and serve it too. Its write-back then needs this process. */
static void protect(void)
{
	struct clu_buf failed = CLU_BUF_INIT;

	gnbd_protect(&failed);
	gnbd_lock_memory(true, &failed);
	if (failed.len)
		clu_log(CLU_WARNING, "gnbd_serv lacks protection, so do not import its exports on this machine%s",
			clu_buf_text(&failed));
	clu_buf_free(&failed);
}

static void *device_open(struct clu_shell *s, void *loop, void *opt_ctx, const char **why)
{
	static char reason[256];
	struct clu_buf text = CLU_BUF_INIT;
	struct device *d = calloc(1, sizeof(*d));
	bool ok;

	if (!d)
		return NULL;
	d->s = s;
	d->loop = loop;
	protect();
	(void)signal(SIGCHLD, SIG_IGN); /* serv_flush.h */
	cfg.uring = !no_uring && serv_aio_uring_works();
	cfg.drain = serv_drain_open(!cfg.standalone, &text);
	d->engine = serv_engine_new(&cfg);
	if (!d->engine) {
		clu_buf_free(&text);
		free(d);
		return NULL;
	}
	(void)qb_loop_poll_add(loop, QB_LOOP_HIGH, d->engine->event, POLLIN, d, on_words);
	ok = cfg.drain >= 0;
	for (unsigned i = 0; ok && (!i || i < n_addresses); i++) {
		d->listen[i] = serv_listen_new(d->engine, loop, addresses[i], cfg.port, &text);
		ok = d->listen[i];
	}
	if (ok) {
		on_drain_timer(d);
		return d;
	}
	if (text.len) {
		snprintf(reason, sizeof(reason), "%s", clu_buf_text(&text));
		*why = reason;
	}
	clu_buf_free(&text);
	device_close(d);
	return NULL;
}

static void device_act(void *device, uint32_t what, uint64_t id, const void *data, size_t len)
{
	struct device *d = device;

	if (what == GNBD_ASK_REPORT)
		clu_shell_report_to_fenced(d->s, data, len);
	else
		serv_engine_act(d->engine, what, id, data, len);
	if (what == GNBD_ASK_CLOSE && !d->polling)
		on_poll_timer(d);
}

static const struct clu_device_ops device_ops = { device_open, device_act, device_close };

/* NULL: the file is sound, or there is none. Else the reason, in static storage. */
static const char *read_fence_file(const char *path, struct clu_buf *ret)
{
	static char reason[PATH_MAX + 256];
	unsigned line;
	int r;

	(void)clu_store_settle(path);
	r = clu_store_read(path, FENCE_FILE_MAX, ret);
	line = r < 0 ? 0 : gnbd_fence_file_check(clu_buf_text(ret), ret->len);
	if (r == -ENOENT || (r >= 0 && !line))
		return NULL;
	snprintf(reason, sizeof(reason), "%s:%u: the list of fenced nodes cannot be read (%s), and a fenced node must not be let "
					 "in; repair the file, or remove it when every node that was fenced has been rebooted",
		path, line ? line : 1, line ? "the line is damaged" : strerror(-r));
	return reason;
}

static void *core_new(void *opt_ctx, const char **why)
{
	static char fence_file[PATH_MAX], history_file[PATH_MAX], keyfile[PATH_MAX];
	struct clu_buf fenced = CLU_BUF_INIT, history = CLU_BUF_INIT;
	struct gnbd_cfg c = { .standalone = cfg.standalone, .fence_file = fence_file, .keyfile = keyfile };
	const char *damaged = NULL;
	void *core = NULL;

	if ((size_t)snprintf(history_file, sizeof(history_file), "%s/gnbd_serv.fenced" GNBD_HISTORY_SUFFIX,
		    clu_path(CLU_PATH_STATE)) >= sizeof(history_file)) {
		*why = "the path of its folder is too long";
		return NULL;
	}
	clu_key_path(NULL, keyfile, sizeof(keyfile));
	snprintf(fence_file, sizeof(fence_file), "%s/gnbd_serv.fenced", clu_path(CLU_PATH_STATE));
	if (!cfg.standalone) {
		damaged = read_fence_file(fence_file, &fenced);
		if (!damaged)
			damaged = read_fence_file(history_file, &history);
		c.fenced = clu_buf_text(&fenced);
		c.history = clu_buf_text(&history);
	}
	if (!damaged)
		core = gnbd_core_new(&c);
	clu_buf_free(&fenced);
	clu_buf_free(&history);
	if (!core)
		*why = damaged ? damaged : "out of memory; free memory on this node";
	return core;
}

/* ---- options ---- */

static int set_standalone(void *ctx, const char *value)
{
	cfg.standalone = true;
	return 0;
}

static int set_port(void *ctx, const char *value)
{
	char *end;
	unsigned long n = strtoul(value, &end, 10);

	if (value[0] < '0' || value[0] > '9' || *end || !n || n > 65535)
		return -EINVAL;
	cfg.port = (uint16_t)n;
	return 0;
}

static int add_address(void *ctx, const char *value)
{
	if (n_addresses == MAX_ADDRESSES)
		return -E2BIG;
	addresses[n_addresses++] = value;
	return 0;
}

static int set_psk_file(void *ctx, const char *value)
{
	cfg.psk_file = value;
	return value[0] == '/' ? 0 : -EINVAL;
}

static int set_no_uring(void *ctx, const char *value)
{
	no_uring = true;
	return 0;
}

static int set_nothing(void *ctx, const char *value)
{
	return 0;
}

/* main() acts on -k, -K, -q and -v before the shell reads the options. */
static const struct clu_daemon_opt opts[] = {
	{ "no-cluster", 'n', NULL, "serve without a cluster: clients are told apart by address or TLS user", set_standalone },
	{ "port", 'p', "PORT", "listen on this port (14567)", set_port },
	{ "listen", 0, "ADDRESS", "listen on this address only; may be repeated", add_address },
	{ "psk-file", 0, "FILE", "with -n: let in only these users of TLS; a full path, lines of USER:HEX", set_psk_file },
	{ "no-io-uring", 0, NULL, "use threads for the disks even where io_uring is allowed", set_no_uring },
	{ "kill", 'k', NULL, "end the gnbd_serv that runs, if it exports nothing", set_nothing },
	{ "kill-now", 'K', NULL, "end it although there are exports", set_nothing },
	{ "quiet", 'q', NULL, "with -k or -K: print errors only", set_nothing },
	{ "verbose", 'v', NULL, "the same as --debug", set_nothing },
};

/* ---- ending the one that runs ---- */

static int end_running(bool now, bool quiet)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	struct clu_buf why = CLU_BUF_INIT;
	int r;

	q.verb = (char *)"shutdown";
	q.override = now;
	r = gnbd_ask_local(&q, NULL, &why);
	if (r == -ECONNREFUSED) {
		if (!quiet)
			printf("gnbd_serv: gnbd_serv not running\n");
		r = 0;
	} else if (r < 0) {
		fprintf(stderr, "gnbd_serv: ERROR cannot shut down: %s\n", clu_buf_text(&why));
	} else if (!quiet) {
		printf("gnbd_serv: gnbd_serv %s\n", now ? "killed" : "shutting down");
	}
	clu_buf_free(&why);
	return r < 0 ? 1 : 0;
}

/* The cluster may come and go while the daemon runs; at the start its absence is a mistake of whoever starts it. */
static bool cluster_runs(void)
{
	cmap_handle_t h;

	if (cmap_initialize(&h) == CS_OK) {
		(void)cmap_finalize(h);
		return true;
	}
	fprintf(stderr, "gnbd_serv: ERROR cannot get node name : No cluster manager is running\n"
			"gnbd_serv: ERROR If you are not planning to use a cluster manager, use -n; else start it with "
			"'systemctl start hawser.target'\n");
	return false;
}

/* Options that only ask for a text need no cluster. */
static bool only_asks(const char *arg)
{
	return !strcmp(arg, "-h") || !strcmp(arg, "--help") || !strcmp(arg, "-V") || !strcmp(arg, "--version");
}

int main(int argc, char **argv)
{
	static struct clu_daemon daemon_desc = {
		.ops = &gnbd_ops,
		.summary = "exports block devices and files to other machines",
		.want = CLU_WANT_QUORUM | CLU_WANT_CONFIG | CLU_WANT_FENCED | CLU_WANT_NO_COROSYNC | CLU_WANT_NOTICES,
		.opts = opts,
		.n_opts = sizeof(opts) / sizeof(opts[0]),
		.max_request = GNBD_ANSWER_MAX,
		.core_new = core_new,
		.core_free = gnbd_core_free,
		.device = &device_ops,
	};
	bool end = false, now = false, quiet = false, standalone = false, asks = false;

	for (int i = 1; i < argc; i++) {
		bool letters = argv[i][0] == '-' && argv[i][1] != '-';

		end |= !strcmp(argv[i], "--kill") || (letters && strchr(argv[i], 'k'));
		now |= !strcmp(argv[i], "--kill-now") || (letters && strchr(argv[i], 'K'));
		quiet |= !strcmp(argv[i], "--quiet") || (letters && strchr(argv[i], 'q'));
		standalone |= !strcmp(argv[i], "--no-cluster") || (letters && strchr(argv[i], 'n'));
		if (!strcmp(argv[i], "--verbose"))
			argv[i] = (char *)"--debug";
		else if (letters && strchr(argv[i], 'v'))
			*strchr(argv[i], 'v') = 'D';
		asks |= only_asks(argv[i]);
		if (!strcmp(argv[i], "-p") || !strcmp(argv[i], "--port") || !strcmp(argv[i], "--psk-file") ||
			!strcmp(argv[i], "--listen"))
			i++;
	}
	if (end || now)
		return end_running(now, quiet);
	if (standalone)
		daemon_desc.want = CLU_WANT_NOTICES;
	else if (!asks && !cluster_runs())
		return 1;
	return clu_shell_main(&daemon_desc, argc, argv);
}
