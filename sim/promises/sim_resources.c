/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of what is active where. */
#include <string.h>

#include "sim_rules.h"

static struct resource *resource_find(struct rules *r, const char *name, bool make)
{
	for (unsigned i = 0; i < r->n_res; i++)
		if (strcmp(r->res[i].name, name) == 0)
			return &r->res[i];
	if (!make || r->n_res == MAX_RESOURCES)
		return NULL;
	snprintf(r->res[r->n_res].name, sizeof(r->res[0].name), "%s", name);
	return &r->res[r->n_res++];
}

struct resource *sim_resource(const struct sim_world *w, const char *name)
{
	return resource_find(w->rules, name, false);
}

struct resource *sim_resource_make(struct sim_world *w, const char *name)
{
	return resource_find(w->rules, name, true);
}

bool sim_resource_active(struct sim_world *w, unsigned node, const char *name)
{
	struct resource *s = resource_find(w->rules, name, false);

	return s && s->active & SIM_BIT(node);
}
