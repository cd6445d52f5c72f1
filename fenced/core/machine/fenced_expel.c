/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Expulsion: ends corosync on a node that is fenced, or has to be, and is still in the cluster.
 *
 * An expulsion is meant for one incarnation of a node. corosync's own kill request names a node id only, and waits in the
 * sender's queue while the ring is broken: it would hit a node that has rebooted meanwhile. So the order is an EXPEL message,
 * addressed to the incarnation of the node's fenced, which ends its own corosync. The kill request is the fallback for a fenced
 * that is dead or hangs. It is never made while an agent may switch the node off, nor after a
 * ring change that may hide a reboot.
 */
#include <stdio.h>

#include "fenced_machine_priv.h"

#define GRACE_MS 1000 /* for the node to leave by itself */
#define DELIVERY_MS 1500 /* no agent starts while a kill request may be under way */
#define REPEAT_MS 10000

static uint64_t newest_ring(const struct fdom *d)
{
	return d->local.ring.quorum.seq > d->local.ring.view.seq ? d->local.ring.quorum.seq : d->local.ring.view.seq;
}

void fdom_expel_aim(struct fdom *d, struct fdom_node *n)
{
	if (!n->local->expel.aimed)
		n->local->expel = (struct fdom_expulsion){ .aimed = false };
	n->local->expel.aimed = n->present || fdom_is_up(d, n->nodeid);
	n->local->expel.ring_seq = newest_ring(d);
}

void fdom_expel_left(struct fdom *d, struct fdom_node *n, enum clu_left how)
{
	if (how == CLU_LEFT_NODE)
		n->local->expel = (struct fdom_expulsion){ .aimed = false };
	else
		n->local->expel.ring_seq = d->local.ring.view.seq;
	n->local->expel.sent = false;
}

/* Without a fenced in the group, a quick reboot shows only as a new ring. */
static void check_ring(struct fdom *d, struct fdom_node *n)
{
	if (n->local->expel.aimed && !n->present && newest_ring(d) > n->local->expel.ring_seq)
		n->local->expel = (struct fdom_expulsion){ .aimed = false };
}

/* A new fenced can precede the news of the ring that brought it. The expulsion rests until that fenced reports its boot. */
void fdom_expel_doubt(struct fdom *d, struct fdom_node *n)
{
	check_ring(d, n);
	n->local->expel.aimed = n->local->expel.aimed && n->present;
}

void fdom_expel(struct fdom *d, struct fdom_node *n, const char *why)
{
	if (!n->local->expel.aimed || n->local->expel.why)
		return;
	n->local->expel.why = why;
	n->local->expel.due_ms = d->now_ms + GRACE_MS;
}

static void send_alive(struct fdom *d)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	m.kind = HAWSER__FDOM_KIND__FDOM_ALIVE;
	m.boot = d->opt.boot;
	fdom_send(d, &m);
}

void fdom_expel_fenced(struct fdom *d, struct fdom_node *n)
{
	static const char why[] = "it was declared fenced, and is still a cluster member";

	check_ring(d, n);
	if (!n->local->expel.aimed)
		return;
	fdom_expel(d, n, why);
	n->local->expel.due_ms = d->now_ms + GRACE_MS;
	if (n->nodeid != d->self || d->local.end_ms)
		return;
	if (!*n->done.power) {
		clu_out_kill_node(d->out, d->self, why);
		return;
	}
	/* The others learn of the wrong outlet first. */
	send_alive(d);
	d->local.end_ms = d->now_ms + FDOM_HUNG_MS;
}

/* The others restart this node's services without waiting for a stop: it has to be as dead as they believe. */
static void end_self(struct fdom *d)
{
	d->local.end_ms = CLU_NEVER;
	if (d->local.services.count || fdom_is_held(d))
		clu_out_fatal(d->out, CLU_FATAL_RESET,
			"a power device reported this node as switched off, and it still runs: the machine is reset; "
			"check the cabling and the ports in cluster.conf");
	else
		clu_out_kill_node(d->out, d->self, "a power device reported it as switched off, and it still runs");
}

void fdom_expel_heard(struct fdom *d, struct fdom_node *n, uint64_t boot)
{
	if (!n->local->expel.aimed) {
		n->local->expel.aimed = n->local->expel.why && boot && boot == n->boot &&
					newest_ring(d) <= n->local->expel.ring_seq;
		n->local->expel.why = n->local->expel.aimed ? n->local->expel.why : NULL;
	}
	if (!boot)
		return;
	if (boot == n->off_boot) {
		snprintf(n->alarm, sizeof(n->alarm),
			"it was not restarted, though %s reported it as switched off; another machine may have lost its power: "
			"check the cabling and cluster.conf",
			n->done.power);
		clu_out_note(d->out, CLU_CRIT, "fdom.wrong_outlet", fdom_name(d, n->nodeid), "fenced", "alive", n->alarm,
			"nodeid=%u", n->nodeid);
		d->changed = true;
	}
	n->off_boot = 0;
}

void fdom_on_alive(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_edit(d, from);

	if (n)
		fdom_expel_heard(d, n, m->boot);
	if (from == d->self && d->local.end_ms && d->local.end_ms != CLU_NEVER)
		end_self(d);
}

void fdom_on_expel(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	const struct fdom_node *n = fdom_find(d, m->nodeid);

	if (!n || !n->present || n->incarnation != m->incarnation) {
		d->local.ignored++;
		return;
	}
	clu_out_note(d->out, CLU_WARNING, "fdom.expel", fdom_name(d, n->nodeid), "", "expelled", m->why, "nodeid=%u by=%u",
		n->nodeid, from);
	if (n->nodeid == d->self && !d->local.end_ms)
		clu_out_kill_node(d->out, d->self, m->why);
}

static void send_expel(struct fdom *d, struct fdom_node *n)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	m.kind = HAWSER__FDOM_KIND__FDOM_EXPEL;
	m.nodeid = n->nodeid;
	m.incarnation = n->incarnation;
	m.why = (char *)n->local->expel.why;
	fdom_send(d, &m);
	n->local->expel.sent = true;
}

static bool is_ours(const struct fdom *d, const struct fdom_node *n)
{
	return n->local->expel.aimed && n->local->expel.why && d->local.admitted && fdom_gate(d) && fdom_is_killer(d, n->nodeid);
}

/* By nodes, since fenced does not know their votes. */
static bool is_majority_without_victims(const struct fdom *d)
{
	unsigned healthy = 0;

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		healthy += n->present && n->v.state == FDOM_V_NONE;
	return 2 * healthy > d->domain.n_nodes;
}

/*
 * The victim's vote may be what keeps this side quorate. Without quorum its agent would be stopped, and a node without corosync
 * that nobody can fence never returns. Then the first attempt at fencing goes ahead of the expulsion.
 */
static bool is_fenced_first(const struct fdom *d, const struct fdom_node *n)
{
	if (n->v.attempts || !d->domain.master || n->v.reason == FDOM_R_PROCESS || is_majority_without_victims(d))
		return false;
	if (n->v.state == FDOM_V_FENCING || n->local->v.begun)
		return true;
	return n->v.state == FDOM_V_WAITING && fdom_verdict(d, n, FDOM_STAGE_ATTEMPT).at_ms <= d->now_ms;
}

/* A node that hung may not have read the latest ring yet. */
static uint64_t kill_due(const struct fdom *d, const struct fdom_node *n)
{
	if (!is_ours(d, n) || n->v.state == FDOM_V_FENCING || n->local->v.begun)
		return CLU_NEVER;
	return n->local->expel.due_ms > d->local.distrust_until_ms ? n->local->expel.due_ms : d->local.distrust_until_ms;
}

void fdom_expel_progress(struct fdom *d)
{
	if (d->local.end_ms && d->local.end_ms <= d->now_ms)
		end_self(d);
	for (struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		check_ring(d, n);
		if (n->present && !n->local->expel.sent && is_ours(d, n) && !is_fenced_first(d, n))
			send_expel(d, n);
		if (kill_due(d, n) > d->now_ms)
			continue;
		clu_out_kill_node(d->out, n->nodeid, n->local->expel.why);
		n->local->expel.due_ms = d->now_ms + REPEAT_MS;
		if (n->v.state != FDOM_V_NONE)
			n->local->v.expelled_ms = d->now_ms + DELIVERY_MS;
	}
}

uint64_t fdom_expel_deadline(const struct fdom *d)
{
	uint64_t first = d->local.end_ms ? d->local.end_ms : CLU_NEVER;

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (kill_due(d, n) < first)
			first = kill_due(d, n);
	return first;
}
