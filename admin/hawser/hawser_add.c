/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser add KIND: an assistant (assist.h) on the command line. Its questions are its options. */
#include "config.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "assist.h"
#include "ccs_outcome.h"
#include "ccs_tool.h"
#include "ccs_tool_ocf.h"
#include "hawser_cluster.h"
#include "hawser_dialog.h"

#define SILENT 503

struct addition {
	const struct hawser_args *args;
	const struct assist_task *task;
	struct hawser_cluster cluster;
	json_t *request, *plan;
	struct clu_conf *next;
	bool forced;
	json_t *undo; /* the way back from each step that is done */
};

static const char *option_of(const struct assist_question *q)
{
	return q->secret ? task_format("%s-file", q->name) : q->name;
}

static json_t *given_answers(const struct addition *x)
{
	json_t *answers = json_object();

	for (const struct assist_question *const *q = x->task->questions; *q; q++) {
		const char *value = task_string(x->args->options, option_of(*q));

		if (*value && (*q)->secret && !(value = hawser_read_secret(value)))
			return NULL;
		if (*value)
			json_object_set_new(answers, (*q)->name, json_string_nocheck(value));
	}
	return answers;
}

/* False: a member has not told what it has. */
static bool take_inventory(const struct addition *x, json_t *inventory)
{
	json_t *silent = json_object();
	bool whole = true;

	FOR_EACH(kind, task_split(x->task->needs, " ")) {
		json_t *by_node = json_object();

		FOR_EACH(member, x->cluster.members) {
			const char *node = json_string_value(member);
			json_t *result = json_object_get(silent, node);

			if (!result) {
				result = hawser_query(&x->cluster, node, "inventory", json_pack("{s:O}", "kind", kind), NULL);
				whole &= hawser_accept(result);
			}
			if (json_integer_value(json_object_get(result, "status")) == SILENT)
				json_object_set(silent, node, result);
			json_object_set(by_node, node, result);
		}
		FOR_EACH(node, x->cluster.absent)
			json_object_set_new(by_node, json_string_value(node), task_error(SILENT, "It is offline."));
		json_object_set_new(inventory, json_string_value(kind), by_node);
	}
	FOR_EACH(node, x->cluster.absent)
		hawser_fail("warning: %s is offline, and is not probed", json_string_value(node));
	return whole;
}

/* The answers and the plan of the version in force. NULL: there is no valid one. */
static json_t *make_plan(struct addition *x, bool asks)
{
	json_t *result;

	task_set(x->request, "xml", task_document(x->cluster.root));
	result = hawser_interview(x->request, asks);
	x->next = result ? hawser_next_version(&x->cluster, task_string(json_object_get(result, "plan"), "xml")) : NULL;
	return x->next && hawser_is_valid(&x->cluster, x->next) ? result : NULL;
}

/* --force passes over what a probe finds, and over nothing else. */
static bool run_query(const struct addition *x, const json_t *q)
{
	const json_t *result = hawser_query(&x->cluster, task_string(q, "on"), task_string(q, "name"),
		json_object_get(q, "arguments"), task_string(x->plan, "xml"));

	return hawser_accept(result) || (x->forced && !strcmp(task_string(q, "name"), "probe"));
}

static bool run_checks(const struct addition *x)
{
	json_t *probed = json_array();
	bool good = true;

	FOR_EACH(check, json_object_get(x->plan, "checks")) {
		good &= run_query(x, check);
		if (!strcmp(task_string(check, "name"), "probe"))
			task_push(probed, task_string(check, "on"));
	}
	if (!good)
		hawser_fail("nothing was changed; remove the cause%s", json_array_size(probed) ? ", or add --force" : "");
	else if (json_array_size(probed))
		printf("Probed on %s.\n", task_join(probed, ", "));
	return good;
}

static void print_answers(const struct addition *x, const json_t *rows)
{
	printf("\n%s\n", x->task->title);
	FOR_EACH(row, rows)
		if (*task_string(row, "value"))
			printf("  --%-12s %s\n", task_string(row, "name"), task_string(row, "value"));
	FOR_EACH(row, rows)
		if (*task_string(row, "advice"))
			printf("Note: %s\n", task_string(row, "advice"));
	putchar('\n');
}

static void print_plan(const struct addition *x)
{
	const json_t *steps = json_object_get(x->plan, "steps");

	FOR_EACH(line, json_object_get(ccs_outcome(x->cluster.conf, x->next, ccs_tool_members()), "outcome"))
		if (!task_has(json_object_get(x->plan, "starts_later"), task_string(line, "service")))
			puts(task_string(line, "text"));
	if (*task_string(x->plan, "policy"))
		puts(task_string(x->plan, "policy"));
	if (json_array_size(steps) > 1 && (hawser_may_ask(x->args) || task_flag(x->args->options, "check")))
		FOR_EACH(step, steps)
			printf("%s  %zu. %s\n", step_i ? "" : "\nSteps:\n", step_i + 1, task_string(step, "text"));
}

/* Questions and earlier steps take time, so the addition is made anew to a version that came meanwhile. */
static enum hawser_exit save(struct addition *x, bool is_last)
{
	const uint64_t reviewed = clu_conf_version(x->cluster.conf);

	if (!hawser_cluster_open(&x->cluster) || (clu_conf_version(x->cluster.conf) != reviewed && !make_plan(x, false)))
		return HAWSER_FAILED;
	return hawser_save(&x->cluster, x->next, task_format("hawser add %s", x->task->name), is_last ? CCS_WAIT : 0);
}

static enum hawser_exit run_steps(struct addition *x)
{
	const json_t *steps = json_object_get(x->plan, "steps");
	enum hawser_exit code = HAWSER_DONE, on_failure = HAWSER_FAILED;

	FOR_EACH(step, steps) {
		printf("[%zu/%zu] %s\n", step_i + 1, json_array_size(steps), task_string(step, "text"));
		if (task_flag(step, "saves")) {
			code = save(x, step_i + 1 == json_array_size(steps));
			on_failure = HAWSER_NOT_IN_FORCE;
		} else if (!run_query(x, step)) {
			code = on_failure;
		}
		if (code)
			break;
		json_array_append(x->undo, json_object_get(step, "undo"));
	}
	if (code == HAWSER_FAILED && json_array_size(x->undo))
		hawser_fail("the earlier steps stay done; remove the cause, and repeat the command\n%s", task_join(x->undo, "\n"));
	return code;
}

static enum hawser_exit report(const char *subject)
{
	const json_t *s = hawser_service(subject);

	if (task_begins(subject, "node:")) {
		printf("%s has the new fence method.\n", strchr(subject, ':') + 1);
	} else if (!strcmp(task_string(s, "state_name"), "started")) {
		printf("%s runs on %s.\n", subject, task_string(s, "owner"));
	} else {
		hawser_fail("%s is saved, but does not run: %s\n  -> \"clusvcadm --why %s\" says more; \"ccs_tool remove %s\" removes it",
			subject, s ? task_string(s, "why") : "rgmanager does not list it", subject, subject);
		return HAWSER_NOT_IN_FORCE;
	}
	return HAWSER_DONE;
}

static enum hawser_exit carry_out(struct addition *x)
{
	enum hawser_exit code = run_steps(x);

	if (code != HAWSER_FAILED && report(task_string(x->plan, "subject"))) {
		code = HAWSER_NOT_IN_FORCE;
		if (json_array_size(x->undo))
			fprintf(stderr, "Only after that removal:\n%s\n", task_join(x->undo, "\n"));
	}
	FOR_EACH(next, code ? NULL : json_object_get(x->plan, "next"))
		printf("%s%s%s\n", task_string(next, "text"), *task_string(next, "line") ? "\n  " : "",
			task_string(next, "line"));
	return code;
}

static enum hawser_exit add_new(struct addition *x)
{
	const json_t *result = make_plan(x, hawser_may_ask(x->args));

	if (!result)
		return HAWSER_FAILED;
	x->plan = json_object_get(result, "plan");
	/* A later version must not change a default that the user has seen. */
	FOR_EACH(row, json_object_get(result, "questions"))
		if (*task_string(row, "value"))
			task_set(json_object_get(x->request, "answers"), task_string(row, "name"), task_string(row, "value"));
	print_answers(x, json_object_get(result, "questions"));
	if (!run_checks(x))
		return HAWSER_FAILED;
	print_plan(x);
	if (task_flag(x->args->options, "check"))
		return HAWSER_ATTENTION;
	return hawser_confirm(x->args, "Apply?") ? carry_out(x) : HAWSER_FAILED;
}

static enum hawser_exit add(const struct hawser_args *a)
{
	struct addition x = { a, assist_find(a->verb->name), .forced = task_flag(a->options, "force"),
		.undo = json_array() };
	json_t *answers = given_answers(&x), *inventory = json_object();
	const char *subject;

	if (!answers || !hawser_cluster_open(&x.cluster))
		return HAWSER_FAILED;
	if (!take_inventory(&x, inventory) && !x.forced)
		return hawser_fail("nothing was changed; remove the cause, or go on without that node's answer: --force");
	x.request = json_pack("{s:s, s:o, s:s, s:O, s:o, s:b}", "task", x.task->name, "answers", answers, "xml",
		task_document(x.cluster.root), "members", x.cluster.members, "inventory", inventory, "upgraded",
		ccs_ocf_cluster_is_upgraded());
	subject = assist_done_already(x.request);
	if (!subject)
		return add_new(&x);
	puts("Unchanged.");
	return report(subject);
}

static const char *help_of(const struct assist_question *q)
{
	const char *help = task_format("%s%s. %s", q->label, q->secret ? ", from a file or - for the input" : "", q->help);

	for (const char *const *choice = q->choices; choice && *choice; choice += 2)
		help = task_format("%s\n  %s: %s", help, choice[0], choice[1]);
	return q->fallback ? task_format("%s\nDefault: %s", help, q->fallback) : help;
}

static const struct hawser_verb *kind(unsigned i)
{
	static const struct hawser_option common[] = { HAWSER_CHECK, HAWSER_YES,
		{ "force", .help = "go on although a node cannot be probed, or could not start the service" } };
	const struct assist_task *t = i ? assist_tasks[i - 1] : NULL;
	struct hawser_verb *v;
	unsigned n = 0;

	if (!t)
		return i ? NULL : &hawser_add_node;
	if (!(v = malloc(sizeof(*v))))
		errx(HAWSER_FAILED, "out of memory");
	*v = (struct hawser_verb){ t->name, t->about, .needs_root = true, .run = add,
		.details = "On a terminal it asks for what the options leave open. Otherwise it takes the defaults.\n" };
	for (const struct assist_question *const *q = t->questions; *q; q++)
		v->options[n++] = (struct hawser_option){ option_of(*q), (*q)->argument, help_of(*q), false };
	memcpy(v->options + n, common, sizeof(common));
	return v;
}

const struct hawser_verb hawser_add = {
	.name = "add",
	.operands = "KIND",
	.summary = "Add a service, a node or a fence device.",
	.child = kind,
};
