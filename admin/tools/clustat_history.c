/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clustat_history.h"

#include <errno.h>
#include <stdio.h>

#include "clu_client.h"
#include "clu_table.h"
#include "rg_core.h"
#include "trip_print.h"

void clustat_history_text(const Hawser__RgAnswer *a, struct clu_buf *ret)
{
	if (!a->n_history)
		clu_buf_str(ret, "Nothing has happened to the services since this cluster's rgmanager started.\n");
	for (size_t i = 0; i < a->n_history; i++) {
		clu_buf_str(ret, i ? "\n" : "");
		trip_text(a->history[i], true, ret);
	}
}

json_t *clustat_history_json(const Hawser__RgAnswer *a)
{
	return json_pack("{s:o}", "history", trip_json(a, true));
}

void clustat_history_print(FILE *f, const Hawser__RgAnswer *a, bool json)
{
	struct clu_buf b = CLU_BUF_INIT;
	json_t *j = json ? clustat_history_json(a) : NULL;

	if (j)
		clu_json_print(f, j);
	json_decref(j);
	if (!json)
		clustat_history_text(a, &b);
	fputs(clu_buf_text(&b), f);
	clu_buf_free(&b);
}

int clustat_ask(const struct clustat_view *view, const char *svc, bool json)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	const Hawser__RgAnswer *a;
	ProtobufCMessage *m = NULL;
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	q.verb = (char *)view->verb;
	q.svc = (char *)svc;
	r = clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, &m);
	if (r < 0) {
		if (r == -EINVAL)
			clu_buf_printf(&text, "the rgmanager of this node is older and does not know --%s; restart it", view->verb);
		else
			clu_client_explain("rgmanager", r, &text);
		fprintf(stderr, "clustat: %s\n", clu_buf_text(&text));
		clu_buf_free(&text);
		return 1;
	}
	a = (const Hawser__RgAnswer *)m;
	if (a->code == RG_ESUCCESS)
		view->print(stdout, a, json);
	else
		fprintf(stderr, "clustat: %s: %s\n", svc, a->why);
	r = a->code != RG_ESUCCESS;
	protobuf_c_message_free_unpacked(m, NULL);
	return r;
}
