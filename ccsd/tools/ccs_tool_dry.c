/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool maintenance --dry-run: rgmanager says what the switch would do. No file is read or written. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "clu_client.h"
#include "rgmanager.pb-c.h"

static void print(const Hawser__RgAnswer *a, bool on)
{
	printf("Nothing is done. %s\n", a->why);
	if (a->code)
		return;
	if (!on)
		puts("If each service still runs where clustat shows it, and every agent ends well:");
	if (!a->n_history)
		puts("No service would start, stop or move.");
	for (size_t i = 0; i < a->n_history; i++) {
		const Hawser__RgTrip *t = a->history[i];

		printf("%s  %s -> %s  %s: %s\n", t->svc, *t->from ? t->from : "none", *t->to ? t->to : "none", t->state,
			t->n_stages ? t->stages[0]->why : "");
	}
}

/* -EINVAL: this node's rgmanager has no maintenance mode. */
static int ask(bool on, ProtobufCMessage **ret)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;

	q.verb = (char *)"dry_run";
	q.op = (char *)(on ? "maintenance_on" : "maintenance_off");
	return clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, ret);
}

int ccs_tool_check_maintenance(void)
{
	ProtobufCMessage *m = NULL;
	int r = ask(true, &m);
	/* The answer has no field for this; the words are those of rg_maintenance_text(). */
	bool ignored = r == -EINVAL || (r == 0 && m && strstr(((const Hawser__RgAnswer *)m)->why, "NOT in force"));

	if (m)
		protobuf_c_message_free_unpacked(m, NULL);
	if (!ignored)
		return 0;
	return ccs_fail("maintenance mode stays off: %s runs an rgmanager of an earlier release, which would ignore it; finish the "
			"upgrade first, or freeze services with \"clusvcadm -Z\"",
		r < 0 ? "this node" : "a member");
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
	print((const Hawser__RgAnswer *)m, on);
	r = ((const Hawser__RgAnswer *)m)->code != 0;
	protobuf_c_message_free_unpacked(m, NULL);
	return r;
}
