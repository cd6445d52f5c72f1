/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool diff: prints the rehearsal of a new version (ccs_outcome.h). */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccs_outcome.h"
#include "ccs_rehearsal.h"
#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "ccs_tool_options.h"
#include "clu_args.h"
#include "clu_table.h"

static const char *text_of(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

static void print_effect(const char *effect, const char *who)
{
	static const struct {
		const char *effect, *before, *after; /* the words around `who` */
	} words[] = {
		{ "none", "nothing reads it", "" },
		{ "live", "at once (", ")" },
		{ "service", "stops and starts what differs in ", "" },
		{ "daemon", "at the next start of ", "" },
		{ "cluster", "at the next start of the whole cluster (", ")" },
		{ "unknown", "the effect is not known (", ")" },
	};

	for (unsigned i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (!strcmp(words[i].effect, effect))
			printf("    %s%s%s\n", words[i].before, who, words[i].after);
}

static void print_change(const json_t *c)
{
	const char *was = text_of(c, "was"), *is = text_of(c, "is");

	if (!strcmp(text_of(c, "path"), "/cluster/@config_version"))
		return;
	printf("%s %s", text_of(c, "kind"), text_of(c, "path"));
	if (was && is)
		printf(": \"%s\" -> \"%s\"", was, is);
	else if (was || is)
		printf(": \"%s\"", was ? was : is);
	else if (*text_of(c, "kind") == '~')
		printf(": another order");
	putchar('\n');
	print_effect(text_of(c, "effect"), text_of(c, "who"));
}

static bool print_names(const char *what, const json_t *names)
{
	size_t n = json_array_size(names);

	for (size_t i = 0; i < n; i++)
		printf("%s%s %s%s", i ? "" : what, i ? "" : ":", json_string_value(json_array_get(names, i)), i + 1 == n ? "\n" : "");
	return n != 0;
}

void ccs_tool_print_outcome(const json_t *result)
{
	const json_t *lines = json_object_get(result, "outcome"), *line;
	bool any = !json_is_true(json_object_get(result, "rehearsed"));

	for (size_t i = 0; (line = json_array_get(lines, i)); i++) {
		const char *kind = text_of(line, "kind"), *level = text_of(line, "level");

		puts(text_of(line, "text"));
		any |= !strcmp(level, "danger") || !strcmp(kind, "maintenance-ends");
		any |= !strcmp(kind, "note") && !strcmp(level, "warning"); /* the rehearsal may have missed a restart */
	}
	any |= print_names("Stopped and started, as far as it differs", json_object_get(result, "services"));
	any |= print_names("Taken over at the next start of", json_object_get(result, "daemons"));
	if (json_is_true(json_object_get(result, "cluster_restart")))
		puts("The whole cluster must be started again for what is marked so: stop it on all nodes, then start it.");
	else if (!any)
		puts("Nothing has to be started again.");
}

/* 0; 1: it could not be rehearsed; or a negative errno. */
static int print(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members, bool json)
{
	json_t *result = ccs_outcome(a, b, members);
	const json_t *changes = json_object_get(result, "changes");
	int r = !json_is_true(json_object_get(result, "rehearsed"));

	if (!result)
		return ccs_fail("out of memory: free some and repeat");
	if (json) {
		clu_json_print(stdout, result);
	} else {
		printf("From version %" PRIu64 " to %" PRIu64 ":\n", clu_conf_version(a), clu_conf_version(b));
		for (size_t i = 0; i < json_array_size(changes); i++)
			print_change(json_array_get(changes, i));
		ccs_tool_print_outcome(result);
	}
	json_decref(result);
	return r;
}

/* The update may be the very thing that repairs rgmanager, so a rehearsal that fails does not stop it. */
int ccs_tool_print_diff(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members)
{
	int r = print(a, b, members, false);

	return r < 0 ? r : 0;
}

int ccs_tool_diff(int argc, char **argv)
{
	static const struct clu_usage usage = CCS_USAGE(
		"Usage: ccs_tool diff [--json] [OLD] NEW\n"
		"What differs, and what would stop, start or move if NEW took the place of OLD (default: the running cluster).\n",
		CCS_OPTION_JSON, CCS_OPTION_HELP);
	struct clu_conf *a = NULL, *b = NULL;
	bool json = false, help = false;
	int c, r;

	while ((c = ccs_tool_getopt(&usage, argc, argv, "")) >= 0) {
		json |= c == 'j';
		help |= c != 'j';
	}
	clu_args_end(argc, argv, optind + 2);
	if (help || optind == argc) {
		clu_usage_print(&usage);
		return 0;
	}
	r = argc - optind == 2 ? ccs_tool_load(argv[optind], &a) : ccs_tool_in_force(&a);
	if (r == 0)
		r = ccs_tool_load(argv[argc - 1], &b);
	if (r == 0)
		r = print(a, b, argc - optind == 2 ? ccs_no_members : ccs_tool_members(), json);
	clu_conf_unref(a);
	clu_conf_unref(b);
	return r != 0;
}
