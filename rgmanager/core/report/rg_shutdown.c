/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An rgmanager that ends in order: what it stops, what it leaves running, and who has to know that first. */
#include "rg_preflight.h"
#include "rg_report_priv.h"

#define STANDBY_S 60u
#define CHECK_S 3u

/* The next of this node's primaries, from *at on, whose succession is `least` or a later value. */
static const struct rg_svc *next_unprotected(const struct rg *rg, enum rg_succession least, unsigned *at)
{
	const struct rg_cluster *c = &rg->cluster;

	while (rg->admitted && rg->local_quorate && !rg->corosync_gone && *at < c->n_svcs) {
		const struct rg_svc *s = c->svcs[(*at)++];

		if (s->sync && s->owner == rg->self && s->state == RG_STARTED && !rg_is_left_alone(s) &&
			rg_succession_of(c, s) >= least)
			return s;
	}
	return NULL;
}

void rg_shutdown_ask(struct rg *rg)
{
	const struct rg_svc *s;

	if (rg->shutdown || rg->shutdown_by_ms)
		return;
	rg->shutdown_by_ms = rg->now_ms + STANDBY_S * 1000;
	for (unsigned at = 0; (s = next_unprotected(rg, RG_SUCCESSION_PENDING, &at));)
		clu_out_note(rg->out, CLU_NOTICE, "rg.shutdown", s->name, "", "waiting",
			"no standby is in sync yet, so the shutdown waits for one", "limit_s=%u", STANDBY_S);
}

/* Until when the shutdown waits for a check; 0: it does not. The others know of a disk mounted by hand only from that check. */
static uint64_t check_by_ms(const struct rg *rg)
{
	const uint64_t end_ms = rg->shutdown_by_ms - (STANDBY_S - CHECK_S) * 1000;

	return rg->shutdown_by_ms && rg->now_ms < end_ms && rg_preflight_lags(rg) ? end_ms : 0;
}

/* A standby that has just started needs its primary to get in sync. Until then this node goes on as usual. */
void rg_shutdown_begin(struct rg *rg)
{
	const struct rg_svc *s;

	if (!rg->shutdown_by_ms || check_by_ms(rg) ||
		(rg->now_ms < rg->shutdown_by_ms && next_unprotected(rg, RG_SUCCESSION_PENDING, &(unsigned){ 0 })))
		return;
	rg->shutdown_by_ms = 0;
	rg->shutdown = true;
	for (unsigned at = 0; (s = next_unprotected(rg, RG_SUCCESSION_FAILS, &at));)
		clu_out_note(rg->out, CLU_WARNING, "rg.shutdown", s->name, "", "no standby",
			"no standby is in sync, so the service stays down until rgmanager runs on this node again", NULL);
}

uint64_t rg_shutdown_begin_deadline(const struct rg *rg)
{
	return check_by_ms(rg) ?: rg->shutdown_by_ms ?
						     : CLU_NEVER;
}

bool rg_nothing_here(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (s->local->op.kind ||
			(s->local->active && !s->local->stop_failed && (!rg_is_left_alone(s) || rg->corosync_gone)))
			return false;
		/* In order, the group has to agree; alone, only what runs here counts. */
		if (!rg->corosync_gone && s->owner == rg->self && rg_state_active(s->state) && !rg_is_left_alone(s))
			return false;
		/* What is on its way here is stopped when it has arrived. */
		if (!rg->corosync_gone && s->moving == rg->self && s->state != RG_FAILED && !(s->flags & RG_FLAG_FROZEN))
			return false;
	}
	return true;
}

/* After a merge the group drops the result of a stop that began before. It hears of a failure only with RG_M_READY. */
static bool is_unheard_leftover(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	bool heard = s->local->excused || (s->state == RG_FAILED && rg_ledger_has(s, rg->self, RG_UNATTENDED));

	return s->local->active && s->local->stop_failed && me && !me->ready && !heard;
}

static bool is_leftover(const struct rg *rg, const struct rg_svc *s)
{
	return (s->local->active && s->local->stop_failed && s->state == RG_FAILED) || is_unheard_leftover(rg, s);
}

/*
 * What could not be stopped is tried once more before nobody here looks after it: others know of it, but only until they
 * are lost themselves. true while that goes on.
 */
static bool last_try(struct rg *rg)
{
	bool any = false;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (s->local->last_try || !is_leftover(rg, s))
			continue;
		s->local->last_try = any = true;
		rg_op_begin(rg, s, RG_OP_STOP, 0);
		rg_op_run(rg, s);
	}
	rg_slots_fill(rg);
	return any && !rg_nothing_here(rg);
}

/*
 * What could not be stopped may be active here. Unless another member knows it, the next rgmanager of the
 * cluster would start it elsewhere.
 */
static bool leaves_untold_leftover(const struct rg *rg)
{
	bool alone = !rg_has_member(&rg->cluster, rg->self);

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (alone ? is_leftover(rg, rg->cluster.svcs[i]) : is_unheard_leftover(rg, rg->cluster.svcs[i]))
			return true;
	return false;
}

/* false: a member that stays has not written it down yet. */
static bool all_have_kept(const struct rg *rg)
{
	for (const struct rg_node *n = rg->cluster.nodes; n < rg->cluster.nodes + rg->cluster.n_nodes; n++)
		if (n->present && !n->leaving && n->nodeid != rg->self && !rg_ids_has(&rg->kept, n->nodeid))
			return false;
	return true;
}

/*
 * What runs on here stands on the disks of those that stay before this daemon is gone: they may crash in the next
 * moment. Disks that hang or are full are not waited for long; what is on none is stopped, if it can be.
 */
static bool others_know(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_LEAVING, NULL);

	if (!rg_left_by(rg, rg->self))
		return true;
	if (!rg->keep_by_ms)
		rg->keep_by_ms = rg->now_ms + RG_KEEP_MS;
	if (!all_have_kept(rg) && rg->now_ms < rg->keep_by_ms)
		return false;
	if (rg->kept.n || !rg_runs_frozen_service(&rg->cluster, rg->self))
		return true;
	if (!rg->stop_asked) {
		m.stops_frozen = true;
		rg_send(rg, &m);
	}
	rg->stop_asked = true;
	return false;
}

uint64_t rg_shutdown_deadline(const struct rg *rg)
{
	return !rg->exiting && !rg->stop_asked && rg->now_ms < rg->keep_by_ms ? rg->keep_by_ms : CLU_NEVER;
}

void rg_say_leaving(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_LEAVING, NULL);
	struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	bool hands_over;

	/* Without corosync this daemon ends in any case, and what it could not stop counts for more: corosync_gone(). */
	if (!rg->shutdown || rg->exiting || rg->corosync_gone)
		return;
	if (rg->admitted && (!me || !me->leaving)) {
		if (!rg->leave_asked) {
			rg_send(rg, &m);
		}
		rg->leave_asked = true;
		return;
	}
	/* In maintenance mode cluster.conf keeps every later rgmanager from starting what is left here. */
	hands_over = rg->admitted && !rg->cluster.maintenance;
	if (!rg_nothing_here(rg) || (hands_over && (last_try(rg) || !others_know(rg))) || !rg_record_flushed(rg))
		return;
	rg->exiting = true;
	rg_ask_fence_last(rg);
	if (hands_over && leaves_untold_leftover(rg))
		clu_out_fatal(rg->out, CLU_FATAL_RESET,
			"a service here could not be stopped, and no other rgmanager is left "
			"that knows it: the machine is reset. Disable what has failed first (clusvcadm -d) to avoid that");
	else if (rg->admitted)
		clu_out_leave(rg->out);
	else
		clu_out_exit(rg->out);
}
