/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_usage.h"

static int kind_of_argument(const struct clu_usage_option *o)
{
	if (*o->argument == '[')
		return optional_argument;
	return *o->argument ? required_argument : no_argument;
}

struct clu_getopt_spec clu_usage_spec(const struct clu_usage *u)
{
	struct clu_getopt_spec spec = { .letters = { u->quiet ? ':' : '\0' } };
	char *letter = spec.letters + u->quiet;
	struct option *next = spec.longs;

	for (unsigned i = 0; i < CLU_USAGE_MAX && u->options[i].name; i++) {
		const struct clu_usage_option *o = &u->options[i];

		if (*o->name)
			*next++ = (struct option){ o->name, kind_of_argument(o), NULL, o->key };
		if (!o->is_letter)
			continue;
		*letter++ = (char)o->key;
		if (kind_of_argument(o) != no_argument)
			*letter++ = ':';
		if (kind_of_argument(o) == optional_argument)
			*letter++ = ':';
	}
	return spec;
}

static void write_synonyms(FILE *f, const struct clu_usage_option *first, const struct clu_usage_option *last, int column)
{
	int width = fprintf(f, "  ");

	for (const struct clu_usage_option *o = first; o <= last; o++)
		if (*o->name)
			width += o->is_letter ? fprintf(f, "-%c, ", o->key) : fprintf(f, "    ");
		else
			width += fprintf(f, "-%c%s%s", o->key, o->argument, o < last ? ", " : "");
	for (const struct clu_usage_option *o = first; o <= last; o++)
		if (*o->name)
			width += fprintf(f, "--%s%s%s", o->name, o->argument, o < last ? ", " : "");
	fprintf(f, "%s%*s", width < column ? "" : "\n", width < column ? column - width : column, "");
	for (const char *c = last->help; *c; c++)
		fprintf(f, "%c%*s", *c, *c == '\n' ? column : 0, "");
	fputc('\n', f);
}

void clu_usage_write(FILE *f, const struct clu_usage *u)
{
	fputs(u->head, f);
	for (unsigned i = 0, first = 0; i < CLU_USAGE_MAX; i++) {
		const struct clu_usage_option *o = &u->options[i];

		if (!o->help)
			continue;
		if (clu_usage_is_text(o))
			fputs(o->help, f);
		else if (*o->help)
			write_synonyms(f, &u->options[first], o, u->column);
		first = i + 1;
	}
	fputs(u->tail, f);
}

void clu_usage_print(const struct clu_usage *u)
{
	clu_usage_write(stdout, u);
}
