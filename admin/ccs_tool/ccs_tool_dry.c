/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool maintenance --dry-run: rgmanager says whether the switch would have to wait, and the rehearsal what it would do. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ccs_outcome.h"
#include "ccs_rehearsal.h"
#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "clu_client.h"
#include "rgmanager.pb-c.h"

/* The version in force with the mode switched. */
static int switched(const struct clu_conf *in_force, bool on, struct clu_conf **ret)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct ccs_doc d = CCS_DOC_INIT;
	size_t len;
	const void *bytes = clu_conf_bytes(in_force, &len);
	int r = ccs_doc_parse(&d, bytes, len, "cluster.conf");

	if (r == 0) {
		ccs_doc_set(ccs_doc_section(&d, "rm"), "maintenance", on ? "1" : "0");
		r = ccs_doc_text(&d, &text);
	}
	if (r == 0)
		r = clu_conf_parse(text.data, text.len, "cluster.conf", ret, &errs);
	fputs(clu_buf_text(&errs), stderr);
	if (text.data)
		explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
	clu_buf_free(&errs);
	ccs_doc_free(&d);
	return r;
}

/* COMPAT: a line for each service, in the form that scripts read. */
static void print_moves(json_t *result, bool on)
{
	const char *service, *from, *to, *state, *why;
	json_t *line;
	bool any = false;

	if (!on)
		puts("If each service still runs where clustat shows it, and every agent ends well:");
	for (size_t i = 0; (line = json_array_get(json_object_get(result, "outcome"), i)); i++) {
		if (json_unpack(line, "{s:s, s:s, s:s, s:s, s:s}", "service", &service, "from", &from, "to", &to, "state",
			    &state, "why",
			    &why) < 0)
			continue;
		printf("%s  %s -> %s  %s: %s\n", service, *from ? from : "none", *to ? to : "none", state,
			*why ? why : "its definition has changed");
		any = true;
	}
	if (!any && json_is_true(json_object_get(result, "rehearsed")))
		puts("No service would start, stop or move.");
}

bool ccs_tool_warn_of_absent(const struct clu_conf *in_force)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	bool absent = ccs_tool_members().n < clu_conf_nodes(in_force, nodes, CLU_MAX_NODES);

	if (absent)
		fputs("ccs_tool: a node is absent, so \"maintenance on\" sends a new version even if the mode is on\n", stderr);
	return absent;
}

static int print_rehearsal(bool on)
{
	struct clu_conf *in_force = NULL, *next = NULL;
	json_t *result = NULL;
	int r = ccs_tool_in_force(&in_force);

	if (r == 0 && on)
		(void)ccs_tool_warn_of_absent(in_force);
	if (r == 0)
		r = switched(in_force, on, &next);
	if (r == 0) {
		result = ccs_outcome(in_force, next, ccs_tool_members());
		r = result ? 0 : ccs_fail("out of memory: free some and repeat");
	}
	if (r == 0) {
		print_moves(result, on);
		ccs_tool_print_outcome(result);
	}
	json_decref(result);
	clu_conf_unref(in_force);
	clu_conf_unref(next);
	return r;
}

/* -EINVAL: this node's rgmanager has no maintenance mode. */
static int ask(bool on, ProtobufCMessage **ret)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;

	q.verb = (char *)"dry_run";
	q.op = (char *)(on ? "maintenance_on" : "maintenance_off");
	return clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, ret);
}

int ccs_tool_dry_maintenance(bool on)
{
	struct clu_buf text = CLU_BUF_INIT;
	ProtobufCMessage *m = NULL;
	int r = ask(on, &m);

	if (r == -EINVAL)
		return ccs_fail("the rgmanager of this node is older and cannot tell what would happen; restart it") < 0;
	if (r < 0) {
		clu_client_explain("rgmanager", r, &text);
		(void)ccs_fail("%s", clu_buf_text(&text));
		clu_buf_free(&text);
		return 1;
	}
	printf("Nothing is done. %s\n", ((const Hawser__RgAnswer *)m)->why);
	r = ((const Hawser__RgAnswer *)m)->code != 0 || print_rehearsal(on) < 0;
	protobuf_c_message_free_unpacked(m, NULL);
	return r;
}
