/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_identity.h"

#include <string.h>

#include "rg_member.h"
#include "rg_tree.h"

#define NOT_ON "not-on-"
#define BY_UUID "/dev/disk/by-uuid/"

/* The machines have their own table: the product's is what is being checked. */
static const struct spelling {
	const char *type, *is, *attr;
} spellings[] = {
	{ "fs", "fs", "device" },
	{ "clusterfs", "fs", "device" },
	{ "Filesystem", "fs", "device" },
	{ "ip", "ip", "address" },
	{ "IPaddr", "ip", "ip" },
	{ "IPaddr2", "ip", "ip" },
	{ "script", "script", "file" },
	{ NULL, "?", NULL },
};

static const struct spelling *spelling_of(const char *type)
{
	const struct spelling *s = spellings;

	while (s->type && strcmp(s->type, type) != 0)
		s++;
	return s;
}

const char *sim_identity_attr(const char *type)
{
	return spelling_of(type)->attr;
}

/* The length of its prefix makes no other address. */
void sim_identity_name(const char *type, const char *value, char ret[SIM_RESOURCE_NAME_MAX])
{
	const char *is = spelling_of(type)->is;

	if (!strncmp(value, "UUID=", strlen("UUID=")))
		snprintf(ret, SIM_RESOURCE_NAME_MAX, "%s:/dev/%s", is, value + strlen("UUID="));
	else if (!strncmp(value, BY_UUID, strlen(BY_UUID)))
		snprintf(ret, SIM_RESOURCE_NAME_MAX, "%s:/dev/%s", is, value + strlen(BY_UUID));
	else
		snprintf(ret, SIM_RESOURCE_NAME_MAX, "%s:%.*s", is, (int)strcspn(value, strcmp(is, "ip") ? "" : "/"), value);
}

void sim_resource_name(const struct sim_world *w, const char *type, sim_param_fn *param, const void *ctx,
	char ret[SIM_RESOURCE_NAME_MAX])
{
	const char *attr = w->identities ? sim_identity_attr(type) : NULL, *identity = attr ? param(ctx, attr) : NULL;
	const char *name = param(ctx, "name"), *service = param(ctx, "service");

	if (!name)
		name = param(ctx, "address");
	if (identity)
		sim_identity_name(type, identity, ret);
	else if (service)
		snprintf(ret, SIM_RESOURCE_NAME_MAX, "%s:%.40s@%.40s", type, name ? name : "?", service);
	else
		snprintf(ret, SIM_RESOURCE_NAME_MAX, "%s:%s", type, name ? name : "?");
}

static const char *inst_param(const void *inst, const char *param)
{
	return rg_inst_value(inst, param);
}

/* A plain OCF agent is told its file as its type. */
void sim_inst_name(const struct sim_world *w, const struct rg_inst *i, char ret[SIM_RESOURCE_NAME_MAX])
{
	sim_resource_name(w, i->meta->ocf ? strrchr(i->meta->path, '/') + 1 : i->meta->type, inst_param, i, ret);
}

bool sim_resource_exists(const struct sim_node *n, const char *name)
{
	const char *lacking = strstr(name, NOT_ON);

	return !strstr(name, "typo") && !(lacking && !strcmp(lacking + strlen(NOT_ON), n->name));
}

const char *sim_run_service(const struct rg *rg, uint64_t id)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->local->op.kind && rg->cluster.svcs[i]->local->op.child == id)
			return rg->cluster.svcs[i]->name;
	return NULL;
}
