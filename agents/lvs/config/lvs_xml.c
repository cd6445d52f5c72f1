/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvs.cf as elements: each block becomes an element, and each key of lvs_conf_dump() an attribute. */
#include "config.h"

#include "lvs_convert.h"

#include <errno.h>
#include <libxml/parserInternals.h>
#include <string.h>

#include "lvs_lex.h"
#include "lvs_parse.h"

static void put_escaped(const char *text, struct clu_buf *ret)
{
	static const char special[] = "&<>\"\t";
	static const char *const entities[] = { "&amp;", "&lt;", "&gt;", "&quot;", "&#9;" };

	for (; *text; text++) {
		const char *at = strchr(special, *text);

		if (at)
			clu_buf_str(ret, entities[at - special]);
		else
			clu_buf_append(ret, text, 1);
	}
}

/* An lvs.cf may be in Latin-1, or hold control characters. XML has no form for either. */
static bool is_xml_text(const char *text, size_t len)
{
	for (size_t at = 0; at < len;) {
		int n = len - at < 4 ? (int)(len - at) : 4, c = xmlGetUTF8Char((const xmlChar *)text + at, &n);
		int shortest = 1 + (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);
		unsigned char lead = (unsigned char)text[at];

		/* libxml2 2.9 also decodes overlong forms, and a continuation byte in the first place. */
		if (c < 0 || !IS_CHAR(c) || n != shortest || (lead >= 0x80 && lead < 0xc2) || lead > 0xf4)
			return false;
		at += (size_t)n;
	}
	return true;
}

static bool is_default(const char *key, const char *value)
{
	static const char *const defaults[][2] = { { "active", "1" }, { "service", "lvs" }, { "serial_no", "0" },
		{ "tcp_timeout", "0" }, { "tcpfin_timeout", "0" }, { "udp_timeout", "0" }, { "load_monitor", "none" },
		{ "quiesce_server", "0" }, { "protocol", "tcp" } };

	for (unsigned i = 0; i < sizeof(defaults) / sizeof(*defaults); i++) {
		if (!strcmp(key, defaults[i][0]) && !strcmp(value, defaults[i][1]))
			return true;
	}
	return false;
}

static void put_attribute(const struct lvs_stmt *s, struct clu_buf *ret)
{
	/* Only pulse reads "required". */
	if (is_default(s->tok[0].text, s->tok[2].text) || !strcmp(s->tok[0].text, "required"))
		return;
	clu_buf_printf(ret, " %s=\"", s->tok[0].text);
	for (unsigned i = 2; i < s->n; i++) {
		clu_buf_str(ret, i > 2 ? " " : "");
		put_escaped(s->tok[i].text, ret);
	}
	clu_buf_str(ret, "\"");
}

/* Closes the attribute before it, and leaves its own open. */
static void put_command(const char *key, const char *command, struct clu_buf *ret)
{
	if (*command)
		clu_buf_printf(ret, "\" %s=\"", key);
	put_escaped(command, ret);
}

int lvs_to_xml(const struct lvs_conf *conf, const char *name, struct clu_buf *ret)
{
	struct clu_buf text = CLU_BUF_INIT, warns = CLU_BUF_INIT;
	bool tag_open = true;
	struct lvs_lex lex;
	struct lvs_stmt s;
	int r;

	lvs_conf_dump(conf, &text);
	lvs_lex_init(&lex, "", text.data, &warns);
	clu_buf_str(ret, "<lvs name=\"");
	put_escaped(name, ret);
	if (conf->pair.shell_commands) {
		put_command("active_cmd", conf->pair.commands[LVS_CMD_ACTIVE], ret);
		put_command("inactive_cmd", conf->pair.commands[LVS_CMD_INACTIVE], ret);
	}
	clu_buf_str(ret, "\">\n  <router");
	for (r = text.error; !r && lvs_lex_next(&lex, &s);) {
		bool server = !s.fault && !strcmp(s.tok[0].text, "server");

		if (s.fault) {
			r = -EINVAL;
		} else if (s.n < 3) {
			clu_buf_str(ret, tag_open ? "/>\n" : "  </virtual>\n");
			tag_open = false;
		} else if (server || !strcmp(s.tok[0].text, "virtual") || !strcmp(s.tok[0].text, "track")) {
			if (tag_open)
				clu_buf_str(ret, server ? ">\n" : "/>\n");
			clu_buf_printf(ret, "%s<%s name=\"", server ? "    " : "  ", s.tok[0].text);
			put_escaped(s.tok[1].text, ret);
			clu_buf_str(ret, "\"");
			tag_open = true;
		} else {
			put_attribute(&s, ret);
		}
	}
	clu_buf_str(ret, tag_open ? "/>\n</lvs>\n" : "</lvs>\n");
	clu_buf_free(&text);
	clu_buf_free(&warns);
	if (!r && !is_xml_text(ret->data, ret->len))
		r = -EILSEQ;
	return ret->error ? ret->error : r;
}
