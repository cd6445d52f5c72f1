/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence_node_lease.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "clu_lost.h"
#include "fenced_ask.h"

#define ASK_MS 60000 /* more than token and consensus of a large cluster */
#define LOOK_MS 200

static Hawser__FencedNews *ask(const char *verb, const char *node)
{
	struct clu_buf errs = CLU_BUF_INIT;
	Hawser__FencedNews *news = NULL;

	if (fenced_ask(verb, node, 0, ASK_MS, &news, &errs) < 0)
		fprintf(stderr, "fence_node: a watchdog method needs the fence domain: %s\n", clu_buf_text(&errs));
	clu_buf_free(&errs);
	return news;
}

static const Hawser__FencedNode *find(const Hawser__FencedNews *news, const char *node)
{
	static const Hawser__FencedNode unknown = HAWSER__FENCED_NODE__INIT;
	const Hawser__FencedNode *found = clu_lost_find_node(news, node);

	return found ? found : &unknown;
}

/* A node without an armed watchdog would become a victim that this method cannot release. */
static bool is_unarmed(const Hawser__FencedNews *news, const char *node)
{
	const Hawser__FencedNode *n = find(news, node);
	const Hawser__FencedDone *done = clu_lost_last(news, n->nodeid);

	if (n->watchdog_ms || n->victim || (!n->member && done && done->standing))
		return false;
	if (n->member)
		fprintf(stderr, "fence_node: %s has not armed its watchdog; see \"fence_tool ls\" there\n", node);
	else
		fprintf(stderr, "fence_node: %s is not in the fence domain, so its watchdog is not armed; switch it off by hand\n", node);
	return true;
}

bool fence_node_by_lease(const char *node)
{
	Hawser__FencedNews *news = ask("info", NULL);
	const Hawser__FencedVictim *victim = NULL;
	const Hawser__FencedDone *done;
	bool fenced, refused = !news || is_unarmed(news, node);
	uint64_t end_ms = 0;

	for (const char *verb = "victim"; !refused; verb = "info") {
		hawser__fenced_news__free_unpacked(news, NULL);
		news = ask(verb, node);
		if (!news)
			return false;
		if (!end_ms)
			end_ms = fenced_ask_now_ms() + find(news, node)->watchdog_ms + ASK_MS;
		victim = clu_lost_victim(news, find(news, node)->nodeid);
		if (!victim || fenced_ask_now_ms() >= end_ms)
			break;
		(void)poll(NULL, 0, LOOK_MS);
	}
	done = refused ? NULL : clu_lost_last(news, find(news, node)->nodeid);
	fenced = !victim && done && clu_lost_is_fencing(done->how);
	if (!refused && !fenced)
		fprintf(stderr, "fence_node: %s is not fenced: %s\n", node, victim ? victim->why : "it has restarted by itself");
	if (news)
		hawser__fenced_news__free_unpacked(news, NULL);
	return fenced;
}
