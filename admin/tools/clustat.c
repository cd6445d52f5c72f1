/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clustat: members and services of the cluster. Historical options, layouts and exit codes. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "clu_args.h"
#include "clu_client.h"
#include "clu_stdout.h"
#include "clu_table.h"
#include "clu_usage.h"
#include "clustat_availability.h"
#include "clustat_history.h"
#include "clustat_print.h"
#include "clustat_problems.h"
#include "clustat_read.h"
#include "fenced_report.h"
#include "rg_members.h"

static struct {
	int interval;
	bool xml, json, long_form;
	const char *node;
	char service[128];
} opt;

static volatile sig_atomic_t stopped;

static void on_signal(int sig)
{
	stopped = sig;
}

static int columns(void)
{
	struct winsize ws;

	if (isatty(STDOUT_FILENO) && ioctl(STDOUT_FILENO, TIOCGWINSZ, &ws) == 0 && ws.ws_col >= 40)
		return ws.ws_col;
	return 80;
}

static int no_cluster(int r)
{
	fprintf(stderr, "Could not connect to CMAN: %s\n", strerror(-r));
	if (r == -ENOTCONN)
		fputs("corosync is stopped, or its start is waiting; see: systemctl status cman\n", stderr);
	return 1;
}

/* COMPAT: the table says "Offline" of every node that is no member here. */
static void explain_offline(const struct clustat_report *r, struct clu_buf *ret)
{
	for (unsigned i = 0; i < r->n_nodes && !r->quorate && r->with_nodes && !r->only_node; i++) {
		if (r->nodes[i].online)
			continue;
		clu_buf_str(ret, " Without quorum the state of the other nodes is unknown: they may run the services.\n");
		break;
	}
}

static void print(struct clustat_reading *reading)
{
	const struct clustat_report *r = &reading->report;
	const Hawser__FencedCheck *check = !opt.xml && r->with_nodes && r->with_services ? clustat_read_check(reading) : NULL;
	struct clu_buf b = CLU_BUF_INIT;

	if (opt.json) {
		json_t *j = clustat_reading_json(reading);

		if (j)
			clu_json_print(stdout, j);
		json_decref(j);
	} else if (opt.xml) {
		clustat_xml(r, &b);
	} else {
		clustat_text(r, time(NULL), columns(), &b);
		explain_offline(r, &b);
		fenced_report_failures(check, &b);
		if (!r->only_node && !r->only_service)
			clustat_problems_append(reading, !isatty(STDOUT_FILENO), &b);
	}
	fputs(clu_buf_text(&b), stdout);
	fflush(stdout);
	clu_buf_free(&b);
}

/* COMPAT: an rgmanager that does not run gets no message. */
static void warn_of_rgmanager(int error)
{
	struct clu_buf text = CLU_BUF_INIT;

	if (error == -ETIMEDOUT) {
		fprintf(stderr, "Timed out waiting for a response from Resource Group Manager\n");
	} else if (error < 0 && error != -ECONNREFUSED) {
		clu_client_explain("rgmanager", error, &text);
		fprintf(stderr, "clustat: %s\n", clu_buf_text(&text));
		clu_buf_free(&text);
	}
}

static int report(void)
{
	struct clustat_reading reading;
	struct clustat_report *r = &reading.report;
	int code = clustat_read(&reading);

	if (code < 0)
		return no_cluster(code);
	warn_of_rgmanager(reading.rgmanager_error);
	r->only_node = opt.node;
	r->only_service = *opt.service ? opt.service : NULL;
	r->long_form = opt.long_form;
	r->terse = *opt.service && !isatty(STDOUT_FILENO);
	r->with_nodes = opt.node || !*opt.service;
	r->with_services = *opt.service || !opt.node;
	if (r->have_services && !r->quorate && !opt.json) {
		if (!opt.xml)
			printf("Service states unavailable: Operation requires quorum\n");
		r->have_services = false;
	}
	print(&reading);
	code = clustat_exit(r, opt.xml || opt.json);
	clustat_reading_free(&reading);
	return code;
}

static const struct clu_usage usage = {
	.head = "Usage: clustat [OPTION]...\n"
		"       clustat --history | --availability | --resources [SERVICE] [--json]\n"
		"       clustat --problems | --survival [--json]\n"
		"Members and services of the cluster.\n\n",
	.tail = "\nManual: man 8 clustat\n",
	.column = 22,
	.options = {
		{ 'i', true, "interval", "=SECONDS", "repeat until interrupted" },
		{ 'I', true, "node-id", "", "print the local node id and exit" },
		{ 'm', true, "member", "=NAME", "that member only; exit 0 if it is online, 1 if not" },
		{ 's', true, "service", "=NAME", "that service only; exit 0 if it runs" },
		{ 'l', true, "long", "", "long form for services" },
		{ 'x', true, "xml", "", "XML" },
		{ 'J', false, "json", "", "JSON, with reasons and what is waited for" },
		{ 'P', false, "problems", "",
			"what is wrong, with cause and remedy; exit 1 for a fault, 3 for warnings only" },
		{ 'S', false, "survival", "",
			"the same after a new check of all nodes, and what the loss of each node would do" },
		{ 'H', false, "history", "", "the last failovers, moves and starts: cause, and time of each stage" },
		{ 'A', false, "availability", "", "share of time up, mean times to failure and to repair" },
		{ 'R', false, "resources", "", "the state of each resource" },
		{ 'T', false, "test-alerts", "", "send a notice to each recipient of <alerts>" },
		{ 'Q', true, "quorum", "", "no output; exit 0 if quorate, 1 if not" },
		{ 'f', true, "fast", "", "accepted; every answer comes from the local daemon" },
		{ 'v', true, "version", "", "version; also -V" },
		{ 'h', true, "help", "", "this text" },
	},
};

static int local_id(void)
{
	const struct cman_info *info;
	int r = rg_members_get(&info);

	if (r < 0)
		return no_cluster(r);
	printf("0x%08x\n", info->own_id);
	return 0;
}

static int quorum(void)
{
	const struct cman_info *info;
	int r = rg_members_get(&info);

	return r < 0 ? no_cluster(r) : !info->quorate;
}

static int repeat(void)
{
	struct sigaction sa = { .sa_handler = on_signal };

	sigaction(SIGINT, &sa, NULL);
	sigaction(SIGTERM, &sa, NULL);
	while (!stopped) {
		fputs("\033[H\033[2J", stdout);
		(void)report();
		(void)poll(NULL, 0, opt.interval * 1000);
	}
	return 0;
}

static void name_service(const char *name)
{
	snprintf(opt.service, sizeof(opt.service), "%s%.100s", strchr(name, ':') ? "" : "service:", name);
}

int main(int argc, char **argv)
{
	struct clu_getopt_spec spec = clu_usage_spec(&usage);
	struct clustat_view view = { NULL, NULL };
	int c, question = 0;

	clu_stdout_watch("clustat");
	spec.letters[strlen(spec.letters)] = 'V';
	while ((c = clu_getopt(argc, argv, spec.letters, spec.longs, "sm", 2)) != -1) {
		switch (c) {
		case 'I':
		case 'Q':
		case 'P':
		case 'S':
		case 'T':
			question = c;
			break;
		case 'f':
			break;
		case 'l':
			opt.long_form = true;
			break;
		case 'J':
			opt.json = true;
			break;
		case 'm':
			opt.node = optarg;
			break;
		case 's':
			name_service(optarg);
			break;
		case 'H':
			view = (struct clustat_view){ "history", clustat_history_print };
			break;
		case 'A':
			view = (struct clustat_view){ "availability", clustat_availability_print };
			break;
		case 'R':
			view = (struct clustat_view){ "resources", clustat_resources_print };
			break;
		case 'i':
			opt.interval = (int)strtol(optarg, NULL, 10);
			if (opt.interval <= 0)
				opt.interval = 1;
			break;
		case 'x':
			if (opt.interval) {
				printf("Error: Options '-i' and '-x' are mutually exclusive\n");
				return 1;
			}
			opt.xml = true;
			break;
		case 'v':
		case 'V':
			printf("clustat version %s\n", PACKAGE_VERSION);
			return 0;
		case 'h':
			clu_usage_print(&usage);
			return 0;
		default:
			fprintf(stderr, "%sclustat --help lists the options.\n", usage.head);
			return 2;
		}
	}
	if (view.verb && !*opt.service && optind < argc)
		name_service(argv[optind++]);
	clu_args_end(argc, argv, optind);
	clu_args_one_of("IQHARPST");
	clu_args_one_of("xJ");
	if (question == 'P' || question == 'S') {
		clu_args_only(question == 'P' ? "--problems" : "--survival", "PSJf");
		return clustat_problems(question == 'S', opt.json);
	}
	if (question == 'T') {
		clu_args_only("--test-alerts", "Tf");
		return clustat_test_alerts();
	}
	if (question) {
		clu_args_only(question == 'I' ? "-I" : "-Q", "IQf");
		return question == 'I' ? local_id() : quorum();
	}
	if (view.verb) {
		clu_args_only(view.verb, "HARsJf");
		return clustat_ask(&view, opt.service, opt.json);
	}
	return opt.interval ? repeat() : report();
}
