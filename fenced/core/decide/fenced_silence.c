/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fenced_silence.h"

#define ANSWER_MS 20 /* for the join messages of the living */

bool silence_token_is_late(struct silence *s, uint64_t now_ms, uint32_t token_ms, uint64_t tokens)
{
	if (tokens != s->tokens) {
		s->tokens = tokens;
		s->token_at_ms = now_ms;
		s->before.n = 0;
	}
	/* An idle ring holds the token for a fifth of its time-out. */
	return now_ms - s->token_at_ms >= token_ms / 2;
}

static bool has_sent(const struct silence_peers *before, const struct silence_peer *p)
{
	for (unsigned i = 0; i < before->n; i++)
		if (before->peer[i].nodeid == p->nodeid)
			return before->peer[i].packets != p->packets;
	return true;
}

unsigned silence_judge(struct silence *s, uint64_t now_ms, uint32_t token_ms, const struct silence_peers *now, uint32_t *ret)
{
	bool asked = now_ms - s->token_at_ms >= (uint64_t)token_ms + ANSWER_MS;
	unsigned n = 0;

	for (unsigned i = 0; i < now->n; i++)
		if (!now->peer[i].connected || (asked && !has_sent(&s->before, &now->peer[i])))
			ret[n++] = now->peer[i].nodeid;
	if (!s->before.n)
		s->before = *now;
	return n;
}
