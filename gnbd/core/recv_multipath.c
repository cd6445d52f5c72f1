/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recv_multipath.h"

#include <string.h>

#include "clu_lost.h"

static uint32_t node_id(const Hawser__FencedNews *news, const char *name)
{
	for (size_t i = 0; i < news->n_nodes; i++)
		if (!strcmp(news->nodes[i]->name, name))
			return news->nodes[i]->nodeid;
	return 0;
}

/* The node may have rebooted since. Then only the time tells this fencing from an earlier one. */
static bool was_fenced(const Hawser__FencedNews *news, uint32_t nodeid, uint64_t alive_us)
{
	const Hawser__FencedDone *done = clu_lost_last(news, nodeid);

	if (!done || clu_lost_victim(news, nodeid))
		return false;
	return clu_lost_is_off(news, nodeid) || (clu_lost_is_fencing(done->how) && done->wall_us > alive_us);
}

/* NULL: nothing speaks against a request to fence it. */
static const char *why_not_fence(const struct recv_survey *s, uint32_t nodeid)
{
	if (clu_lost_victim(s->news, nodeid))
		return "its fencing is under way; see 'fence_tool ls'";
	if (nodeid == s->news->nodeid)
		return "it is this node; start its gnbd_serv again";
	if (!clu_lost_in_domain(s->news, nodeid))
		return "it is not in the fence domain; start its gnbd_serv, or run fence_node";
	return s->other_path_works ? NULL : "no other path works either; check this node's network";
}

enum recv_give_up recv_multipath_judge(const struct recv_survey *s, const char *server, uint64_t alive_us, const char **ret_why)
{
	uint32_t nodeid;

	if (!s->writes_pending || !s->other_path)
		return RECV_FAIL_REQUESTS;
	if (!s->news || !s->news->joined || !s->news->quorate) {
		*ret_why = "this node has no quorum, or is not in the fence domain; see 'fence_tool ls'";
		return RECV_KEEP_WAITING;
	}
	nodeid = node_id(s->news, server);
	if (!nodeid || was_fenced(s->news, nodeid, alive_us)) /* nobody can fence a server that is no node */
		return RECV_FAIL_REQUESTS;
	*ret_why = why_not_fence(s, nodeid);
	if (*ret_why)
		return RECV_KEEP_WAITING;
	*ret_why = "another path works, so it is fenced unless it answers now";
	return RECV_FENCE_SERVER;
}
