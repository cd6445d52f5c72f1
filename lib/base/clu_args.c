/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_args.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SPELLING 40

static struct {
	const char *letters, *names;
	const struct option *longs;
	const char *given[UCHAR_MAX + 1]; /* the argument; "" if it takes none */
	int code;
} line = { .code = 1 };

static void __attribute__((noreturn, format(printf, 1, 2))) refuse(const char *fmt, ...)
{
	va_list ap;

	fprintf(stderr, "%s: ", program_invocation_short_name);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fputs("; nothing was done, see --help\n", stderr);
	exit(line.code);
}

static const char *spell(int letter, char ret[SPELLING])
{
	snprintf(ret, SPELLING, "-%c", letter);
	for (const struct option *o = line.longs; o->name && !strchr(line.letters, letter); o++)
		if (o->val == letter)
			snprintf(ret, SPELLING, "--%s", o->name);
	return ret;
}

int clu_getopt(int argc, char **argv, const char *letters, const struct option *longs, const char *names, int code)
{
	int c = getopt_long(argc, argv, letters, longs, NULL);
	const char *value = optarg ? optarg : "";
	char option[SPELLING];

	line.letters = letters;
	line.longs = longs;
	line.names = names;
	line.code = code;
	if (c <= ' ' || c == '?' || c == ':' || c > UCHAR_MAX)
		return c;
	if (line.given[c] && strchr(names, c) && strcmp(line.given[c], value) != 0)
		refuse("%s is given twice, with \"%s\" and \"%s\": one command takes one", spell(c, option), line.given[c], value);
	line.given[c] = value;
	return c;
}

void clu_args_end(int argc, char *const *argv, int first)
{
	if (first < argc)
		refuse("\"%s\" is one argument too many", argv[first]);
}

void clu_args_one_of(const char *options)
{
	char one[SPELLING], other[SPELLING];
	int first = 0;

	for (; *options; options++) {
		if (!line.given[(unsigned char)*options])
			continue;
		if (first)
			refuse("%s and %s exclude each other", spell(first, one), spell(*options, other));
		first = *options;
	}
}

void clu_args_only(const char *command, const char *options)
{
	char option[SPELLING];

	for (int c = 1; c <= UCHAR_MAX; c++) {
		if (!line.given[c] || strchr(options, c))
			continue;
		if (strchr(line.names, c))
			refuse("%s %s does not go with %s", spell(c, option), line.given[c], command);
		fprintf(stderr, "%s: warning: %s has no effect with %s\n", program_invocation_short_name,
			spell(c, option), command);
	}
}
