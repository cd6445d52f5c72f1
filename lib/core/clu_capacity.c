/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_capacity.h"

#include <stdlib.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

/* CLU_MAX_QUANTITIES: the name is new, and there is no room for it. */
static unsigned index_of(struct clu_quantities *names, const char *name, size_t len)
{
	unsigned i = 0;

	while (i < names->n && (strncmp(names->name[i], name, len) != 0 || names->name[i][len]))
		i++;
	if (i == names->n && i < CLU_MAX_QUANTITIES)
		memcpy(names->name[names->n++], name, len);
	return i;
}

static const char *read_pairs(const char *text, struct clu_quantities *names, struct clu_amounts *ret)
{
	bool given[CLU_MAX_QUANTITIES] = { false };

	while (*(text += strspn(text, " "))) {
		size_t len = strspn(text, LETTERS DIGITS "_.-"), digits = text[len] == '=' ? strspn(text + len + 1, DIGITS) : 0;
		const char *end = text + len + (digits ? digits + 1 : 0);
		uint64_t amount = digits ? strtoull(text + len + 1, NULL, 10) : 0;
		unsigned i;

		if (!strchr(LETTERS, *text) || !digits || (*end && *end != ' '))
			return "it is no list of NAME=NUMBER; write for example \"cpu=4 memory=8192\", without units";
		if (len >= CLU_QUANTITY_NAME_SIZE)
			return "a name is longer than 31 bytes; shorten it";
		if (amount > UINT32_MAX)
			return "a number is above 4294967295; use a larger unit everywhere";
		i = index_of(names, text, len);
		if (i == CLU_MAX_QUANTITIES)
			return "the file has more than 8 names of quantities; correct a misspelt one, or use fewer";
		if (given[i])
			return "a name is there twice; remove one";
		given[i] = true;
		ret->of[i] = (uint32_t)amount;
		text = end;
	}
	return NULL;
}

const char *clu_amounts_read(const char *text, struct clu_quantities *names, struct clu_amounts *ret)
{
	struct clu_amounts read = { { 0 } };
	const char *fault = text ? read_pairs(text, names, &read) : NULL;

	if (fault)
		read = (struct clu_amounts){ { 0 } };
	*ret = read;
	return fault;
}

bool clu_amounts_any(const struct clu_amounts *a)
{
	return memcmp(a, &(struct clu_amounts){ { 0 } }, sizeof(*a)) != 0;
}
