/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The machines know some resources by their service's name (sim_identity.h), so the promises follow a renamed service. */
#include <stdio.h>
#include <string.h>

#include "sim_rules.h"

static void remember(struct rules *r, const char *old, const char *now)
{
	for (unsigned i = 0; i < r->n_renames; i++)
		if (!strcmp(r->renames[i].old, old) && !strcmp(r->renames[i].now, now))
			return;
	if (r->n_renames == SIM_MAX_RENAMES)
		return;
	snprintf(r->renames[r->n_renames].old, sizeof(r->renames[0].old), "%s", old);
	snprintf(r->renames[r->n_renames++].now, sizeof(r->renames[0].now), "%s", now);
}

/* Only the root: the resources below it keep the name that they were started with. */
static void rename_active(struct sim_world *w, unsigned node, const char *old, const char *now)
{
	if (!sim_resource_active(w, node, old))
		return;
	sim_check_resource(w, node, old, false);
	sim_check_resource(w, node, now, true);
}

static const struct resource *present_name(const struct rules *r, const struct resource *s, unsigned node)
{
	return s->heir[node] ? &r->res[s->heir[node] - 1] : s;
}

/* A frozen service keeps its former name on its node. Meanwhile another service may be given that name. */
static void name_heir(struct sim_world *w, unsigned node, const char *old, const char *now)
{
	struct resource *heir = sim_resource_make(w, now);
	const struct resource *former = sim_resource(w, old);
	struct rules *r = w->rules;

	if (heir && former)
		heir->failed |= former->failed;
	for (struct resource *s = r->res; heir && s < r->res + r->n_res; s++)
		if (s->active & SIM_BIT(node) && !strcmp(present_name(r, s, node)->name, old))
			s->heir[node] = (unsigned)(heir - r->res) + 1;
}

sim_nodes sim_active_by_present_name(const struct rules *r, const struct resource *s)
{
	sim_nodes active = 0;

	if (!r->n_renames || strncmp(s->name, "service:", strlen("service:")) != 0)
		return s->active;
	for (const struct resource *other = r->res; other < r->res + r->n_res; other++)
		for (unsigned node = 1; other->active >> node; node++)
			if (other->active & SIM_BIT(node) && present_name(r, other, node) == s)
				active |= SIM_BIT(node);
	return active;
}

void sim_renames_noted(struct sim_world *w, unsigned node, const struct clu_action *a)
{
	if (!strcmp(a->u.note.event, "rg.renamed")) {
		remember(w->rules, a->u.note.from, a->u.note.to);
		name_heir(w, node, a->u.note.from, a->u.note.to);
	} else if (!strcmp(a->u.note.event, "rg.new_name")) {
		rename_active(w, node, a->u.note.from, a->u.note.to);
	}
}

unsigned sim_names_of(const struct rules *r, const char *service, const char *ret[SIM_MAX_RENAMES + 1])
{
	unsigned n = 1;

	ret[0] = service;
	for (unsigned i = r->n_renames; i--;) {
		bool is_its = false;

		for (unsigned k = 0; k < n; k++)
			is_its = is_its || !strcmp(ret[k], r->renames[i].now);
		if (is_its)
			ret[n++] = r->renames[i].old;
	}
	return n;
}
