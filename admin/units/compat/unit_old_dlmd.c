/* SPDX-License-Identifier: GPL-2.0-or-later */
/* COMPAT: after an upgrade of the package, the dlmd of release 1.0.0 has to be stopped. Only its dump names its clients. */
#include "config.h"

#include "unit_steps.h"

bool unit_compat_dlmd_clients(struct clu_buf *ret)
{
	bool ok;

	EACH_WORD(line, unit_output(UNIT_ASK_S, WORDS("dlm_tool", "dump"), &ok), "\n") {
		char pid[12], space[65];

		if (sscanf(line, "client %*s pid %11s space %64s", pid, space) == 2 && strcmp(space, "-") != 0)
			clu_buf_printf(ret, "%s%s (process %s)", ret->len ? ", " : "", space, pid);
	}
	return ok;
}
