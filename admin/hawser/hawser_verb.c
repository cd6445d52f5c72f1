/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "hawser_verb.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_usage.h"

#define HELP_COLUMN 30
#define HELP_WIDTH 69

enum hawser_exit hawser_fail(const char *fmt, ...)
{
	va_list ap;

	fflush(stdout);
	fputs("hawser: ", stderr);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fputc('\n', stderr);
	return HAWSER_FAILED;
}

static const struct hawser_verb *find_child(const struct hawser_verb *v, const char *name)
{
	const struct hawser_verb *child;

	for (unsigned i = 0; name && v->child && (child = v->child(i)); i++)
		if (!strcmp(child->name, name))
			return child;
	return NULL;
}

/* No abbreviations: "--passwd SECRET" must not pass for "--passwd-file SECRET". */
static const struct hawser_option *find_option(const struct hawser_verb *v, const char *word)
{
	for (const struct hawser_option *o = v->options; o->name && task_begins(word, "--"); o++)
		if (!strcmp(o->name, word + 2))
			return o;
	return NULL;
}

/* Breaks the lines of an option's help at blanks. */
static const char *wrap(const char *help)
{
	char *text = task_format("%s", help), *line = text, *blank = text;

	for (char *c = text; *c; c++) {
		blank = *c == ' ' ? c : blank;
		line = *c == '\n' ? c : line;
		if (c - line > HELP_WIDTH && blank > line)
			*(line = blank) = '\n';
	}
	return text;
}

static void print_help(const struct hawser_verb *v, const char *path)
{
	struct clu_usage u = { .head = "\nOptions:\n", .tail = "", .column = HELP_COLUMN };
	const struct hawser_verb *child;
	unsigned n = 0;

	printf("Usage: %s%s%s [OPTION]...\n%s\n", path, v->operands ? " " : "", v->operands ?: "", v->summary);
	for (unsigned i = 0; v->child && (child = v->child(i)); i++)
		printf("%s  %-11s %s\n", i ? "" : "\nCommands:\n", child->name, child->summary);
	for (const struct hawser_option *o = v->options; o->name; o++)
		u.options[n++] = (struct clu_usage_option){ 0, false, o->name, o->argument ? task_format(" %s", o->argument) : "",
			wrap(o->help) };
	u.options[n] = (struct clu_usage_option){ 'h', true, "help", "", "this text" };
	clu_usage_print(&u);
	printf("%s%s\nManual: man 8 hawser\n", v->details ? "\n" : "", v->details ?: "");
}

/* Takes the option at **at, and moves on to its argument. Returns what is wrong, or NULL. */
static const char *take_option(struct hawser_args *a, char ***at)
{
	const char *name = task_before(**at, "="), *attached = strchr(**at, '='), *value = attached ? attached + 1 : NULL;
	const struct hawser_option *o = find_option(a->verb, strcmp(name, "-y") ? name : "--yes");
	json_t *earlier;

	if (!o)
		return task_format("there is no option %s", name);
	if (o->argument && !value && (*at)[1] && !task_begins((*at)[1], "--"))
		value = *++*at;
	if (!o->argument != !value || (value && !*value))
		return task_format("%s takes %s", name, o->argument ?: "no argument");
	earlier = json_object_get(a->options, o->name);
	if (earlier && !o->repeats)
		return task_format("%s is given twice", name);
	if (earlier)
		json_array_append_new(earlier, json_string_nocheck(value));
	else if (o->repeats)
		json_object_set_new(a->options, o->name, json_pack("[o]", json_string_nocheck(value)));
	else
		json_object_set_new(a->options, o->name, value ? json_string_nocheck(value) : json_true());
	return NULL;
}

/* The operands move to the front of words. */
static const char *parse(struct hawser_args *a, char **words)
{
	const char *wrong = NULL;
	bool options = true;

	a->operands = words;
	for (char **at = words; *at && !wrong; at++) {
		if (options && !strcmp(*at, "--"))
			options = false;
		else if (options && **at == '-' && (*at)[1])
			wrong = take_option(a, &at);
		else if (a->verb->child)
			wrong = task_format("there is no command \"%s\"", *at);
		else if (a->n_operands == a->verb->max_operands)
			wrong = task_format("\"%.40s\" is one argument too many", *at);
		else
			words[a->n_operands++] = *at;
	}
	words[a->n_operands] = NULL;
	if (!wrong && (a->verb->child || a->n_operands < a->verb->min_operands))
		return task_format("%s is missing", a->verb->operands);
	return wrong;
}

static bool wants_help(const struct hawser_verb *v, char **words)
{
	for (; *words && strcmp(*words, "--") && (!v->child || **words == '-'); words++)
		if (!strcmp(*words, "--help") || !strcmp(*words, "-h"))
			return true;
	return false;
}

enum hawser_exit hawser_dispatch(const struct hawser_verb *top, char **words)
{
	struct hawser_args a = { .verb = top, .options = json_object() };
	const char *path = top->name, *wrong;

	for (const struct hawser_verb *child; (child = find_child(a.verb, *words)); words++) {
		a.verb = child;
		path = task_format("%s %s", path, child->name);
	}
	if (wants_help(a.verb, words) || (a.verb->child && !*words)) {
		print_help(a.verb, path);
		return *words ? HAWSER_DONE : HAWSER_USAGE;
	}
	wrong = parse(&a, words);
	if (wrong) {
		hawser_fail("%s; nothing was done, see \"%s --help\"", wrong, path);
		return HAWSER_USAGE;
	}
	if (a.verb->needs_root && geteuid())
		return hawser_fail("only root can run \"%s\"; use sudo", path);
	return a.verb->run(&a);
}

void hawser_complete(const struct hawser_verb *top, char **words)
{
	const struct hawser_verb *v = top, *child;
	const struct hawser_option *last = NULL;

	for (; *words; words++) {
		if ((child = find_child(v, *words)))
			v = child;
		last = find_option(v, *words);
	}
	if (last && last->argument) {
		puts(last->argument);
		return;
	}
	for (unsigned i = 0; v->child && (child = v->child(i)); i++)
		puts(child->name);
	for (const struct hawser_option *o = v->options; o->name; o++)
		printf("--%s\n", o->name);
	printf("--help\n%s\n", task_join(task_split(v->operands ?: "", "[]. |"), "\n"));
}
