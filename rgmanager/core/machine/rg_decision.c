/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A service that was disabled or frozen stays so. Each service has one replicated record of that, which is checked before
 * every start. A member's state may be replaced by an older one when the sides of a split meet, so each member also keeps
 * a copy of the records and sends it when it joins (RG_M_LEFT). The record with the higher stamp counts.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "rg_machine_priv.h"

/* ---- records ---- */

static void changed(struct rg *rg, struct rg_svc *s, uint64_t stamp)
{
	s->decision.stamp = stamp > s->decision.stamp ? stamp : s->decision.stamp + 1;
	rg->decisions.stale = true;
}

void rg_decide(struct rg *rg, struct rg_svc *s, struct rg_decided *what, bool on, const Hawser__RgMessage *m)
{
	/* A repeated command without a reason keeps the first one's. */
	if (!rg_has(&rg->cluster, RG_F_DECISIONS) || (on && what->on && !*m->reason))
		return;
	*what = (struct rg_decided){ .on = on };
	if (on) {
		what->when_us = m->wall_us;
		snprintf(what->who, sizeof(what->who), "%s", m->who);
		snprintf(what->reason, sizeof(what->reason), "%s", m->reason);
		clu_out_note(rg->out, *m->reason ? CLU_NOTICE : CLU_DEBUG, "rg.decision", s->name, "",
			what == &s->decision.frozen ? "frozen" : "disabled", what->reason, "by=\"%s\"", what->who);
	}
	changed(rg, s, m->wall_us);
}

/* What a recovery policy has disabled, and what was decided under an older protocol version. */
void rg_decision_derive(struct rg *rg, struct rg_svc *s)
{
	struct rg_decision *d = &s->decision;
	bool disabled = s->state == RG_DISABLED && !d->disabled.on && strcmp(s->why, RG_WHY_NO_AUTOSTART) != 0;
	bool frozen = s->flags & RG_FLAG_FROZEN && !d->frozen.on && !s->noted && !rg->cluster.maintenance;

	if ((!disabled && !frozen) || !rg_has(&rg->cluster, RG_F_DECISIONS))
		return;
	if (disabled) {
		d->disabled.on = true;
		snprintf(d->disabled.reason, sizeof(d->disabled.reason), "%s", s->why);
	}
	d->frozen.on = d->frozen.on || frozen;
	changed(rg, s, 0);
}

bool rg_decision_holds(struct rg *rg, struct rg_svc *s)
{
	const struct rg_decision *d = &s->decision;

	if (rg_state_active(s->state) || s->state == RG_FAILED || s->moving || (!d->disabled.on && !d->frozen.on))
		return false;
	if (s->state == RG_DISABLED && !d->frozen.on)
		return true;
	if (d->disabled.on && s->state != RG_DISABLED) {
		rg_svc_apply(rg, s, RG_E_DISABLE, 0, "%s", !*d->disabled.who && *d->disabled.reason ? d->disabled.reason : "disabled by an operator");
	}
	if (d->frozen.on)
		s->flags |= RG_FLAG_FROZEN;
	rg_svc_answer(rg, s, d->frozen.on ? RG_EFROZEN : RG_EINVAL, "it is disabled or frozen");
	return true;
}

void rg_decisions_trim(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs && !rg_has(&rg->cluster, RG_F_DECISIONS); i++)
		memset(&rg->cluster.svcs[i]->decision, 0, sizeof(struct rg_decision));
	rg->decisions.stale = true;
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

int rg_decisions_pack(const struct rg *rg, struct clu_buf *ret)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];
		Hawser__RgDecision one = HAWSER__RG_DECISION__INIT, *list = &one;
		Hawser__RgDecisions all = HAWSER__RG_DECISIONS__INIT;
		Hawser__RgDecided disabled, frozen;
		void *room;

		if (!s->decision.stamp || rg_svc_is_over(s))
			continue;
		one.svc = (char *)s->name;
		one.stamp = s->decision.stamp;
		put(&s->decision.disabled, &disabled, &one.disabled);
		put(&s->decision.frozen, &frozen, &one.frozen);
		/* Packed lists can be joined by appending them. */
		all.list = &list;
		all.n_list = 1;
		room = clu_buf_grow(ret, hawser__rg_decisions__get_packed_size(&all));
		if (room)
			hawser__rg_decisions__pack(&all, room);
	}
	return ret->error;
}

static void take(const Hawser__RgDecided *o, struct rg_decided *ret)
{
	*ret = (struct rg_decided){ .on = o != NULL };
	if (!o)
		return;
	ret->when_us = o->when_us;
	snprintf(ret->who, sizeof(ret->who), "%s", o->who);
	snprintf(ret->reason, sizeof(ret->reason), "%s", o->reason);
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
		changed(rg, s, 0);
		return;
	}
	if (!d->frozen.on && !rg_state_active(s->state))
		s->flags &= ~RG_FLAG_FROZEN;
	if (was_disabled && !d->disabled.on && s->state == RG_DISABLED)
		rg_svc_fresh(rg, s, "enabled by an operator");
}

int rg_decisions_merge(struct rg *rg, const ProtobufCBinaryData *bytes, bool from_snapshot)
{
	Hawser__RgDecisions *all = hawser__rg_decisions__unpack(NULL, bytes->len, bytes->data);

	if (!all)
		return -EBADMSG;
	for (size_t i = 0; i < all->n_list; i++) {
		const Hawser__RgDecision *o = all->list[i];
		struct rg_svc *s = rg_svc_find(&rg->cluster, o->svc);
		bool was_disabled, was_frozen;

		if (!s || o->stamp <= s->decision.stamp || rg_svc_is_over(s))
			continue;
		was_disabled = s->decision.disabled.on;
		was_frozen = s->decision.frozen.on;
		s->decision.stamp = o->stamp;
		take(o->disabled, &s->decision.disabled);
		take(o->frozen, &s->decision.frozen);
		if (!from_snapshot)
			reconcile(rg, s, was_disabled, was_frozen);
	}
	rg->decisions.stale = true;
	hawser__rg_decisions__free_unpacked(all, NULL);
	return 0;
}
