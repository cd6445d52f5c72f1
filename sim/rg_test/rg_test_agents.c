/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_test_agents.h"

#include <stdio.h>
#include <string.h>

#include <jansson.h>

#define ROW "%-14s %-7s %s\n"

struct listing {
	struct rg_agents *agents;
	json_t *rows; /* NULL: text */
	bool unusable, incomplete;
};

static void list_type(void *ctx, const char *type)
{
	static const char *const origins[] = { [RG_AGENT_HAWSER] = "hawser", [RG_AGENT_OCF] = "ocf", [RG_AGENT_SITE] = "site" };
	struct listing *l = ctx;
	const struct rg_registry registry = rg_agents_registry(l->agents);
	struct rg_agent_choice c;
	const bool found = rg_agents_choose(l->agents, type, &c) == 0;
	const char *why = NULL;

	if (registry.lookup(registry.ctx, type, &why))
		why = NULL;
	l->unusable = l->unusable || why;
	if (l->rows) {
		json_t *row = json_pack("{ss ss? ss? ss? ss? ss?}", "type", type, "agent", found ? c.path : NULL, "origin",
			found ? origins[c.origin] : NULL, "ignored", c.ignored, "ignored_package", c.package, "error", why);

		l->incomplete = json_array_append_new(l->rows, row) < 0 || l->incomplete;
		return;
	}
	printf(ROW, type, found ? origins[c.origin] : "-", found ? c.path : "-");
	if (c.ignored)
		printf("  %s is ignored, because the package %s has installed it\n", c.ignored, c.package);
	if (why)
		printf("  this node %s\n", why);
}

int rg_test_agents(struct rg_agents *agents, int argc, char **argv)
{
	struct listing l = { .agents = agents };
	bool json = false, named = false;

	for (int i = 0; i < argc; i++) {
		if (!strcmp(argv[i], "--json")) {
			json = true;
		} else if (*argv[i] == '-') {
			fprintf(stderr, "rg_test: unknown option %s. Usage: rg_test agents [--json] [TYPE...]\n", argv[i]);
			return 1;
		} else {
			named = true;
		}
	}
	if (json && !(l.rows = json_array())) {
		fputs("rg_test: out of memory\n", stderr);
		return 1;
	}
	if (!json)
		printf(ROW, "TYPE", "ORIGIN", "AGENT");
	if (!named)
		rg_agents_types(agents, list_type, &l);
	for (int i = 0; i < argc; i++)
		if (*argv[i] != '-')
			list_type(&l, argv[i]);
	if (l.incomplete)
		fputs("rg_test: the list cannot be printed as JSON: a name is not UTF-8, or memory ran out. Leave out --json\n", stderr);
	else if (json && json_dumpf(l.rows, stdout, JSON_INDENT(2)) == 0)
		putchar('\n');
	json_decref(l.rows);
	return l.incomplete || (named && l.unusable);
}
