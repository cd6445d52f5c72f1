/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_outcome.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "ccs_model.h"
#include "clu_capture.h"
#include "clu_path.h"

#define LIMIT_S 8u /* ccsd gives a query 10 s */

static json_t *without_rehearsal(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members,
	const char *why)
{
	struct ccs_diff d;
	json_t *all;

	ccs_diff_make(old, new, &d);
	all = ccs_model_diff(old, new, members, &d, false);
	ccs_model_outcome(all, "note", "warning", "What becomes of the services and of corosync is not known: %s.", why);
	ccs_diff_free(&d);
	return all;
}

/* code: of clu_capture(). */
static void explain(const char *path, int code, const char *errors, struct clu_buf *ret)
{
	if (code == -ETIMEDOUT)
		clu_buf_printf(ret, "%s did not end within %u s", path, LIMIT_S);
	else if (code < 0)
		clu_buf_printf(ret, "%s has not finished: %s", path, clu_capture_why(code));
	else if (code && *errors)
		clu_buf_append(ret, errors, strcspn(errors, "\n"));
	else
		clu_buf_printf(ret, "%s gave no result", path);
}

json_t *ccs_outcome(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members)
{
	char path[PATH_MAX], ids[CLU_MAX_NODES][12];
	const char *argv[3 + CLU_MAX_NODES + 1] = { path, "/dev/stdin", CLU_CAPTURE_SECOND };
	struct clu_buf out = CLU_BUF_INIT, errors = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct clu_capture_input in[2];
	json_t *all;
	int code;

	snprintf(path, sizeof(path), "%s/hawser-rehearse", clu_path(CLU_PATH_LIBEXEC));
	for (unsigned i = 0; i < members.n && i < CLU_MAX_NODES; i++) {
		snprintf(ids[i], sizeof(ids[i]), "%u", members.nodeid[i]);
		argv[3 + i] = ids[i];
	}
	in[0].data = clu_conf_bytes(old, &in[0].len);
	in[1].data = clu_conf_bytes(new, &in[1].len);
	code = clu_capture_with_input(argv, in, LIMIT_S, &out, &errors);
	all = code == 0 ? json_loadb(clu_buf_text(&out), out.len, 0, NULL) : NULL;
	if (!all) {
		explain(path, code, clu_buf_text(&errors), &why);
		all = without_rehearsal(old, new, members, clu_buf_text(&why));
	}
	clu_buf_free(&out);
	clu_buf_free(&errors);
	clu_buf_free(&why);
	return all;
}
