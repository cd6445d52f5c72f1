/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Commands of ccs_tool that change a file: their options, and what is the same for all.
 *
 * COMPAT: config_version is raised by one, the former file stays as FILE.old, the
 * result is indented XML of mode 0640. If the file was changed in place, the update is
 * run. A wrong option or a missing name prints the usage and is no failure. A word too many is one.
 *
 * An edit is done as a whole or not at all: what would not be valid, or what the cluster refuses, is written nowhere.
 * A local edit (-C, -o) may leave the file incomplete, with a warning: scripts replace an entry by deleting and adding it.
 */
#ifndef CCS_TOOL_EDIT_H
#define CCS_TOOL_EDIT_H

#include <stdbool.h>
#include <stdint.h>

#include "ccs_tool_doc.h"
#include "clu_conf.h"
#include "clu_usage.h"

struct ccs_edit {
	const char *in, *out;
	bool no_ccs, force_ccs, force, dry, wait;
	bool update;		/* the result goes to the cluster */
	uint64_t base_version;	/* as in ccs_tool_propose() */
	struct clu_conf *in_force; /* NULL: this is no update of a running cluster */
	const char *opt[26];	/* by letter: the argument, "" of one without, NULL: not given */
	char **words;		/* what is no option */
	int n_words;
	struct ccs_doc d;
};

#define CCS_OPT(e, letter) ((e)->opt[(letter) - 'a'])

#define CCS_OPTIONS(...) ((const struct clu_usage_option[]){ __VA_ARGS__, { .name = NULL } })

struct ccs_edit_spec {
	const char *name;
	const char *usage;		/* words behind the options */
	int min_words, max_words;
	const struct clu_usage_option *options; /* its own, up to a row without a name; may be NULL */
	int (*what)(struct ccs_edit *e);	/* changes the tree. 0, 1: nothing to do, or a negative errno after it has said why */
};

/* `user` refers to the entry that is to be deleted. 0 for a local edit; else the refusal, printed. */
int ccs_edit_in_use(const struct ccs_edit *e, const char *what, const xmlNode *user);

/* The command of that name: its options, the change, the file, the update. The exit code. */
int ccs_edit_run(const struct ccs_edit_spec *specs, unsigned n_specs, int argc, char **argv);

#endif
