/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state as one HTML page without scripts. */
#include "config.h"

#include <string.h>

#include "console_job.h"
#include "console_state.h"

#define GET json_object_get

static void text(const char *s, struct clu_buf *ret)
{
	for (; *s; s++) {
		if (strchr("<>&\"'", *s))
			clu_buf_printf(ret, "&#%d;", *s);
		else
			clu_buf_append(ret, s, 1);
	}
}

/* columns: key, heading, key, heading, ... */
static void table(const char *title, const json_t *rows, const char *const *columns, struct clu_buf *ret)
{
	if (!json_array_size(rows))
		return;
	clu_buf_str(ret, "<h2>");
	text(title, ret);
	clu_buf_str(ret, "</h2>\n<table border=\"1\">\n<tr>");
	for (const char *const *c = columns; *c; c += 2)
		clu_buf_printf(ret, "<th>%s</th>", c[1]);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		clu_buf_str(ret, "</tr>\n<tr>");
		for (const char *const *c = columns; *c; c += 2) {
			const json_t *value = GET(json_array_get(rows, i), *c);

			clu_buf_str(ret, "<td>");
			if (json_is_integer(value))
				clu_buf_printf(ret, "%lld", (long long)json_integer_value(value));
			else if (json_is_boolean(value))
				clu_buf_str(ret, json_is_true(value) ? "yes" : "no");
			else
				text(console_string(json_array_get(rows, i), *c), ret);
			clu_buf_str(ret, "</td>");
		}
	}
	clu_buf_str(ret, "</tr>\n</table>\n");
}

#define TABLE(title, rows, ...) table(title, rows, (const char *const[]){ __VA_ARGS__, NULL }, ret)

static void errors(const json_t *state, struct clu_buf *ret)
{
	const char *part;
	json_t *value;

	json_object_foreach(GET(state, "errors"), part, value) {
		clu_buf_str(ret, "<p><strong>Unknown (");
		text(part, ret);
		clu_buf_str(ret, "):</strong> ");
		text(console_string(GET(state, "errors"), part), ret);
		clu_buf_str(ret, "</p>\n");
	}
}

/* state: of this node, or one of its "peers". */
static void one_node(const char *name, const json_t *state, struct clu_buf *ret)
{
	json_t *daemons, *router, *virtual;
	size_t i, k;

	clu_buf_str(ret, "<h1>On ");
	text(name, ret);
	clu_buf_str(ret, "</h1>\n");
	if (GET(state, "console") && strcmp(console_string(state, "console"), "up") != 0) {
		clu_buf_str(ret, "<p>No console answers there.</p>\n");
		return;
	}
	if (GET(state, "console"))
		errors(state, ret);
	daemons = json_pack("[O]", GET(state, "daemons"));
	TABLE("Daemons", daemons, "ccsd", "ccsd", "cmand", "cmand", "qdiskd", "qdiskd", "fenced", "fenced", "dlmd", "dlmd",
		"rgmanager", "rgmanager", "gnbd_serv", "gnbd_serv");
	json_decref(daemons);
	TABLE("Links", GET(state, "links"), "nodeid", "To node", "link", "Link", "up", "Up");
	TABLE("LVS routers", GET(state, "routers"), "name", "Router", "state", "State");
	json_array_foreach(GET(state, "routers"), i, router)
		json_array_foreach(GET(router, "virtuals"), k, virtual)
			TABLE(console_string(virtual, "service"), GET(virtual, "servers"), "name", "Real server", "address",
				"Address",
				"state", "State", "mode", "Mode", "weight_now", "Weight", "open", "Open connections");
}

void console_status(const json_t *state, struct clu_buf *ret)
{
	json_t *quorum = json_array(), *value;
	size_t i;

	clu_buf_str(ret,
		"<!DOCTYPE html>\n<html lang=\"en\"><meta charset=\"utf-8\"><title>Hawser status</title>\n<h1>Status on ");
	text(console_string(state, "node"), ret);
	clu_buf_str(ret, "</h1>\n");
	errors(state, ret);
	if (!json_array_size(GET(state, "problems")))
		clu_buf_str(ret, "<p>No problems.</p>\n");
	TABLE("Problems", GET(state, "problems"), "severity", "Severity", "title", "Problem", "cause", "Cause", "remedy",
		"Remedy");
	if (json_is_object(GET(state, "quorum")))
		json_array_append(quorum, GET(state, "quorum"));
	TABLE("Quorum", quorum, "cluster_name", "Cluster", "quorate", "Quorate", "total_votes", "Votes", "quorum", "Needed");
	json_decref(quorum);
	TABLE("Nodes", GET(state, "members"), "name", "Node", "id", "ID", "member", "Member", "votes", "Votes", "config_version",
		"Configuration");
	if (json_is_false(GET(GET(state, "quorum"), "quorate")))
		clu_buf_str(ret,
			"<p><strong>Unknown (other nodes):</strong> no quorum here. They may run the services.</p>\n");
	else
		TABLE("Waiting to be fenced", GET(GET(state, "fence"), "victims"), "name", "Node", "why", "Why",
			"remedy", "Remedy");
	if (json_is_false(GET(GET(state, "cluster"), "rgmanager")))
		clu_buf_str(ret, "<p><strong>Unknown (services):</strong> rgmanager gives no status on this node.</p>\n");
	TABLE("Services", GET(GET(state, "cluster"), "services"), "name", "Service", "state_name", "State", "owner", "Node",
		"frozen",
		"Frozen", "why", "Why", "waits_for", "Waits for");
	TABLE("If a node fails", GET(state, "survival"), "node", "Node", "survives", "Survived", "summary", "Outcome");
	one_node(console_string(state, "node"), state, ret);
	json_array_foreach(GET(state, "peers"), i, value)
		one_node(console_string(value, "name"), value, ret);
	clu_buf_str(ret, "</html>\n");
}
