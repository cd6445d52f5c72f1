/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What each line of an lvs.cf means to lvsd's own parser. The page edits the lines by that. */
#include "config.h"

#include <string.h>
#include <strings.h>

#include "clu_table.h"
#include "console_verbs.h"
#include "lvs_lex.h"
#include "lvs_parse.h"

struct outline {
	json_t *lines;
	int depth;
	bool unbalanced, fos;
};

static void add_statement(void *ctx, enum lvs_stmt_kind kind, const struct lvs_stmt *s)
{
	static const char *const kinds[] = { [LVS_STMT_KEY] = "key", [LVS_STMT_OPEN] = "open", [LVS_STMT_CLOSE] = "close" };
	struct clu_buf value = CLU_BUF_INIT;
	struct outline *o = ctx;

	if (kind == LVS_STMT_OPEN && s->n > 1)
		clu_buf_str(&value, s->tok[1].text);
	for (unsigned i = 2; kind == LVS_STMT_KEY && i < s->n; i++)
		clu_buf_printf(&value, "%s%s", i > 2 ? " " : "", s->tok[i].text);
	if (!o->depth && !strcmp(s->tok[0].text, "service"))
		o->fos = !strcasecmp(clu_buf_text(&value), "fos");
	o->depth += (kind == LVS_STMT_OPEN) - (kind == LVS_STMT_CLOSE);
	o->unbalanced |= o->depth < 0;
	json_array_append_new(o->lines, json_pack("{s:i, s:s, s:o, s:o}", "line", s->line, "kind", kinds[kind], "name",
						clu_json_text(s->tok[0].text), "value", clu_json_text(clu_buf_text(&value))));
	clu_buf_free(&value);
}

json_t *console_lvs_outline(const char *text)
{
	struct outline o = { .lines = json_array() };

	/* The page counts only line feeds. */
	for (const char *cr = text; (cr = strchr(cr, '\r')); cr++)
		if (cr[1] != '\n')
			return json_null();
	return lvs_conf_outline(text, strlen(text), add_statement, &o) && !o.depth && !o.unbalanced ? o.lines : json_null();
}

bool console_wants_fos(const char *text)
{
	struct outline o = { .lines = json_array() };

	(void)lvs_conf_outline(text, strlen(text), add_statement, &o);
	json_decref(o.lines);
	return o.fos;
}
