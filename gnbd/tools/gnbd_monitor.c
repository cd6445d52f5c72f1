/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_monitor: which uncached imports there are, after how long they give their server up, and how they do. Each import's
 * receiver (gnbd_recvd) does the watching.
 */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "clu_stdout.h"
#include "clu_table.h"
#include "gnbd_say.h"
#include "gnbd_state.h"
#include "recv_core.h"

static void usage(void)
{
	fputs("Usage: gnbd_monitor [options] [MINOR [SECONDS [SERVERNODE]]]\n"
	      "Lists the uncached imports, and after how long each gives its server up.\n\n"
	      "  MINOR              wait for ever for the server of /dev/nbdMINOR\n"
	      "  MINOR SECONDS      give it up after so long\n\n"
	      "      --json         print the list as JSON\n"
	      "  -q                 print errors only\n"
	      "  -h, --help         this text\n"
	      "  -V, --version      version\n",
		stdout);
}

static int list(bool json)
{
	static struct gnbd_state all[GNBD_MAX_IMPORTS];
	unsigned n = gnbd_state_all(all, GNBD_MAX_IMPORTS);
	json_t *rows = json_array();

	if (!json && !gnbd_quiet)
		printf("device #   timeout   state\n");
	for (unsigned i = 0; i < n; i++) {
		const char *state = gnbd_state_alive(&all[i]) ? all[i].state : "restartable";

		if (all[i].cached)
			continue;
		if (json)
			(void)json_array_append_new(rows, json_pack("{s:i,s:s,s:i,s:s,s:s}", "minor", (int)all[i].index,
								  "name", all[i].name,
								  "timeout", (int)all[i].timeout, "state", state, "server",
								  all[i].node));
		else if (!gnbd_quiet)
			printf("%8u   %7u   %s\n", all[i].index, all[i].timeout, state);
	}
	if (json)
		clu_json_print(stdout, rows);
	json_decref(rows);
	return 0;
}

static int change(uint32_t minor, uint32_t timeout)
{
	static struct gnbd_state all[GNBD_MAX_IMPORTS];
	struct gnbd_state *s = NULL;
	unsigned n = gnbd_state_all(all, GNBD_MAX_IMPORTS);
	char request[32];
	int r;

	for (unsigned i = 0; i < n; i++)
		if (all[i].index == minor)
			s = &all[i];
	if (!s) {
		gnbd_error("there is no import with the number %u", minor);
		return 1;
	}
	s->timeout = timeout;
	snprintf(request, sizeof(request), RECV_TIMEOUT "%u", timeout);
	r = gnbd_state_alive(s) ? gnbd_state_ask(s, request) : gnbd_state_write(s);
	if (r < 0)
		gnbd_error("cannot change the timeout of %s: %s", s->name, strerror(-r));
	return r < 0;
}

int main(int argc, char **argv)
{
	static const struct option longs[] = {
		{ "json", no_argument, NULL, 'j' },
		{ "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'V' },
		{ NULL, 0, NULL, 0 },
	};
	uint32_t minor, timeout = 0;
	bool json = false;
	int c, code;

	gnbd_program = "gnbd_monitor";
	clu_stdout_watch(gnbd_program);
	while ((c = getopt_long(argc, argv, "hqvV", longs, NULL)) != -1) {
		if (c == 'j')
			json = true;
		else if ((code = gnbd_usual_option(c, usage)) >= 0)
			return code;
	}
	if (optind == argc)
		return list(json);
	if (argc - optind > 3) {
		gnbd_error("too many words; see gnbd_monitor -h");
		return 1;
	}
	if (!gnbd_number(argv[optind], 0, 1000000, &minor) ||
		(argc - optind > 1 && !gnbd_number(argv[optind + 1], 0, 1000000, &timeout)))
		return 1;
	return change(minor, timeout);
}
