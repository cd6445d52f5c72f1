/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_settings.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_store.h"

static bool number(const char *text, unsigned min, unsigned max, unsigned *ret)
{
	size_t digits = strspn(text, "0123456789");

	*ret = (unsigned)strtoul(text, NULL, 10);
	return digits && digits < 10 && !text[digits] && *ret >= min && *ret <= max;
}

static struct in6_addr mapped(struct in_addr v4)
{
	struct in6_addr a = { .s6_addr = { [10] = 0xff, [11] = 0xff } };

	memcpy(a.s6_addr + 12, &v4, sizeof(v4));
	return a;
}

static bool network(char *text, struct console_network *n)
{
	char *bits = strchr(text, '/');
	struct in_addr v4;
	unsigned max = 128;

	snprintf(n->text, sizeof(n->text), "%s", text);
	if (bits)
		*bits++ = 0;
	if (inet_pton(AF_INET, text, &v4) == 1) {
		n->address = mapped(v4);
		max = 32;
	} else if (inet_pton(AF_INET6, text, &n->address) != 1) {
		return false;
	}
	n->bits = max;
	if (bits && !number(bits, 0, max, &n->bits))
		return false;
	n->bits += 128 - max;
	return true;
}

static char *trim(char *s)
{
	size_t n;

	s += strspn(s, " \t\r");
	for (n = strlen(s); n && strchr(" \t\r", s[n - 1]); n--)
		s[n - 1] = 0;
	return s;
}

static bool add_cluster(struct console_settings *s, const char *value)
{
	struct console_cluster *c = &s->clusters[s->n_clusters];
	int end = 0;

	if (s->n_clusters == CONSOLE_MAX_CLUSTERS || sscanf(value, "%63[!-~]%*[ \t]%255[!-~]%n", c->name, c->url, &end) != 2 ||
		value[end] || strncmp(c->url, "https://", 8) != 0)
		return false;
	s->n_clusters++;
	return true;
}

/* NULL, or what is wrong. */
static const char *assign(struct console_settings *s, const char *key, char *value)
{
	struct console_network one;

	if (!*value)
		return "the value is missing; write KEY = VALUE, or remove the line";
	if (!strcmp(key, "port"))
		return number(value, 1, 65535, &s->port) ? NULL : "must be a number from 1 to 65535";
	if (!strcmp(key, "idle_timeout") || !strcmp(key, "session_timeout"))
		return number(value, 1, 2592000, *key == 'i' ? &s->idle_timeout : &s->session_timeout)
			       ? NULL
			       : "must be 1 to 2592000 seconds";
	if (!strcmp(key, "listen")) {
		snprintf(s->listen, sizeof(s->listen), "%s", value);
		return !strchr(value, '/') && network(value, &one) ? NULL : "must be one IPv4 or IPv6 address";
	}
	if (!strcmp(key, "certificate") || !strcmp(key, "key"))
		return *value == '/' && snprintf(*key == 'c' ? s->certificate : s->key, PATH_MAX, "%s", value) < PATH_MAX
			       ? NULL
			       : "must be a full path";
	if (!strcmp(key, "cluster"))
		return add_cluster(s, value) ? NULL : "must be NAME https://ADDRESS, in ASCII, on at most 64 lines";
	if (strcmp(key, "allow"))
		return "unknown setting; hawser-console(8) lists the settings";
	for (char *rest, *word = strtok_r(value, " \t", &rest); word; word = strtok_r(NULL, " \t", &rest))
		if (s->n_allow == CONSOLE_MAX_ALLOW || !network(word, &s->allow[s->n_allow++]))
			return "must be at most 64 of ADDRESS or ADDRESS/BITS, separated by blanks";
	return NULL;
}

int console_settings_read(const char *file, bool required, struct console_settings *ret, struct clu_buf *why)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = clu_store_read(file, 65536, &text);
	char *rest = text.data, *line;

	*ret = (struct console_settings){ .file = file, .port = 3636, .idle_timeout = 1800, .session_timeout = 43200 };
	if (r == -ENOENT && !required)
		r = 0;
	if (r < 0)
		clu_buf_printf(why, "cannot read %s: %s", file, strerror(-r));
	for (unsigned no = 1; r >= 0 && (line = strsep(&rest, "\n")); no++) {
		char *key, none[1] = "";
		const char *fault;

		line[strcspn(line, "#")] = 0;
		key = trim(strsep(&line, "="));
		fault = *key || line ? assign(ret, key, line ? trim(line) : none) : NULL;
		if (fault) {
			clu_buf_printf(why, "%s:%u: %s: %s", file, no, key, fault);
			r = -EINVAL;
		}
	}
	if (r >= 0 && !*ret->certificate != !*ret->key) {
		clu_buf_printf(why, "%s: set both certificate and key, or neither", file);
		r = -EINVAL;
	}
	clu_buf_free(&text);
	return r < 0 ? r : 0;
}

bool console_settings_allow(const struct console_settings *s, const struct sockaddr *client)
{
	struct in6_addr a = client->sa_family == AF_INET ? mapped(((const struct sockaddr_in *)client)->sin_addr)
							 : ((const struct sockaddr_in6 *)client)->sin6_addr;

	for (unsigned i = 0; i < s->n_allow; i++) {
		const uint8_t *net = s->allow[i].address.s6_addr;
		unsigned whole = s->allow[i].bits / 8, rest = s->allow[i].bits % 8;

		if (!memcmp(net, a.s6_addr, whole) && (!rest || !((net[whole] ^ a.s6_addr[whole]) >> (8 - rest))))
			return true;
	}
	return !s->n_allow;
}
