/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state as text, for fence_tool dump and SIGUSR1. */
#include "fenced_request.h"

static void dump_verdict(const struct fdom *d, const struct fdom_node *n, struct clu_buf *ret)
{
	const struct fdom_verdict v = fdom_verdict(d, n, FDOM_STAGE_ATTEMPT);

	clu_buf_printf(ret, "due %u in_ms=%lld begun=%d wait=%d\n", n->nodeid,
		v.at_ms == CLU_NEVER ? -1LL : (long long)(v.at_ms - d->now_ms), n->local->v.begun, (int)v.wait);
}

static void dump_node(const struct fdom_node *n, struct clu_buf *ret)
{
	clu_buf_printf(ret, "node %u present=%d member=%d external=%d standing=%d yields=%d incarnation=%llx\n",
		n->nodeid, n->present, n->member, n->external, n->standing, n->yields, (unsigned long long)n->incarnation);
	if (n->v.state != FDOM_V_NONE)
		clu_buf_printf(ret, "victim %u state=%s reason=%s seq=%llu gone=%d fencer=%u attempts=%u text=\"%s\"\n",
			n->nodeid, fdom_vstate_names[n->v.state], fdom_reason_names[n->v.reason],
			(unsigned long long)n->v.seq, n->v.gone, n->v.fencer, n->v.attempts, n->v.text);
	if (n->v.proof.how != FDOM_H_NONE)
		clu_buf_printf(ret, "proof %u how=%s master=%u\n", n->nodeid, fdom_how_names[n->v.proof.how], n->v.proof.master);
	if (n->v.report != FDOM_REPORT_NONE)
		clu_buf_printf(ret, "report %u state=%d\n", n->nodeid, (int)n->v.report);
	if (n->manual_fencer)
		clu_buf_printf(ret, "manual %u fencer=%u\n", n->nodeid, n->manual_fencer);
	if (n->served)
		clu_buf_printf(ret, "served %u\n", n->nodeid);
	if (n->done.how != FDOM_H_NONE)
		clu_buf_printf(ret, "done %u how=%s master=%u seq=%llu took_ms=%u agent=%s\n", n->nodeid,
			fdom_how_names[n->done.how], n->done.master, (unsigned long long)n->done.seq,
			n->done.took_ms, *n->done.agent ? n->done.agent : "none");
}

/* First the replicated part, equal on all members; behind "local" what only this node knows. */
void fdom_dump(const void *core, struct clu_buf *ret)
{
	const struct fdom *d = core;
	const struct fdom_node *peer = fdom_pair_peer(d);

	clu_buf_printf(ret, "domain master=%u seq=%llu complete=%d\n", d->domain.master,
		(unsigned long long)d->domain.seq, d->domain.complete);
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		dump_node(&d->domain.nodes[i], ret);
	clu_buf_printf(ret, "local self=%u admitted=%d quorate=%d view_ring=%u/%llu quorum_ring=%u/%llu want_member=%d "
			    "stateful=%d leaving=%d shutdown=%d post_join_delay=%lld post_fail_delay=%lld agent_timeout=%u conf=%d "
			    "ignored=%llu\n",
		d->self, d->local.admitted, d->local.ring.quorate, d->local.ring.view.rep,
		(unsigned long long)d->local.ring.view.seq, d->local.ring.quorum.rep,
		(unsigned long long)d->local.ring.quorum.seq, d->local.join.wanted, d->local.stateful, d->local.leave.wanted,
		d->local.shutdown, (long long)d->settings.timing.post_join_s,
		(long long)d->settings.timing.post_fail_s, d->settings.timing.agent_timeout_s, d->conf != NULL,
		(unsigned long long)d->local.ignored);
	if (d->local.lease.bound)
		clu_buf_printf(ret, "lease state=%d wanted=%d expired=%d left_ms=%lld\n", (int)d->local.lease.state, d->local.lease.wanted,
			d->local.lease.expired, (long long)(d->local.lease.until_ms - d->now_ms));
	if (d->local.pair.on)
		clu_buf_printf(ret, "pair first=%u give=%d services=%u fitness=%d shares_turn=%d\n", d->domain.first,
			(int)d->local.pair.give, d->local.services.count, (int)d->local.services.fitness,
			peer && fdom_pair_shares_turn(d, peer));
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].local->expel.why)
			clu_buf_printf(ret, "expel %u why=\"%s\"\n", d->domain.nodes[i].nodeid,
				d->domain.nodes[i].local->expel.why);
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		clu_buf_printf(ret, "name %u %s\n", d->domain.nodes[i].nodeid, fdom_name(d, d->domain.nodes[i].nodeid));
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].v.state != FDOM_V_NONE)
			dump_verdict(d, &d->domain.nodes[i], ret);
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].serves)
			clu_buf_printf(ret, "storage %u cut_seq=%llu\n", d->domain.nodes[i].nodeid,
				(unsigned long long)d->domain.nodes[i].local->cut_seq);
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++)
		if (d->exec->runs[i].used)
			clu_buf_printf(ret, "run %u child=%llu method=%u step=%u killed=%d held=%d restoring=%d\n",
				d->exec->runs[i].nodeid, (unsigned long long)d->exec->runs[i].child, d->exec->runs[i].method,
				d->exec->runs[i].step, d->exec->runs[i].killed, d->exec->runs[i].held,
				d->exec->runs[i].restoring);
}
