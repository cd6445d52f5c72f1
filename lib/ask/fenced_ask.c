/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "fenced_ask.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "clu_clock.h"

uint64_t fenced_ask_now_ms(void)
{
	return clu_clock_ms(CLOCK_MONOTONIC);
}

/* The last check may be older than the removal of a node. */
static void drop_checks_of_removed_nodes(Hawser__FencedNews *news)
{
	Hawser__FencedCheck *check = news->check;
	size_t kept = 0;

	for (size_t i = 0; i < check->n_methods; i++) {
		size_t k = 0;

		while (k < news->n_nodes && strcmp(news->nodes[k]->name, check->methods[i]->node) != 0)
			k++;
		if (k < news->n_nodes)
			check->methods[kept++] = check->methods[i];
		else
			protobuf_c_message_free_unpacked(&check->methods[i]->base, NULL);
	}
	check->n_methods = kept;
}

int fenced_ask_request(struct clu_client *c, const Hawser__FencedRequest *q, uint32_t deadline_ms,
	Hawser__FencedNews **ret, struct clu_buf *errs)
{
	struct clu_buf req = CLU_BUF_INIT, ans = CLU_BUF_INIT;
	Hawser__FencedNews *news = NULL;
	void *room = clu_buf_grow(&req, hawser__fenced_request__get_packed_size(q));
	int r;

	if (!room)
		return -ENOMEM;
	hawser__fenced_request__pack(q, room);
	r = clu_client_call(c, req.data, req.len, deadline_ms, &ans);
	clu_buf_free(&req);
	if (ans.len)
		news = hawser__fenced_news__unpack(NULL, ans.len, (const uint8_t *)ans.data);
	clu_buf_free(&ans);
	if (news && news->check)
		drop_checks_of_removed_nodes(news);
	if (r == 0 && !news)
		r = -EBADMSG;
	if (r < 0 && errs) {
		if (news && *news->why)
			clu_buf_printf(errs, "fenced: %s refused: %s", q->verb, news->why);
		else
			clu_client_explain("fenced", r, errs);
	}
	if (r == 0 && ret)
		*ret = news;
	else if (news)
		hawser__fenced_news__free_unpacked(news, NULL);
	return r;
}

int fenced_ask_on(struct clu_client *c, const char *verb, const char *node, uint32_t nodeid, uint32_t deadline_ms,
	Hawser__FencedNews **ret, struct clu_buf *errs)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;

	q.verb = (char *)verb;
	q.node = (char *)(node ? node : "");
	q.nodeid = nodeid;
	q.at_ms = fenced_ask_now_ms();
	return fenced_ask_request(c, &q, deadline_ms, ret, errs);
}

int fenced_ask(const char *verb, const char *node, uint32_t nodeid, uint32_t deadline_ms,
	Hawser__FencedNews **ret, struct clu_buf *errs)
{
	struct clu_client *c = NULL;
	int r = clu_client_connect("fenced", deadline_ms, 0, &c);

	if (r < 0) {
		if (errs)
			clu_client_explain("fenced", r, errs);
		return r;
	}
	r = fenced_ask_on(c, verb, node, nodeid, deadline_ms, ret, errs);
	clu_client_close(c);
	return r;
}
