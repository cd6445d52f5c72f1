/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between this node's fenced and the group: fencings are passed on, and fenced is asked to deal with lost nodes. */
#include "rg_report_priv.h"

void rg_on_fenced(struct rg *rg, const struct clu_peer *p)
{
	Hawser__FencedNews *news;

	if (!p->up || !p->len)
		return;
	news = hawser__fenced_news__unpack(NULL, p->len, p->data);
	if (!news) {
		rg->stats.bad_messages++;
		return;
	}
	rg_prefetch(rg, news);
	/* What kept it from getting ready is over: it gets its time from now on. So does a victim that has booted anew. */
	for (unsigned i = 0; rg->fence && rg->fence->n_victims && i < rg->cluster.n_nodes; i++) {
		const struct rg_node *n = &rg->cluster.nodes[i];
		bool released = clu_lost_victim(rg->fence, n->nodeid) && !clu_lost_victim(news, n->nodeid);

		if (n->lost && (released || (n->present && !news->n_victims)))
			rg->peers[i].ask_ms = rg->now_ms + RG_ASK_FENCE_MS;
	}
	hawser__fenced_news__free_unpacked(rg->fence, NULL);
	rg->fence = news;
	rg_note_silence(rg);
}

bool rg_fence_is_behind(const struct rg *rg)
{
	uint64_t seq = rg->fence->quorum_seq;

	return rg->fence->counting || (seq && (seq < rg->quorum_ring.seq || seq < rg->view_ring.seq));
}

/*
 * A service known from a disk only was left by an rgmanager that had been in the fence domain. If its node has not been
 * there since its last fencing, that fencing came later, be it before this group began. Only current news can tell:
 * the node may have been back on the other side of a split.
 */
static void say_off(struct rg *rg, const Hawser__FencedDone *d)
{
	struct rg_node *n = rg_node_find(&rg->cluster, d->nodeid);
	Hawser__RgMessage m = rg_message(RG_M_FENCED, NULL);

	if (!clu_lost_is_off(rg->fence, d->nodeid) || !n || n->present || n->lost || rg_peer(rg, n)->off_said ||
		!rg_may_run_services(rg, n) || !rg_rm_has_fencing(rg->cluster.rm, d->nodeid))
		return;
	rg_peer(rg, n)->off_said = true;
	m.nodeid = d->nodeid;
	m.number = d->seq;
	m.how = d->how;
	m.standing = true;
	rg_send(rg, &m);
}

static bool send_fencing(void *core, const struct clu_lost_report *report)
{
	struct rg *rg = core;
	const struct rg_node *n = rg_node_find(&rg->cluster, report->nodeid);
	Hawser__RgMessage m = rg_message(RG_M_FENCED, NULL);

	if (n && report->seq <= n->fence_seq)
		return false;
	m.nodeid = report->nodeid;
	m.number = report->seq;
	m.how = (char *)report->how;
	m.old_fencing = report->past;
	rg_send(rg, &m);
	return true;
}

void rg_say_fenced(struct rg *rg)
{
	if (!rg->admitted || !rg->fence)
		return;
	for (size_t i = 0; i < rg->fence->n_done && !rg_fence_is_behind(rg); i++)
		say_off(rg, rg->fence->done[i]);
	clu_lost_feed(&rg->tracker, rg->fence, send_fencing, rg);
}

static void ask_fence(struct rg *rg, const struct rg_node *n)
{
	clu_out_fence(rg->out, n->nodeid, n->lost_how == CLU_LEFT_PROCESS ? "its rgmanager died and left services behind" : "rgmanager lost it, and its services wait");
}

/* Nobody looks after its services, and none that is placed there would be started. */
static void hangs(struct rg *rg, const struct rg_node *n)
{
	rg_note_node(rg, CLU_ERR, "rg.hangs", n->nodeid, "member", "hangs", "its rgmanager has sent no heartbeat for 30 s");
	clu_out_fence(rg->out, n->nodeid, "its rgmanager hangs, and nobody looks after its services");
}

/*
 * fenced deals with lost machines by itself. A dead rgmanager on a machine that
 * lives it does not see, so the lowest member says it; as a fallback also for a
 * machine that nobody fences.
 */
void rg_ask_fence_due(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		struct rg_node *n = &rg->cluster.nodes[i];

		/* It cannot get ready before it may join the fence domain, so its time begins then. */
		if (n->lost && n->present && clu_lost_is_kept_out(rg->fence, n->nodeid))
			rg_peer(rg, n)->ask_ms = rg->now_ms + RG_ASK_FENCE_MS;
		/*
		 * Where sides of a split meet, word of quorum waits for a greeting of all: one that hangs must not
		 * hold up its end.
		 */
		if (!(n->lost || rg_hangs(rg, n)) || rg->now_ms < rg_peer(rg, n)->ask_ms || !rg->admitted || !rg_is_lowest(rg) ||
			!rg->local_quorate || (rg->quorum_waits.n && !rg_hangs(rg, n)))
			continue;
		rg_peer(rg, n)->ask_ms = rg->now_ms + RG_ASK_FENCE_MS;
		if (clu_lost_victim(rg->fence, n->nodeid))
			continue;
		if (rg_hangs(rg, n)) {
			hangs(rg, n);
			continue;
		}
		/*
		 * A member that is back does not get ready before everybody who has to be fenced is: that is no fault
		 * of its own.
		 */
		if (n->present && rg->fence && rg->fence->n_victims)
			continue;
		ask_fence(rg, n);
	}
}

void rg_ask_fence_last(struct rg *rg)
{
	if (rg_has_member(&rg->cluster, rg->self))
		return;
	for (unsigned i = 0; i < rg->cluster.n_nodes && rg->local_quorate; i++)
		if (rg->cluster.nodes[i].lost && !rg_fenced_will_deal(rg, rg->cluster.nodes[i].nodeid))
			ask_fence(rg, &rg->cluster.nodes[i]);
}

uint64_t rg_ask_fence_deadline(const struct rg *rg)
{
	uint64_t t = CLU_NEVER;

	if (!rg->admitted || !rg->local_quorate || rg->quorum_waits.n || !rg_is_lowest(rg))
		return CLU_NEVER;
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].lost && rg->peers[i].ask_ms < t)
			t = rg->peers[i].ask_ms;
	return t;
}
