/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence_node_tell.h"

#include <errno.h>

#include "fenced_ask.h"

#define CONFIRM_MS 60000 /* more than token and consensus of a large cluster */

int fence_node_tell(const char *node, uint64_t begun_ms, const char *power, struct clu_buf *said)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_client *c = NULL;
	int r = clu_client_connect("fenced", CLU_CLIENT_DEADLINE_MS, 0, &c);

	if (r < 0) {
		clu_client_explain("fenced", r, &errs);
	} else {
		q.verb = (char *)"external";
		q.node = (char *)node;
		q.at_ms = begun_ms;
		q.power = (char *)power;
		r = fenced_ask_request(c, &q, CONFIRM_MS, NULL, &errs);
		clu_client_close(c);
		/* It was told: only its word is missing. */
		if (r == -ETIMEDOUT)
			clu_buf_printf(said, "fence_node: %s is fenced, and fenced was told so, but has not confirmed "
					     "it within %u s; see \"fence_tool ls -n\" whether the fence domain has it\n",
				node, CONFIRM_MS / 1000);
	}
	if (r < 0 && !said->len)
		clu_buf_printf(said, "fence_node: %s is fenced, but the fence domain does not know it: %s\n", node,
			clu_buf_text(&errs));
	clu_buf_free(&errs);
	return r;
}
