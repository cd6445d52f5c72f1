/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_requests.h"

#include <string.h>

#include "rgmanager.pb-c.h"
#include "sim_clients.h"
#include "sim_conf.h"

void sim_draw_clusvcadm(struct sim_draw *d, struct sim_fault *f)
{
	/* Enabling and unlocking oftener than the rest: else all would soon be off. */
	f->num[0] = sim_dice_chance(&d->dice, 150) ? SIM_OP_ENABLE : sim_dice_below(&d->dice, SIM_OP_UNLOCK + 1);
	if (f->num[0] == SIM_OP_LOCK && sim_dice_chance(&d->dice, 500))
		f->num[0] = SIM_OP_UNLOCK;
	if (f->num[0] == SIM_OP_LOCK || f->num[0] == SIM_OP_UNLOCK)
		return;
	if (f->num[0] == SIM_OP_RESTART && sim_dice_chance(&d->dice, 600)) {
		f->num[0] = sim_dice_chance(&d->dice, 700) ? SIM_OP_DRAIN : SIM_OP_UNDRAIN;
		snprintf(f->text, sizeof(f->text), "n%u", 1 + (unsigned)sim_dice_below(&d->dice, d->n_nodes));
		return;
	}
	sim_conf_some_service(&d->dice, f->text, sizeof(f->text));
	f->node2 = 0;
	if (f->num[0] == SIM_OP_MIGRATE || sim_dice_chance(&d->dice, 500))
		f->node2 = 1 + (unsigned)sim_dice_below(&d->dice, d->n_nodes);
	f->num[1] = !f->node2 && sim_dice_chance(&d->dice, 500);
}

static void fire_unlock(struct sim_world *w, struct sim_event *e)
{
	struct sim_fault f = { .node = e->node, .num = { SIM_OP_UNLOCK } };

	(void)sim_run_clusvcadm(w, &f);
}

/* Each node asks for all: the others may not be there. */
static void fire_undrain(struct sim_world *w, struct sim_event *e)
{
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		struct sim_fault f = { .node = e->node, .num = { SIM_OP_UNDRAIN } };

		snprintf(f.text, sizeof(f.text), "n%u", i);
		if (w->drained & SIM_BIT(i))
			(void)sim_run_clusvcadm(w, &f);
	}
}

void sim_calm_clusvcadm(struct sim_world *w)
{
	/* Twice, since the first time the cluster may still be without quorum. */
	for (unsigned i = 1; i <= w->n_nodes && w->locked; i++) {
		(void)sim_at(w, 120000000, fire_unlock, i, NULL, 0);
		(void)sim_at(w, 300000000, fire_unlock, i, NULL, 0);
	}
	for (unsigned i = 1; i <= w->n_nodes && w->drained; i++) {
		(void)sim_at(w, 130000000, fire_undrain, i, NULL, 0);
		(void)sim_at(w, 310000000, fire_undrain, i, NULL, 0);
	}
}

void sim_draw_dump(struct sim_draw *d, struct sim_fault *f)
{
	f->num[0] = sim_dice_below(&d->dice, SIM_NGROUPS);
}

bool sim_run_dump(struct sim_world *w, const struct sim_fault *f)
{
	const struct sim_daemon *d = &w->node[f->node].d[f->num[0]];
	struct clu_buf b = CLU_BUF_INIT;

	if (!d->up || w->node[f->node].hung)
		return false;
	w->type[f->num[0]]->ops->dump(d->core, &b);
	clu_group_dump(d->group, &b);
	if (b.error || !b.len)
		sim_fail(w, "node %u: %s has no state to show", f->node, sim_daemon_names[f->num[0]]);
	clu_buf_free(&b);
	return true;
}

bool sim_run_clustat(struct sim_world *w, const struct sim_fault *f)
{
	/* All that anybody may ask. */
	static const char *const verbs[] = { "status", "history", "why", "dry_run", "resources" };
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	uint8_t bytes[64];

	if (!w->node[f->node].d[SIM_RGM].up)
		return false;
	sim_trace(w, "n%u clustat", f->node);
	q.op = (char *)"drain";
	q.target = w->node[f->node].nodeid;
	for (unsigned i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
		q.verb = (char *)verbs[i];
		q.svc = (char *)(strcmp(verbs[i], "why") ? "" : "service:s1");
		(void)sim_request_as(w, f->node, SIM_RGM, false, bytes, hawser__rg_request__pack(&q, bytes));
	}
	return true;
}
