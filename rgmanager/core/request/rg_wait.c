/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a service waits for, and the command that ends the wait. */
#include "clu_preflight.h"
#include "rg_preflight.h"
#include "rg_request_priv.h"

#define REMEDY_STEPS_MAX 8 /* services that one remedy follows */

const char *rg_missing_part(const struct rg *rg, const struct rg_svc *s)
{
	if (s->state != RG_STARTED)
		return NULL;
	if (s->owner == rg->self && *s->local->lack)
		return s->local->lack;
	return rg_lack_at(s, s->owner);
}

static bool waits_for_look(const struct rg *rg, const struct rg_svc *s, struct clu_buf *wait)
{
	if (!rg_guest_unchecked_on(s))
		return false;
	if (s->policy && !s->policy->has_guest) {
		clu_buf_printf(wait, "the other nodes to have none of its disks mounted%s%s", s->local->look_fault.len ? "; " : "",
			clu_buf_text(&s->local->look_fault));
		return true;
	}
	clu_buf_printf(wait, "%s to check that the guest does not run there", rg_node_name(rg, rg_guest_unchecked_on(s)));
	if (s->local->look_fault.len)
		clu_buf_printf(wait, " (%s; repair that node, or drain it)", s->local->look_fault.data);
	return true;
}

static void remedy_of_absence(const struct rg *rg, uint32_t nodeid, struct clu_remedy *remedy)
{
	if (rg_ids_has(&rg->up, nodeid)) /* it may be booting, and serve before a fencing takes effect */
		clu_buf_printf(&remedy->text, "start rgmanager on %s; if that fails, fence that node", rg_node_name(rg, nodeid));
	else
		clu_remedy_add(remedy, CLU_DO_FENCE, rg_node_name(rg, nodeid));
}

static void waits_for_victim(struct rg *rg, uint32_t nodeid, struct clu_buf *wait, struct clu_remedy *remedy)
{
	const Hawser__FencedVictim *v = clu_lost_victim(rg->fence, nodeid);
	const struct rg_node *n = rg_node_find(&rg->cluster, nodeid);
	const bool has_rgmanager = n && n->present;

	clu_buf_printf(wait, "%s%s to be fenced", wait->len ? "; " : "", rg_node_name(rg, nodeid));
	if (v && *v->why)
		clu_buf_printf(wait, ": %s", v->why);
	else if (!v && !has_rgmanager && rg_ids_has(&rg->up, nodeid))
		clu_buf_str(wait, ", or its rgmanager to start anew");
	if (remedy->text.len)
		return;
	if (v && *v->remedy)
		clu_remedy_add(remedy, CLU_DO_CONFIRM_OFF, rg_node_name(rg, nodeid));
	else if (has_rgmanager)
		clu_remedy_add(remedy, CLU_DO_FENCE, rg_node_name(rg, nodeid));
	else
		remedy_of_absence(rg, nodeid, remedy);
}

static void waits_for_fencing(struct rg *rg, struct clu_buf *wait, struct clu_remedy *remedy)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		const struct rg_node *n = &rg->cluster.nodes[i];

		if (!n->lost)
			continue;
		/* It is back, and says by itself when nothing runs there any more. */
		if (n->present && !clu_lost_victim(rg->fence, n->nodeid)) {
			clu_buf_printf(wait, "%s%s to confirm that its services are stopped", wait->len ? "; " : "",
				rg_node_name(rg, n->nodeid));
			continue;
		}
		waits_for_victim(rg, n->nodeid, wait, remedy);
	}
}

/* Known from a disk only: it ends when each node where it may be active has said, or is known, to run nothing. */
static void waits_for_word(struct rg *rg, const struct rg_svc *s, struct clu_buf *wait, struct clu_remedy *remedy)
{
	const struct rg_ids left = rg_ledger_nodes(s, RG_UNATTENDED);

	for (unsigned i = 0; i < left.n; i++)
		clu_buf_printf(wait, "%s%s", i ? ", " : "rgmanager to be started on ", rg_node_name(rg, left.id[i]));
	clu_buf_printf(wait, ": %s", s->why);
	remedy_of_absence(rg, left.id[0], remedy);
}

static void remedy_of_update(struct clu_remedy *remedy, const char *with, const char *name)
{
	clu_remedy_add(remedy, CLU_DO_EDIT_CONFIG);
	clu_buf_printf(&remedy->text, ", with %s%s", with, name);
}

/* A disable runs the stop again, so the agent comes first. */
static void remedy_of_stop(const struct rg *rg, const struct rg_svc *s, struct clu_remedy *remedy)
{
	const struct rg_ids left = rg_ledger_nodes(s, RG_UNATTENDED);
	bool frozen = s->flags & RG_FLAG_FROZEN, lacks = false;

	for (unsigned i = 0; i < left.n; i++) {
		if (!rg_lack_at(s, left.id[i]))
			continue;
		clu_buf_printf(&remedy->text, "%s %s", lacks ? " and" : "install the missing agent on",
			rg_node_name(rg, left.id[i]));
		lacks = true;
	}
	clu_buf_str(&remedy->text, lacks ? ", then " : "");
	clu_remedy_add(remedy, frozen ? CLU_DO_UNFREEZE : CLU_DO_DISABLE, s->name);
	if (lacks && frozen)
		clu_buf_printf(&remedy->text, ", then clusvcadm -d %s", s->name);
}

/* The disable is refused while a failed service may still run on top. */
static void remedy_of_failed(const struct rg *rg, const struct rg_svc *s, struct clu_remedy *remedy)
{
	const struct rg_svc *chain[REMEDY_STEPS_MAX];
	unsigned n = 0;

	for (; s && n < REMEDY_STEPS_MAX; s = rg_failed_dependent(&rg->cluster, s))
		chain[n++] = s;
	while (n--) {
		remedy_of_stop(rg, chain[n], remedy);
		if (n)
			clu_buf_str(&remedy->text, ", then ");
	}
}

static bool starts_by_itself(const struct rg_svc *s)
{
	return s->state == RG_RECOVERING || (s->state == RG_STOPPED && s->armed);
}

/* The command that starts the service which s waits for, directly or through others. */
static void remedy_of_need(const struct rg *rg, const struct rg_svc *s, struct clu_remedy *remedy)
{
	for (unsigned n = 0; s && starts_by_itself(s) && n < REMEDY_STEPS_MAX; n++)
		s = rg_awaited_service(&rg->cluster, s);
	if (!s || s->gone || starts_by_itself(s) || rg_state_active(s->state) || s->flags & RG_FLAG_FROZEN)
		return;
	if (s->state == RG_FAILED)
		remedy_of_failed(rg, s, remedy);
	clu_buf_str(&remedy->text, remedy->text.len ? ", then " : "");
	clu_remedy_add(remedy, CLU_DO_ENABLE, s->name);
}

/* The command that lets the claim's holder stop the resource. */
static void remedy_of_claim(const struct rg *rg, const struct rg_entry *awaited, struct clu_remedy *remedy)
{
	const struct rg_entry *e = rg_lasting_claim(&rg->cluster, awaited);
	const struct rg_svc *o = e ? rg_svc_find(&rg->cluster, e->svc) : NULL;

	if (!e)
		return;
	if (!rg_is_member(&rg->cluster, e->nodeid))
		remedy_of_absence(rg, e->nodeid, remedy);
	else if (!o || !rg_may_be_active_on(o, e->nodeid))
		clu_buf_printf(&remedy->text, "remove the cause that the log of %s names; its rgmanager repeats the stop",
			rg_node_name(rg, e->nodeid));
	else if (o->state == RG_FAILED)
		remedy_of_failed(rg, o, remedy);
	else if (rg_refusal(o))
		remedy_of_update(remedy, "a corrected definition of ", o->name);
	else if (rg_frozen_dependent(&rg->cluster, o))
		clu_remedy_add(remedy, CLU_DO_UNFREEZE, rg_frozen_dependent(&rg->cluster, o)->name);
	else
		clu_remedy_add(remedy, o->flags & RG_FLAG_FROZEN ? CLU_DO_UNFREEZE : CLU_DO_DISABLE, o->name);
}

const struct rg_obstacle *rg_start_blocker(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_cluster *c = &rg->cluster;

	if (!s->n_obstacles || !s->policy)
		return NULL;
	for (unsigned i = 0; i < s->init_wait.n; i++)
		if (rg_first_stop_obstacle(s, s->init_wait.id[i]))
			return rg_first_stop_obstacle(s, s->init_wait.id[i]);
	if (s->planned)
		return NULL;
	if (s->state == RG_STARTED && s->owner == rg->self)
		return rg_change_obstacle(rg, s);
	if (s->state == RG_STARTING || (s->state == RG_STARTED && s->gains))
		return rg_active_elsewhere(s, s->owner);
	if (!starts_by_itself(s))
		return NULL;
	return rg_active_elsewhere(s, rg_next_node(c, s)) ?: rg_obstacle_at(s, rg_only_failing_node(c, s), RG_COVERS_FILES);
}

static bool waits_for_operator(const struct rg *rg, const struct rg_svc *s, struct clu_buf *wait, struct clu_remedy *remedy)
{
	const struct rg_obstacle *o = rg_any_lost(&rg->cluster) ? NULL : rg_start_blocker(rg, s);

	if (!o)
		return false;
	if (!rg_is_member(&rg->cluster, o->nodeid) && !clu_conf_node_name(rg->cluster.rm->conf, o->nodeid)) {
		clu_buf_printf(wait, "an operator on a node that was removed: %s", o->why);
		clu_buf_printf(&remedy->text, "unmount or remove it on that machine, then: clusvcadm --force -d %s; clusvcadm -e %s",
			s->name, s->name);
		return true;
	}
	clu_buf_printf(wait, "an operator on %s: %s", rg_node_name(rg, o->nodeid), o->why);
	if (!rg_is_member(&rg->cluster, o->nodeid))
		clu_buf_printf(&remedy->text, "unmount or remove it, then start hawser.target on %s; if you know that this node is off, "
					      "disable %s with --force and enable it",
			rg_node_name(rg, o->nodeid), s->name);
	else if (o->kind == RG_SHARED_ADDRESS || o->kind == RG_COVERS_FILES)
		clu_buf_str(&remedy->text, o->kind == RG_SHARED_ADDRESS ? CLU_PREFLIGHT_UNSHARE : CLU_PREFLIGHT_FORCE);
	else if (o->kind == RG_ACTIVE_THERE)
		clu_buf_printf(&remedy->text, "on %s, unmount or remove it: %s", rg_node_name(rg, o->nodeid),
			rg_preflight_remedy(rg, o));
	else
		clu_buf_printf(&remedy->text, "disable %s, stop that process on %s, copy its data if needed, then enable it",
			s->name, rg_node_name(rg, o->nodeid));
	return true;
}

static void remedy_of_drain(const struct rg *rg, const struct rg_svc *s, struct clu_remedy *remedy)
{
	uint32_t node = rg_only_failing_node(&rg->cluster, s);

	if (node && rg_move_obstacle(&rg->cluster, s, node) == rg_obstacle_at(s, node, RG_START_HAS_FAILED)) {
		clu_buf_str(&remedy->text, "remove the cause, then ");
		clu_remedy_add(remedy, CLU_DO_RELOCATE, s->name, rg_node_name(rg, node));
	} else {
		clu_remedy_add(remedy, CLU_DO_UNDRAIN, rg_node_name(rg, s->owner));
	}
}

static void remedy_of_slow_agent(const struct rg_svc *s, struct clu_remedy *remedy)
{
	if (s->flags & RG_FLAG_FROZEN && s->local->slow.is_start) {
		clu_buf_str(&remedy->text, "if that start hangs, stop its unit or program by hand on that node");
	} else if (s->state == RG_STARTING) {
		clu_remedy_add(remedy, CLU_DO_DISABLE, s->name);
	} else if (s->state == RG_STARTED && s->local->slow.is_start && s->local->slow.ran_ms >= RG_HUNG_START_MS) {
		clu_buf_str(&remedy->text, "if that start hangs, correct cluster.conf; or remove another cause, then ");
		clu_remedy_add(remedy, CLU_DO_DISABLE, s->name);
		clu_buf_str(&remedy->text, ", then ");
		clu_remedy_add(remedy, CLU_DO_ENABLE, s->name);
	} else if (!s->local->slow.is_start && s->local->slow.ran_ms >= RG_HUNG_START_MS) {
		clu_buf_str(&remedy->text,
			"if it hangs, kill the agent on that node (pgrep -af ' (stop|demote)$'), which counts as a failed stop. A corrected "
			"cluster.conf does not change this stop: if it can never succeed, end the program by hand, disable the service "
			"with --force, and kill that stop too");
	}
}

static bool waits_to_change(const struct rg *rg, const struct rg_svc *s, struct clu_buf *wait, struct clu_remedy *remedy)
{
	bool has_owner = s->state == RG_STARTED || s->state == RG_STARTING;
	const struct rg_entry *claim = has_owner ? rg_claim_against(&rg->cluster, s, s->owner) : NULL;
	const struct rg_svc *frozen = s->deferred ? rg_frozen_user(&rg->cluster, s) : NULL;

	if (claim) {
		rg_entry_text(&rg->cluster, claim, wait);
		remedy_of_claim(rg, claim, remedy);
	} else if (s->hides_data && rg_refusal(s)) {
		clu_buf_printf(wait, "an operator on %s, and does not fail over. At the last update, %s", rg_node_name(rg, s->owner),
			rg_refusal(s));
		clu_buf_printf(&remedy->text,
			"clusvcadm -d %s, copy the data to the disk unless that has the right ones, then clusvcadm -e %s; "
			"or undo the update; or, for a process outside of the service, end it and repeat the update",
			s->name, s->name);
	} else if (rg_refusal(s)) {
		clu_buf_printf(wait, "a correction of cluster.conf, and runs as it was defined before: %s", rg_refusal(s));
		remedy_of_update(remedy, "the corrected file; if the file is right, remove that cause on ", rg_node_name(rg, s->owner));
	} else if (frozen && rg->cluster.maintenance) {
		clu_buf_str(wait, "the end of maintenance mode, and runs as it was defined before; its changed resources then restart");
		clu_remedy_add(remedy, CLU_DO_END_MAINTENANCE);
	} else if (frozen) {
		clu_buf_printf(wait, "%s to be unfrozen, and runs as it was defined before; its changed resources then restart", frozen->name);
		clu_remedy_add(remedy, CLU_DO_UNFREEZE, frozen->name);
	}
	return claim || rg_refusal(s) || frozen;
}

bool rg_svc_waits(struct rg *rg, const struct rg_svc *s, struct clu_buf *wait, struct clu_remedy *remedy)
{
	bool waiting = starts_by_itself(s);
	struct clu_buf why_not = CLU_BUF_INIT;
	uint32_t unproven = rg_ledger_first(s, RG_UNPROVEN, 0);
	struct rg_entry entry;
	char conf_wait[RG_WHY_MAX];

	if (rg->cluster.maintenance && (waiting || s->noted)) {
		if (!waiting)
			return false;
		if (rg->cluster.maintenance == RG_MAINT_ON) {
			clu_buf_str(wait, "the end of maintenance mode");
			clu_remedy_add(remedy, CLU_DO_END_MAINTENANCE);
		} else {
			clu_buf_str(wait, "maintenance mode, which ");
			rg_maintenance_text(&rg->cluster, &rg->up, wait);
		}
		return true;
	}
	if (s->noted) {
		waits_for_word(rg, s, wait, remedy);
		return true;
	}
	if (s->fence_at && (rg_is_to_be_fenced(&rg->cluster, s->fence_at) || clu_lost_victim(rg->fence, s->fence_at))) {
		waits_for_victim(rg, s->fence_at, wait, remedy);
		return true;
	}
	if (s->state == RG_FAILED) {
		clu_buf_printf(wait, "an operator: %s", s->why);
		remedy_of_failed(rg, s, remedy);
		return true;
	}
	if (s->hides_data && waiting) {
		clu_buf_printf(wait, "an operator on %s", rg_node_name(rg, s->hides_data));
		clu_buf_str(&remedy->text, "copy the data in the new mount point to the disk, unless that has the right ones or the update is undone; then ");
		clu_remedy_add(remedy, CLU_DO_ENABLE, s->name);
		return true;
	}
	if (rg_missing_part(rg, s)) {
		clu_buf_printf(wait, "a resource agent, and that resource is not started, checked or stopped: %s %s",
			rg_node_name(rg, s->owner), rg_missing_part(rg, s));
		return true;
	}
	if (waits_to_change(rg, s, wait, remedy) || rg_election_waits(&rg->cluster, s, wait, remedy))
		return true;
	if (s->state == RG_STARTED && s->local->fault.len) {
		clu_buf_printf(wait, "a correction of cluster.conf, and runs without a part: %s", s->local->fault.data);
		remedy_of_update(remedy, "the corrected file", "");
		return true;
	}
	if (s->state == RG_STARTED && rg_drain_holds(&rg->cluster, s, &why_not)) {
		clu_buf_printf(wait, "a node to move to, since %s is drained (%s)", rg_node_name(rg, s->owner), clu_buf_text(&why_not));
		remedy_of_drain(rg, s, remedy);
		clu_buf_free(&why_not);
		return true;
	}
	clu_buf_free(&why_not);
	if (waits_for_look(rg, s, wait) || waits_for_operator(rg, s, wait, remedy))
		return true;
	if (rg_slow_text(rg, s, wait)) {
		remedy_of_slow_agent(s, remedy);
		return true;
	}
	if (s->local->op.waits && rg_stop_waits_for(rg, s)) {
		clu_buf_printf(wait, "%s to be stopped first", rg_stop_waits_for(rg, s)->name);
		return true;
	}
	if (s->state == RG_STARTED && rg_form_waits(&rg->cluster, s, wait))
		return true;
	/* No remedy: clustat would offer it as the command that starts the service. */
	if (!waiting && !rg_state_active(s->state) && unproven) {
		const struct rg_node *n = rg_node_find(&rg->cluster, unproven);

		clu_buf_printf(wait, "%s to be fenced%s: it may still be active there", rg_node_name(rg, unproven),
			n && n->lost ? "" : ", or its rgmanager to start anew");
		return true;
	}
	if (!waiting)
		return false;
	if (!rg->cluster.quorate) {
		clu_buf_str(wait, "quorum");
	} else if (rg_switched_off(&rg->cluster)) {
		clu_buf_str(wait, "cluster.conf to have no <rm disabled=\"1\"> any more: it runs no service");
		remedy_of_update(remedy, "a file without it", "");
	} else if (rg_any_lost(&rg->cluster)) {
		waits_for_fencing(rg, wait, remedy);
	} else if (rg_conf_wait(rg, conf_wait)) {
		clu_buf_str(wait, conf_wait);
	} else if (rg_awaited_decisions(rg)) {
		clu_buf_printf(wait, "rgmanager on %s, for 20 s at most: it %s", rg_node_name(rg, rg_awaited_decisions(rg)),
			rg_why_awaited(rg));
	} else if (rg_unseen_services(rg)) {
		clu_buf_printf(wait, "rgmanager to be started on %s: services run there, and this one may be among them",
			rg_node_name(rg, rg_unseen_services(rg)));
		clu_buf_str(wait, "; a frozen one then restarts, unless another member has it on record");
		remedy_of_absence(rg, rg_unseen_services(rg), remedy);
	} else if (rg->cluster.locked) {
		clu_buf_str(wait, "the services to be unlocked");
		clu_remedy_add(remedy, CLU_DO_UNLOCK);
	} else if (s->flags & RG_FLAG_FROZEN) {
		clu_buf_str(wait, "it to be unfrozen");
		clu_remedy_add(remedy, CLU_DO_UNFREEZE, s->name);
	} else if (!rg_depend_met(&rg->cluster, s)) {
		clu_buf_printf(wait, "%s to be started", rg_missing_dependency(&rg->cluster, s));
		remedy_of_need(rg, s, remedy);
	} else if (rg_is_paused(&rg->cluster, s)) {
		clu_buf_printf(wait, "the end of a pause of %u s, since it has failed %u times in a row", rg_pause_ms(s) / 1000,
			s->failures);
		clu_remedy_add(remedy, CLU_DO_ENABLE, s->name);
	} else if (rg_round_laggard(&rg->cluster, s->round)) {
		clu_buf_printf(wait, "the preflight check of %s",
			rg_node_name(rg, rg_round_laggard(&rg->cluster, s->round)->nodeid));
	} else if (s->init_wait.n) {
		clu_buf_printf(wait, "%s to stop it once", rg_node_name(rg, s->init_wait.id[0]));
	} else {
		uint32_t node = rg_choose(&rg->cluster, s, NULL, &why_not);

		if (!node && !rg_placement_remedy(&rg->cluster, s, remedy))
			remedy_of_need(rg, s, remedy);
		if (!node)
			clu_buf_printf(wait, "a node that may run it (%s)", clu_buf_text(&why_not));
		else if (!rg_start_waits(&rg->cluster, s, node, wait))
			clu_buf_str(wait, "members that are getting ready");
		else if (rg_ledger_bars(&rg->cluster, s, node, &entry))
			remedy_of_claim(rg, &entry, remedy);
		clu_buf_free(&why_not);
	}
	return true;
}
