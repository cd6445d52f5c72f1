/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_lvs.h"

#include <string.h>

static bool is(const struct clu_node *n, const char *name)
{
	return n && !strcmp(clu_node_name(n), name);
}

bool rg_lvs_is_part(const struct clu_node *n)
{
	if (is(n, "track") && (clu_node_attr(n, "program") || clu_node_attr(n, "link")))
		return true;
	return is(clu_node_parent(n), "lvs") && (is(n, "router") || is(n, "virtual"));
}

/* A value keeps the escapes of lvs.cf; whatever else it holds stays inside its quotes. */
static void put_quoted(const char *text, struct clu_buf *ret)
{
	char quote = strchr(text, '"') && !strchr(text, '\'') ? '\'' : '"';

	clu_buf_append(ret, &quote, 1);
	for (; *text; text++) {
		bool line_end = *text == '\n' || *text == '\r';

		if (*text == '\\' && text[1] && !strchr("\r\n", text[1]))
			clu_buf_append(ret, text++, 1);
		else if (*text == quote || *text == '\\' || line_end)
			clu_buf_str(ret, "\\");
		clu_buf_append(ret, line_end ? (*text == '\n' ? "n" : "r") : text, 1);
	}
	clu_buf_append(ret, &quote, 1);
}

static void put_keys(const struct clu_node *n, struct clu_buf *ret)
{
	const char *key, *value;

	for (unsigned i = 0; clu_node_attr_at(n, i, &key, &value); i++) {
		if (!strcmp(key, "name"))
			continue;
		clu_buf_printf(ret, "%s = ", key);
		put_quoted(value, ret);
		clu_buf_str(ret, "; ");
	}
}

static void open_block(const struct clu_node *n, struct clu_buf *ret)
{
	const char *name = clu_node_attr(n, "name");

	clu_buf_printf(ret, "%s ", clu_node_name(n));
	put_quoted(name ? name : "", ret);
	clu_buf_str(ret, is(n, "track") ? " { " : " { active = 1; ");
	put_keys(n, ret);
}

void rg_lvs_config(const struct clu_node *resource, struct clu_buf *ret)
{
	if (!is(resource, "lvs"))
		return;
	for (const struct clu_node *r = clu_node_child(resource, "router"); r; r = clu_node_next(r, "router"))
		put_keys(r, ret);
	for (const struct clu_node *t = clu_node_child(resource, "track"); t; t = clu_node_next(t, "track")) {
		open_block(t, ret);
		clu_buf_str(ret, "} ");
	}
	for (const struct clu_node *v = clu_node_child(resource, "virtual"); v; v = clu_node_next(v, "virtual")) {
		open_block(v, ret);
		for (const struct clu_node *s = clu_node_child(v, "server"); s; s = clu_node_next(s, "server")) {
			open_block(s, ret);
			clu_buf_str(ret, "} ");
		}
		clu_buf_str(ret, "} ");
	}
}
