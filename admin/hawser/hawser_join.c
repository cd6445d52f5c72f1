/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser join: offers this machine to the holder of a one-time code. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "hawser_cluster.h"
#include "setup.h"
#include "task_host.h"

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

static void print_code(const char *code, unsigned seconds)
{
	fprintf(stderr, "This machine's code, valid for %u %s:\n\n", seconds < 120 ? seconds : seconds / 60,
		seconds < 120 ? "s" : "minutes");
	puts(code);
	fputs("\nRun one of these on another machine, and paste the code when it asks:\n"
	      "  hawser init NAME    makes a new cluster\n"
	      "  hawser add node     on a node of a running cluster\n"
	      "Whoever has the code can run programs here as root.\n",
		stderr);
}

static enum hawser_exit join(const struct hawser_args *a)
{
	const char *node = *task_string(a->options, "node") ? task_string(a->options, "node") : task_hostname();
	const unsigned port = number(a, "port", PORT, UINT16_MAX), seconds = number(a, "expire", VALID_S, LONGEST_S);
	const json_t *result;
	enum hawser_exit code;
	int caller;

	if (!port || !seconds)
		return HAWSER_USAGE;
	if (!task_matches(node, "^[A-Za-z0-9_][A-Za-z0-9_.-]*$"))
		return hawser_fail("\"%s\" cannot be the name of a node; give a host name with --node", node);
	if (!hawser_accept(setup_take(json_pack("{s:s, s:s, s:[s]}", "step", "names", "on", node, "names", node))))
		return HAWSER_FAILED;
	caller = task_flag(a->options, "background") ? fork_away() : -1;
	if (!hawser_accept(result = setup_listen(node, port)))
		return HAWSER_FAILED;
	print_code(task_string(result, "code"), seconds);
	if (caller >= 0 && !detach(caller))
		return hawser_fail("cannot go to the background: %s", strerror(errno));
	fputs("Waiting. Ctrl-C withdraws the code.\n", stderr);
	if (!setup_serve(seconds, report))
		return hawser_fail("the code has expired; run \"hawser join\" again");
	code = hawser_await_members(json_pack("[s]", node));
	if (!code)
		fprintf(stderr, "%s has joined the cluster.\n", node);
	return code;
}

const struct hawser_verb hawser_join = {
	.name = "join",
	.summary = "Print a one-time code, by which another machine takes this one into its cluster.",
	.needs_root = true,
	.options = {
		{ "node", "NAME", .help = "this machine's name in the cluster's network (default: the host name)" },
		{ "port", "N", .help = "the TCP port to wait on (default: 3637)" },
		{ "expire", "SECONDS", .help = "how long the code is valid (default: 1800)" },
		{ "background", .help = "return once the code is printed" },
	},
	.details = "The code is all that goes to the standard output. A new code ends the former one.\n",
	.run = join,
};
