/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_serv: block devices for the nodes of the cluster. The core on the shell, with its connections as device. */
#include "config.h"

#include <corosync/cmap.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_path.h"
#include "clu_shell.h"
#include "clu_store.h"
#include "gnbd_ask.h"
#include "serv_aio.h"
#include "serv_engine.h"
#include "serv_listen.h"

#define FENCE_FILE_MAX (64u * 1024)

static struct serv_engine_cfg cfg = { .port = GNBD_DEFAULT_PORT };
static bool no_uring;

struct device {
	struct clu_shell *s;
	qb_loop_t *loop;
	struct serv_engine *engine;
	struct serv_listen *listen;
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

static void device_close(void *device)
{
	struct device *d = device;

	serv_listen_free(d->listen);
	(void)qb_loop_poll_del(d->loop, d->engine->event);
	serv_engine_free(d->engine);
	free(d);
}

static void *device_open(struct clu_shell *s, void *loop, void *opt_ctx, const char **why)
{
	static char reason[256];
	struct clu_buf text = CLU_BUF_INIT;
	struct device *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->s = s;
	d->loop = loop;
	cfg.uring = !no_uring && serv_aio_uring_works();
	d->engine = serv_engine_new(&cfg);
	if (!d->engine) {
		free(d);
		return NULL;
	}
	(void)qb_loop_poll_add(loop, QB_LOOP_HIGH, d->engine->event, POLLIN, d, on_words);
	d->listen = serv_listen_new(d->engine, loop, cfg.port, &text);
	if (d->listen)
		return d;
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
}

static const struct clu_device_ops device_ops = { device_open, device_act, device_close };

static void *core_new(void *opt_ctx, const char **why)
{
	static char fence_file[PATH_MAX], keyfile[PATH_MAX];
	struct clu_buf fenced = CLU_BUF_INIT;
	struct gnbd_cfg c = { .standalone = cfg.standalone, .fence_file = fence_file, .keyfile = keyfile };
	void *core;
	int r;

	if ((size_t)snprintf(fence_file, sizeof(fence_file), "%s/gnbd_serv.fenced",
		    clu_path(CLU_PATH_STATE)) >= sizeof(fence_file) ||
		(size_t)snprintf(keyfile, sizeof(keyfile), "%s/corosync.key", clu_path(CLU_PATH_KEYS)) >= sizeof(keyfile)) {
		*why = "the path of its folder is too long";
		return NULL;
	}
	if (!cfg.standalone) {
		(void)clu_store_settle(fence_file);
		r = clu_store_read(fence_file, FENCE_FILE_MAX, &fenced);
		if (r < 0 && r != -ENOENT) {
			*why = "the list of fenced nodes (gnbd_serv.fenced in /var/lib/hawser) cannot be read: who is on "
			       "it must not be let "
			       "in; mend the file, or remove it when all nodes are well";
			return NULL;
		}
		c.fenced = clu_buf_text(&fenced);
	}
	core = gnbd_core_new(&c);
	clu_buf_free(&fenced);
	if (!core)
		*why = "out of memory; free memory on this node";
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
	{ "psk-file", 0, "FILE", "with -n: users and keys for TLS, lines of USER:HEX", set_psk_file },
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
			"'cman_tool join'\n");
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
		.want = CLU_WANT_QUORUM | CLU_WANT_CONFIG | CLU_WANT_FENCED | CLU_WANT_NO_COROSYNC,
		.opts = opts,
		.n_opts = sizeof(opts) / sizeof(opts[0]),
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
		if (!strcmp(argv[i], "-p") || !strcmp(argv[i], "--port") || !strcmp(argv[i], "--psk-file"))
			i++;
	}
	if (end || now)
		return end_running(now, quiet);
	if (standalone)
		daemon_desc.want = 0;
	else if (!asks && !cluster_runs())
		return 1;
	return clu_shell_main(&daemon_desc, argc, argv);
}
