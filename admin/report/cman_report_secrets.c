/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the secrets of cluster.conf out of a report, wherever a program has repeated them. */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "clu_secret.h"
#include "cman_report.h"

/* A value that a reader does not see may be a secret under any name. Masking a shorter one would garble the logs. */
#define SHORTEST_UNKNOWN 8

static bool add(json_t *secrets, const char *text, size_t len)
{
	char *key = strndup(text, len);
	bool added = key && (!len || !json_object_set_new_nocheck(secrets, key, json_null()));

	free(key);
	return added;
}

bool cman_report_learn(json_t *secrets, const struct clu_node *whole, const struct clu_node *shown)
{
	const struct clu_node *copy = clu_node_child(shown, NULL);
	const char *name, *value;
	bool ok = true;

	for (unsigned i = 0; clu_node_attr_at(whole, i, &name, &value); i++) {
		const char *seen = clu_node_attr(shown, name);
		size_t len = strlen(value);

		if (seen && !strcmp(seen, value))
			continue;
		if (len >= SHORTEST_UNKNOWN || clu_secret_attr(clu_node_name(whole), name))
			ok &= add(secrets, value, len);
		for (size_t at = 0; at < len; at++)
			ok &= add(secrets, value + at, clu_secret_at("", value, value, len, at));
	}
	for (const struct clu_node *n = clu_node_child(whole, NULL); n; n = clu_node_next(n, NULL)) {
		ok &= cman_report_learn(secrets, n, copy);
		copy = clu_node_next(copy, NULL);
	}
	return ok;
}

/* An agent's token is a secret. That of <totem> is a time, which the reader of a report needs. */
static void show_totem_token(const char *line, char *hidden)
{
	const char *totem = strstr(line, "<totem "), *value = totem ? strstr(totem, " token=\"") : NULL;

	if (!value || value > totem + strcspn(totem, ">"))
		return;
	value += strlen(" token=\"");
	memset(hidden + (value - line), 0, strspn(value, "0123456789"));
}

/* Sets hidden[i] for each byte of the line that belongs to a secret. Secrets may overlap. */
static void find_secrets(const json_t *secrets, const char *line, size_t len, char *hidden)
{
	const char *secret;
	json_t *unused;

	json_object_foreach((json_t *)secrets, secret, unused) {
		for (const char *at = line; (at = strstr(at, secret)); at++)
			memset(hidden + (at - line), 1, clu_secret_value_at(secret, line, len, (size_t)(at - line)));
	}
	if (clu_secret_shown(NULL, "", line) != line)
		for (size_t at = 0; at < len; at++)
			memset(hidden + at, 1, clu_secret_at("", line, line, len, at));
	show_totem_token(line, hidden);
}

void cman_report_mask(const json_t *secrets, const struct clu_buf *text, struct clu_buf *ret)
{
	const char *end = clu_buf_text(text) + text->len;

	for (const char *at = clu_buf_text(text); at < end;) {
		size_t len = strcspn(at, "\n");
		char *line = strndup(at, len), *hidden = calloc(1, len + 1);

		if (line && hidden) {
			find_secrets(secrets, line, len, hidden);
			for (size_t i = 0, n; i < len; i += n) {
				for (n = 1; i + n < len && hidden[i + n] == hidden[i];)
					n++;
				if (hidden[i])
					clu_buf_str(ret, CLU_SECRET_MASK);
				else
					clu_buf_append(ret, line + i, n);
			}
		} else {
			clu_buf_str(ret, "(a line is missing: out of memory)");
		}
		/* A NUL, as a crash leaves it in a log, ends a line too. */
		if (len || *at)
			clu_buf_str(ret, "\n");
		free(line);
		free(hidden);
		at += len + 1;
	}
}
