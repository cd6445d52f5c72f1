/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agents' protocol for replicated services (doc/replication.md): their environment, and the output of `position`. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_exec_priv.h"

struct rg_ids rg_standbys(const struct rg_sync *y)
{
	struct rg_ids ids = y->record.set;

	rg_ids_del(&ids, y->record.primary);
	return ids;
}

static void add_nodes(const struct rg *rg, struct rg_agent_env *env, const char *name, const struct rg_ids *ids)
{
	struct clu_buf names = CLU_BUF_INIT;

	rg_ids_names(&rg->cluster, ids, " ", &names);
	env->nomem |= names.error != 0;
	rg_agent_env_add(env, name, clu_buf_text(&names));
	clu_buf_free(&names);
}

/* A switchover can go back to the old primary, so it gives up nothing that this one has. A failover needs only the set. */
static uint64_t required_offset(const struct rg *rg, const struct rg_svc *s)
{
	if (!s || s->req_verb != RG_V_RELOCATE || s->home == rg->self || !rg_copy_is_in_sync(s->sync, s->home))
		return 0;
	return rg_copy_of(s->sync, s->home)->at.offset;
}

void rg_copy_env(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i, const struct rg_ids *standbys,
	struct rg_agent_env *env)
{
	const struct rg_svc *s = rg_primary_service(&rg->cluster, own);
	const struct rg_sync_record *r = s ? &s->sync->record : &(struct rg_sync_record){ 0 };
	struct rg_ids nodes = { 0 }, recorded = s ? rg_standbys(s->sync) : nodes;
	struct clu_conf_node all[CLU_MAX_NODES];
	char name[RG_NAME_MAX], max_lag[24], offset[24], *suffix;

	for (unsigned k = 0, n = s ? clu_conf_nodes(rg->cluster.rm->conf, all, CLU_MAX_NODES) : 0; k < n; k++)
		if (rg_replica_service(&rg->cluster, s, all[k].nodeid))
			rg_ids_add(&nodes, all[k].nodeid);
	snprintf(name, sizeof(name), "%s", strchr(own->name, ':') + 1);
	suffix = i->role == RG_ROLE_COPY ? strrchr(name, '@') : NULL;
	if (suffix)
		*suffix = '\0';
	rg_agent_env_add(env, "replication", rg_mode_name(s ? s->policy->mode : i->mode));
	snprintf(max_lag, sizeof(max_lag), "%" PRIu64, s ? s->policy->max_lag : 0);
	rg_agent_env_add(env, "max_lag", max_lag);
	snprintf(offset, sizeof(offset), "%" PRIu64, required_offset(rg, s));
	rg_agent_env_add(env, "required_offset", offset);
	rg_agent_env_add(env, "role", i->role == RG_ROLE_PRIMARY ? "primary" : "replica");
	rg_agent_env_add(env, "service", name);
	rg_agent_env_add(env, "node", rg_node_name(rg, rg->self));
	rg_agent_env_add(env, "primary", r->primary ? rg_node_name(rg, r->primary) : "");
	rg_agent_env_add(env, "accept_loss", r->accepted ? "1" : "0");
	add_nodes(rg, env, "nodes", &nodes);
	add_nodes(rg, env, "standbys", standbys ? standbys : &recorded);
}

void rg_lineage_env(const struct rg_svc *s, struct rg_agent_env *env)
{
	char lineage[24];

	if (!s->sync || !s->sync->confirmed)
		return;
	snprintf(lineage, sizeof(lineage), "%" PRIu64, s->sync->record.lineage);
	rg_agent_env_add(env, "lineage", lineage);
}

/* "WORD NUMBER". The text ends after the word then. */
static bool split_pair(char *text, uint64_t *ret)
{
	char *blank = strchr(text, ' '), *end;

	if (!blank || blank == text || blank[1] < '0' || blank[1] > '9')
		return false;
	*blank = '\0';
	errno = 0;
	*ret = strtoull(blank + 1, &end, 10);
	return !errno && !*end;
}

uint64_t rg_last_offset_read(const char *output)
{
	uint64_t offset;
	char line[40];

	for (const char *p = output; *p; p += strcspn(p, "\n"), p += *p == '\n') {
		snprintf(line, sizeof(line), "%.*s", (int)strcspn(p, "\n"), p);
		if (split_pair(line, &offset) && !strcmp(line, "offset:"))
			return offset;
	}
	return 0;
}

static bool read_copy(char *value, struct rg_position *at)
{
	at->data = strcmp(value, "empty") ? RG_DATA_PRESENT : RG_DATA_EMPTY;
	if (!strcmp(value, "unsafe"))
		at->data = RG_DATA_UNKNOWN;
	if (at->data != RG_DATA_PRESENT)
		return true;
	if (!split_pair(value, &at->offset) || strlen(value) >= sizeof(at->identity))
		return false;
	memcpy(at->identity, value, strlen(value) + 1);
	return true;
}

static bool read_standby(const struct clu_conf *conf, char *value, struct rg_position *at)
{
	uint32_t nodeid;
	uint64_t lag;

	if (!split_pair(value, &lag))
		return false;
	nodeid = clu_conf_node_id(conf, value);
	if (nodeid && at->streaming.n < RG_MAX_NODES) {
		at->lag[at->streaming.n] = lag;
		rg_ids_add(&at->streaming, nodeid);
	}
	return true;
}

/* A warning that lasts must not hide the next one. */
static void add_warning(const struct rg_inst *i, const char *value, char all[RG_WHY_MAX])
{
	char line[RG_WHY_MAX];
	size_t len = strlen(all);

	rg_agent_line(i, value, line);
	if (snprintf(all + len, RG_WHY_MAX - len, "%s%s", len ? ". Also, " : "", line) >= (int)(RG_WHY_MAX - len))
		memcpy(all + RG_WHY_MAX - 4, "...", 4);
}

bool rg_position_read(const struct clu_conf *conf, const struct rg_inst *i, const char *output, struct rg_position *ret)
{
	bool valid = true, restored = false;

	*ret = (struct rg_position){ 0 };
	for (const char *p = output; *p && valid; p += strcspn(p, "\n"), p += *p == '\n') {
		char key[512], *value;

		snprintf(key, sizeof(key), "%.*s", (int)strcspn(p, "\n"), p);
		value = strstr(key, ": ");
		if (!value)
			continue;
		*value = '\0';
		value += 2;
		if (!strcmp(key, "copy"))
			valid = read_copy(value, ret);
		else if (!strcmp(key, "standby"))
			valid = read_standby(conf, value, ret);
		else if (!strcmp(key, "restored"))
			restored = !strcmp(value, "yes");
		else if (!strcmp(key, "role"))
			ret->complete = !strcmp(value, "primary");
		else if (!strcmp(key, "warning"))
			add_warning(i, value, ret->warning);
	}
	if (restored && ret->data == RG_DATA_PRESENT)
		ret->data = RG_DATA_RESTORED;
	return valid && ret->data;
}
