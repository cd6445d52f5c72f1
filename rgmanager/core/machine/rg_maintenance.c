/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Maintenance mode. It is a setting of cluster.conf, which a node that was off waits for (rg_conf_wait()).
 *
 *     ON         <rm maintenance="1">: every service is frozen, and a member that joins stops nothing
 *     SURVEY     the attribute is gone: each member gets an unchecked entry for each service (rg_sighting.c), and
 *                looks when each node is a member or is fenced
 *     TAKEOVER   a service belongs to the node where it runs whole; each member stops all others once, and is ready again
 *
 * A change of members or of cluster.conf begins the survey anew. The services carry the ordinary frozen flag and stand in
 * the notes of rg_ledger_file.c. So they stay frozen if the attribute goes while no rgmanager runs.
 */
#include "rg_machine_priv.h"

static void enter(struct rg *rg, enum rg_maintenance phase, const char *why)
{
	struct rg_cluster *c = &rg->cluster;

	clu_out_note(rg->out, CLU_NOTICE, "rg.maintenance", "maintenance", rg_maintenance_name(c->maintenance),
		rg_maintenance_name(phase), why, NULL);
	c->maintenance = phase;
	rg->decisions.stale = true;
}

void rg_survey_again(struct rg *rg)
{
	struct rg_cluster *c = &rg->cluster;

	if (c->maintenance == RG_MAINT_TAKEOVER)
		enter(rg, RG_MAINT_SURVEY, "the members or cluster.conf have changed");
	rg_survey_invalidate(c);
}

static void begin(struct rg *rg)
{
	/* From now on only its record tells that an operator has frozen a service. */
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		rg_decision_derive(rg, rg->cluster.svcs[i]);
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		rg->peers[i].off_said = false;
	enter(rg, RG_MAINT_ON, "no service is started, stopped or checked");
}

static void know_all_nodes(struct rg *rg)
{
	struct clu_conf_node nodes[RG_MAX_NODES];
	unsigned n = clu_conf_nodes(rg->cluster.rm->conf, nodes, RG_MAX_NODES);

	for (unsigned i = 0; i < n; i++)
		(void)rg_node_get(rg, nodes[i].nodeid);
}

/* A start or a stop that is under way ends first. */
static void freeze(struct rg *rg, struct rg_svc *s)
{
	if (s->state == RG_STARTED) {
		rg_svc_set_frozen(s, true);
	} else if (!s->gone && rg_is_at_rest(s)) {
		(void)rg_decision_holds(rg, s);
		rg_svc_set_frozen(s, true);
		if (rg_guest_unchecked_on(s))
			rg_ledger_forget(s, 0, RG_SIGHTINGS);
		rg_svc_answer_frozen(rg, s);
	}
}

/* The node on which the service runs on; 0: it is stopped everywhere. */
static uint32_t keeper_of(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_node *owner = s->state == RG_STARTED ? rg_node_find(c, s->owner) : NULL;
	const struct rg_ids seen = rg_ledger_nodes(s, 1u << RG_SEEN);

	if (s->state == RG_FAILED || (rg_state_active(s->state) && !owner) || (s->decision.disabled.on && !owner))
		return 0;
	if (seen.n == 1)
		return seen.id[0];
	/* What is in doubt is left to its regular checks and its recovery policy. */
	return owner && owner->present && (s->decision.frozen.on || rg_ledger_has(s, s->owner, RG_SIGHTINGS)) ? s->owner : 0;
}

/* An owner that is not the keeper gives the service up with its RG_M_READY, after it has stopped it. */
static void take_over(struct rg *rg, struct rg_svc *s)
{
	uint32_t keeper = keeper_of(&rg->cluster, s);

	if (keeper && (keeper != s->owner || s->noted)) {
		s->noted = false;
		s->flags &= ~RG_FLAG_PARTIAL;
		rg_route_clear(s);
		rg_svc_apply(rg, s, RG_E_FOUND, keeper, "it was found running on %s after maintenance", rg_node_name(rg, keeper));
	}
	/* Every other node stops it, so no migration is left open. */
	if (s->state != RG_FAILED)
		rg_route_forget_migration(s);
	s->init_wait.n = s->late.n = 0;
	s->local->settle = keeper == rg->self ? RG_SETTLE_KEEP : RG_SETTLE_STOP;
	rg->settle_due = true;
}

static void begin_takeover(struct rg *rg)
{
	struct rg_cluster *c = &rg->cluster;

	enter(rg, RG_MAINT_TAKEOVER, "all nodes have told what runs there");
	/* A note may have come after its node's fencing. */
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (c->nodes[i].known_off)
			rg_left_over(rg, &c->nodes[i], NULL);
	for (unsigned i = 0; i < c->n_svcs; i++) {
		freeze(rg, c->svcs[i]);
		if (!c->svcs[i]->gone)
			take_over(rg, c->svcs[i]);
	}
	for (unsigned i = 0; i < c->n_nodes; i++)
		c->nodes[i].ready = false;
	rg->ready_sent = false;
}

static void end(struct rg *rg)
{
	struct rg_cluster *c = &rg->cluster;

	enter(rg, RG_MAINT_OFF, "the services are managed again");
	for (unsigned i = 0; i < c->n_nodes; i++)
		c->nodes[i].surveyed = c->nodes[i].known_off = false;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		struct rg_svc *s = c->svcs[i];

		if (s->gone || (!s->decision.frozen.on && !s->noted))
			rg_svc_unfreeze(s);
	}
}

/* Before the survey: another service may have its resources now. */
static void stop_removed(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (s->gone && s->state == RG_STARTED && rg_is_member(&rg->cluster, s->owner))
			rg_svc_stop(rg, s, RG_W_REMOVE, "removed from cluster.conf");
	}
}

void rg_maintenance_advance(struct rg *rg)
{
	struct rg_cluster *c = &rg->cluster;

	if (rg_maintenance_asked(c) && !c->maintenance) {
		begin(rg);
	} else if (rg_maintenance_asked(c) && c->maintenance != RG_MAINT_ON) {
		enter(rg, RG_MAINT_ON, "cluster.conf asks for it again");
	} else if (!rg_maintenance_asked(c) && c->maintenance == RG_MAINT_ON) {
		enter(rg, RG_MAINT_SURVEY, "cluster.conf ends it: the nodes check what runs");
		rg_survey_again(rg);
	}
	if (!c->maintenance)
		return;
	know_all_nodes(rg);
	if (c->maintenance == RG_MAINT_SURVEY)
		stop_removed(rg);
	for (unsigned i = 0; i < c->n_svcs; i++)
		freeze(rg, c->svcs[i]);
	if (c->maintenance == RG_MAINT_SURVEY && rg_survey_may_run(c) && !rg_maintenance_laggard(c))
		begin_takeover(rg);
	else if (c->maintenance == RG_MAINT_TAKEOVER && !rg_maintenance_laggard(c))
		end(rg);
}
