/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "task_base.h"

#include <ctype.h>
#include <err.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>

#include "clu_capture.h"
#include "clu_table.h"

static char *__attribute__((format(printf, 1, 0))) format(const char *fmt, va_list ap)
{
	char *text;

	if (vasprintf(&text, fmt, ap) < 0)
		errx(1, "out of memory");
	return text;
}

char *task_format(const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = format(fmt, ap);
	va_end(ap);
	return text;
}

bool task_begins(const char *text, const char *start)
{
	return !strncmp(text, start, strlen(start));
}

const char *task_before(const char *text, const char *separators)
{
	return task_format("%.*s", (int)strcspn(text, separators), text);
}

bool task_matches(const char *text, const char *pattern)
{
	regex_t compiled;
	bool matches;

	if (regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB))
		errx(1, "cannot compile the pattern %s", pattern);
	matches = !regexec(&compiled, text, 0, NULL, 0);
	regfree(&compiled);
	return matches;
}

bool task_is_line(const char *text)
{
	for (const char *c = text; *c; c++)
		if (iscntrl((unsigned char)*c))
			return false;
	return json_string(text) != NULL;
}

const char *task_string(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key)) ?: "";
}

bool task_flag(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

void task_set(json_t *object, const char *key, const char *text)
{
	json_object_set_new(object, key, clu_json_text(text));
}

json_t *task_with(const json_t *objects, const char *key, const char *value)
{
	FOR_EACH(object, objects)
		if (!strcmp(task_string(object, key), value))
			return object;
	return NULL;
}

void task_push(json_t *list, const char *text)
{
	json_array_append_new(list, clu_json_text(text));
}

bool task_has(const json_t *list, const char *text)
{
	FOR_EACH(item, list)
		if (json_is_string(item) && !strcmp(json_string_value(item), text))
			return true;
	return false;
}

json_t *task_split(const char *text, const char *separators)
{
	char *rest = task_format("%s", text);
	json_t *list = json_array();

	for (const char *word; (word = strsep(&rest, separators));)
		if (*word)
			task_push(list, word);
	return list;
}

const char *task_join(const json_t *list, const char *separator)
{
	struct clu_buf text = CLU_BUF_INIT;

	FOR_EACH(item, list)
		clu_buf_printf(&text, "%s%s", item_i ? separator : "", json_string_value(item) ?: "");
	return clu_buf_text(&text);
}

json_t *task_error(int status, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = format(fmt, ap);
	va_end(ap);
	for (char *end = text + strlen(text); end > text && end[-1] == '\n';)
		*--end = 0;
	return json_pack("{s:i, s:o}", "status", status, "error", clu_json_text(text));
}

const char *task_failure(const json_t *result)
{
	return result ? json_string_value(json_object_get(result, "error")) : "The answer is damaged.";
}

struct task_output task_run(unsigned deadline_s, const char *input, const char *const *argv)
{
	const struct clu_capture_input in[2] = { { input ?: "", input ? strlen(input) : 0 }, { "", 0 } };
	const char *path = task_format("%s%s", *argv[0] == '/' ? "" : HAWSER_SBIN_DIR "/", argv[0]);
	struct clu_buf words = CLU_BUF_INIT, out = CLU_BUF_INIT, said = CLU_BUF_INIT;
	int code;

	clu_buf_append(&words, &path, sizeof(path));
	for (const char *const *word = argv; *word; word++)
		clu_buf_append(&words, word + 1, sizeof(*word));
	code = words.error ?: clu_capture_with_input((const char *const *)words.data, in, deadline_s, &out, &said);
	if (code < 0)
		clu_buf_printf(&said, "%s has not finished: %s", argv[0], clu_capture_why(code));
	else if (code && !said.len)
		clu_buf_printf(&said, "%s ended with code %d", argv[0], code);
	return (struct task_output){ code, out.data ?: task_format("%s", ""), said.data ?: task_format("%s", "") };
}

json_t *task_json(struct task_output output)
{
	return json_loads(output.out, 0, NULL) ?: task_error(502, "%s", *output.err ? output.err : "A tool has printed no JSON.");
}
