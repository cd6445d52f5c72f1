/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_mounts.h"

#include <jansson.h>
#include <string.h>

#include "clu_clock.h"
#include "clu_conf_name.h"
#include "clu_preflight.h"
#include "cman_info.h"
#include "review_ask.h"
#include "rg_identity.h"
#include "rg_life.h"
#include "rg_rename.h"

#define ASK_S 5 /* for one question; after so long no further added mount is asked about */

/* The update of one running service. */
struct change {
	struct rg_rm *old_rm, *new_rm;
	const struct rg_policy *old, *new;
	uint32_t self, owner;
	bool frozen;
	uint64_t until_ms; /* of the questions about added mounts */
	struct clu_buf *why;
};

/* Takes the arguments of query_writer(). Returns its process; 0: there is none; -1: the owner could not tell. */
static int ask_owner(const struct change *c, json_t *arguments)
{
	json_t *result = review_ask(c->owner == c->self ? 0 : c->owner, "writer", arguments, ASK_S);
	int pid = json_object_get(result, "pid") ? (int)json_integer_value(json_object_get(result, "pid")) : -1;

	json_decref(result);
	return pid;
}

/* In maintenance mode and during a freeze, clusvcadm stops nothing. */
static void advise_stop(const struct change *c)
{
	if (c->frozen)
		clu_buf_str(c->why, "Stop that process by hand");
	else
		clu_buf_printf(c->why, "Run clusvcadm -d %s", c->old->name);
}

/* ---- an added mount ---- */

static bool mounts_on(void *folder, const struct rg_resource *r)
{
	const char *own = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);

	return own && !strcmp(own, folder);
}

/* An owner that is silent here refuses the mount itself (rg_change.c). */
static bool hides_data(void *ctx, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	const struct change *c = ctx;
	int pid;

	if (!folder || rg_each_resource(c->old, mounts_on, (void *)folder) || clu_clock_ms(CLOCK_MONOTONIC) >= c->until_ms)
		return false;
	pid = ask_owner(c, json_pack("{s:s}", "folder", folder));
	if (pid <= 0)
		return false;
	clu_buf_printf(c->why, "a new mount of %s would hide data that is in use: on %s, process %d keeps data in %s. ", c->old->name,
		clu_conf_name_or_id(c->old_rm->conf, c->owner), pid, folder);
	advise_stop(c);
	clu_buf_str(c->why, ", copy the data to the disk unless that has the right ones, and repeat the update");
	if (!c->frozen)
		clu_buf_printf(c->why, "; then run clusvcadm -e %s. If the process is no part of the service, only end it", c->new->name);
	return true;
}

/* ---- a removed mount ---- */

static bool is_program(void *unused, const struct rg_resource *r)
{
	return clu_res_is(&r->res, CLU_RES_SERVER) || clu_res_is(&r->res, CLU_RES_SCRIPT) || clu_res_is(&r->res, CLU_RES_UNIT);
}

static bool is_program_not_in(void *policy, const struct rg_resource *r)
{
	return is_program(NULL, r) && !rg_names_identity(policy, true, r->identity, NULL);
}

struct list {
	const struct rg_policy *policy;
	json_t *names;
	bool only_shared;
};

/* The cgroup of a unit is systemd's, and that of another resource is named by its key (rg_contain.c). */
static bool note_removed_program(void *ctx, const struct rg_resource *r)
{
	const char *unit = strchr(r->identity, ':') + 1, *name = clu_node_attr(r->res.def, "name");
	const struct list *l = ctx;

	if (!is_program_not_in((void *)l->policy, r))
		return false;
	if (clu_res_is(&r->res, CLU_RES_UNIT))
		json_array_append_new(l->names, json_sprintf("%s.service", unit));
	else if (name)
		json_array_append_new(l->names, json_sprintf("%s:%s", clu_node_name(r->res.def), name));
	return false;
}

/* Their data may go with them, unless a new program may be their successor. */
static json_t *cgroups_of_removed_programs(const struct change *c)
{
	struct list l = { c->new, json_array(), false };

	if (!rg_each_resource(c->new, is_program_not_in, (void *)c->old))
		(void)rg_each_resource(c->old, note_removed_program, &l);
	return l.names;
}

static bool note_mountpoint(void *ctx, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	const struct list *l = ctx;

	if (folder && !(l->only_shared && clu_res_is_exclusive(&r->res)))
		json_array_append_new(l->names, json_string(folder));
	return false;
}

static bool share_node(const struct rg_rm *rm, const struct rg_policy *a, const struct rg_policy *b)
{
	struct clu_buf of_a = CLU_BUF_INIT, of_b = CLU_BUF_INIT;
	bool share;

	rg_put_leaders(rm, a, &of_a);
	rg_put_leaders(rm, b, &of_b);
	share = clu_preflight_share_name(clu_buf_text(&of_a), clu_buf_text(&of_b));
	clu_buf_free(&of_a);
	clu_buf_free(&of_b);
	return share;
}

/* Those on the service's node after the update: its own, those of services that with= keeps there, and shared ones. */
static json_t *mountpoints_beside(const struct change *c)
{
	struct list l = { .names = json_array() };

	for (const struct rg_policy *p = c->new_rm->policies; p < c->new_rm->policies + c->new_rm->n_policies; p++) {
		l.only_shared = !share_node(c->new_rm, c->new, p);
		(void)rg_each_resource(p, note_mountpoint, &l);
	}
	return l.names;
}

static bool loses_data(void *ctx, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	const struct change *c = ctx;
	int pid;

	if (!folder || rg_each_resource(c->new, mounts_on, (void *)folder))
		return false;
	pid = ask_owner(c, json_pack("{s:s, s:b, s:o, s:o}", "folder", folder, "mounted", true, "unless", mountpoints_beside(c),
				   "except", cgroups_of_removed_programs(c)));
	if (pid < 0)
		clu_buf_printf(c->why,
			"%s would lose the disk in %s, and %s has not told whether a process keeps data there. Run \"systemctl restart "
			"hawser-tasks\" on that node, or disable the service, and repeat the update; or add --force",
			c->old->name, folder, clu_conf_name_or_id(c->old_rm->conf, c->owner));
	if (pid <= 0)
		return pid < 0;
	clu_buf_printf(c->why,
		"%s would lose the disk in %s, where process %d keeps data on %s, and go on with the node's own files there: keep "
		"that mount. Is the data to leave the disk? ",
		c->old->name, folder, pid, clu_conf_name_or_id(c->old_rm->conf, c->owner));
	advise_stop(c);
	clu_buf_str(c->why, ", move the data, and repeat the update");
	return true;
}

/* ---- the services ---- */

static void note_new_name(void *ctx, const struct rg_policy *old, const struct rg_policy *now)
{
	json_object_set_new(ctx, old->name, json_string(now->name));
}

static bool swaps_on(struct change *c, uint32_t nodeid)
{
	c->owner = nodeid;
	return rg_each_resource(c->new, hides_data, c) ||
	       (rg_each_resource(c->new, is_program, NULL) && rg_each_resource(c->old, loses_data, c));
}

/* false: one of the two files lacks the service. */
static bool select_service(struct change *c, const json_t *new_names, const char *name)
{
	c->old = rg_rm_policy(c->old_rm, name);
	c->new = rg_rm_policy(c->new_rm, json_string_value(json_object_get(new_names, name)) ?: name);
	return c->old && c->new;
}

static bool swaps_on_owners(struct change *c, const json_t *new_names, const Hawser__RgStatus *status)
{
	c->self = status->nodeid;
	c->until_ms = clu_clock_ms(CLOCK_MONOTONIC) + ASK_S * 1000;
	for (size_t i = 0; i < status->n_services; i++) {
		const Hawser__RgServiceInfo *s = status->services[i];

		c->frozen = s->flags & RG_FLAG_FROZEN;
		if (s->state == RG_STARTED && select_service(c, new_names, s->name) && swaps_on(c, s->owner))
			return true;
	}
	return false;
}

/* Any member may be the owner. Only removed mounts are asked about, since the owner alone has those. */
static bool swaps_on_members(struct change *c, const json_t *new_names)
{
	const struct cman_info *info;

	if (cman_info_get(&info) < 0)
		return false;
	c->self = info->own_id;
	for (const struct cman_member *m = info->members; m < info->members + info->n_members; m++)
		for (unsigned i = 0; m->member && i < c->old_rm->n_policies; i++)
			if (select_service(c, new_names, c->old_rm->policies[i].name) && swaps_on(c, m->nodeid))
				return true;
	return false;
}

static bool any_swaps_data(struct change *c, const Hawser__RgStatus *status)
{
	json_t *new_names = json_object();
	bool swaps;

	(void)rg_renames(c->old_rm, c->new_rm, true, note_new_name, new_names);
	swaps = status ? swaps_on_owners(c, new_names, status) : swaps_on_members(c, new_names);
	json_decref(new_names);
	return swaps;
}

bool ccs_mounts_swap_data(const struct clu_conf *in_force, const struct clu_conf *new, const Hawser__RgStatus *status,
	struct clu_buf *why)
{
	struct change c = { .why = why };
	struct clu_buf of_validator = CLU_BUF_INIT;
	const bool swaps = rg_rm_read((struct clu_conf *)in_force, &c.old_rm, &of_validator) == 0 &&
			   rg_rm_read((struct clu_conf *)new, &c.new_rm, &of_validator) == 0 && any_swaps_data(&c, status);

	rg_rm_free(c.old_rm);
	rg_rm_free(c.new_rm);
	clu_buf_free(&of_validator);
	return swaps;
}
