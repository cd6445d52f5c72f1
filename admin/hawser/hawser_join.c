/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser join: lets the holder of a one-time code make this machine a node. */
#include "config.h"

#include <stdio.h>

#include "hawser_cluster.h"
#include "hawser_offer.h"
#include "setup.h"
#include "task_host.h"

static json_t *take(const json_t *request)
{
	return setup_is_peer_step(task_string(request, "step")) ? setup_take(request) : task_error(400, "There is no such step.");
}

static enum hawser_exit join(const struct hawser_args *a)
{
	const char *node = *task_string(a->options, "node") ? task_string(a->options, "node") : task_hostname();
	const struct hawser_offer o = { node, take, "start", "hawser join",
		"Run one of these on another machine, and paste the code when it asks:\n"
		"  hawser init NAME    makes a new cluster\n"
		"  hawser add node     on a node of a running cluster\n" };
	enum hawser_exit code;

	if (!task_matches(node, "^[A-Za-z0-9_][A-Za-z0-9_.-]*$"))
		return hawser_fail("\"%s\" cannot be the name of a node; give a host name with --node", node);
	code = hawser_offer(a, &o) ?: hawser_await_members(json_pack("[s]", node));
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
		HAWSER_OFFER_OPTIONS,
	},
	.details = "The code is all that goes to the standard output. A new code ends the former one.\n",
	.run = join,
};
