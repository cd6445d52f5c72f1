/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "hawser_dialog.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "assist.h"

#define MAX_LINE 4096

static struct termios with_echo;

bool hawser_may_ask(const struct hawser_args *a)
{
	return isatty(STDIN_FILENO) && !task_flag(a->options, "yes");
}

static void restore_echo(int number)
{
	tcsetattr(STDIN_FILENO, TCSANOW, &with_echo);
	signal(SIGINT, SIG_DFL);
	if (number)
		raise(number);
}

static bool hide_input(void)
{
	struct termios hidden;

	if (tcgetattr(STDIN_FILENO, &with_echo))
		return false;
	hidden = with_echo;
	hidden.c_lflag = (hidden.c_lflag & ~(tcflag_t)ECHO) | ECHONL;
	signal(SIGINT, restore_echo);
	return !tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
}

/* NULL at the end, and for a line that is too long. */
static const char *read_line(FILE *f)
{
	char line[MAX_LINE + 2];

	return fgets(line, sizeof(line), f) && strlen(line) <= MAX_LINE ? task_before(line, "\r\n") : NULL;
}

const char *hawser_ask(const char *prompt, bool secret)
{
	bool hidden = secret && hide_input();
	const char *line;

	fprintf(stderr, "%s ", prompt);
	line = read_line(stdin);
	if (hidden)
		restore_echo(0);
	if (!line)
		exit((int)hawser_fail("the input has ended; nothing was changed"));
	return secret ? line : task_join(task_split(line, " \t"), " ");
}

bool hawser_confirm(const struct hawser_args *a, const char *question)
{
	bool agreed = !hawser_may_ask(a) || task_matches(hawser_ask(task_format("\n%s [y/N]", question), false), "^[yY]");

	if (!agreed)
		puts("Nothing was changed.");
	return agreed;
}

/* The message leaves the name out: it may be the secret itself, given in the place of its file. */
const char *hawser_read_secret(const char *file)
{
	FILE *f = strcmp(file, "-") ? fopen(file, "re") : stdin;
	const char *why = f ? "its first line is empty, too long, or no UTF-8 text" : strerror(errno), *line = f ? read_line(f)
														 : NULL;

	if (f && f != stdin)
		fclose(f);
	if (line && *line && task_is_line(line))
		return line;
	hawser_fail("the file of a password cannot be used: %s", why);
	return NULL;
}

static const char *ask_row(const json_t *row)
{
	const json_t *choices = json_object_get(row, "choices");
	const char *fallback = task_string(row, *task_string(row, "fallback") ? "fallback" : "none"), *answer;

	fprintf(stderr, "\n%s. %s\n", task_string(row, "label"), task_string(row, "help"));
	FOR_EACH(choice, choices) {
		fprintf(stderr, "  %zu) %s\n", choice_i + 1, json_string_value(json_array_get(choice, 1)));
		if (json_equal(json_array_get(choice, 0), json_object_get(row, "fallback")))
			fallback = task_format("%zu", choice_i + 1);
	}
	if (json_array_size(choices) && *task_string(row, "other"))
		fprintf(stderr, "  %s: type its name\n", task_string(row, "other"));
	fallback = !*fallback && task_flag(row, "optional") ? "None" : fallback;
	answer = hawser_ask(*fallback ? task_format("[%s] >", fallback) : ">", task_flag(row, "secret"));
	FOR_EACH(choice, choices)
		if (!strcmp(answer, task_format("%zu", choice_i + 1)))
			return json_string_value(json_array_get(choice, 0));
	return answer;
}

static bool can_be_answered(const json_t *row)
{
	const json_t *choices = json_object_get(row, "choices");

	return !choices || json_array_size(choices) || *task_string(row, "other");
}

/* Asks the first open question. False: there is none. */
static bool ask_next(const json_t *rows, json_t *answers)
{
	FOR_EACH(row, rows) {
		const char *name = task_string(row, "name"), *fault = task_string(row, "fault");

		if (!*fault && (json_object_get(answers, name) || task_flag(row, "rare")))
			continue;
		if (!can_be_answered(row))
			return false;
		if (json_object_get(answers, name))
			fprintf(stderr, "%s\n", fault);
		json_object_set_new(answers, name, json_string_nocheck(ask_row(row)));
		return true;
	}
	return false;
}

static void print_fault(const json_t *row)
{
	const char *option = task_format("--%s%s", task_string(row, "name"), task_flag(row, "secret") ? "-file" : "");

	if (*task_string(row, "value")) {
		hawser_fail("%s %s: %s", option, task_string(row, "value"), task_string(row, "fault"));
		return;
	}
	hawser_fail("%s: %s %s", option, task_string(row, "fault"), task_string(row, "help"));
	FOR_EACH(choice, json_object_get(row, "choices")) {
		const char *value = json_string_value(json_array_get(choice, 0));
		const char *text = json_string_value(json_array_get(choice, 1));

		fprintf(stderr, "  %s %-20s %s\n", option, value, strcmp(value, text) ? text : "");
	}
}

static bool are_usable(const json_t *rows, json_t *answers)
{
	bool usable = true;
	const char *name;
	json_t *answer;

	FOR_EACH(row, rows)
		if (*task_string(row, "fault")) {
			print_fault(row);
			usable = false;
		}
	json_object_foreach(answers, name, answer)
		if (usable && json_string_length(answer) && !task_with(rows, "name", name)) {
			hawser_fail("--%s has no effect with the other answers; leave it out", name);
			usable = false;
		}
	return usable;
}

json_t *hawser_interview(json_t *request, bool asks)
{
	json_t *answers = json_object_get(request, "answers"), *result;

	json_object_del(request, "plan");
	while (asks && ask_next(json_object_get(assist_evaluate(request), "questions"), answers))
		;
	json_object_set_new(request, "plan", json_true());
	result = assist_evaluate(request);
	if (task_failure(result)) {
		hawser_fail("%s", task_failure(result));
		return NULL;
	}
	return are_usable(json_object_get(result, "questions"), answers) ? result : NULL;
}
