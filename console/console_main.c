/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser-console: opens the port, and splits into the front and the broker. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"
#include "console_broker.h"
#include "console_front.h"
#include "console_job.h"
#include "console_keys.h"
#include "status_parts.h"

static const char usage[] = "Usage: hawser-console [OPTION]...\n"
			    "Serves the web console and the metrics of this node over HTTPS. Stays in the foreground.\n"
			    "\n"
			    "  -c, --config=FILE  settings (default: console.conf beside cluster.conf)\n"
			    "  -t, --test         check the settings, and start nothing\n"
			    "      --page=DIR     serve the files of the page from DIR, for development\n"
			    "  -h, --help         this text\n"
			    "  -V, --version      version\n"
			    "\n"
			    "Manual: man 8 hawser-console\n";

/* The socket, or a negative errno. */
static int listen_on(const char *address, unsigned port)
{
	struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM }, *a;
	int fd, on = 1, off = 0;
	char service[16];

	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(address, service, &hints, &a))
		return -EINVAL;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ||
		(a->ai_family == AF_INET6 && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off))) ||
		bind(fd, a->ai_addr, a->ai_addrlen) || listen(fd, SOMAXCONN)) {
		int r = -errno;

		if (fd >= 0)
			close(fd);
		fd = r;
	}
	freeaddrinfo(a);
	return fd;
}

static int fail(struct clu_buf *why)
{
	fprintf(stderr, "hawser-console: %s\n", clu_buf_text(why));
	clu_buf_free(why);
	return 1;
}

/* They are read only once, so the list of problems has to tell of a change. */
static void record_files(const struct console_settings *s)
{
	char own[PATH_MAX], token[PATH_MAX];
	int r;

	snprintf(own, sizeof(own), "%s/console.pem", clu_path(CLU_PATH_STATE));
	snprintf(token, sizeof(token), "%s/metrics.token", clu_path(CLU_PATH_STATE));
	r = status_console_record(
		(const char *[]){ s->file, *s->certificate ? s->certificate : own, *s->key ? s->key : own, token, NULL });
	if (r < 0)
		fprintf(stderr, "hawser-console: a change of its files will not be reported: %s/console.files: %s\n",
			clu_path(CLU_PATH_RUN), strerror(-r));
}

static int serve(struct console_settings *settings, const char *page)
{
	static struct clu_buf certificate, key;
	struct console_front_setup front = { .settings = settings, .page = -1 };
	struct clu_buf why = CLU_BUF_INIT;
	char token[CONSOLE_SECRET_SIZE];
	int pair[2];
	pid_t pid;

	if (geteuid()) {
		clu_buf_str(&why, "only root can check passwords; start it as root");
		return fail(&why);
	}
	if (page && (front.page = open(page, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0) {
		clu_buf_printf(&why, "cannot open %s: %s", page, strerror(errno));
		return fail(&why);
	}
	front.listener = listen_on(*settings->listen ? settings->listen : "::", settings->port);
	if (front.listener == -EAFNOSUPPORT && !*settings->listen)
		front.listener = listen_on("0.0.0.0", settings->port);
	if (front.listener < 0) {
		clu_buf_printf(&why, "cannot listen on port %u: %s; see listen and port in %s", settings->port,
			strerror(-front.listener),
			settings->file);
		return fail(&why);
	}
	if (console_keys_certificate(settings, &certificate, &key, &why) < 0)
		return fail(&why);
	signal(SIGPIPE, SIG_IGN);
	console_priority_lower();
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) || (pid = fork()) < 0) {
		clu_buf_printf(&why, "cannot start the front process: %s", strerror(errno));
		return fail(&why);
	}
	close(pair[pid ? 1 : 0]);
	if (!pid) {
		front.certificate = certificate.data;
		front.key = key.data;
		front.broker = pair[1];
		_exit(console_front(&front));
	}
	close(front.listener);
	/* After the fork, so that the front never holds it. */
	if (console_keys_metrics_token(token, &why) < 0)
		return fail(&why);
	record_files(settings);
	fprintf(stderr, "hawser-console: port %u, certificate with SHA-256 fingerprint %s\n", settings->port,
		settings->fingerprint);
	return console_broker(pair[0], settings, token);
}

int main(int argc, char **argv)
{
	static const struct option options[] = { { "config", required_argument, NULL, 'c' }, { "test", no_argument, NULL, 't' },
		{ "page", required_argument, NULL, 'p' }, { "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'V' }, { 0 } };
	static struct console_settings settings;
	static char beside[PATH_MAX];
	const char *conf = clu_path(CLU_PATH_CONF), *slash = strrchr(conf, '/'), *file = NULL, *page = NULL;
	struct clu_buf why = CLU_BUF_INIT;
	bool test = false;
	int option;

	while ((option = getopt_long(argc, argv, "c:thV", options, NULL)) != -1 && option != '?') {
		if (option == 'h' || option == 'V')
			return fputs(option == 'h' ? usage : "hawser-console " PACKAGE_VERSION "\n", stdout) < 0 ||
			       fflush(stdout);
		file = option == 'c' ? optarg : file;
		page = option == 'p' ? optarg : page;
		test |= option == 't';
	}
	if (option == '?' || optind < argc) {
		fputs(usage, stderr);
		return 2;
	}
	snprintf(beside, sizeof(beside), "%.*sconsole.conf", slash ? (int)(slash + 1 - conf) : 0, conf);
	if (console_settings_read(file ? file : beside, file != NULL, &settings, &why) < 0)
		return fail(&why);
	return test ? 0 : serve(&settings, page);
}
