/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_secret.h"

#include <ctype.h>
#include <stddef.h>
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

const char *clu_secret_shown(const char *element, const char *attr, const char *value)
{
	return clu_secret_attr(element, attr) ? CLU_SECRET_MASK : value;
}
