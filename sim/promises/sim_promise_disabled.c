/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * S7: no disabled service starts. The judge is what an operator has seen and typed, not rgmanager's record, which a bug may
 * lose. The promise binds each rgmanager that has shown the service disabled, for as long as that process lives.
 */
#include <string.h>

#include "clu_instances.h"
#include "rg_machine.h"
#include "sim_tools.h"
#include "sim_rules.h"

/* Commands may overtake each other, so one that starts a service ends the promise for that service, whenever it was given. */
static bool start_was_asked(const struct asked *a)
{
	for (unsigned i = 0; sim_clusvcadm_ops[i]; i++)
		if (a->ops & 1u << i && (!strcmp(sim_clusvcadm_ops[i], "enable") || !strcmp(sim_clusvcadm_ops[i], "restart")))
			return true;
	return false;
}

/* A command for a service is one for its instances too. */
static bool start_was_asked_of_kin(const struct rules *r, const struct asked *a)
{
	for (unsigned i = 0; i < r->n_asked; i++)
		if (clu_instances_akin(r->asked[i].svc, a->svc) && start_was_asked(&r->asked[i]))
			return true;
	return false;
}

void sim_promise_s7_disabled_heard(struct sim_world *w, unsigned node, const struct clu_event *ev)
{
	struct rules *r = w->rules;

	for (unsigned i = 0; i < r->n_asked && ev->type == CLU_EV_START; i++)
		r->asked[i].disabled_at &= ~SIM_BIT(node);
}

void sim_promise_s7_disabled_stays(struct sim_world *w, unsigned node, const struct clu_action *a)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	const char *to = a->u.note.to;
	struct rules *r = w->rules;

	for (unsigned i = 0; i < r->n_asked; i++) {
		struct asked *s = &r->asked[i];
		bool meant = !strcmp(a->u.note.object, s->svc);

		/* rgmanager(8): a removed service begins anew, and a member that joins late stops nothing. */
		if ((s->disabled_at && !rg_rm_policy(rg->cluster.rm, s->svc)) || (meant && !strcmp(to, "dropped")))
			s->disabled_at &= ~SIM_BIT(node);
		if (!meant || strcmp(a->u.note.event, "rg.state") != 0)
			continue;
		if (!strcmp(to, "disabled") && strcmp(a->u.note.why, "autostart is off") != 0 &&
			rg_rm_policy(rg->cluster.rm, s->svc))
			s->disabled_at |= SIM_BIT(node);
		else if (!strcmp(to, "starting") && s->disabled_at & SIM_BIT(node) && me && me->told &&
			 !start_was_asked_of_kin(r, s))
			sim_fail(w, "S7: %s starts, though node %u has shown it disabled and nobody has enabled it", s->svc, node);
	}
}
