/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replication=: "service:NAME" becomes the primary role. It depends on "replica:NAME", a service with an instance on each node,
 * which runs the outer resource alone.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_instances.h"
#include "rg_rm.h"

#define DEFAULT_MAX_LAG (16u << 20)

const char *rg_mode_name(enum rg_mode mode)
{
	static const char *const names[] = {
		[RG_UNREPLICATED] = "",
		[RG_SYNC] = "sync",
		[RG_STRICT] = "strict",
		[RG_ASYNC] = "async",
	};

	return names[mode];
}

void rg_roles_read(struct rg_rm *rm, struct rg_policy *p, const struct clu_node *x)
{
	const char *mode = clu_node_attr(x, "replication"), *max_lag = clu_node_attr(x, "max_lag");

	if (strcmp(clu_node_name(x), "service") != 0)
		return;
	p->standby_of = clu_node_attr(x, "standby_of");
	for (enum rg_mode m = RG_SYNC; mode && m <= RG_ASYNC; m++)
		if (!strcmp(mode, rg_mode_name(m)))
			p->mode = m;
	p->max_lag = max_lag && p->mode == RG_ASYNC ? strtoull(max_lag, NULL, 10) : DEFAULT_MAX_LAG;
	rm->replicated = rm->replicated || p->mode;
}

void rg_role_name(const char *service, enum rg_role role, char ret[RG_NAME_MAX])
{
	const char *colon = strchr(service, ':');

	snprintf(ret, RG_NAME_MAX, "%s:%.55s", role == RG_ROLE_COPY ? "replica" : "service", colon ? colon + 1 : service);
}

/* NULL: nothing is in the way. */
static const char *obstacle(const struct rg_policy *p)
{
	const struct clu_node *outer = clu_node_child(p->xml, NULL);
	char name[RG_NAME_MAX];

	if (!outer || clu_node_next(outer, NULL))
		return "it needs exactly one outer resource; nest the others in that one";
	if (p->instances)
		return "it also has instances=; remove that";
	if (clu_instance_node(p->name) || !clu_instance_name(p->name, UINT32_MAX, name, sizeof(name)))
		return "its name is too long, or ends like that of an instance; rename it";
	return NULL;
}

static int split(struct rg_rm *rm, struct rg_policy *primary, struct rg_policy *copies)
{
	struct rg_ref *ref = calloc(1, sizeof(*ref));

	if (!ref)
		return -ENOMEM;
	*copies = (struct rg_policy){
		.role = RG_ROLE_COPY,
		.mode = primary->mode,
		.instances = CLU_MAX_NODES,
		.related = true,
		.autostart = true,
		.restricted = primary->restricted,
		.priority = primary->priority,
		.place = primary->place,
		.xml = primary->xml,
		.defs = primary->defs,
	};
	rg_role_name(primary->name, RG_ROLE_COPY, copies->name);
	memcpy(copies->service, copies->name, RG_NAME_MAX);
	memcpy(copies->domain, primary->domain, RG_NAME_MAX);
	*ref = (struct rg_ref){ .next = primary->depend.first, .next_of_rm = rm->refs };
	memcpy(ref->name, copies->name, RG_NAME_MAX);
	rm->refs = ref;
	primary->depend = (struct rg_relation){ .first = ref };
	primary->role = RG_ROLE_PRIMARY;
	primary->related = rm->instanced = true;
	return 0;
}

int rg_roles_split(struct rg_rm *rm, struct clu_buf *findings)
{
	struct rg_policy *policies = calloc(2 * rm->n_policies + 1, sizeof(*policies));
	unsigned n = 0;
	int r = policies ? 0 : -ENOMEM;

	for (unsigned i = 0; i < rm->n_policies && r == 0; i++) {
		struct rg_policy *p = &policies[n++];

		*p = rm->policies[i];
		if (!p->mode || p->role)
			continue;
		if (obstacle(p))
			clu_buf_printf(findings, "%s:%d: %s has replication= and cannot start: %s\n", clu_node_file(p->xml),
				clu_node_line(p->xml), p->name, obstacle(p));
		else
			r = split(rm, p, &policies[n++]);
	}
	if (r == 0)
		return rg_rm_replace(rm, policies, n);
	free(policies);
	return r;
}
