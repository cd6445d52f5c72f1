/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names, configuration files and commands, as PostgreSQL reads and writes them. */
#include "pga_core.h"

#include <string.h>
#include <strings.h>

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.:_-"

bool pga_names_parse(const char *text, struct pga_names *ret)
{
	memset(ret, 0, sizeof(*ret));
	while (*(text += strspn(text, " "))) {
		size_t len = strcspn(text, " ");

		if (ret->n == PGA_MAX_NODES || len >= PGA_NAME_MAX || strspn(text, NAME_CHARACTERS) != len)
			return false;
		memcpy(ret->name[ret->n++], text, len);
		text += len;
	}
	return true;
}

bool pga_names_have(const struct pga_names *names, const char *name)
{
	for (unsigned i = 0; i < names->n; i++)
		if (!strcmp(names->name[i], name))
			return true;
	return false;
}

bool pga_starts_with(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

bool pga_ends_with(const char *text, const char *suffix)
{
	return strlen(text) >= strlen(suffix) && !strcmp(text + strlen(text) - strlen(suffix), suffix);
}

void pga_conf_line(struct clu_buf *ret, const char *name, const char *value)
{
	clu_buf_printf(ret, "%s = '", name);
	for (; *value; value++) {
		if (*value == '\'' || *value == '\\')
			clu_buf_append(ret, value, 1);
		if (*value == '\n')
			clu_buf_str(ret, "\\n");
		else
			clu_buf_append(ret, value, 1);
	}
	clu_buf_str(ret, "'\n");
}

static bool sets_one_of(const char *line, const struct pga_setting *settings)
{
	const char *name = line + strspn(line, " \t");
	size_t len = strspn(name, NAME_CHARACTERS);

	for (; settings->name; settings++)
		if (strlen(settings->name) == len && !strncasecmp(name, settings->name, len))
			return true;
	return false;
}

void pga_conf_edit(const char *old, const struct pga_setting *settings, struct clu_buf *ret)
{
	while (*old) {
		size_t len = strcspn(old, "\n");

		if (!sets_one_of(old, settings))
			clu_buf_printf(ret, "%.*s\n", (int)len, old);
		old += len + (old[len] == '\n');
	}
	for (; settings->name; settings++)
		if (settings->value)
			pga_conf_line(ret, settings->name, settings->value);
}

void pga_command_word(const char *command, struct clu_buf *ret)
{
	static const char placeholders[] = "fpr";

	clu_buf_str(ret, "'");
	for (const char *c = command; *c; c++) {
		const char *which = *c == '%' && c[1] ? strchr(placeholders, c[1]) : NULL;

		if (which)
			clu_buf_printf(ret, "'\"$%d\"'", (int)(which - placeholders) + 1);
		else if (*c == '\'')
			clu_buf_str(ret, "'\\''");
		else
			clu_buf_append(ret, c, 1);
		c += which || pga_starts_with(c, "%%");
	}
	clu_buf_str(ret, "'");
}

const char *pga_control_value(const char *output, const char *label)
{
	size_t len = strlen(label);

	for (const char *at = output; (at = strstr(at, label)); at += len)
		if ((at == output || at[-1] == '\n') && at[len] == ':')
			return at + len + 1 + strspn(at + len + 1, " ");
	return "";
}

const char *pga_failure_text(const char *output, size_t most)
{
	static const char *const marks[] = { "ERROR:", "FATAL:", "PANIC:", "ASSERT:", "error:", "fatal:" };
	const char *first = NULL;
	size_t len = strlen(output);

	for (size_t i = 0; i < PGA_COUNT(marks); i++) {
		const char *at = strstr(output, marks[i]);

		if (at && (!first || at < first))
			first = at;
	}
	if (!first)
		return output + (len > most ? len - most : 0);
	while (first > output && first[-1] != '\n')
		first--;
	return first;
}

/* PG_VERSION tells which programs an empty copy needs. */
bool pga_is_node_file(const char *name)
{
	static const char *const endings[] = { ".conf", ".d", ".crt", ".crl", ".key", ".pem", ".keytab", "PG_VERSION" };

	for (size_t i = 0; i < PGA_COUNT(endings); i++)
		if (pga_ends_with(name, endings[i]))
			return strcmp(name, "postgresql.auto.conf") != 0;
	return false;
}
