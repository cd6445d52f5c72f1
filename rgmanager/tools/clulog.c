/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clulog: one line into rgmanager's log. The resource agents of the original suite log this way. */
#include "config.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "clu_log.h"
#include "clu_path.h"
#include "clu_stdout.h"

static int usage(FILE *f, int code)
{
	fputs("Usage: clulog [-m NAME] -s SEVERITY TEXT...\n\n"
	      "Logs TEXT where cluster.conf has rgmanager log.\n\n"
	      "  -s, -l SEVERITY   0 (emergency) to 7 (debug), as syslog counts\n"
	      "  -m NAME           put [NAME] before the text\n"
	      "  -h, --help        this text\n",
		f);
	return code;
}

/* Without a cluster.conf that can be read the defaults count: an agent must be able to report just that. */
static int open_log(void)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	struct clu_log_conf settings;
	int own = clu_log_open("rgmanager", false, false), named;

	(void)clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &errs);
	clu_log_conf_read(conf, "rgmanager", false, &settings);
	named = clu_log_set(&settings);
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	if (!settings.to_logfile)
		return 0;
	return *settings.logfile ? named : own;
}

int main(int argc, char **argv)
{
	static const enum clu_level levels[] = {
		CLU_CRIT, CLU_CRIT, CLU_CRIT, CLU_ERR, CLU_WARNING, CLU_NOTICE, CLU_INFO, CLU_DEBUG
	};
	static const struct option longs[] = { { "help", no_argument, NULL, 'h' }, { 0 } };
	const char *severity = "", *name = NULL;
	struct clu_buf line = CLU_BUF_INIT;
	int c, r;

	clu_stdout_watch("clulog");
	while ((c = getopt_long(argc, argv, "+m:s:l:h", longs, NULL)) != -1) {
		if (c == 'm')
			name = optarg;
		else if (c == 's' || c == 'l')
			severity = optarg;
		else
			return c == 'h' ? usage(stdout, 0) : usage(stderr, 2);
	}
	if (severity[0] < '0' || severity[0] > '7' || severity[1] || optind == argc)
		return usage(stderr, 2);
	if (name)
		clu_buf_printf(&line, "[%s]", name);
	for (int i = optind; i < argc; i++)
		clu_buf_printf(&line, "%s%s", line.len ? " " : "", argv[i]);
	r = open_log();
	clu_log(levels[severity[0] - '0'], "%s", clu_buf_text(&line));
	clu_log_close();
	clu_buf_free(&line);
	if (r < 0)
		fprintf(stderr, "clulog: cannot open rgmanager's log file: %s; run as root, and check <logging>\n", strerror(-r));
	return r < 0;
}
