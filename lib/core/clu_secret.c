/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_secret.h"

#include <ctype.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define MAX_NAME 128
#define SHORT_SECRET 6 /* a shorter one counts only as a word of its own: it would match inside of any text */

static bool ends_with(const char *name, const char *end)
{
	size_t n = strlen(name), k = strlen(end);

	return n >= k && !strcmp(name + n - k, end);
}

bool clu_secret_attr(const char *element, const char *attr)
{
	/* Where a secret comes from, or a flag about it. */
	static const char *const harmless_ends[] = { "script", "file", "path", "_use_empty", NULL };
	static const char *const parts[] = { "passw", "passphrase", "secret", "community", "credential", "apikey",
		"api_key", "access_key", "private_key", "_pwd", NULL };
	static const char *const names[] = { "hexadecimal_kg", "commskey", "pass", "pwd", NULL };
	char name[MAX_NAME];
	size_t len = strlen(attr);

	if (len >= sizeof(name))
		return true;
	for (size_t i = 0; i <= len; i++)
		name[i] = attr[i] == '-' ? '_' : (char)tolower((unsigned char)attr[i]);
	for (const char *const *s = harmless_ends; *s; s++)
		if (ends_with(name, *s))
			return false;
	for (const char *const *s = parts; *s; s++)
		if (strstr(name, *s))
			return true;
	for (const char *const *s = names; *s; s++)
		if (!strcmp(name, *s))
			return true;
	/* The address of a webhook is its only credential at most services. */
	if (ends_with(name, "_pass") || (element && !strcmp(element, "webhook") && !strcmp(name, "url")))
		return true;
	if (element && !strcmp(element, "variable") && !strcmp(name, "value"))
		return true;
	/* An API token for an agent; a time for corosync. */
	return (!strcmp(name, "token") || ends_with(name, "_token")) && !(element && !strcmp(element, "totem"));
}

bool clu_secret_free_form(const char *value)
{
	return strpbrk(value, "=@ \t\n") != NULL;
}

/* The first x of "password=x" or "--password x" with the name of a secret, or of "user=name%x" as mount.cifs takes it. */
static const char *secret_option(const char *value, size_t *ret_len)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";

	while (*value) {
		size_t len = strspn(value, letters), dashes = strspn(value, "-");
		const char *end = value + len, *before = NULL;
		char name[MAX_NAME];

		snprintf(name, sizeof(name), "%.*s", (int)(len - dashes), value + dashes);
		if ((*end == '=' || (dashes && *end == ' ')) && clu_secret_attr(NULL, name))
			before = end;
		else if (*end == '=' && !strncmp(name, "user", 4) && end[strcspn(end, "%, ")] == '%')
			before = strchr(end, '%');
		if (before) {
			const char quote[] = { before[1], '\0' };
			bool quoted = *quote == '"' || *quote == '\'';

			*ret_len = strcspn(before + 1 + quoted, quoted ? quote : ", ");
			return before + 1 + quoted;
		}
		value = end + (*end != '\0');
	}
	return NULL;
}

/* The first PASSWORD of SCHEME://USER:PASSWORD@HOST. */
static const char *url_password(const char *value, size_t *ret_len)
{
	while ((value = strstr(value, "://")) != NULL) {
		const char *colon;
		size_t len;

		value += 3;
		len = strcspn(value, "@/ ");
		colon = memchr(value, ':', len);
		if (value[len] == '@' && colon) {
			*ret_len = (size_t)(value + len - colon) - 1;
			return colon + 1;
		}
	}
	return NULL;
}

const char *clu_secret_shown(const char *element, const char *attr, const char *value)
{
	size_t len;

	if (clu_secret_attr(element, attr) || (value && (secret_option(value, &len) || url_password(value, &len))))
		return CLU_SECRET_MASK;
	return value;
}

static bool stands_at(const char *secret, size_t n, const char *text, size_t len, size_t at)
{
	if (n > len - at || memcmp(text + at, secret, n) != 0)
		return false;
	return n >= SHORT_SECRET ||
	       ((!at || !isalnum((unsigned char)text[at - 1])) && (at + n == len || !isalnum((unsigned char)text[at + n])));
}

size_t clu_secret_value_at(const char *value, const char *text, size_t len, size_t at)
{
	return stands_at(value, strlen(value), text, len, at) ? strlen(value) : 0;
}

size_t clu_secret_at(const char *attr, const char *value, const char *text, size_t len, size_t at)
{
	size_t longest = 0, n = strlen(value);

	if (stands_at(value, n, text, len, at) && clu_secret_attr(NULL, attr))
		return n;
	for (const char *s = value; (s = secret_option(s, &n)); s += n)
		if (n > longest && stands_at(s, n, text, len, at))
			longest = n;
	for (const char *s = value; (s = url_password(s, &n)); s += n)
		if (n > longest && stands_at(s, n, text, len, at))
			longest = n;
	return longest;
}
