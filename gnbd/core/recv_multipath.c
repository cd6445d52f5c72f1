/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recv_multipath.h"

#include "clu_lost.h"

bool recv_multipath_server_ended(const Hawser__FencedNews *news, const char *server, uint64_t login_ms)
{
	const Hawser__FencedNode *node = news && news->quorate ? clu_lost_find_node(news, server) : NULL;

	if (!node || node->victim || !(node->storage_stopped || clu_lost_is_off(news, node->nodeid)))
		return false;
	/* A server may have started again outside of the cluster. */
	return node->present || node->heard_ms >= login_ms;
}

/* NULL: nothing speaks against a request to fence it. */
static const char *why_not_fence(const struct recv_survey *s, const Hawser__FencedNode *server)
{
	if (server->victim)
		return "its fencing is under way; see 'fence_tool ls'";
	if (server->nodeid == s->news->nodeid)
		return "it is this node; start its gnbd_serv again";
	if (!s->news->joined)
		return "this node is not in the fence domain; run 'fence_tool join', or fence_node";
	return s->other_path_works ? NULL : "no other path works either; check this node's network, and the other servers";
}

enum recv_give_up recv_multipath_judge(const struct recv_survey *s, const char *server, uint64_t login_ms, const char **ret_why)
{
	const Hawser__FencedNode *node;

	if (!s->other_path || s->no_fenced || recv_multipath_server_ended(s->news, server, login_ms))
		return RECV_FAIL_REQUESTS;
	if (!s->news || !s->news->quorate) {
		*ret_why = "this node has no quorum, or its fenced is down or does not answer; see 'fence_tool ls'";
		return RECV_KEEP_WAITING;
	}
	node = clu_lost_find_node(s->news, server);
	if (!node) /* nobody can fence it */
		return RECV_FAIL_REQUESTS;
	*ret_why = why_not_fence(s, node);
	if (*ret_why)
		return RECV_KEEP_WAITING;
	*ret_why = "another path works, so it is fenced unless it answers now";
	return RECV_FENCE_SERVER;
}
