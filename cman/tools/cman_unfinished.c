/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cman_unfinished.h"

#include "clu_conf.h"
#include "cman_call.h"
#include "cman_doc.h"
#include "cman_links.h"

#define AGAIN_MS 1500 /* nodes that are just starting have gone on by then */

/* Somebody is heard, and yet in another ring. */
static bool is_apart(const struct cmand_hears *h)
{
	for (unsigned i = 0; i < h->n; i++)
		if (h->node[i].hears && !h->node[i].in_ring)
			return true;
	return false;
}

static bool hears_all(const struct cmand_hears *h)
{
	for (unsigned i = 0; i < h->n; i++)
		if (!h->node[i].hears)
			return false;
	return true;
}

/* It was so now and a moment ago. */
static bool stays_apart(struct cmand_hears *h)
{
	uint64_t until = cman_now_ms() + AGAIN_MS;

	while (is_apart(h)) {
		if (cman_now_ms() >= until)
			return true;
		cman_call_pause();
		if (!cman_links_get(h))
			return false;
	}
	return false;
}

static unsigned add_pairs(const struct clu_conf *conf, const struct cmand_hears *h, struct clu_buf *lines, bool *ret_by_key)
{
	struct clu_buf text = CLU_BUF_INIT, warns = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	const struct cman_overrides none = CMAN_NO_OVERRIDES;
	static struct cman_plan plan;
	struct clu_conf *own = NULL;
	unsigned pairs = 0;

	if (!conf && cman_doc_get(&own, CMAN_VALIDATE_NONE, &errs) == 0)
		conf = own;
	if (conf && cman_doc_plan(conf, NULL, &none, &plan, &text, &warns, &errs) == 0)
		pairs = cman_links_pairs(&plan, h, lines, ret_by_key);
	clu_conf_unref(own);
	clu_buf_free(&text);
	clu_buf_free(&warns);
	clu_buf_free(&errs);
	return pairs;
}

bool cman_unfinished(const struct clu_conf *conf, bool thorough, struct clu_buf *lines)
{
	struct clu_buf pairs = CLU_BUF_INIT;
	struct cmand_hears h = { 0 };
	bool answers = cman_links_get(&h), unfinished = answers && stays_apart(&h), by_key = false;

	if (!unfinished && (!answers || (thorough && !hears_all(&h))) && add_pairs(conf, &h, &pairs, &by_key)) {
		/* A node that has just failed is missed by some before others. */
		uint64_t until = cman_now_ms() + AGAIN_MS;

		while (cman_now_ms() < until)
			cman_call_pause();
		unfinished = !answers || cman_links_get(&h);
		clu_buf_free(&pairs);
	}
	if (unfinished)
		unfinished = add_pairs(conf, &h, &pairs, &by_key) || (answers && is_apart(&h));
	/* A node with another key is simply not heard, and holds up no membership. */
	if (unfinished && by_key && answers && !is_apart(&h))
		clu_buf_str(lines, clu_buf_text(&pairs));
	else if (unfinished)
		clu_buf_printf(lines, "corosync cannot finish a membership: what it says may be old, and no service can be "
				      "moved\n%s",
			clu_buf_text(&pairs));
	clu_buf_free(&pairs);
	return unfinished;
}
