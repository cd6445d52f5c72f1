/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A verb of hawser(8) is one table. Parsing, --help and completion read it. hawser_main.c lists the verbs. */
#ifndef HAWSER_VERB_H
#define HAWSER_VERB_H

#include "task_base.h"

#define HAWSER_MAX_OPTIONS 24

enum hawser_exit {
	HAWSER_DONE,
	HAWSER_FAILED,
	HAWSER_USAGE,
	HAWSER_ATTENTION, /* --check has found a change to make; or there are warnings */
	HAWSER_NOT_IN_FORCE, /* the configuration is saved, but a node or a service has not followed it */
};

struct hawser_option {
	const char *name; /* without its dashes */
	const char *argument; /* NULL: it takes none. Completion knows FILE, NODE and SERVICE */
	const char *help;
	bool repeats;
};

struct hawser_args {
	const struct hawser_verb *verb;
	json_t *options; /* by name: true, a string, or an array of strings if it repeats */
	char **operands;
	unsigned n_operands;
};

struct hawser_verb {
	const char *name, *summary;
	const char *operands; /* as the usage line shows them; NULL: none */
	unsigned min_operands, max_operands;
	const char *details; /* NULL, or lines for the end of --help */
	bool needs_root;
	struct hawser_option options[HAWSER_MAX_OPTIONS];
	/* It has one of these. */
	enum hawser_exit (*run)(const struct hawser_args *a);
	const struct hawser_verb *(*child)(unsigned i); /* NULL behind the last */
};

/* Finds the verb that the words name below `top`, and runs it. words ends with NULL. */
enum hawser_exit hawser_dispatch(const struct hawser_verb *top, char **words);
/* Prints what may follow these words, one a line. A line in capitals stands for a kind of names. */
void hawser_complete(const struct hawser_verb *top, char **words);

/* "hawser: TEXT" on standard error. Returns HAWSER_FAILED. */
enum hawser_exit hawser_fail(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

extern const struct hawser_verb hawser_top, hawser_init, hawser_join, hawser_add, hawser_add_node, hawser_status, hawser_drill,
	hawser_apply, hawser_import, hawser_takeover, hawser_help;

#endif
