/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_secret.h"

#include <ctype.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define MAX_NAME 128

static bool ends_with(const char *name, const char *end)
{
	size_t n = strlen(name), k = strlen(end);

	return n >= k && !strcmp(name + n - k, end);
}

bool clu_secret_attr(const char *element, const char *attr)
{
	static const char *const sources[] = { "script", "file", "path", NULL };
	static const char *const parts[] = { "passw", "passphrase", "secret", "community", "credential", "apikey",
		"api_key", "access_key", "private_key", "_pwd", NULL };
	static const char *const names[] = { "hexadecimal_kg", "commskey", "pass", "pwd", NULL };
	char name[MAX_NAME];
	size_t len = strlen(attr);

	if (len >= sizeof(name))
		return true;
	for (size_t i = 0; i <= len; i++)
		name[i] = attr[i] == '-' ? '_' : (char)tolower((unsigned char)attr[i]);
	for (const char *const *s = sources; *s; s++)
		if (ends_with(name, *s))
			return false;
	for (const char *const *s = parts; *s; s++)
		if (strstr(name, *s))
			return true;
	for (const char *const *s = names; *s; s++)
		if (!strcmp(name, *s))
			return true;
	/* An API token for an agent; a time for corosync. */
	return (!strcmp(name, "token") || ends_with(name, "_token")) && !(element && !strcmp(element, "totem"));
}

/* "password=x" or "--password x" with the name of a secret, or "user=name%x" as mount.cifs takes it. */
static bool has_secret_option(const char *value)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";

	while (*value) {
		size_t len = strspn(value, letters), dashes = strspn(value, "-");
		const char *end = value + len;
		char name[MAX_NAME];

		snprintf(name, sizeof(name), "%.*s", (int)(len - dashes), value + dashes);
		if ((*end == '=' || (dashes && *end == ' ')) && clu_secret_attr(NULL, name))
			return true;
		if (*end == '=' && !strncmp(name, "user", 4) && end[strcspn(end, "%, ")] == '%')
			return true;
		value = end + (*end != '\0');
	}
	return false;
}

/* SCHEME://USER:PASSWORD@HOST */
static bool has_url_password(const char *value)
{
	while ((value = strstr(value, "://")) != NULL) {
		size_t len;

		value += 3;
		len = strcspn(value, "@/ ");
		if (value[len] == '@' && memchr(value, ':', len))
			return true;
	}
	return false;
}

const char *clu_secret_shown(const char *element, const char *attr, const char *value)
{
	if (clu_secret_attr(element, attr) || (value && (has_secret_option(value) || has_url_password(value))))
		return CLU_SECRET_MASK;
	return value;
}
