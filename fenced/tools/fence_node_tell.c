/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence_node_tell.h"

#include <errno.h>
#include <string.h>

#include "fenced_ask.h"

#define CONFIRM_MS 60000 /* more than token and consensus of a large cluster */
#define STORAGE_WAIT_MS 60000
#define ANNOUNCE_MS 500 /* a fenced that hangs must not hold up a fencing by hand */

struct clu_client *fence_node_announce(const char *node)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;
	struct clu_buf packed = CLU_BUF_INIT;
	struct clu_client *c = NULL;
	uint64_t tag;
	void *room;

	q.verb = (char *)"manual";
	q.node = (char *)node;
	room = clu_buf_grow(&packed, hawser__fenced_request__get_packed_size(&q));
	if (room && clu_client_connect("fenced", ANNOUNCE_MS, 0, &c) == 0 &&
		clu_client_post(c, room, hawser__fenced_request__pack(&q, room), &tag) < 0)
		c = clu_client_close(c);
	clu_buf_free(&packed);
	return c;
}

int fence_node_tell(const char *node, uint64_t hit_ms, const char *power, struct clu_buf *said)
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
		q.at_ms = hit_ms;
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

bool fence_node_await_storage(const char *node, struct clu_buf *errs)
{
	const uint64_t end_ms = fenced_ask_now_ms() + STORAGE_WAIT_MS;
	struct clu_client *c = NULL;
	int r = clu_client_connect("fenced", STORAGE_WAIT_MS, 0, &c);
	bool waits = true;

	if (!r)
		r = clu_client_subscribe(c, STORAGE_WAIT_MS);
	for (uint64_t now_ms; !r && (now_ms = fenced_ask_now_ms()) < end_ms;) {
		struct clu_buf change = CLU_BUF_INIT;
		Hawser__FencedNews *news;

		r = fenced_ask_on(c, "info", NULL, 0, STORAGE_WAIT_MS, &news, NULL);
		if (r < 0)
			break;
		waits = false;
		for (size_t i = 0; i < news->n_victims; i++)
			waits |= news->victims[i]->proven && !strcmp(news->victims[i]->name, node);
		hawser__fenced_news__free_unpacked(news, NULL);
		if (!waits)
			break;
		r = clu_client_next(c, (uint32_t)(end_ms - now_ms), &change);
		clu_buf_free(&change);
	}
	clu_client_close(c);
	if (waits)
		clu_buf_printf(errs, "fence_node: the method has succeeded, but a storage server may still have writes of %s; "
				     "see \"fence_tool ls\"\n",
			node);
	return !waits;
}
