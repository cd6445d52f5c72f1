/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "hawser_offer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "hawser_cluster.h"
#include "setup.h"

#define PORT 3637
#define VALID_S 1800
#define LONGEST_S 86400

/* 0: it is none from 1 to most. */
static unsigned number(const struct hawser_args *a, const char *option, unsigned fallback, unsigned most)
{
	const char *text = task_string(a->options, option);

	if (!*text)
		return fallback;
	if (task_matches(text, "^[1-9][0-9]{0,5}$") && (unsigned)atoi(text) <= most)
		return (unsigned)atoi(text);
	hawser_fail("--%s takes a number from 1 to %u", option, most);
	return 0;
}

static void report(const char *step, const json_t *result)
{
	if (!*step)
		fputs("A request with a wrong code was refused.\n", stderr);
	else if (task_failure(result))
		fprintf(stderr, "%s\nThe code stays valid for another try.\n", task_failure(result));
	else if (!strcmp(step, "start"))
		fputs("Starting the cluster.\n", stderr);
}

/* Returns in a child. The caller's process ends with 0 once a byte is written to the descriptor, else with 1. */
static int fork_away(void)
{
	int ends[2];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) || (pid = fork()) < 0)
		exit((int)hawser_fail("cannot go to the background: %s", strerror(errno)));
	close(ends[pid ? 1 : 0]);
	if (pid)
		_exit(read(ends[0], (char[1]){ 0 }, 1) != 1);
	return ends[1];
}

static bool detach(int caller)
{
	return !fflush(stdout) && !ferror(stdout) && setsid() >= 0 && freopen("/dev/null", "r", stdin) &&
	       freopen("/dev/null", "w", stdout) && freopen("/dev/null", "w", stderr) && write(caller, "", 1) == 1;
}

static void print_code(const char *code, unsigned seconds, const char *use)
{
	fprintf(stderr, "This machine's code, valid for %u %s:\n\n", seconds < 120 ? seconds : seconds / 60,
		seconds < 120 ? "s" : "minutes");
	puts(code);
	fprintf(stderr, "\n%sWhoever has the code can run programs here as root.\n", use);
}

enum hawser_exit hawser_offer(const struct hawser_args *a, const struct hawser_offer *o)
{
	const char *node = o->node;
	const unsigned port = number(a, "port", PORT, UINT16_MAX), seconds = number(a, "expire", VALID_S, LONGEST_S);
	const json_t *result;
	int caller;

	if (!port || !seconds)
		return HAWSER_USAGE;
	if (!hawser_accept(o->take(json_pack("{s:s, s:s, s:[s]}", "step", "names", "on", node, "names", node))))
		return HAWSER_FAILED;
	caller = task_flag(a->options, "background") ? fork_away() : -1;
	if (!hawser_accept(result = setup_listen(node, port)))
		return HAWSER_FAILED;
	print_code(task_string(result, "code"), seconds, o->use);
	if (caller >= 0 && !detach(caller))
		return hawser_fail("cannot go to the background: %s", strerror(errno));
	fputs("Waiting. Ctrl-C withdraws the code.\n", stderr);
	if (!setup_serve(seconds, o->take, o->last_step, report))
		return hawser_fail("the code has expired; run \"%s\" again", o->command);
	return HAWSER_DONE;
}
