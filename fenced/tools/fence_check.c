/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fence_check: has the fenced of this node ask every fence device. Historical options, lines and exit codes. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "clu_path.h"
#include "clu_stdout.h"
#include "clu_table.h"
#include "fenced_ask.h"
#include "fenced_report.h"

#define DEADLINE_MS 3600000 /* each agent has a deadline of its own; this one is for a fenced that hangs meanwhile */

enum { EXIT_FINE,
	EXIT_ERROR,
	EXIT_NO_CLUSTER,
	EXIT_NOT_NOW,
	EXIT_RUNNING,
	EXIT_FAILED };

static const struct option longopts[] = {
	{ "no-log", no_argument, NULL, 'd' },
	{ "verbose", no_argument, NULL, 'v' },
	{ "force", no_argument, NULL, 'f' },
	{ "json", no_argument, NULL, 'j' },
	{ "help", no_argument, NULL, 'h' },
	{ "version", no_argument, NULL, 'V' },
	{ NULL, 0, NULL, 0 },
};

static void usage(void)
{
	printf("Usage: fence_check [-d] [-f] [-v] [--json]\n\n"
	       "Asks the devices of every fence method for their status, from this node. Switches nothing.\n\n"
	       "  -d, --no-log       do not append to fence_check.log\n"
	       "  -f, --force        also without quorum, and outside of the fence domain\n"
	       "  -v, -e, --verbose  also the name of each method\n"
	       "      --json         as JSON\n"
	       "  -h, --help         this text\n"
	       "  -V, --version      version\n\n"
	       "Exit: 0 all methods work, 1 error, 2 fenced does not run, 3 not now, 4 another check runs, 5 a method would fail\n");
}

static void print(FILE *f, const Hawser__FencedCheck *check, bool verbose)
{
	for (size_t i = 0; i < check->n_methods; i++) {
		const Hawser__FencedCheckedMethod *m = check->methods[i];
		const char *result = m->unchecked ? "not checked" : "success";

		fprintf(f, "Testing %s method %u: %s\n", m->node, m->number, m->failed ? "FAILED" : result);
		if (verbose && *m->name)
			fprintf(f, "  name: %s\n", m->name);
		if (*m->why)
			fprintf(f, "  %s\n", m->why);
	}
}

static void append_to_log(const Hawser__FencedCheck *check)
{
	time_t at = (time_t)(check->wall_us / 1000000);
	char path[PATH_MAX], when[32];
	FILE *f;

	snprintf(path, sizeof(path), "%s/fence_check.log", clu_path(CLU_PATH_LOG));
	f = fopen(path, "ae");
	if (f) {
		fprintf(f, "fence_check run at %s", ctime_r(&at, when) ? when : "\n");
		print(f, check, true);
	}
	if (!f || fclose(f))
		fprintf(stderr, "fence_check: %s: %s; -d runs without it\n", path, strerror(errno));
}

static int exit_code(int error)
{
	switch (error) {
	case -ECONNREFUSED:
		return EXIT_NO_CLUSTER;
	case -EBUSY:
		return EXIT_NOT_NOW;
	case -EALREADY:
		return EXIT_RUNNING;
	default:
		return EXIT_ERROR;
	}
}

static int check(bool force, bool verbose, bool json, bool log)
{
	struct clu_buf errs = CLU_BUF_INIT;
	Hawser__FencedNews *news;
	/* A fenced that hangs is noticed here, and not after the long deadline. */
	int r = fenced_ask("info", NULL, 0, CLU_CLIENT_DEADLINE_MS, NULL, &errs);

	r = r ? r : fenced_ask(force ? "check-force" : "check", NULL, 0, DEADLINE_MS, &news, &errs);
	if (r < 0) {
		fprintf(stderr, "fence_check: %s\n", clu_buf_text(&errs));
		clu_buf_free(&errs);
		return exit_code(r);
	}
	if (json) {
		json_t *j = fenced_report_json(news->check);

		clu_json_print(stdout, j);
		json_decref(j);
	} else if (news->check) {
		print(stdout, news->check, verbose);
	}
	if (log && news->check)
		append_to_log(news->check);
	r = news->check ? EXIT_FINE : EXIT_ERROR;
	for (size_t i = 0; news->check && i < news->check->n_methods; i++)
		r = news->check->methods[i]->failed ? EXIT_FAILED : r;
	hawser__fenced_news__free_unpacked(news, NULL);
	return r;
}

int main(int argc, char **argv)
{
	bool force = false, verbose = false, json = false, log = true;
	int c;

	clu_stdout_watch("fence_check");
	while ((c = getopt_long(argc, argv, "dvefhV", longopts, NULL)) != -1) {
		switch (c) {
		case 'd':
			log = false;
			break;
		case 'v':
		case 'e':
			verbose = true;
			break;
		case 'f':
			force = true;
			break;
		case 'j':
			json = true;
			break;
		case 'h':
			usage();
			return EXIT_FINE;
		case 'V':
			printf("fence_check (hawser) %s\n", PACKAGE_VERSION);
			return EXIT_FINE;
		default:
			fprintf(stderr, "Please use '-h' for usage.\n");
			return EXIT_ERROR;
		}
	}
	if (optind < argc) {
		fprintf(stderr, "fence_check: \"%s\" is one argument too many; see fence_check -h\n", argv[optind]);
		return EXIT_ERROR;
	}
	return check(force, verbose, json, log);
}
