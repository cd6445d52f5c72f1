/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* One table of a tool's options, for getopt_long() and for --help. Shell completion reads --help. */
#ifndef CLU_USAGE_H
#define CLU_USAGE_H

#include <getopt.h>
#include <stdbool.h>
#include <stdio.h>

#define CLU_USAGE_MAX 72

struct clu_usage_option {
	int key; /* what getopt_long() returns */
	bool is_letter; /* the key is also a short option */
	const char *name; /* "": it has only its letter */
	const char *argument; /* as --help shows it, "=FILE", " N", or "[N]" if optional; "" if it takes none */
	const char *help; /* may have several lines; NULL: a synonym of the next row; "": not listed */
};

/* A row that is no option. --help prints its text as it is; the key is the tool's own. */
#define CLU_USAGE_TEXT(key, text)        \
	{                                \
		key, false, "", "", text \
	}

static inline bool clu_usage_is_text(const struct clu_usage_option *o)
{
	return !o->is_letter && !*o->name;
}

struct clu_usage {
	const char *head, *tail; /* the text around the options */
	int column; /* where their descriptions begin */
	bool quiet; /* the tool reports wrong options itself, and gets ':' for a missing argument */
	struct clu_usage_option options[CLU_USAGE_MAX];
};

struct clu_getopt_spec {
	char letters[3 * CLU_USAGE_MAX + 2];
	struct option longs[CLU_USAGE_MAX + 1];
};

struct clu_getopt_spec clu_usage_spec(const struct clu_usage *u);
void clu_usage_write(FILE *f, const struct clu_usage *u);
void clu_usage_print(const struct clu_usage *u); /* to the standard output */

#endif
