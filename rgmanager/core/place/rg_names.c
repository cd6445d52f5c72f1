/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which services a name stands for: one, or the instances of a service with instances=. */
#include <string.h>

#include "clu_instances.h"
#include "rg_rules_priv.h"

bool rg_answers_to(const struct rg_svc *s, const char *name)
{
	return !strcmp(name, s->name) || (s->policy && !strcmp(name, s->policy->service));
}

/* A started instance speaks for all, else the first one. */
const struct rg_svc *rg_svc_for_name(const struct rg_cluster *c, const char *name)
{
	const struct rg_policy *first = NULL;
	const struct rg_svc *s = NULL;

	for (unsigned i = rg_rm_instances(c->rm, name, &first); i-- && !(s && s->state == RG_STARTED);)
		s = rg_svc_find(c, first[i].name);
	return s || !c->rm || !rg_rm_policy(c->rm, name) ? s : rg_svc_find(c, name);
}

struct rg_svc *rg_svc_for_node(const struct rg_cluster *c, const char *name, uint32_t nodeid)
{
	char own[RG_NAME_MAX];
	struct rg_svc *s = rg_has_instances(c) && clu_instance_name(name, nodeid, own, sizeof(own)) ? rg_svc_find(c, own) : NULL;

	return s && s->policy && s->policy->node ? s : rg_svc_find(c, name);
}

/* A node in the command picks one of the instances. */
static void pick_instances(const struct rg_cluster *c, const struct rg_policy *first, unsigned count, enum rg_verb verb,
	uint32_t nodeid, struct rg_targets *ret)
{
	bool started_only = verb == RG_V_RESTART || verb == RG_V_CONVALESCE;

	ret->is_pool = true;
	for (const struct rg_policy *p = first; p < first + count; p++) {
		struct rg_svc *s = rg_svc_find(c, p->name);

		if (s && (!nodeid || nodeid == p->node) && (!started_only || s->state == RG_STARTED))
			ret->svc[ret->n++] = s;
	}
	ret->preferred = ret->n == 1 ? ret->svc[0]->policy->node : 0;
	if (verb == RG_V_NONE || verb == RG_V_RELOCATE || verb == RG_V_MIGRATE || verb == RG_V_FAILBACK)
		ret->invalid = "an instance stays on its node; disable it there (clusvcadm -d NAME -m NODE), and a spare one takes over";
	else if (!ret->n && !c->maintenance && started_only)
		ret->invalid = "no such instance is started; clustat lists them";
	else if (!ret->n && !c->maintenance)
		ret->invalid = "that node has no such instance; clustat lists them";
}

const char *rg_pool_name(const struct rg_svc *s)
{
	return s->policy && s->policy->node ? s->policy->service : NULL;
}

bool rg_pool(const struct rg_cluster *c, const char *name, struct rg_targets *ret)
{
	const struct rg_policy *first = NULL;
	unsigned count = rg_rm_instances(c->rm, name, &first);

	*ret = (struct rg_targets){ .n = 0 };
	if (count)
		pick_instances(c, first, count, RG_V_DISABLE, 0, ret);
	return ret->n;
}

bool rg_resolve(const struct rg_cluster *c, const char *name, enum rg_verb verb, uint32_t nodeid, struct rg_targets *ret)
{
	struct rg_svc *s = rg_svc_find(c, name);
	const struct rg_policy *first = s && s->policy && s->policy->node ? s->policy : NULL;
	bool unfreezes = s && s->flags & RG_FLAG_FROZEN && verb == RG_V_UNFREEZE;
	/* One that was removed or replaced while it failed to stop is known until an operator has looked at it. */
	bool clears_failure = s && s->state == RG_FAILED && (verb == RG_V_DISABLE || (unfreezes && s->gone));
	unsigned count = first || clears_failure ? 1 : rg_rm_instances(c->rm, name, &first);

	*ret = (struct rg_targets){ .n = 0 };
	if (first)
		pick_instances(c, first, count, verb, nodeid, ret);
	else if (s && (s->gone ? clears_failure : rg_rm_policy(c->rm, name) != NULL))
		ret->svc[ret->n++] = s;
	return first || ret->n;
}
