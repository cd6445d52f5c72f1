/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * When each node was last fenced. A lifted fence is remembered, since an import that is older may hold writes that must never
 * land. The history has a file of its own, in the format of the list of fenced nodes.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "gnbd_priv.h"

/* ---- lines ---- */

/* Copies the text up to a tab or newline, and moves on to that character. False: too long, or another control character. */
static bool field(const char **at, char *ret, size_t size)
{
	size_t len = 0;

	while ((unsigned char)(*at)[len] >= ' ')
		len++;
	if (len >= size || ((*at)[len] != '\t' && (*at)[len] != '\n'))
		return false;
	gnbd_copy(ret, len + 1, *at);
	*at += len;
	return true;
}

static bool next_field(const char **at, char *ret, size_t size)
{
	return *(*at)++ == '\t' && field(at, ret, size);
}

size_t gnbd_fence_line(const char *text, struct gnbd_fence *ret)
{
	const char *at = text;
	char kind[8], since[20], presence[8];

	if (!field(&at, ret->node, sizeof(ret->node)) || !next_field(&at, kind, sizeof(kind)) ||
		!next_field(&at, since, sizeof(since)) || !next_field(&at, ret->boot, sizeof(ret->boot)))
		return 0;
	ret->victim = !strcmp(kind, "victim");
	if (!*ret->node || (!ret->victim && strcmp(kind, "asked")) || !*since || since[strspn(since, "0123456789")])
		return 0;
	ret->since_us = strtoull(since, NULL, 10);
	/* COMPAT: earlier releases end the line here. A node that was fenced on request may never have left the cluster. */
	ret->away = ret->victim;
	if (*at == '\t') {
		if (!next_field(&at, presence, sizeof(presence)) || (strcmp(presence, "away") && strcmp(presence, "member")))
			return 0;
		ret->away = !strcmp(presence, "away");
	}
	return *at == '\n' ? (size_t)(at - text) + 1 : 0;
}

unsigned gnbd_fence_file_check(const char *text, size_t len)
{
	struct gnbd_fence f;
	unsigned line = 1;

	for (size_t at = 0, n; at < len; at += n, line++) {
		n = gnbd_fence_line(text + at, &f);
		if (!n)
			return line;
	}
	return 0;
}

/* ---- the last fence of each node ---- */

static struct gnbd_last_fence *find(const struct gnbd *g, const char *node)
{
	struct gnbd_last_fence *h = g->history;

	while (h && strcmp(h->node, node))
		h = h->next;
	return h;
}

uint64_t gnbd_history_last(const struct gnbd *g, const char *node)
{
	const struct gnbd_last_fence *h = find(g, node);

	return h ? h->since_us : 0;
}

int gnbd_history_add(struct gnbd *g, const char *node, uint64_t since_us)
{
	struct gnbd_last_fence *h = find(g, node);

	if (!h) {
		h = calloc(1, sizeof(*h));
		if (!h)
			return -ENOMEM;
		gnbd_copy(h->node, sizeof(h->node), node);
		h->next = g->history;
		g->history = h;
	}
	if (since_us > h->since_us)
		h->since_us = since_us;
	return 0;
}

/* COMPAT: a line with an id in the place of the boot names an import of release 0.1.0. All of those are refused now. */
int gnbd_history_load(struct gnbd *g, const char *text)
{
	int r = 0;

	while (*text && !r) {
		struct gnbd_fence f;
		size_t len = gnbd_fence_line(text, &f);

		if (!len)
			return -EBADMSG;
		r = *f.boot ? 0 : gnbd_history_add(g, f.node, f.since_us);
		text += len;
	}
	return r;
}

int gnbd_history_store(struct gnbd *g, struct clu_out *out)
{
	struct clu_buf path = CLU_BUF_INIT, text = CLU_BUF_INIT;
	int r;

	clu_buf_printf(&path, "%s" GNBD_HISTORY_SUFFIX, g->fence_file);
	for (const struct gnbd_last_fence *h = g->history; h; h = h->next)
		clu_buf_printf(&text, "%s\tasked\t%" PRIu64 "\t\n", h->node, h->since_us);
	r = path.error ? path.error : text.error;
	if (!r)
		clu_out_store(out, ++g->id, clu_buf_text(&path), clu_buf_text(&text), text.len, 0600);
	clu_buf_free(&path);
	clu_buf_free(&text);
	return r;
}

void gnbd_history_free(struct gnbd *g)
{
	for (struct gnbd_last_fence *h = g->history, *next; h; h = next) {
		next = h->next;
		free(h);
	}
}
