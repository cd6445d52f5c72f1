/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A member shuts down: which of its services are stopped, and which are left running. */
#include "rg_machine_priv.h"

/* Is there a member that stays, and will know where frozen services run? */
static bool anyone_stays(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].present && !rg->cluster.nodes[i].leaving)
			return true;
	return false;
}

/*
 * A frozen service runs on while another rgmanager knows of it. When the last one leaves, those that come later would
 * start it elsewhere: where there still is an rgmanager, it is stopped. What runs on where there is none any more
 * nobody can stop; the operator is told.
 */
static void nobody_stays(struct rg *rg, const struct rg_node *last)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (rg_is_left_alone(s) && rg_is_member(&rg->cluster, s->owner))
			rg_svc_stop(rg, s, RG_W_RELOCATE, "it is frozen, but no rgmanager is left that would know where "
							  "it runs");
	}
	for (unsigned i = 0; i < rg->cluster.n_nodes && last->nodeid == rg->self; i++)
		if (rg->cluster.nodes[i].left_behind)
			rg_note_node(rg, CLU_WARNING, "rg.forgotten", rg->cluster.nodes[i].nodeid, "", "",
				"frozen services run on there, and with "
				"this rgmanager the last one ends that knows it: it is written down here, but a cluster that begins anew "
				"without this node may have to wait for that one; start rgmanager there first");
}

/* A frozen service runs on, so what it needs must run on too. */
static void freeze_needed(struct rg *rg, const struct rg_node *n)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];
		const struct rg_svc *user = s->owner == n->nodeid ? rg_frozen_dependent(&rg->cluster, s) : NULL;

		if (!user || s->flags & RG_FLAG_FROZEN)
			continue;
		rg_svc_set_frozen(s, true);
		clu_out_note(rg->out, CLU_WARNING, "rg.frozen", s->name, "", "frozen",
			"its rgmanager ends, and a frozen service needs it; unfreeze it afterwards (clusvcadm -U)", "for=%s", user->name);
	}
}

void rg_apply_leaving(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m)
{
	n->leaving = true;
	freeze_needed(rg, n);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (s->owner == n->nodeid && rg_is_left_alone(s) && m->stops_frozen && !rg->cluster.maintenance)
			rg_svc_stop(rg, s, RG_W_RELOCATE, "it is frozen, but nobody could write down where it runs");
		if (s->owner == n->nodeid && !rg_is_left_alone(s) && (s->state == RG_STARTING || s->state == RG_STARTED))
			rg_svc_stop(rg, s, RG_W_RELOCATE, "its node shuts rgmanager down");
	}
	if (!anyone_stays(rg) && !rg->cluster.maintenance)
		nobody_stays(rg, n);
}
