/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The lists in depend=, with= and apart=, as the validator and rgmanager both read them. Blanks or commas separate the names.
 * A value that is the name of a service as a whole is no list, since a name may hold these characters.
 */
#ifndef CLU_RELATED_H
#define CLU_RELATED_H

#include <string.h>

#define CLU_MAX_RELATED 8 /* names in one list */
#define CLU_RELATED_SEPARATORS ", \t\r\n"

/* Moves *at to the next name, and returns its length; 0: the list has ended. */
static inline size_t clu_related_next(const char **at)
{
	*at += strspn(*at, CLU_RELATED_SEPARATORS);
	return strcspn(*at, CLU_RELATED_SEPARATORS);
}

/* The number of names in a list; 0: the value has no separator, or nothing else. */
static inline unsigned clu_related_count(const char *value)
{
	unsigned n = 0;

	if (!strpbrk(value, CLU_RELATED_SEPARATORS))
		return 0;
	for (size_t len; (len = clu_related_next(&value)); value += len)
		n++;
	return n;
}

#endif
