/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rehearsal of a new version (ccs_rehearsal.h) with the members of this moment. */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ccs_rehearsal.h"
#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "ccs_veto.h"
#include "ccsd.pb-c.h"
#include "ccsd_validate.h"
#include "clu_client.h"

struct ccsd_members ccs_tool_members(void)
{
	static uint32_t nodeids[CLU_MAX_NODES];
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	struct ccsd_members members = { .nodeid = nodeids };
	ProtobufCMessage *m = NULL;

	q.verb = (char *)"status";
	if (clu_client_once_pb("ccsd", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__ccsd_answer__descriptor, &m) == 0 && m) {
		const Hawser__CcsdAnswer *a = (const Hawser__CcsdAnswer *)m;

		for (; members.n < a->n_members && members.n < CLU_MAX_NODES; members.n++)
			nodeids[members.n] = a->members[members.n];
		members.proto = a->protocol;
	}
	if (m)
		protobuf_c_message_free_unpacked(m, NULL);
	return members;
}

int ccs_tool_veto(const struct clu_conf *in_force, const struct clu_conf *new, bool force)
{
	struct clu_buf why = CLU_BUF_INIT;
	int r = ccs_veto(in_force, new, force, &why) ? ccs_fail("%s", clu_buf_text(&why)) : 0;

	clu_buf_free(&why);
	return r;
}

int ccs_tool_rehearse(const struct clu_conf *in_force, const struct clu_conf *new, const char *file, bool force)
{
	struct ccsd_members members = ccs_tool_members();
	struct clu_buf findings = CLU_BUF_INIT;
	int r = ccs_tool_print_diff(in_force, new, members);

	fflush(stdout);
	members.forced = force;
	if (r == 0 && members.n)
		r = ccsd_check_change(in_force, new, members, file, &findings);
	fputs(clu_buf_text(&findings), stderr);
	clu_buf_free(&findings);
	if (r == 0)
		r = ccs_tool_veto(in_force, new, force);
	if (r == 0 && clu_conf_version(new) <= clu_conf_version(in_force))
		r = ccs_fail("config_version is not higher than %" PRIu64 ", which is in force; raise it",
			clu_conf_version(in_force));
	if (r == 0 && strcmp(clu_conf_cluster_name(new), clu_conf_cluster_name(in_force)) != 0)
		r = ccs_fail("the name of a running cluster cannot change; keep \"%s\"", clu_conf_cluster_name(in_force));
	return r;
}

void ccs_tool_warn_of_quorum(const struct clu_buf *before, const struct clu_buf *after)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct clu_conf *old = NULL, *new = NULL;
	struct ccs_rehearsal r;

	/* The validator reports what cannot be parsed. */
	if (clu_conf_parse(before->data, before->len, "cluster.conf", &old, &errs) == 0 &&
		clu_conf_parse(after->data, after->len, "cluster.conf", &new, &errs) == 0) {
		ccs_rehearse(old, new, ccs_no_members, &r);
		if (r.changes_votes) {
			struct ccsd_members members = ccs_tool_members();

			members.lack_device = ccs_members_lack_device(old);
			ccs_rehearse(old, new, members, &r);
		}
		if (ccs_rehearsal_weakens(&r))
			ccs_rehearsal_text(&r, &text);
	}
	if (text.len)
		fprintf(stderr, "ccs_tool: warning: %s", clu_buf_text(&text));
	clu_conf_unref(old);
	clu_conf_unref(new);
	clu_buf_free(&text);
	clu_buf_free(&errs);
}
