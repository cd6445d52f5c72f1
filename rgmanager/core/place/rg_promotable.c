/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which copies of a replicated service may be promoted, and where a service with standby_of= runs. */
#include "rg_rules_priv.h"

struct rg_svc *rg_primary_service(const struct rg_cluster *c, const struct rg_svc *replica)
{
	char name[RG_NAME_MAX];
	struct rg_svc *s;

	if (!replica->policy || !replica->policy->role)
		return NULL;
	rg_role_name(replica->policy->service, RG_ROLE_PRIMARY, name);
	s = rg_svc_find(c, name);
	return s && s->sync && s->policy ? s : NULL;
}

struct rg_svc *rg_replica_service(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	char name[RG_NAME_MAX];
	struct rg_svc *replica;

	rg_role_name(s->name, RG_ROLE_COPY, name);
	replica = rg_svc_for_node(c, name, nodeid);
	return replica && replica->policy && replica->policy->node ? replica : NULL;
}

uint64_t rg_replica_txn(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_svc *replica = rg_replica_service(c, s, nodeid);

	return replica && replica->state == RG_STARTED ? replica->txn : 0;
}

/* A primary is named only when the other nodes are members or fenced. So a group that has elected one misses none. */
uint32_t rg_unheard_copy(const struct rg_cluster *c, const struct rg_sync *y)
{
	for (unsigned i = 0; !y->elected_txn && i < c->n_svcs; i++) {
		const struct rg_svc *s = rg_primary_service(c, c->svcs[i]);
		uint32_t nodeid = s && s->sync == y ? c->svcs[i]->policy->node : 0;

		if (nodeid && !rg_copy_of(y, nodeid)->told)
			return nodeid;
	}
	return 0;
}

bool rg_counts_as_frozen(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_svc *primary = rg_primary_service(c, s);

	return s->flags & RG_FLAG_FROZEN || (primary && primary->flags & RG_FLAG_FROZEN);
}

static bool copy_will_run(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_svc *replica = rg_replica_service(c, s, nodeid);
	const struct rg_node *n = rg_node_find(c, nodeid);

	return replica && n && n->present && !n->leaving && !n->drained && rg_is_wanted(replica) && !replica->paused &&
	       !rg_lack_at(replica, nodeid);
}

static bool is_about_to_report(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	return !rg_copy_of(s->sync, nodeid)->at.data && copy_will_run(c, s, nodeid);
}

/* While a copy was stopped, somebody may have put an older one in its place. */
static const char *restarted_fault(const struct rg_cluster *c, const struct rg_svc *s, uint64_t offset)
{
	const struct rg_sync *y = s->sync;
	const struct rg_ids *set = &y->record.set;

	if (offset < y->floor)
		return "has an older copy than the record says";
	for (unsigned i = 0; i < set->n; i++) {
		const struct rg_position *other = &rg_copy_of(y, set->id[i])->at;

		if (is_about_to_report(c, s, set->id[i]) || other->data == RG_DATA_UNKNOWN)
			return "waits for the position of another copy";
		if (rg_copy_has_data(y, set->id[i]) && other->data != RG_DATA_RESTORED && other->offset > offset)
			return "has a copy that is behind another one";
	}
	return NULL;
}

const char *rg_data_fault(const struct rg_sync *y, uint32_t nodeid)
{
	static const char *const faults[RG_NDATA] = {
		[RG_DATA_UNREPORTED] = "has no running copy",
		[RG_DATA_UNKNOWN] = "cannot tell the position of its copy",
		[RG_DATA_EMPTY] = "has an empty or incomplete copy",
	};
	const struct rg_position *at = &rg_copy_of(y, nodeid)->at;

	return at->data == RG_DATA_UNKNOWN && *at->warning ? "has a copy that could not take over" : faults[at->data];
}

const char *rg_promotion_fault(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_sync *y = s->sync;
	const struct rg_copy *copy = rg_copy_of(y, nodeid);

	if (rg_data_fault(y, nodeid))
		return rg_data_fault(y, nodeid);
	if (!y->record.lineage)
		return "was not named as the first primary (--accept-loss)";
	if (!rg_copy_has_data(y, nodeid))
		return "has a copy of other data";
	if (!rg_ids_has(&y->record.set, nodeid))
		return "is not in sync";
	if (!y->confirmed || !copy->told)
		return "may have missed writes while it was away";
	if (!copy->proven && copy->at.data == RG_DATA_RESTORED)
		return "has a copy that was restored or moved";
	return copy->proven ? NULL : restarted_fault(c, s, copy->at.offset);
}

const char *rg_candidate_fault(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	if (rg_copy_of(s->sync, nodeid)->disk_fails)
		return "cannot write rgmanager.replication; repair its file system";
	return rg_promotion_fault(c, s, nodeid);
}

enum rg_succession rg_succession_of(const struct rg_cluster *c, const struct rg_svc *s)
{
	bool stays = false, comes = false;

	for (const struct rg_node *n = c->nodes; n < c->nodes + c->n_nodes; n++) {
		const bool foreign = !rg_data_fault(s->sync, n->nodeid) && !rg_copy_has_data(s->sync, n->nodeid);

		if (n->nodeid == s->owner || !n->present || n->leaving || !rg_replica_service(c, s, n->nodeid))
			continue;
		if (!rg_candidate_fault(c, s, n->nodeid))
			return RG_SUCCESSION_SETTLED;
		stays = true;
		comes = comes || (!foreign && copy_will_run(c, s, n->nodeid));
	}
	if (comes)
		return RG_SUCCESSION_PENDING;
	return stays ? RG_SUCCESSION_FAILS : RG_SUCCESSION_SETTLED;
}

/* ---- standby_of= ---- */

static const struct rg_sync *followed(const struct rg_cluster *c, const struct rg_svc *s)
{
	char name[RG_NAME_MAX];
	const struct rg_svc *o;

	if (!s->policy || !s->policy->standby_of)
		return NULL;
	rg_role_name(s->policy->standby_of, RG_ROLE_PRIMARY, name);
	o = rg_svc_find(c, name);
	return o && o != s ? o->sync : NULL;
}

const char *rg_copy_excludes(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_sync *y = followed(c, s);

	if ((!y && !s->sync) || !s->policy || rg_domain_forbids(c->rm, s->policy, nodeid))
		return NULL;
	/* A failover tries such a copy, but a working primary is not given up for it. */
	if (s->sync && s->state == RG_STARTED && nodeid != s->owner && *rg_copy_of(s->sync, nodeid)->at.error &&
		!rg_candidate_fault(c, s, nodeid))
		return "has a copy whose agent fails; see clustat --problems";
	if (s->sync)
		return rg_candidate_fault(c, s, nodeid);
	return rg_copy_is_in_sync(y, nodeid) ? NULL : "has no copy that is in sync (standby_of=)";
}

void rg_place_by_copies(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	const struct rg_sync *y = followed(c, s);
	const char *avoided[RG_MAX_NODES];

	if (!y && !s->sync)
		return;
	for (unsigned i = 0; i < c->n_nodes; i++) {
		if (places[i].why == RG_NOT_IN_SYNC)
			places[i].other = rg_copy_excludes(c, s, places[i].nodeid);
		avoided[i] = y && y->record.primary == places[i].nodeid ? "has the primary, and a standby is in sync (standby_of=)" : NULL;
		if (y && rg_copy_restarts(c, y, places[i].nodeid))
			avoided[i] = "has a former primary that is no standby yet (standby_of=)";
	}
	(void)rg_place_avoid(c, s, places, RG_NOT_IN_SYNC, avoided);
}

bool rg_copy_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	struct rg_place places[RG_MAX_NODES];
	uint32_t next = followed(c, s) ? rg_choose(c, s, NULL, NULL) : 0;

	/* After a failed start there, it would move to and fro. */
	if (!next || rg_start_failure_at(s, next))
		return false;
	for (unsigned i = rg_fill_places(c, s, places); i--;)
		if (places[i].nodeid == s->owner && places[i].why == RG_NOT_IN_SYNC) {
			clu_buf_printf(why, "%s %s", rg_cluster_node_name(c, s->owner), places[i].other);
			return true;
		}
	return false;
}

/* ---- for people ---- */

static bool waits_for_copy(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *what)
{
	const struct rg_sync *y = s->sync;
	const struct rg_ids *set = &y->record.set;
	uint32_t awaited = y->confirmed ? 0 : rg_sync_awaited(y), unheard = y->confirmed ? 0 : rg_unheard_copy(c, y);

	if (!y->record.lineage) {
		clu_buf_str(what, "an operator to name the first primary: no member has a record of one");
	} else if (awaited && rg_copy_of(y, awaited)->told) {
		clu_buf_printf(what, "an operator: %s has lost its record, and may have had the newest writes",
			rg_cluster_node_name(c, awaited));
	} else if (awaited) {
		clu_buf_printf(what, "%s to return: it may have the only copy with all acknowledged writes", rg_cluster_node_name(c, awaited));
	} else if (!set->n) {
		clu_buf_str(what, "an operator to name the primary: a copy was promoted by hand");
	} else if (unheard) {
		clu_buf_printf(what, "%s to return: an operator may have named it as the primary; if nobody has, name %s, the last primary",
			rg_cluster_node_name(c, unheard), rg_cluster_node_name(c, y->record.primary));
	} else {
		for (unsigned i = 0; i < set->n; i++)
			if (!rg_promotion_fault(c, s, set->id[i]) || is_about_to_report(c, s, set->id[i]))
				return false;
		clu_buf_str(what, "a copy with all acknowledged writes");
		for (unsigned i = 0; i < set->n; i++)
			clu_buf_printf(what, "%s %s was in sync, but %s", i ? ";" : ":", rg_cluster_node_name(c, set->id[i]),
				rg_promotion_fault(c, s, set->id[i]));
	}
	return true;
}

bool rg_election_waits(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *what, struct clu_remedy *remedy)
{
	const struct rg_sync *y = s->sync;

	if (!y || !rg_may_start(c) || s->init_wait.n || rg_lacked_everywhere(c, s))
		return false;
	if (s->state == RG_STARTING && !y->in_force) {
		clu_buf_str(what, "the members to store the record of its primary");
		return true;
	}
	if (s->state == RG_STARTED && y->confirmed && s->policy->mode == RG_STRICT && y->record.set.n == 1) {
		clu_buf_str(what, "a standby that is in sync: it accepts no writes until then (replication=\"strict\")");
		clu_buf_str(&remedy->text, "bring a standby back, or set replication=\"sync\"");
		return true;
	}
	if (!(s->state == RG_STARTED ? !y->confirmed || !y->record.set.n : rg_wants_to_start(s)) || !waits_for_copy(c, s, what))
		return false;
	clu_remedy_add(remedy, CLU_DO_PROMOTE, s->name);
	return true;
}

void rg_describe_copy(const struct rg_cluster *c, const struct rg_svc *replica, Hawser__RgServiceInfo *ret)
{
	const struct rg_svc *s = rg_primary_service(c, replica);
	uint32_t nodeid = replica->policy->node;
	const struct rg_position *at, *primary;
	const char *fault;

	if (!s)
		return;
	at = &rg_copy_of(s->sync, nodeid)->at;
	primary = rg_promoted(s);
	fault = rg_candidate_fault(c, s, nodeid);
	if (!fault && primary && primary != at && primary->complete && !rg_streams(primary, nodeid, NULL))
		fault = "does not replicate, so commits wait";
	ret->replica_of = (char *)s->name;
	ret->role = (char *)(at->data ? "standby" : "none");
	if (primary == at)
		ret->role = (char *)"primary";
	ret->sync_fault = (char *)(fault ? fault : "");
	ret->streams = rg_streams(primary, nodeid, &ret->lag);
	ret->agent_warning = (char *)at->warning;
	ret->agent_error = (char *)at->error;
}
