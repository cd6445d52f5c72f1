/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "hawser_machines.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "hawser_cluster.h"
#include "hawser_dialog.h"
#include "query.h"
#include "setup.h"
#include "task_fence.h"

static bool add_code(json_t *machines, const char *code)
{
	const char *name = task_before(code, ":");

	if (!task_matches(code, SETUP_CODE_PATTERN) || !task_is_line(code))
		hawser_fail("the code is incomplete; copy the whole line that the other machine has printed");
	else if (task_with(machines, "name", name))
		hawser_fail("%s is named twice; give one code of each other machine", name);
	else
		return !json_array_append_new(machines, json_pack("{s:s, s:s}", "name", name, "code", code));
	return false;
}

static bool ask_codes(json_t *machines, size_t most, const char *source)
{
	fprintf(stderr, "Run \"%s\" on %s machine, and paste its code here.\n", source, most > 1 ? "each other" : "the new");
	for (size_t n = 0; n < most;) {
		const char *code = hawser_ask(n ? "Next code, or Enter if there is none:" : "Code:", false);

		if (!*code && n)
			break;
		n += add_code(machines, code);
	}
	return true;
}

bool hawser_read_codes(json_t *machines, size_t most, const char *source)
{
	char code[512];
	size_t n = 0;

	if (isatty(STDIN_FILENO))
		return ask_codes(machines, most, source);
	for (; n <= most && scanf("%511s", code) == 1; n++)
		if (!add_code(machines, code))
			return false;
	if (!n)
		hawser_fail("no code on the standard input; \"%s\" on the other machine prints one", source);
	else if (n > most)
		hawser_fail("too many codes; this command takes %zu", most);
	return n && n <= most;
}

static bool take_parameter(const char *word, json_t *parameters)
{
	const char *key = task_before(word, "@="), *secret, *why;

	if (task_begins(word + strlen(key), "@=")) {
		secret = hawser_read_secret(word + strlen(key) + 2);
		return secret && !json_object_set_new(parameters, key, json_string(secret));
	}
	if ((why = task_fence_options(word, parameters)))
		hawser_fail("--fence: %s A password comes from a file: passwd@=FILE", why);
	return !why;
}

/* One --fence. Without a node, its parameters go to `common`. */
static bool take_option(const char *text, json_t *machines, json_t *common)
{
	json_t *parameters = common;

	if (task_matches(text, "^[^ =:]+:")) {
		parameters = json_object_get(task_with(machines, "name", task_before(text, ":")), "fence");
		if (!parameters) {
			hawser_fail("--fence: \"%s\" is none of the new nodes", task_before(text, ":"));
			return false;
		}
		text = strchr(text, ':') + 1;
	}
	FOR_EACH(word, task_split(text, " \t\n"))
		if (!take_parameter(json_string_value(word), parameters))
			return false;
	return true;
}

static bool take_options(const json_t *options, json_t *machines, const char *default_agent)
{
	json_t *common = json_object();

	FOR_EACH(machine, machines)
		json_object_set_new(machine, "fence", json_object());
	FOR_EACH(option, options)
		if (!take_option(json_string_value(option), machines, common))
			return false;
	FOR_EACH(machine, machines) {
		json_t *fence = json_object_get(machine, "fence");

		json_object_update_missing(fence, common);
		if (options && !json_object_size(fence)) {
			hawser_fail("%s has no --fence; every node needs a device", task_string(machine, "name"));
			return false;
		}
		if (!json_object_get(fence, "agent") && !json_object_get(fence, "device"))
			task_set(fence, "agent", default_agent);
	}
	return true;
}

/* The answers stay with the machine, so a further try asks nothing twice. */
static const char *ask_fencing(const char *xml, json_t *machine)
{
	const char *node = task_string(machine, "name");
	const json_t *result;

	if (!json_object_get(machine, "answers")) {
		fprintf(stderr, "\n== The fence device of %s ==\n", node);
		json_object_set_new(machine, "answers", json_pack("{s:s}", "node", node));
	}
	result = hawser_interview(json_pack("{s:s, s:O, s:s, s:{s:{s:o}}}", "task", "fencing", "answers",
					  json_object_get(machine, "answers"), "xml", xml, "inventory", "fence-agents", node,
					  query_inventory(json_pack("{s:s}", "kind", "fence-agents"))),
		true);
	return result ? task_string(json_object_get(result, "plan"), "xml") : NULL;
}

const char *hawser_describe(const struct hawser_args *a, json_t *request)
{
	json_t *machines = json_object_get(request, "machines"), *options = json_object_get(a->options, "fence"), *result;
	const bool without = task_flag(a->options, "no-fencing");
	const bool given = options || (*task_string(request, "arbiter") && !without && !hawser_may_ask(a));
	const char *xml;

	if (options && without) {
		hawser_fail("--fence and --no-fencing exclude each other");
		return NULL;
	}
	if ((given && !take_options(options, machines, options ? TASK_FENCE_DEFAULT : TASK_FENCE_WATCHDOG)) ||
		!hawser_accept(result = setup_describe(request)))
		return NULL;
	xml = task_string(result, "xml");
	if (!task_flag(result, "changed"))
		puts("cluster.conf has this node already. Its fence methods stay as they are.");
	if (given || without || !task_flag(result, "changed"))
		return xml;
	if (!hawser_may_ask(a)) {
		hawser_fail("a failover needs a fence device for each node; give --fence, or --no-fencing: see --help");
		return NULL;
	}
	if (!json_object_get(json_array_get(machines, 0), "asked"))
		fputs("\nEach node needs a fence device. To go without, press Ctrl-C, and add --no-fencing.\n", stderr);
	FOR_EACH(machine, machines) {
		json_object_set_new(machine, "asked", json_true());
		xml = xml ? ask_fencing(xml, machine) : NULL;
	}
	return xml;
}

static bool are_machines(const json_t *machines, const json_t *names)
{
	FOR_EACH(name, names)
		if (!task_with(machines, "name", json_string_value(name))) {
			hawser_fail("\"%s\" is none of the new nodes", json_string_value(name));
			return false;
		}
	return true;
}

bool hawser_revise(json_t *machines, const json_t *failed)
{
	const char *prompt = task_format("Ask again for the fence device of which nodes? Give their names, or none. [%s] >",
		json_array_size(failed) ? task_join(failed, " ") : "none");
	const json_t *names;

	if (!json_object_get(json_array_get(machines, 0), "asked") ||
		!task_matches(hawser_ask("\nTry again? Your answers are kept. [y/N]", false), "^[yY]"))
		return false;
	do {
		const char *answer = hawser_ask(prompt, false);

		names = !*answer ? failed : task_split(strcmp(answer, "none") ? answer : "", " ,");
	} while (!are_machines(machines, names));
	FOR_EACH(name, names)
		json_object_del(task_with(machines, "name", json_string_value(name)), "answers");
	return true;
}
