/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who is missing when quorum comes back.
 *
 * Two majorities of nodes always share one that knows what happened, and that a node was fenced before stays true for
 * whoever has quorum. With a quorum disk they need not: while this partition had no quorum, nodes that it holds to be
 * off may have been started, and have run services with the disk's votes. So whoever is missing then is a victim anew.
 *
 * Not so when quorum comes back to the very ring that had lost it, as after a short failure of the disk. Others that had it
 * meanwhile would first have had to fence every node of this ring, and none has been: they have run nothing. Nobody who
 * was shut down in order is started for that. The same holds for the ring that an orderly leave has left without quorum.
 *
 * With qnetd the ring may change too, if a witness is still here: a member that has had quorum, and has seen no victim since.
 * Every missing node has then left in order or was fenced, so it can run something only in a domain that has fenced the witness.
 * Each fence method of the witness would have ended its fenced, which still runs. So it reports that nobody is missing.
 * A node that is fenced at its storage runs on, and is no witness. Nor is one whose watchdog was not armed all the time.
 */
#include "fenced_machine_priv.h"

#define WITNESS_MS 3000 /* a new member waits so long for the report of a witness */

unsigned fdom_absent_nodes(const struct fdom *d, uint32_t *ret)
{
	struct clu_conf_node nodes[FDOM_MAX_NODES];
	unsigned n = d->conf ? clu_conf_nodes(d->conf, nodes, FDOM_MAX_NODES) : 0, n_ret = 0;

	for (unsigned i = 0; i < n && i < FDOM_MAX_NODES && !d->settings.clean_start; i++) {
		bool up = nodes[i].nodeid == d->self;

		for (unsigned j = 0; j < d->local.ring.n_up; j++)
			up |= d->local.ring.up[j] == nodes[i].nodeid;
		if (!up && (!d->settings.skip_undefined || fence_method_count(d->conf, nodes[i].name)))
			ret[n_ret++] = nodes[i].nodeid;
	}
	return n_ret;
}

void fdom_absent_lost(struct fdom *d, uint64_t ring_seq)
{
	if (!d->local.absent.lost_since)
		d->local.absent.lost_seq = ring_seq;
	d->local.absent.lost_since = true;
	d->local.absent.counting = false;
}

void fdom_absent_gained(struct fdom *d)
{
	if (d->local.absent.lost_since && d->local.absent.lost_seq == d->local.ring.quorum.seq) {
		d->local.absent.lost_since = false;
		return;
	}
	/* Others may have heard of it sooner, and have said it already. A newcomer knows nothing that could be outdated. */
	d->local.absent.counting = d->settings.disk && fdom_is_member(d) &&
				   (d->local.absent.lost_since || d->local.absent.counted_seq != d->local.ring.quorum.seq);
	d->local.absent.wait_ms = 0;
	if (d->local.lease.voters.arbiter && !d->local.stateful && d->domain.complete && fdom_next_member(&d->domain, d->self))
		d->local.absent.wait_ms = d->now_ms + WITNESS_MS;
}

static bool fencing_stops_this_node(const struct fdom *d)
{
	struct fence_plan *plan = NULL;
	unsigned stop = 0, spare = 0;

	if (fence_plan_build(d->conf, fdom_name(d, d->self), FENCE_PLAN_FENCE, d->settings.timing.agent_timeout_s, &plan) < 0)
		return false;
	for (const struct fence_method *m = plan->methods; m < plan->methods + plan->n_methods; m++) {
		const bool stops = m->cuts & (FENCE_CUTS_POWER | FENCE_CUTS_KDUMP | FENCE_CUTS_WATCHDOG);

		stop += !m->error && stops;
		spare += !m->error && !stops;
	}
	fence_plan_free(plan);
	return stop && !spare;
}

static void update_witness(struct fdom *d)
{
	const struct fdom_lease *l = &d->local.lease;
	const bool dog_fails = l->wanted && (l->state != FDOM_DOG_ARMED || l->unfed || fdom_lease_obstacle(d));

	if (!l->voters.arbiter || !fdom_is_member(d) || fdom_victim_count(&d->domain) || dog_fails)
		d->local.absent.witness = false;
	else if (d->local.stateful && fdom_gate(d) && !d->local.absent.counting)
		d->local.absent.witness = true;
}

static bool is_witness(const struct fdom *d)
{
	return d->local.absent.witness && fencing_stops_this_node(d);
}

/* A witness repeats its report for a node that has joined since: that one may get the vote of qnetd later. */
static bool is_report_due(const struct fdom *d)
{
	const struct fdom_absent *a = &d->local.absent;

	if (a->count_sent || !fdom_gate(d))
		return false;
	if (a->counting)
		return d->now_ms >= a->wait_ms;
	return a->newcomer && a->counted_seq == d->local.ring.quorum.seq && is_witness(d);
}

/* Every member to whom it came back says it; the first word counts. */
void fdom_absent_progress(struct fdom *d)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;
	uint32_t absent[FDOM_MAX_NODES];
	bool due;

	update_witness(d);
	due = is_report_due(d);
	d->local.absent.newcomer = false;
	if (!due)
		return;
	m.kind = HAWSER__FDOM_KIND__FDOM_ABSENT;
	m.count_no = d->domain.count_no;
	m.view_no = d->domain.view_no;
	m.ring_seq = d->local.ring.quorum.seq;
	m.absent = absent;
	m.n_absent = is_witness(d) ? 0 : fdom_absent_nodes(d, absent);
	d->local.absent.count_sent = true;
	fdom_send(d, &m);
}

void fdom_on_absent(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	/* One that waited while nodes were lost says who was missing before: it is said again, if nobody else has. */
	if (m->count_no != d->domain.count_no || m->view_no != d->domain.view_no) {
		d->local.absent.count_sent = d->local.absent.count_sent && from != d->self;
		d->local.ignored++;
		return;
	}
	d->domain.count_no++;
	d->local.absent.counting = d->local.absent.count_sent = d->local.absent.lost_since = false;
	d->local.absent.counted_seq = m->ring_seq;
	d->changed = true;
	for (size_t i = 0; i < m->n_absent; i++) {
		struct fdom_node *n = fdom_get(d, m->absent[i]);

		if (!n || n->present || n->v.state != FDOM_V_NONE)
			continue;
		fdom_victim_add(d, n, FDOM_R_ABSENT, NULL);
		fdom_delay_begin(d, n, true);
	}
}
