/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node of a pair has quorum alone, also while its peer serves out of reach. So it is no running cluster until it has met
 * the peer, or fenced has dealt with the peer.
 *
 * If it starts with a draft, a newer cluster.conf that ccsd_unsent.c lets pass, it does not agree with itself on that file.
 * So the peer's version wins when the two meet. The draft counts when the wait is over, or an administrator sends an update.
 */
#include "ccsd_core_priv.h"

#include "clu_conf.h"
#include "clu_opt.h"
#include "fenced.pb-c.h"

static bool is_of_a_pair(const struct ccsd_doc *doc)
{
	static const struct clu_opt two_node = { "two_node", CLU_OPT_BOOL, 0, 0, "0", NULL, 0, false, "a pair" };
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	bool pair = false;

	if (clu_conf_parse(doc->data, doc->len, "cluster.conf", &conf, &errs) == 0)
		(void)clu_opt_read(clu_node_child(clu_conf_root(conf), "cman"), &two_node, 1, &pair, &errs);
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	return pair;
}

void ccsd_draft_find(struct ccsd_core *c)
{
	uint64_t agreed = c->newest.version > ccsd_doc_version(c->rec) ? c->newest.version : ccsd_doc_version(c->rec);

	c->awaits_peer = c->file && is_of_a_pair(c->file);
	c->draft = c->awaits_peer && agreed && ccsd_doc_version(c->file) > agreed;
}

bool ccsd_awaits_peer(const struct ccsd_core *c)
{
	return c->awaits_peer;
}

bool ccsd_draft_is_held(const struct ccsd_core *c)
{
	return c->draft && c->n_members == 1;
}

static bool peer_is_dealt_with(const struct clu_event *ev)
{
	Hawser__FencedNews *news;
	bool complete;

	if (ev->type != CLU_EV_PEER || ev->u.peer.kind != CLU_PEER_FENCED)
		return false;
	news = hawser__fenced_news__unpack(NULL, ev->u.peer.len, ev->u.peer.data);
	if (!news)
		return false;
	complete = news->joined && news->complete;
	hawser__fenced_news__free_unpacked(news, NULL);
	return complete;
}

void ccsd_draft_progress(struct ccsd_core *c, const struct clu_event *ev, struct clu_out *out)
{
	if (c->awaits_peer && (c->n_members > 1 || peer_is_dealt_with(ev)))
		c->awaits_peer = false;
	if (!c->draft || (c->awaits_peer && c->req.state == CCSD_REQ_NONE))
		return;
	c->draft = false;
	ccsd_say_status(c, out);
}
