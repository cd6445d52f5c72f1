/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a victim waits for, as a sentence for people: the verdict of fdom_decide(), or the attempt that is under way. */
#include <stdio.h>

#include "fenced_status.h"

#define FIRST_ACK_MS 2000 /* several periods of renewal */

static unsigned long long seconds_until(const struct fdom *d, uint64_t ms)
{
	return ms > d->now_ms ? (ms - d->now_ms + 999) / 1000 : 1;
}

/* A node that renews its lease, but acknowledges nothing, has lent its vote. NULL: there is none. */
static const struct fdom_node *lender(const struct fdom *d)
{
	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n->present && n->local->renewal.stamp_ms && !n->local->renewal.acked_ms &&
			d->now_ms >= n->local->here_ms + FIRST_ACK_MS)
			return n;
	return NULL;
}

static void lease_text(const struct fdom *d, const struct fdom_node *n, struct clu_buf *ret)
{
	uint64_t end_ms = fdom_lease_end(d, n);

	if (end_ms == CLU_NEVER && fdom_loan_is_held_by(d, n->nodeid))
		clu_buf_str(ret, "it ran on when this node left, and may still be serving with this node's vote; start the cluster "
				 "there, or confirm that it is off");
	else if (end_ms == CLU_NEVER && lender(d))
		clu_buf_printf(ret, "its watchdog does not count, since %s has lent its vote to a node that ran on when it left; start "
				    "the cluster on the missing nodes, or confirm that they are off",
			fdom_name(d, lender(d)->nodeid));
	else if (end_ms == CLU_NEVER && d->local.lease.voters.arbiter)
		clu_buf_str(ret, "its watchdog counts only for a majority of the nodes, or for half of them with the vote of qnetd; "
				 "see cman_tool status");
	else if (end_ms == CLU_NEVER)
		clu_buf_str(ret, "its watchdog counts only while fenced runs on a majority of the nodes, without those that have "
				 "lent their vote; see fence_tool ls on the others");
	else
		clu_buf_printf(ret, "it may still run; its watchdog resets it within %llu s", seconds_until(d, end_ms));
	if (n->v.attempts)
		clu_buf_printf(ret, "; last attempt of the other methods: %s", n->v.text);
}

static void server_text(const struct fdom *d, uint32_t server, struct clu_buf *ret)
{
	clu_buf_printf(ret,
		"gnbd_serv on %s may still have writes of it; look there with gnbd_export -L, and if the "
		"server or its disk hangs: fence_node %s",
		fdom_name(d, server), fdom_name(d, server));
}

static void proof_text(const struct fdom *d, const struct fdom_node *n, struct clu_buf *ret)
{
	const uint32_t server = fdom_storage_reachable(d, n);

	clu_buf_str(ret, n->v.proof.how == FDOM_H_MEMBER ? "it is back" : "fence_node has fenced it");
	if (!server)
		return;
	clu_buf_str(ret, ", but ");
	server_text(d, server, ret);
}

static void attempt_text(const struct fdom *d, const struct fdom_node *n, struct clu_buf *ret)
{
	const struct fdom_victim *v = &n->v;
	uint32_t server = fdom_storage_reachable(d, n);

	if (v->state == FDOM_V_FENCING && server)
		server_text(d, server, ret);
	else if (fdom_lease_wait(d, n))
		lease_text(d, n, ret);
	else if (v->state == FDOM_V_FENCING)
		clu_buf_printf(ret, "%s runs its fence agent%s%s", fdom_name(d, v->fencer), v->attempts ? "; last attempt: " : "",
			v->attempts ? v->text : "");
	else
		clu_buf_printf(ret, "%s could not fence it (attempt %u, it tries again for ever): %s", fdom_name(d, v->fencer),
			v->attempts, v->text);
	if (v->attempts && (v->report == FDOM_REPORT_BUSY || v->reason == FDOM_R_MERGE || v->reason == FDOM_R_PROCESS))
		clu_buf_printf(ret, "; a reboot of %s also ends the wait", fdom_name(d, n->nodeid));
}

static void quorum_text(const struct fdom *d, const struct fdom_victim *v, struct clu_buf *ret)
{
	if (d->local.ring.quorate)
		clu_buf_str(ret, "nodes were just lost; it is not known yet whether the rest has quorum");
	else
		clu_buf_printf(ret, "this partition has no quorum, so it may fence nobody%s%s",
			v->state == FDOM_V_FAILED ? "; last attempt: " : "", v->state == FDOM_V_FAILED ? v->text : "");
}

static void delay_text(const struct fdom *d, const struct fdom_node *n, uint64_t at_ms, struct clu_buf *ret)
{
	const char *name = n->local->v.delay.kind == FDOM_DELAY_JOIN ? "post_join_delay" : "post_fail_delay";

	if (at_ms == CLU_NEVER)
		clu_buf_printf(ret, "%s is -1: it is not fenced before it returns or an operator confirms that it is off", name);
	else
		clu_buf_printf(ret, "%s: it is fenced within %llu s unless it returns first", name, seconds_until(d, at_ms));
}

static void turn_text(const struct fdom *d, const struct fdom_race *r, uint64_t at_ms, struct clu_buf *ret)
{
	const char *why = "in a split that node fences first";

	if (r->kind == FDOM_RACE_BOOT)
		why = "that node may have booted too, and it is its turn to fence";
	else if (d->local.services.fitness == CLU_UNAVAILABLE)
		why = "this node is drained or its rgmanager was stopped, or its standby is out of sync, so that node fences first";
	else if (r->unplugged)
		why = "this node has lost the link to its clients, so that node fences first";
	else if (r->yielded)
		why = "that node still serves its clients, so it fences first";
	else if (r->stalled)
		why = "this node has just stalled, so that node fences first";
	else if (d->local.services.fitness == CLU_IMPAIRED)
		why = "this node is unhealthy, so that node fences first";
	clu_buf_printf(ret, "two_node_delay: %s; it is fenced within %llu s", why, seconds_until(d, at_ms));
}

/* corosync begins with a ring of its own, and finds a running peer some seconds later. */
#define MEETING_MS 10000

static void boot_text(const struct fdom *d, const struct fdom_node *n, const struct fdom_verdict *v, struct clu_buf *ret)
{
	const struct fdom_peer *p = &d->local.peer;

	clu_buf_str(ret, "this node has not met it since its start, and it may be serving; ");
	if (!fence_method_count(d->conf, fdom_name(d, n->nodeid))) {
		clu_buf_str(ret, "it has no fence method; start the cluster there, or confirm that it is off");
		return;
	}
	if (v->wait == FDOM_WAIT_SWITCH)
		clu_buf_printf(ret, "its fence device says \"off\", which counts in %llu s if none of its addresses answers then",
			seconds_until(d, v->at_ms));
	else if (v->wait == FDOM_WAIT_BOOT && v->at_ms == CLU_NEVER)
		clu_buf_str(ret, "two_node_boot_wait is -1, so this node waits until it joins");
	else if (v->wait == FDOM_WAIT_BOOT)
		clu_buf_printf(ret, "two_node_boot_wait: it is fenced in %llu s if none of its addresses answers then",
			seconds_until(d, v->at_ms));
	else if (p->signs.addresses == FDOM_ADDRESSES_ANSWER)
		clu_buf_printf(ret, "it is not fenced while %s", p->ping_text);
	else
		clu_buf_printf(ret, "it is not known whether its addresses answer%s%s", *p->ping_text ? ": " : "", p->ping_text);
	if (d->now_ms < n->local->v.seen_ms + MEETING_MS)
		clu_buf_str(ret, "; this node has only just started, so it may still meet it; see fence_tool ls in a few seconds");
	else
		clu_buf_printf(ret, "; start the cluster there, or run cman_tool check; if it serves nothing, go on alone: fence_node %s",
			fdom_name(d, n->nodeid));
}

/* One whose agents run now, while this one's turn has come: they share a device, which serves one at a time. */
static const struct fdom_node *ahead(const struct fdom *d)
{
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].v.state == FDOM_V_FENCING)
			return &d->domain.nodes[i];
	return NULL;
}

/* The node that creates the domain begins the delay for itself alone. Its message takes a moment more. */
static bool master_may_delay(const struct fdom *d)
{
	return d->domain.master != d->self && d->local.created_ms && d->settings.timing.post_join_s > 0 &&
	       d->now_ms < d->local.created_ms + ((uint64_t)d->settings.timing.post_join_s + 1) * 1000;
}

static void due_text(const struct fdom *d, const struct fdom_node *n, struct clu_buf *ret)
{
	if (ahead(d))
		clu_buf_printf(ret, "%s fences %s first, with the same device", fdom_name(d, d->domain.master),
			fdom_name(d, ahead(d)->nodeid));
	else if (d->local.pair.on && d->domain.master != d->self && n->v.reason == FDOM_R_STARTUP)
		clu_buf_printf(ret, "%s started without it, and waits since it may be serving; restart it, or see fence_tool ls there",
			fdom_name(d, d->domain.master));
	else if (master_may_delay(d))
		clu_buf_printf(ret, "%s has just created the fence domain, and waits for post_join_delay", fdom_name(d, d->domain.master));
	else
		clu_buf_printf(ret, "%s is about to run its fence agent", fdom_name(d, d->domain.master));
}

void fdom_wait_text(const struct fdom *d, const struct fdom_node *n, struct clu_buf *ret)
{
	const struct fdom_verdict v = fdom_verdict(d, n, FDOM_STAGE_ATTEMPT);

	if (n->v.proof.how != FDOM_H_NONE) {
		proof_text(d, n, ret);
		return;
	}
	if (v.wait != FDOM_WAIT_MASTER &&
		(n->v.state == FDOM_V_FENCING ||
			(n->v.state == FDOM_V_FAILED && v.wait != FDOM_WAIT_QUORUM && v.wait != FDOM_WAIT_STOP))) {
		attempt_text(d, n, ret);
		return;
	}
	switch (v.wait) {
	case FDOM_WAIT_MASTER:
		clu_buf_str(ret, "no node is a member of the fence domain; join one with: fence_tool join");
		break;
	case FDOM_WAIT_QUORUM:
		quorum_text(d, &n->v, ret);
		break;
	case FDOM_WAIT_CONFIG:
		clu_buf_str(ret, "fenced has no cluster.conf yet; see that ccsd runs");
		break;
	case FDOM_WAIT_HUNG:
		clu_buf_str(ret, "this node hung; it waits for the news that it has missed");
		break;
	case FDOM_WAIT_TURN:
		turn_text(d, &n->local->v.race, v.at_ms, ret);
		break;
	case FDOM_WAIT_OTHER_FENCER:
		clu_buf_printf(ret, "%s, which may have fenced before and no longer may, has not stopped yet",
			fdom_name(d, fdom_yielding(&d->domain, n)));
		break;
	case FDOM_WAIT_HISTORY:
		clu_buf_str(ret, "it is back, and its fenced has not reported yet whether the node was restarted");
		break;
	case FDOM_WAIT_EXPULSION:
		clu_buf_str(ret, "it is being expelled from the cluster, and is fenced after that");
		break;
	case FDOM_WAIT_DELAY:
		delay_text(d, n, v.at_ms, ret);
		break;
	case FDOM_WAIT_DEVICES:
		if (*d->local.peer.device_error)
			clu_buf_printf(ret, "%s could not fence it yet: none of its fence methods answers: %s", fdom_name(d, v.by),
				d->local.peer.device_error);
		else
			clu_buf_str(ret, "two_node_delay: in a split that node fences first; its fence devices are being asked");
		break;
	case FDOM_WAIT_STOP:
		clu_buf_printf(ret, "it is back, and stops its services; it rejoins when they have stopped, or is fenced in %llu s",
			seconds_until(d, v.at_ms));
		break;
	case FDOM_WAIT_OUTAGE:
		clu_buf_printf(ret, "the network has failed: it is fenced within %llu s unless it returns first",
			seconds_until(d, v.at_ms));
		break;
	case FDOM_WAIT_SWITCH:
	case FDOM_WAIT_BOOT:
	case FDOM_WAIT_ADDRESSES:
		boot_text(d, n, &v, ret);
		break;
	case FDOM_WAIT_NEXT_MEMBER: /* only after an attempt */
	case FDOM_WAIT_NONE:
		due_text(d, n, ret);
		break;
	}
}
