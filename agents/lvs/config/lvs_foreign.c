/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_foreign.h"

#include <stdbool.h>
#include <string.h>

#define BY_HAND "lvsd has a format of its own: write the virtual and real servers as lvs.cf(5) shows"
#define CONVERT "convert it with \"lvs_convert --to=lvs.cf FILE\""

static const char keepalived[] = "a configuration of keepalived; " CONVERT;
static const char ldirectord[] = "a configuration of ldirectord; " CONVERT;

/* What a line of such a file begins with, and no line of an lvs.cf. */
static const struct {
	const char *begin, *format;
} signs[] = {
	{ "global_defs", keepalived },
	{ "virtual_server", keepalived },
	{ "vrrp_", keepalived },
	{ "include ", keepalived },
	{ "virtual=", ldirectord },
	{ "virtual =", ldirectord },
	{ "virtual6", ldirectord },
	{ "checktimeout", ldirectord },
	{ "checkinterval", ldirectord },
	{ "quiescent", ldirectord },
	{ "frontend ", "a configuration of HAProxy; " BY_HAND },
	{ "backend ", "a configuration of HAProxy; " BY_HAND },
	{ "listen ", "a configuration of HAProxy; " BY_HAND },
	{ "upstream ", "a configuration of nginx; " BY_HAND },
	{ "-A ", "a table saved by ipvsadm; " BY_HAND },
	{ "<", "an XML file; cluster.conf is for ccsd, and an lvs.cf is plain text: see lvs.cf(5)" },
	{ "#!", "a program; name the lvs.cf itself" },
	{ "\x7f"
	  "ELF",
		"a program; name the lvs.cf itself" },
	{ "PK\x03\x04", "a ZIP archive or an office document; save the lvs.cf as plain text" },
	{ "\x1f\x8b", "a file packed by gzip; unpack it first" },
	{ "{\\rtf", "a document in rich text format; save the lvs.cf as plain text" },
};

static const char *find_sign(const char *text, size_t len, bool convertible, unsigned *ret_line)
{
	const char *end = text + len;

	*ret_line = 1;
	while (text < end) {
		const char *nl = memchr(text, '\n', (size_t)(end - text));

		while (text < end && (*text == ' ' || *text == '\t'))
			text++;
		for (unsigned i = 0; i < sizeof(signs) / sizeof(signs[0]); i++) {
			size_t n = strlen(signs[i].begin);

			if (convertible && signs[i].format != keepalived && signs[i].format != ldirectord)
				continue;
			if ((size_t)(end - text) >= n && !memcmp(text, signs[i].begin, n))
				return signs[i].format;
		}
		text = nl ? nl + 1 : end;
		++*ret_line;
	}
	return NULL;
}

const char *lvs_foreign(const char *text, size_t len, unsigned *ret_line)
{
	return find_sign(text, len, false, ret_line);
}

enum lvs_format lvs_format_of(const char *text, size_t len)
{
	unsigned line;
	const char *format = find_sign(text, len, true, &line);

	if (!format)
		return LVS_FORMAT_OTHER;
	return format == keepalived ? LVS_FORMAT_KEEPALIVED : LVS_FORMAT_LDIRECTORD;
}
