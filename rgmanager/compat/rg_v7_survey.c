/* SPDX-License-Identifier: GPL-2.0-or-later */
/* At the end of maintenance mode, a member of protocol 7 reports the sightings of all services in one message. */
#include "rg_member.h"
#include "rg_v7.h"

void rg_v7_say_survey(struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;
	struct clu_buf lists = CLU_BUF_INIT;
	Hawser__RgMessage m;

	if (!rg->may_look_at_all || rg_has(c, RG_F_LEDGER) || rg->survey_sent == c->survey)
		return;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_local *l = c->svcs[i]->local;

		if (!c->svcs[i]->gone && (l->op.kind || l->looked != (RG_LOOK_AT_ALL | c->survey)))
			return;
	}
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *s = c->svcs[i];

		if (!s->gone && s->local->saw == RG_SAW_ALL)
			clu_pb_add_text(&lists, CLU_PB_FIELD(rg_message, inherits), s->name);
		else if (!s->gone && s->local->saw == RG_SAW_UNCLEAR)
			clu_pb_add_text(&lists, CLU_PB_FIELD(rg_message, failed), s->name);
	}
	m = rg_message(RG_M_V7_SURVEY, NULL);
	m.number = rg->survey_sent = c->survey;
	rg_send_with(rg, &m, &lists);
}

static void sight_all(const struct rg_cluster *c, uint32_t nodeid, char *const *names, size_t n, enum rg_certainty sighting)
{
	for (size_t i = 0; i < n; i++) {
		struct rg_svc *s = rg_svc_find(c, names[i]);

		if (s && !s->gone)
			rg_ledger_sight(s, nodeid, sighting);
	}
}

void rg_v7_apply_survey(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m)
{
	const struct rg_cluster *c = &rg->cluster;

	if (c->maintenance != RG_MAINT_SURVEY || m->number != c->survey) {
		rg->stats.stale_results++;
		return;
	}
	n->surveyed = true;
	for (unsigned i = 0; i < c->n_svcs; i++)
		rg_ledger_sight(c->svcs[i], n->nodeid, RG_NO_ENTRY);
	sight_all(c, n->nodeid, m->failed, m->n_failed, RG_SEEN_IN_PART);
	sight_all(c, n->nodeid, m->inherits, m->n_inherits, RG_SEEN);
}
