/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cman_runtime.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "cman_change.h"
#include "cman_conf.h"

#define DIGEST "\n\tdigest: "

/* 1, 0 or -ENOMEM. */
static int changes_votes(const char *running, const char *text)
{
	struct cman_change *list;
	int n = cman_change_list(running, text, &list), found = 0;

	for (int i = 0; i < n; i++)
		found |= !fnmatch("*votes", list[i].key, 0) || !strcmp(list[i].key, "quorum.two_node") ||
			 !strcmp(list[i].key, "quorum.device.model");
	free(list);
	return n < 0 ? n : found;
}

static uint32_t planned_expected(const struct cman_plan *p)
{
	uint32_t sum = 0;

	for (unsigned i = 0; i < p->n_nodes; i++)
		sum += p->nodes[i].votes;
	return p->expected_votes ? p->expected_votes : sum;
}

static int write_with(const struct cman_plan *plan, const char *text, uint32_t expected, uint32_t own_votes, struct clu_buf *ret,
	struct clu_buf *errs)
{
	struct cman_plan *kept = malloc(sizeof(*kept));
	struct clu_buf warns = CLU_BUF_INIT;
	const char *from = strstr(text, DIGEST);
	char *to;
	int r;

	if (!kept)
		return -ENOMEM;
	*kept = *plan;
	kept->expected_votes = expected;
	kept->nodes[kept->own].votes = own_votes;
	r = cman_conf_write(kept, ret, errs, &warns) ? -EINVAL : ret->error;
	to = r ? NULL : strstr(ret->data, DIGEST);
	if (from && to)
		memcpy(to, from, 1 + strcspn(from + 1, "\n"));
	free(kept);
	clu_buf_free(&warns);
	return r;
}

int cman_runtime_keep(const struct cman_plan *plan, const char *running, const char *text, uint32_t expected, uint32_t own_votes,
	struct clu_buf *ret, struct clu_buf *errs)
{
	uint32_t of_device = plan->device ? plan->qdisk.votes : plan->qdevice.votes;
	bool as_planned = expected == planned_expected(plan) && own_votes == plan->nodes[plan->own].votes;
	int r = as_planned || plan->two_node ? 1 : changes_votes(running, text);

	if (r > 0)
		clu_buf_str(ret, text);
	if (r)
		return r < 0 ? r : ret->error;
	/* corosync refuses such a file, and the planned value might end quorum. */
	if (of_device && expected < of_device + 2) {
		clu_buf_printf(errs, "the expected votes were lowered to %u, and with a quorum device corosync cannot keep that over a "
				     "reload; it follows when more nodes have joined\n",
			expected);
		return -EAGAIN;
	}
	return write_with(plan, text, expected, own_votes, ret, errs);
}
