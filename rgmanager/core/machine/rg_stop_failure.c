/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * on_stop_failure="fence". The service is failed as after any failed stop, and another member asks fenced for the node
 * (rg_recovery_report.c). Only the confirmed fencing recovers the service. A fencing that was ruled out once stays so, since an
 * operator may be at work on that node.
 *
 * __on_failure="fence" asks for the same after a failed check. The service stays recoverable until its node is lost, whatever its
 * stop reports. If the fencing is ruled out meanwhile, the stop runs again, and the usual recovery follows.
 */
#include "rg_machine_priv.h"

static bool was_to_start_again(const struct rg_svc *s)
{
	return s->policy && !s->decision.disabled.on && !(s->flags & RG_FLAG_FROZEN) &&
	       (s->want == RG_W_RESTART || s->want == RG_W_RELOCATE || s->want == RG_W_RECOVER || s->want == RG_W_LATER);
}

/* NULL: the node is to be fenced. */
static const char *why_not_fenced(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	bool by_check = s->state == RG_RECOVERABLE;

	if (c->maintenance || rg_maintenance_asked(c))
		return "the cluster is in maintenance mode";
	if (!was_to_start_again(s) || !(by_check ? rg_has(c, RG_F_CHECK_FENCES) : s->policy->stop_failure_fences))
		return "the service was to stay stopped";
	if (!c->quorate || c->locked || rg_switched_off(c))
		return "no service may start now";
	if (by_check ? s->moving : rg_ledger_nodes(s, RG_UNATTENDED).n != 1)
		return "it may be active on another node too";
	if (by_check && (s->failures > 1 || !rg_takes_part(rg_node_find(c, nodeid))))
		return s->failures > 1 ? "it has not run stably since its last failure" : "the node is leaving";
	if (!rg_rm_has_fencing(c->rm, nodeid))
		return "the node has no fence device";
	if (rg_runs_frozen_service(c, nodeid))
		return "a frozen service runs there";
	return rg_why_no_standby(c, s, nodeid);
}

static void note(struct rg *rg, const struct rg_svc *s, uint32_t nodeid, const char *to, const char *why)
{
	const char *event = s->state == RG_RECOVERABLE ? "rg.check_failure" : "rg.stop_failure";

	clu_out_note(rg->out, CLU_WARNING, event, s->name, "", to, why, "node=%s", rg_node_name(rg, nodeid));
}

static void fence_unless(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why_not, const char *why)
{
	if (why_not) {
		note(rg, s, nodeid, "not fenced", why_not);
		return;
	}
	s->fence_at = nodeid;
	s->fence_due = rg->recoveries_due = true;
	note(rg, s, nodeid, "fencing", why);
}

void rg_stop_failure_begin(struct rg *rg, struct rg_svc *s, uint32_t nodeid, bool stuck)
{
	const char *why_not;

	/* The fencing that another service has asked for ends this one too. */
	if (rg_is_to_be_fenced(&rg->cluster, nodeid) && was_to_start_again(s) && rg_ledger_nodes(s, RG_UNATTENDED).n == 1)
		s->fence_at = nodeid;
	if (s->fence_at || !s->policy || !s->policy->stop_failure_fences)
		return;
	why_not = why_not_fenced(&rg->cluster, s, nodeid);
	if (!why_not && !stuck)
		why_not = "no resource that had started well has failed to stop";
	fence_unless(rg, s, nodeid, why_not, "its stop has failed, and cluster.conf says on_stop_failure=\"fence\"");
}

void rg_check_failure_begin(struct rg *rg, struct rg_svc *s)
{
	const char *why_not = why_not_fenced(&rg->cluster, s, s->owner);

	fence_unless(rg, s, s->owner, why_not, "its check has failed, and cluster.conf says __on_failure=\"fence\"");
}

/* fenced may have been asked already, so fence_at stays. */
void rg_stop_failure_review(struct rg *rg, struct rg_svc *s)
{
	const struct rg_node *n = rg_node_find(&rg->cluster, s->fence_at);
	const char *why_not = why_not_fenced(&rg->cluster, s, s->fence_at);

	if (!why_not || (s->state == RG_RECOVERABLE && (!n || !n->present || n->lost)))
		return;
	s->fence_due = false;
	note(rg, s, s->fence_at, "not asked for again", why_not);
	if (s->state == RG_RECOVERABLE && rg_has(&rg->cluster, RG_F_CHECK_FENCES))
		rg_svc_apply(rg, s, RG_E_STOP, s->owner, "its check has failed, and its node is not fenced: %s", why_not);
}

void rg_stop_failures_end(struct rg *rg, uint32_t nodeid, bool recover)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (s->fence_at != nodeid || s->state == RG_RECOVERABLE)
			continue;
		s->fence_at = 0;
		s->fence_due = false;
		if (!recover || s->gone)
			continue;
		rg_route_begin(s, RG_W_RECOVER);
		rg_svc_apply(rg, s, RG_E_RESET, 0, "it had failed to stop on %s, where it is known to be down now",
			rg_node_name(rg, nodeid));
		rg_svc_arm(s, true);
	}
}
