/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence_node_quorum.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"
#include "fenced_ask.h"
#include "fenced_options.h"

#define POLL_MS 200 /* nothing announces a daemon that starts */
#define GLANCE_MS 500 /* a fenced that hangs must not hold up a fencing by hand */

static const char *obstacle(const Hawser__FencedNews *news, uint32_t nodeid)
{
	bool admitted = false;

	if (!news->quorate)
		return "this node has no quorum; see cman_tool status";
	for (size_t i = 0; i < news->n_nodes; i++) {
		if (news->nodes[i]->nodeid == (nodeid ? nodeid : news->nodeid) && news->nodes[i]->victim)
			return "the node is waiting to be fenced; see fence_tool ls";
		admitted |= news->nodes[i]->nodeid == news->nodeid && news->nodes[i]->present;
	}
	return admitted ? NULL : "fenced has not joined its group yet";
}

/* ret_self: NULL to wait for quorum too. */
static int await(uint32_t nodeid, long wait_s, uint32_t *ret_self, struct clu_buf *why)
{
	uint64_t deadline_ms = wait_s < 0 ? UINT64_MAX : fenced_ask_now_ms() + (uint64_t)wait_s * 1000;

	for (;; (void)poll(NULL, 0, POLL_MS)) {
		Hawser__FencedNews *news;
		int r;

		clu_buf_free(why);
		r = fenced_ask("info", NULL, 0, CLU_CLIENT_DEADLINE_MS, &news, why);
		if (r == 0) {
			const char *text = !ret_self ? obstacle(news, nodeid) : news->nodeid ? NULL
											     : "fenced is starting";

			if (ret_self)
				*ret_self = news->nodeid;
			clu_buf_str(why, text ? text : "");
			r = text ? -ETIMEDOUT : 0;
			hawser__fenced_news__free_unpacked(news, NULL);
		}
		if (r == 0 || r == -EACCES || r == -EPERM || fenced_ask_now_ms() >= deadline_ms)
			return r;
	}
}

int fence_node_await_quorum(uint32_t nodeid, long wait_s, struct clu_buf *why)
{
	return await(nodeid, wait_s, NULL, why);
}

int fence_node_own_id(long wait_s, uint32_t *ret, struct clu_buf *why)
{
	return await(0, wait_s, ret, why);
}

bool fence_node_lacks_quorum(void)
{
	Hawser__FencedNews *news;
	bool lacks;

	if (fenced_ask("info", NULL, 0, GLANCE_MS, &news, NULL) < 0)
		return false;
	lacks = !news->quorate;
	hawser__fenced_news__free_unpacked(news, NULL);
	return lacks;
}

bool fence_node_was_met(uint32_t nodeid)
{
	Hawser__FencedNews *news;
	bool met = false;

	if (fenced_ask("info", NULL, 0, GLANCE_MS, &news, NULL) < 0)
		return false;
	for (size_t i = 0; i < news->n_nodes; i++)
		met |= news->nodes[i]->nodeid == nodeid && news->nodes[i]->member;
	for (size_t i = 0; i < news->n_victims; i++)
		met |= news->victims[i]->nodeid == nodeid && strcmp(news->victims[i]->reason, "startup") &&
		       strcmp(news->victims[i]->reason, "absent");
	hawser__fenced_news__free_unpacked(news, NULL);
	return met;
}

static bool has_joined(void)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/" FDOM_JOINED_FILE, clu_path(CLU_PATH_RUN));
	return access(path, F_OK) == 0;
}

/*
 * How long this node has to wait before it fences the node. Negative: this node has joined the domain, has not left it, and is
 * not known to be a member. So the peer fences it, or is about to.
 */
static int64_t time_to_turn(uint32_t nodeid)
{
	const bool joined = has_joined();
	Hawser__FencedNews *news;
	int64_t ms;

	if (fenced_ask("info", NULL, 0, joined ? CLU_CLIENT_DEADLINE_MS : GLANCE_MS, &news, NULL) < 0)
		return joined ? -1 : 0;
	ms = joined && !news->joined ? -1 : 0;
	for (size_t i = 0; i < news->n_victims && ms >= 0; i++)
		if (news->victims[i]->nodeid == news->nodeid)
			ms = -1;
		else if (news->victims[i]->nodeid == nodeid)
			ms = news->victims[i]->turn_in_ms;
	if (news->nodeid == nodeid)
		ms = 0;
	hawser__fenced_news__free_unpacked(news, NULL);
	return ms;
}

bool fence_node_await_turn(uint32_t nodeid, const char *name)
{
	int64_t ms = time_to_turn(nodeid);

	if (ms > 0)
		fprintf(stderr, "fence_node: %s may be fencing this node, so this node waits %lld s for its turn; --force skips that\n",
			name, (long long)(ms + 999) / 1000);
	while (ms > 0) {
		(void)poll(NULL, 0, POLL_MS);
		ms = time_to_turn(nodeid);
	}
	if (ms < 0)
		fprintf(stderr, "fence_node: %s is not fenced: this node is a victim, or its fenced has failed, so %s may be serving; "
				"see fence_tool ls there, or use --force\n",
			name, name);
	return ms == 0;
}
