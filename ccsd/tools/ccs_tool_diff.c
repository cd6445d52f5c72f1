/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool diff: what differs between two configurations, and what restarts. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccs_model.h"
#include "ccs_rehearsal.h"
#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "clu_args.h"
#include "clu_table.h"

static const char *const words[CCS_NEFFECTS] = {
	[CCS_NONE] = "nothing reads it",
	[CCS_LIVE] = "at once",
	[CCS_SERVICE] = "stops and starts what differs in",
	[CCS_DAEMON] = "at the next start of",
	[CCS_CLUSTER] = "at the next start of the whole cluster",
};

static void print_change(const struct ccs_change *c)
{
	printf("%c %s", c->kind, c->path);
	if (c->was && c->is)
		printf(": \"%s\" -> \"%s\"", c->was, c->is);
	else if (c->was || c->is)
		printf(": \"%s\"", c->was ? c->was : c->is);
	else if (c->kind == '~')
		printf(": another order");
	if (c->effect == CCS_LIVE || c->effect == CCS_CLUSTER)
		printf("\n    %s (%s)\n", words[c->effect], c->who);
	else
		printf("\n    %s%s%s\n", words[c->effect], *c->who ? " " : "", c->who);
}

static bool print_names(const char *what, json_t *names)
{
	const char *name;
	json_t *value;
	bool any = json_object_size(names) > 0;

	if (any)
		printf("%s:", what);
	json_object_foreach(names, name, value)
		printf(" %s", name);
	if (any)
		putchar('\n');
	json_decref(names);
	return any;
}

/* true: services may stop or start by it. */
static bool print_cluster_effects(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct ccs_rehearsal r;

	ccs_rehearse(a, b, members, &r);
	ccs_rehearsal_text(&r, &text);
	fputs(clu_buf_text(&text), stdout);
	clu_buf_free(&text);
	if (ccs_tool_ends_maintenance(a, b))
		puts("Maintenance mode ends: rgmanager starts each service that does not run.");
	return ccs_rehearsal_ends_quorum(&r) || ccs_tool_ends_maintenance(a, b);
}

static void print_summary(const struct ccs_diff *d, bool any)
{
	any |= print_names("Stopped and started, as far as it differs", ccs_model_affected(d, CCS_SERVICE));
	any |= print_names("Taken over at the next start of", ccs_model_affected(d, CCS_DAEMON));
	for (unsigned i = 0; i < d->n; i++) {
		if (d->list[i].effect != CCS_CLUSTER)
			continue;
		puts("The whole cluster must be started again for what is marked so: stop it on all nodes, then start it.");
		any = true;
		break;
	}
	if (!any)
		puts("Nothing has to be started again.");
}

int ccs_tool_print_diff(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members)
{
	struct ccs_diff d;
	int r;

	ccs_diff_make(a, b, &d);
	r = d.error;
	if (r < 0) {
		(void)ccs_fail("out of memory: free some and repeat");
	} else {
		printf("From version %" PRIu64 " to %" PRIu64 ":\n", clu_conf_version(a), clu_conf_version(b));
		for (unsigned i = 0; i < d.n; i++)
			if (strcmp(d.list[i].path, "/cluster/@config_version") != 0)
				print_change(&d.list[i]);
		print_summary(&d, print_cluster_effects(a, b, members));
	}
	ccs_diff_free(&d);
	return r;
}

static int print_json(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members)
{
	json_t *all = ccs_model_diff(a, b, members);

	if (!all)
		return ccs_fail("out of memory: free some and repeat");
	clu_json_print(stdout, all);
	json_decref(all);
	return 0;
}

int ccs_tool_diff(int argc, char **argv)
{
	static const struct option longs[] = {
		{ "json", no_argument, NULL, 'j' }, { "help", no_argument, NULL, 'h' }, { NULL, 0, NULL, 0 }
	};
	struct clu_conf *a = NULL, *b = NULL;
	bool json = false, help = false;
	int c, r;

	while ((c = getopt_long(argc, argv, "h", longs, NULL)) >= 0) {
		json |= c == 'j';
		help |= c != 'j';
	}
	clu_args_end(argc, argv, optind + 2);
	if (help || optind == argc) {
		fputs("Usage: ccs_tool diff [--json] [OLD] NEW\n"
			"What differs, and what restarts when NEW takes the place of OLD (default: what is in force).\n", stdout);
		return 0;
	}
	r = argc - optind == 2 ? ccs_tool_load(argv[optind], &a) : ccs_tool_in_force(&a);
	if (r == 0)
		r = ccs_tool_load(argv[argc - 1], &b);
	if (r == 0)
		r = (json ? print_json : ccs_tool_print_diff)(a, b, argc - optind == 2 ? ccs_no_members : ccs_tool_members());
	clu_conf_unref(a);
	clu_conf_unref(b);
	return r < 0;
}
