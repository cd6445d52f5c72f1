/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cmand: brings each committed cluster.conf into the running corosync. See cmand(8). */
#include "clu_buf.h"
#include "clu_path.h"
#include "clu_shell.h"
#include "cman_outcome.h"
#include "cmand_behind.h"
#include "cmand_core.h"

_Static_assert(CMAND_WAIT_MS + 2000 <= CMAN_OUTCOME_WAIT_MS, "who asks gives up before cmand answers");

static void *core_new(void *opt_ctx, const char **why)
{
	struct clu_buf path = CLU_BUF_INIT;
	struct cmand_core *c;

	clu_buf_printf(&path, "%s/cman_apply", clu_path(CLU_PATH_LIBEXEC));
	c = path.error ? NULL : cmand_core_new(clu_buf_text(&path));
	clu_buf_free(&path);
	if (c)
		cmand_core_watch_daemons(c, cmand_find_behind);
	else
		*why = "out of memory";
	return c;
}

int main(int argc, char **argv)
{
	static const struct clu_daemon d = {
		.ops = &cmand_core_ops,
		.summary = "brings changes of cluster.conf into the running corosync of all nodes",
		.want = CLU_WANT_GROUP | CLU_WANT_QUORUM | CLU_WANT_CONFIG | CLU_WANT_KEEPER | CLU_WANT_NOTICES |
			CLU_WANT_MESSAGE_NOTICES,
		.core_new = core_new,
		.core_free = cmand_core_free,
	};

	return clu_shell_main(&d, argc, argv);
}
