/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusvcadm_dry.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_client.h"
#include "clu_table.h"
#include "rg_core.h"
#include "status_parts.h"
#include "trip_print.h"

static void print_json(const Hawser__RgAnswer *a)
{
	json_t *j = json_pack("{s:i, s:s, s:s, s:s, s:o}", "code", a->code, "answer", rg_code_text(a->code), "why", a->why,
		"owner",
		a->owner ? a->owner_name : "", "moves", trip_json(a, false));
	json_t *changing = a->n_changing ? json_array() : NULL;

	for (size_t i = 0; i < a->n_changing; i++)
		json_array_append_new(changing, clu_json_text(a->changing[i]));
	if (changing)
		json_object_set_new(j, "changing", changing);
	if (j)
		clu_json_print(stdout, j);
	json_decref(j);
}

static void note_deferred(const Hawser__RgRequest *q, const Hawser__RgAnswer *a, struct clu_buf *ret)
{
	/* COMPAT: beside release 1.0.0, the owners report a deferred update only in words. */
	Hawser__RgAnswer *owners = !a->code && !a->all_changing && !strcmp(q->op, "unfreeze") ? status_applied() : NULL;

	for (size_t i = 0; i < a->n_changing; i++)
		clu_buf_printf(ret,
			"clusvcadm: warning: %s was changed while %s was frozen; its changed resources would restart, and what "
			"runs on them\n",
			a->changing[i], strcmp(a->changing[i], q->svc) != 0 ? q->svc : "it");
	if (owners && *owners->why)
		clu_buf_printf(ret, "clusvcadm: warning: an unfreeze restarts what was changed meanwhile; the members say:\n%s", owners->why);
	if (owners)
		hawser__rg_answer__free_unpacked(owners, NULL);
}

static void print_text(const Hawser__RgAnswer *a, bool changes)
{
	struct clu_buf b = CLU_BUF_INIT;

	clu_buf_printf(&b, "Nothing is done. The command would answer: %s%s%s\n", rg_code_text(a->code), *a->why ? ": " : "", a->why);
	if (!a->n_history && !changes)
		clu_buf_str(&b, "No service would start, stop or move.\n");
	else if (a->n_history)
		clu_buf_str(&b, "If every program that it runs ends well:\n\n");
	for (size_t i = 0; i < a->n_history; i++)
		trip_text(a->history[i], false, &b);
	fputs(clu_buf_text(&b), stdout);
	clu_buf_free(&b);
}

static bool warn_of_failing_starts(const Hawser__RgAnswer *a)
{
	json_t *findings = a->n_history ? status_findings() : NULL;
	bool any = false;

	fflush(stdout);
	for (size_t i = 0; i < a->n_history; i++) {
		struct clu_buf text = CLU_BUF_INIT;

		if (status_start_would_fail(findings, a->history[i]->svc, a->history[i]->to, &text))
			fprintf(stderr, "clusvcadm: warning: %s\n", clu_buf_text(&text));
		any = any || text.len;
		clu_buf_free(&text);
	}
	json_decref(findings);
	return any;
}

void clusvcadm_refresh(const Hawser__RgRequest *q)
{
	static const char *const ops[] = { "relocate", "migrate", "restart", "failback", "drain", "undrain" };

	for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++)
		if (!strcmp(q->op, ops[i]))
			json_decref(status_findings());
}

static int ask(Hawser__RgRequest q, ProtobufCMessage **ret)
{
	q.verb = (char *)"dry_run";
	return clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, ret);
}

bool clusvcadm_warn(const Hawser__RgRequest *q)
{
	ProtobufCMessage *m = NULL;
	bool any;

	clusvcadm_refresh(q);
	any = ask(*q, &m) == 0 && m && warn_of_failing_starts((const Hawser__RgAnswer *)m);
	if (m)
		protobuf_c_message_free_unpacked(m, NULL);
	return any;
}

int clusvcadm_dry(Hawser__RgRequest *q, bool json)
{
	ProtobufCMessage *m = NULL;
	struct clu_buf deferred = CLU_BUF_INIT;
	const Hawser__RgAnswer *a;
	int r;

	/* Any command may lead to a planned start, and that waits until every member has checked again. */
	json_decref(status_outlook(true));
	r = ask(*q, &m);
	if (r < 0) {
		struct clu_buf text = CLU_BUF_INIT;

		if (r == -EINVAL)
			clu_buf_str(&text, "the rgmanager of this node is older and cannot tell what would happen; nothing was done");
		else
			clu_client_explain("rgmanager", r, &text);
		fprintf(stderr, "clusvcadm: %s\n", clu_buf_text(&text));
		clu_buf_free(&text);
		return 1;
	}
	a = (const Hawser__RgAnswer *)m;
	note_deferred(q, a, &deferred);
	if (json)
		print_json(a);
	else
		print_text(a, deferred.len);
	fflush(stdout);
	fputs(clu_buf_text(&deferred), stderr);
	clu_buf_free(&deferred);
	(void)warn_of_failing_starts(a);
	if (!strcmp(q->op, "drain") && !a->code && *a->why)
		fprintf(stderr, "clusvcadm: warning: %s\n", a->why);
	r = a->code == RG_ERUN ? 0 : a->code & 0xff;
	protobuf_c_message_free_unpacked(m, NULL);
	return r;
}
