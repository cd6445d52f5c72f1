/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A service that was disabled or frozen stays so. Each service has one replicated record of that, which is checked before
 * every start. A member's state may be replaced by an older one when the sides of a split meet, so each member also keeps
 * a copy of the records and sends it when it joins (RG_M_LEFT). The higher stamp counts, for the disable and for the
 * freeze each by itself: an unfreeze on a node that has missed a disable must not undo it.
 * The copy also has a record for the name of each pool, since cluster.conf may have one service of that name when it is read.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "rg_machine_priv.h"

/* ---- records ---- */

/* `what` is the half that has changed; NULL: both have. */
static void changed(struct rg *rg, struct rg_svc *s, struct rg_decided *what, uint64_t stamp)
{
	struct rg_decision *d = &s->decision;

	d->stamp = stamp > d->stamp ? stamp : d->stamp + 1;
	if (what)
		what->stamp = d->stamp;
	else
		d->disabled.stamp = d->frozen.stamp = d->stamp;
	rg->decisions.stale = true;
}

void rg_decide(struct rg *rg, struct rg_svc *s, struct rg_decided *what, bool on, const Hawser__RgMessage *m)
{
	/* A repeated command without a reason keeps the first one's. */
	if (on && what->on && !*m->reason)
		return;
	*what = (struct rg_decided){ .on = on };
	if (on) {
		what->when_us = m->wall_us;
		snprintf(what->who, sizeof(what->who), "%s", m->who);
		snprintf(what->reason, sizeof(what->reason), "%s", m->reason);
		clu_out_note(rg->out, *m->reason ? CLU_NOTICE : CLU_DEBUG, "rg.decision", s->name, "",
			what == &s->decision.frozen ? "frozen" : "disabled", what->reason, "by=\"%s\"", what->who);
	}
	changed(rg, s, what, m->wall_us);
}

/* What a recovery policy has disabled, and what a leaving node has frozen. */
void rg_decision_derive(struct rg *rg, struct rg_svc *s)
{
	struct rg_decision *d = &s->decision;
	bool disabled = s->state == RG_DISABLED && !d->disabled.on && strcmp(s->why, RG_WHY_NO_AUTOSTART) != 0;
	bool frozen = s->flags & RG_FLAG_FROZEN && !d->frozen.on && !s->noted && !rg->cluster.maintenance;

	if (!disabled && !frozen)
		return;
	if (disabled) {
		d->disabled.on = true;
		snprintf(d->disabled.reason, sizeof(d->disabled.reason), "%.*s", RG_REASON_MAX, s->why);
	}
	d->frozen.on = d->frozen.on || frozen;
	changed(rg, s, !frozen ? &d->disabled : !disabled ? &d->frozen
							  : NULL,
		0);
}

/* One record for several services: it is disabled if each is, and as new as the newest. *all begins as disabled. */
static void join(struct rg_decision *all, const struct rg_decision *one)
{
	uint64_t newest = one->disabled.stamp > all->disabled.stamp ? one->disabled.stamp : all->disabled.stamp;

	if (all->disabled.on)
		all->disabled = one->disabled;
	all->disabled.stamp = newest;
	if (one->stamp > all->stamp)
		all->stamp = all->frozen.stamp = one->stamp;
}

void rg_decision_inherit(struct rg *rg, struct rg_svc *s)
{
	struct rg_decision all = { .disabled.on = true };
	struct rg_svc *o;

	for (unsigned at = 0; (o = rg_next_forerunner(&rg->cluster, s, &at));) {
		rg_decision_derive(rg, o);
		join(&all, &o->decision);
		if (rg_state_active(o->state))
			s->transition_us = o->transition_us;
	}
	if (all.stamp)
		s->decision = all;
}

bool rg_decision_holds(struct rg *rg, struct rg_svc *s)
{
	const struct rg_decision *d = &s->decision;

	if (!rg_is_at_rest(s) || s->moving || (!d->disabled.on && !d->frozen.on))
		return false;
	if (s->state == RG_DISABLED && !d->frozen.on)
		return true;
	if (d->disabled.on && s->state != RG_DISABLED) {
		rg_svc_apply(rg, s, RG_E_DISABLE, 0, "%s", !*d->disabled.who && *d->disabled.reason ? d->disabled.reason : "disabled by an operator");
	}
	if (d->frozen.on)
		rg_svc_set_frozen(s, true);
	rg_svc_answer(rg, s, d->frozen.on ? RG_EFROZEN : RG_EINVAL, "it is disabled or frozen");
	return true;
}

static void describe(const char *verb, const struct rg_decided *d, struct clu_buf *ret)
{
	time_t when = (time_t)(d->when_us / 1000000);
	char date[32] = "";
	struct tm tm;

	if (!d->on || !*d->who)
		return;
	if (gmtime_r(&when, &tm))
		strftime(date, sizeof(date), "%Y-%m-%d %H:%M:%S UTC", &tm);
	clu_buf_printf(ret, "%s%s by %s at %s%s%s", ret->len ? "; " : "", verb, d->who, date, *d->reason ? ": " : "", d->reason);
}

bool rg_decision_text(const struct rg_svc *s, struct clu_buf *ret)
{
	const struct rg_decision *d = &s->decision;

	describe("disabled", &d->disabled, ret);
	describe("frozen", &d->frozen, ret);
	return (*d->disabled.who && *d->disabled.reason) || *d->frozen.reason;
}

/* ---- as bytes ---- */

static void put(const struct rg_decided *d, Hawser__RgDecided *room, Hawser__RgDecided **ret)
{
	hawser__rg_decided__init(room);
	room->when_us = d->when_us;
	room->who = (char *)d->who;
	room->reason = (char *)d->reason;
	*ret = d->on ? room : NULL;
}

static void pack(const char *name, const struct rg_decision *d, struct clu_buf *ret)
{
	Hawser__RgDecision one = HAWSER__RG_DECISION__INIT;
	Hawser__RgDecided disabled, frozen;

	if (!d->stamp)
		return;
	one.svc = (char *)name;
	one.stamp = d->stamp;
	one.disabled_stamp = d->disabled.stamp;
	one.frozen_stamp = d->frozen.stamp;
	put(&d->disabled, &disabled, &one.disabled);
	put(&d->frozen, &frozen, &one.frozen);
	clu_pb_add(ret, CLU_PB_FIELD(rg_decisions, list), &one.base, NULL);
}

int rg_decisions_pack(const struct rg *rg, struct clu_buf *ret)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (!rg_svc_is_over(rg->cluster.svcs[i]))
			pack(rg->cluster.svcs[i]->name, &rg->cluster.svcs[i]->decision, ret);
	return ret->error;
}

int rg_decisions_pack_pools(const struct rg *rg, struct clu_buf *ret)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const char *name = rg_pool_name(rg->cluster.svcs[i]);
		struct rg_decision all = { .disabled.on = true };
		struct rg_targets pool;

		if (!name || !rg_pool(&rg->cluster, name, &pool) || pool.svc[0] != rg->cluster.svcs[i])
			continue;
		for (unsigned k = 0; k < pool.n; k++)
			join(&all, &pool.svc[k]->decision);
		pack(name, &all, ret);
	}
	return ret->error;
}

/* false: ours is as new, and stays. */
static bool take(const Hawser__RgDecided *o, uint64_t stamp, struct rg_decided *ret)
{
	if (stamp <= ret->stamp)
		return false;
	*ret = (struct rg_decided){ .on = o != NULL, .stamp = stamp };
	if (!o)
		return true;
	ret->when_us = o->when_us;
	snprintf(ret->who, sizeof(ret->who), "%s", o->who);
	snprintf(ret->reason, sizeof(ret->reason), "%s", o->reason);
	return true;
}

/* The record is newer than what the state was built on. */
static void reconcile(struct rg *rg, struct rg_svc *s, bool was_disabled, bool was_frozen)
{
	struct rg_decision *d = &s->decision;
	bool frozen = rg->cluster.maintenance ? was_frozen : s->flags & RG_FLAG_FROZEN;

	/* The group has started it without knowing: a member that returns late stops nothing. */
	if ((s->state == RG_STARTED || s->state == RG_STARTING) && rg_takes_part(rg_node_find(&rg->cluster, s->owner))) {
		if (!d->disabled.on && d->frozen.on == frozen)
			return;
		clu_out_note(rg->out, CLU_WARNING, "rg.decision", s->name, "", "dropped",
			"a joining member knows of a disable, freeze or unfreeze that this group has missed; the service runs on as it is",
			NULL);
		d->disabled = d->frozen = (struct rg_decided){ .on = false };
		d->frozen.on = frozen;
		changed(rg, s, NULL, 0);
		return;
	}
	if (!d->frozen.on && !rg_state_active(s->state))
		rg_svc_set_frozen(s, false);
	if (was_disabled && !d->disabled.on && s->state == RG_DISABLED)
		rg_svc_fresh(rg, s, "enabled by an operator");
}

static void merge(struct rg *rg, struct rg_svc *s, const Hawser__RgDecision *o, bool from_snapshot)
{
	bool was_disabled = s->decision.disabled.on, was_frozen = s->decision.frozen.on;
	bool two = o->disabled_stamp || o->frozen_stamp, newer;

	if (rg_svc_is_over(s))
		return;
	newer = take(o->disabled, two ? o->disabled_stamp : o->stamp, &s->decision.disabled);
	newer |= take(o->frozen, two ? o->frozen_stamp : o->stamp, &s->decision.frozen);
	if (o->stamp > s->decision.stamp)
		s->decision.stamp = o->stamp;
	if (newer && !from_snapshot)
		reconcile(rg, s, was_disabled, was_frozen);
}

static bool has_record_of_any(const Hawser__RgDecisions *all, const struct rg_targets *pool)
{
	for (size_t i = 0; i < all->n_list; i++)
		for (unsigned k = 0; k < pool->n; k++)
			if (!strcmp(all->list[i]->svc, pool->svc[k]->name))
				return true;
	return false;
}

/* If the sender knew the pool, its record of the name only disables the services that are new in it. */
static void merge_into_pool(struct rg *rg, const Hawser__RgDecisions *all, const Hawser__RgDecision *o)
{
	struct rg_targets pool;
	bool was_known = rg_pool(&rg->cluster, o->svc, &pool) && has_record_of_any(all, &pool);

	for (unsigned k = 0; k < pool.n; k++)
		if (!was_known || (o->disabled && !pool.svc[k]->decision.stamp))
			merge(rg, pool.svc[k], o, false);
}

int rg_decisions_merge(struct rg *rg, const ProtobufCBinaryData *bytes, bool from_snapshot)
{
	Hawser__RgDecisions *all = hawser__rg_decisions__unpack(NULL, bytes->len, bytes->data);

	if (!all)
		return -EBADMSG;
	for (size_t i = 0; i < all->n_list; i++) {
		struct rg_svc *s = rg_svc_find(&rg->cluster, all->list[i]->svc);

		if (s)
			merge(rg, s, all->list[i], from_snapshot);
		if (!from_snapshot && (!s || s->gone))
			merge_into_pool(rg, all, all->list[i]);
	}
	rg->decisions.stale = true;
	hawser__rg_decisions__free_unpacked(all, NULL);
	return 0;
}
