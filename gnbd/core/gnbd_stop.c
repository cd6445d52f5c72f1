/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The orderly stop. A multipath import has its server fenced unless it learns that its writes have ended (recv_multipath.h).
 * At a shutdown fenced may leave too soon to tell. So the server removes such exports first, and answers logins a little longer.
 */
#include "gnbd_priv.h"

#define LINGER_MS 3000u /* more than an import's longest pause between two attempts */

static bool may_be_multipath(const struct gnbd *g, const struct gnbd_export *e)
{
	return !g->cfg.standalone && *e->spec.uid && !e->spec.readonly;
}

void gnbd_stop_linger(struct gnbd *g, const struct gnbd_export *e)
{
	if (may_be_multipath(g, e))
		g->linger_ms = g->now_ms + LINGER_MS;
}

uint64_t gnbd_stop_begin(struct gnbd *g, struct clu_out *out)
{
	if (g->ending)
		return g->stop_id;
	g->ending = true;
	for (struct gnbd_export *e = g->exports; e; e = e->next) {
		gnbd_stop_linger(g, e);
		if (e->state == GNBD_UP && may_be_multipath(g, e))
			gnbd_export_close(g, e, true, out);
	}
	g->stop_id = ++g->id;
	return g->stop_id;
}

void gnbd_stop_finish(struct gnbd *g, struct clu_out *out)
{
	if (!g->ending || g->now_ms < g->linger_ms)
		return;
	gnbd_tell(g, g->stop_id, 0, "", out);
	clu_out_exit(out); /* the device cuts all connections off, and lets their requests end */
}
