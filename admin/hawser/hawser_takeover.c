/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser takeover: walks the steps of hawser_handover_steps.c, forward or back. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "clu_core.h"
#include "clu_running.h"
#include "hawser_cluster.h"
#include "hawser_dialog.h"
#include "hawser_handover.h"
#include "hawser_machines.h"
#include "hawser_offer.h"
#include "task_host.h"

#define HOW_TO_GO_ON                                                                                                     \
	"\"hawser takeover\" goes on to Hawser, and \"hawser takeover --back\" returns to Pacemaker. Until one of them " \
	"has finished, no failover is certain. The codes stay valid"

static int n_steps(void)
{
	int n = 0;

	while (hawser_steps[n].name)
		n++;
	return n;
}

/* -1: none has begun. n_steps(): all are done. -2: the record names none. */
static int position(const struct takeover *t)
{
	const char *name = task_string(t->record, "step");

	for (int i = 0; i < n_steps(); i++)
		if (!strcmp(hawser_steps[i].name, name))
			return i;
	if (!strcmp(name, TAKEOVER_DONE))
		return n_steps();
	return *name ? -2 : -1;
}

static const char *move_to(struct takeover *t, int i)
{
	const char *name = i < 0 ? "" : hawser_steps[i].name;

	task_set(t->record, "step", name ?: TAKEOVER_DONE);
	return takeover_store(t);
}

/* From that step on. */
static const char *walk(struct takeover *t, int i, bool back, bool only_shows)
{
	for (unsigned number = 1; i >= 0 && i < n_steps(); i += back ? -1 : 1) {
		const struct hawser_step *s = &hawser_steps[i];
		const char *title = back ? s->back_title : s->title, *why;

		if (!title)
			continue;
		printf("%u. %s\n", number++, title);
		if (!only_shows && (why = move_to(t, i) ?: (back ? s->undo : s->take)(t)))
			return why;
	}
	if (only_shows)
		return NULL;
	return move_to(t, i) ?: takeover_tell_all(t, TAKEOVER_LAST_ORDER, json_pack("{s:b}", "forget", back));
}

static void print_services(const struct takeover *t, bool back)
{
	const json_t *restarts = hawser_restarting_services(t);
	json_t *others = json_array(), *value;
	const char *name;

	FOR_EACH(service, json_object_get(t->record, "services"))
		if (!task_has(restarts, json_string_value(service)) && !json_object_get(t->changes, json_string_value(service)))
			json_array_append(others, service);
	if (json_array_size(others))
		printf("These keep running: %s\n", task_join(others, ", "));
	if (json_array_size(restarts))
		printf("These must restart, and are down while the managers change: %s\n", task_join(restarts, ", "));
	json_object_foreach(t->changes, name, value)
		puts(json_string_value(value));
	json_object_foreach(json_object_get(t->record, "enabled"), name, value)
		if (!back && !task_has(value, "pacemaker"))
			printf("Hawser will start when %s boots, which Pacemaker did not.\n", name);
	puts("No service fails over while the steps run.");
}

static enum hawser_exit recover(struct takeover *t, const char *why, bool back)
{
	const int at = position(t);

	hawser_fail("%s", why);
	if (at < 0 || at >= n_steps())
		return hawser_fail("all steps are done, but not every node has heard that; repeat the command");
	if (back || !hawser_steps[at].leaves_pacemaker || task_flag(t->record, "was_stopped"))
		return hawser_fail(HOW_TO_GO_ON);
	puts("Undoing the steps:");
	if ((why = walk(t, at, true, false)))
		return hawser_fail("%s\n" HOW_TO_GO_ON, why);
	return hawser_fail("Pacemaker manages the cluster as before");
}

static const char *check(struct takeover *t, const struct hawser_args *a, bool back)
{
	const int at = position(t);
	const char *node;
	json_t *units;

	if (at < -1)
		return "a later release has begun this takeover; use that one";
	if (at < 0)
		return hawser_check_takeover(t, a);
	if (a->n_operands)
		return "a takeover has begun, with the file of that time; name none, or go back first";
	json_object_foreach(json_object_get(t->record, "enabled"), node, units)
		if (!task_has(t->nodes, node))
			return task_format("the code of %s is missing; run \"hawser takeover --offer\" there", node);
	if (json_object_size(json_object_get(t->record, "enabled")) != json_array_size(t->nodes))
		return "Pacemaker's cluster had fewer nodes; remove the new ones first";
	if (at < n_steps()) {
		puts("An earlier run has not finished.");
		return NULL;
	}
	return hawser_check_return(t);
}

static enum hawser_exit is_there(const struct takeover *t, bool back)
{
	const char *why;

	if (back && !clu_running_pacemaker())
		return hawser_fail("no node has the record of a takeover, so there is no way back");
	if (!back && !clu_running("rgmanager"))
		return hawser_fail("the takeover is done, but %s", hawser_why_no_cluster());
	if ((why = takeover_tell_all(t, TAKEOVER_LAST_ORDER, json_pack("{s:b}", "forget", back))))
		return hawser_fail("%s", why);
	printf("%s manages the cluster already.\n", back ? "Pacemaker" : "Hawser");
	return HAWSER_DONE;
}

static enum hawser_exit lead(struct takeover *t, const struct hawser_args *a)
{
	const bool back = task_flag(a->options, "back");
	const char *why;
	int first;

	if ((why = takeover_load(t)))
		return hawser_fail("%s", why);
	/* Somebody has gone back by hand. */
	if (position(t) == n_steps() && clu_running_pacemaker() && !takeover_is_gone(t, "hawser"))
		task_set(t->record, "step", "");
	if (position(t) == (back ? -1 : n_steps()))
		return is_there(t, back);
	if (position(t) == -1)
		t->record = json_pack("{s:O?}", "serial", json_object_get(t->record, "serial"));
	if ((why = check(t, a, back)))
		return hawser_fail("%s\nNothing was changed.", why);
	first = position(t) < 0 ? 0 : position(t) - (position(t) == n_steps());
	print_services(t, back);
	if (task_flag(a->options, "check") || hawser_may_ask(a))
		(void)walk(t, first, back, true);
	if (task_flag(a->options, "check"))
		return HAWSER_ATTENTION;
	if (!hawser_confirm(a, back ? "Give the cluster back to Pacemaker?" : "Take the cluster over?"))
		return HAWSER_FAILED;
	if ((why = walk(t, first, back, false)))
		return recover(t, why, back);
	puts(back ? "Pacemaker manages the cluster."
		  : "Hawser manages the cluster. Next:\n"
		    "  hawser status             shows it\n"
		    "  hawser takeover --back    returns to Pacemaker");
	return HAWSER_DONE;
}

static const char *own_name(void)
{
	const char *recorded = task_string(takeover_record(), "self");

	if (*recorded)
		return recorded;
	return clu_running_pacemaker() ? takeover_pacemaker_name() : NULL;
}

static enum hawser_exit offer(const struct hawser_args *a, const char *node)
{
	const struct hawser_offer o = { node, takeover_obey, TAKEOVER_LAST_ORDER, "hawser takeover --offer",
		"Run this on one node, and paste the code when it asks:\n"
		"  hawser takeover           from Pacemaker to Hawser\n"
		"  hawser takeover --back    from Hawser to Pacemaker\n" };

	if (a->n_operands || json_object_size(a->options) > 1u + task_flag(a->options, "background") +
								    !!json_object_get(a->options, "port") +
								    !!json_object_get(a->options, "expire")) {
		hawser_fail("--offer takes only --port, --expire and --background");
		return HAWSER_USAGE;
	}
	return hawser_offer(a, &o);
}

static enum hawser_exit takeover(const struct hawser_args *a)
{
	const char *node = own_name() ?: task_hostname();
	struct takeover t = { json_pack("[{s:s}]", "name", node), json_array(), NULL, json_object(),
		task_flag(a->options, "force"), task_flag(a->options, "empty-unlogged") };

	if (!own_name() && !task_flag(a->options, "back") && !task_flag(a->options, "offer"))
		return hawser_fail("Pacemaker does not run on this node, so there is nothing to take over; start it, or make a new "
				   "cluster with \"hawser init\"");
	if (task_flag(a->options, "offer"))
		return offer(a, node);
	if (task_flag(a->options, "background") || json_object_get(a->options, "port") || json_object_get(a->options, "expire")) {
		hawser_fail("--port, --expire and --background go with --offer");
		return HAWSER_USAGE;
	}
	if (!hawser_read_codes(t.machines, CLU_MAX_NODES - 1, "hawser takeover --offer"))
		return HAWSER_FAILED;
	FOR_EACH(machine, t.machines)
		task_push(t.nodes, task_string(machine, "name"));
	return lead(&t, a);
}

const struct hawser_verb hawser_takeover = {
	.name = "takeover",
	.operands = "[FILE]",
	.max_operands = 1,
	.summary = "Take a running Pacemaker cluster over, or give it back.",
	.needs_root = true,
	.options = {
		{ "offer", .help = "on each other node: print a one-time code, and wait" },
		HAWSER_OFFER_OPTIONS,
		{ "back", .help = "return to Pacemaker" },
		{ "check", .help = "only check, and show the steps; exit with 3 if they could be taken" },
		{ "no-fencing", .help = "accept nodes without a fence device" },
		{ "empty-unlogged", .help = "accept that PostgreSQL's restart empties unlogged tables" },
		{ "force", .help = "go on despite a failed fence test, a node that could not start\n"
				   "a service, or changes that Pacemaker lacks" },
		HAWSER_YES,
	},
	.details = "FILE is an edited result of \"hawser import\". After an interruption, repeat the command, or add --back.\n"
		   "A script gives the codes as input:\n"
		   "  ssh n2 hawser takeover --offer --background | hawser takeover\n",
	.run = takeover,
};
