/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_mounts.h"

#include <jansson.h>
#include <string.h>

#include "admin_json.h"
#include "clu_clock.h"
#include "clu_conf_name.h"
#include "clu_preflight.h"
#include "cman_info.h"
#include "review_ask.h"
#include "rg_domain.h"
#include "rg_identity.h"
#include "rg_life.h"
#include "rg_rename.h"

#define ASK_S 5 /* for one question; after so long no further added mount is asked about */

/* The update of one running service. */
struct change {
	struct rg_rm *old_rm, *new_rm;
	const struct rg_policy *old, *new;
	uint32_t self, node; /* the one that is asked */
	bool frozen;
	uint64_t until_ms; /* of the questions about added mounts */
	struct clu_buf *why;
};

static json_t *ask(const struct change *c, const char *query, json_t *arguments)
{
	return review_ask(c->node == c->self ? 0 : c->node, query, arguments, ASK_S);
}

struct writer {
	bool known; /* the node has answered */
	bool examined; /* see query_writer() */
	int pid; /* 0: there is none */
};

static struct writer find_writer(const struct change *c, json_t *arguments)
{
	json_t *result = ask(c, "writer", arguments);
	struct writer w = { GET(result, "pid") != NULL, is_set(result, "examined"), (int)number_of(result, "pid") };

	json_decref(result);
	return w;
}

static const char *node_name(const struct change *c)
{
	return clu_conf_name_or_id(c->old_rm->conf, c->node);
}

/* In maintenance mode and during a freeze, clusvcadm stops nothing. */
static void advise_stop(const struct change *c)
{
	if (c->frozen)
		clu_buf_str(c->why, "Stop that process by hand");
	else
		clu_buf_printf(c->why, "Run clusvcadm -d %s", c->old->name);
}

static bool refuse_unseen(const struct change *c, const char *effect, const char *folder)
{
	clu_buf_printf(c->why,
		"%s would %s in %s, and %s has not told whether a process keeps data there. Run \"systemctl restart hawser-tasks\" "
		"on that node, and repeat the update. Does it have release 1.0.0? ",
		c->old->name, effect, folder, node_name(c));
	if (!c->frozen)
		clu_buf_printf(c->why, "Run clusvcadm -d %s, repeat the update, and enable the service. ", c->old->name);
	clu_buf_str(c->why, "If you know that no process does, add --force");
	return true;
}

/* An agent that the table does not list may run anything. */
static bool is_program(void *unused, const struct rg_resource *r)
{
	return clu_res_is(&r->res, CLU_RES_SERVER) || clu_res_is(&r->res, CLU_RES_SCRIPT) || clu_res_is(&r->res, CLU_RES_UNIT) ||
	       clu_res_is(&r->res, CLU_RES_GUEST) || clu_res_has(&r->res, CLU_RES_OPAQUE);
}

/* ---- an added mount ---- */

static bool mounts_on(void *folder, const struct rg_resource *r)
{
	const char *own = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);

	return own && !strcmp(own, folder);
}

/* Where this does not ask, the owner refuses the mount itself (rg_change.c), unless a member has release 1.0.0. */
static bool hides_data(void *ctx, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	const struct change *c = ctx;
	struct writer w;

	if (!folder || rg_each_resource(c->old, mounts_on, (void *)folder) || clu_clock_ms(CLOCK_MONOTONIC) >= c->until_ms)
		return false;
	w = find_writer(c, json_pack("{s:s}", "folder", folder));
	if (!w.known && review_expects_answers() && rg_each_resource(c->old, is_program, NULL))
		return refuse_unseen(c, "mount a disk", folder);
	if (!w.pid)
		return false;
	clu_buf_printf(c->why, "a new mount of %s would hide data that is in use: on %s, process %d keeps data in %s. ", c->old->name,
		node_name(c), w.pid, folder);
	advise_stop(c);
	clu_buf_str(c->why, ", copy the data to the disk unless that has the right ones, and repeat the update");
	if (!c->frozen)
		clu_buf_printf(c->why, "; then run clusvcadm -e %s. If the process is no part of the service, only end it", c->new->name);
	return true;
}

/* ---- a removed mount ---- */

static bool needs_instance_of(const struct rg_rm *rm, const struct rg_policy *a, const struct rg_policy *b)
{
	for (const struct rg_ref *ref = b->instances ? a->depend.first : NULL; ref; ref = ref->next)
		if (rg_rm_related(rm, ref->name) == b)
			return true;
	return false;
}

/* Does b run wherever a does? */
static bool runs_beside(const struct rg_rm *rm, const struct rg_policy *a, const struct rg_policy *b)
{
	struct clu_buf of_a = CLU_BUF_INIT, of_b = CLU_BUF_INIT;
	bool share;

	if (a == b || needs_instance_of(rm, a, b))
		return true;
	if (!a->with.first && !b->with.first)
		return false;
	rg_put_leaders(rm, a, &of_a);
	rg_put_leaders(rm, b, &of_b);
	share = clu_preflight_share_name(clu_buf_text(&of_a), clu_buf_text(&of_b));
	clu_buf_free(&of_a);
	clu_buf_free(&of_b);
	return share;
}

/* As rg_each_resource(), for the service and those that run beside it. */
static bool each_beside(const struct rg_rm *rm, const struct rg_policy *own, rg_resource_fn *fn, void *ctx)
{
	for (const struct rg_policy *p = rm->policies; p < rm->policies + rm->n_policies; p++)
		if (runs_beside(rm, own, p) && rg_each_resource(p, fn, ctx))
			return true;
	return false;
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
static bool note_other_program(void *ctx, const struct rg_resource *r)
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

/* Those that the service will not have. Their data may go with them, unless a new program may be their successor. */
static json_t *cgroups_of_other_programs(const struct change *c)
{
	struct list l = { c->new, json_array(), false };

	if (!rg_each_resource(c->new, is_program_not_in, (void *)c->old))
		(void)each_beside(c->old_rm, c->old, note_other_program, &l);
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

/* Those on the service's node after the update: its own, those of services that run beside it, and shared ones. */
static json_t *mountpoints_beside(const struct change *c)
{
	struct list l = { .names = json_array() };

	for (const struct rg_policy *p = c->new_rm->policies; p < c->new_rm->policies + c->new_rm->n_policies; p++) {
		l.only_shared = !runs_beside(c->new_rm, c->new, p);
		(void)rg_each_resource(p, note_mountpoint, &l);
	}
	return l.names;
}

/* A server that was stopped by hand has no file open, and starts again before or at the unfreeze. */
static bool is_stopped_in_part(const struct change *c)
{
	size_t len;
	const char *xml = clu_conf_bytes(c->old_rm->conf, &len), *key;
	json_t *state, *result = ask(c, "probe",
			       json_pack("{s:s%, s:s, s:[s], s:b}", "xml", xml, len, "on", node_name(c), "services", c->old->name,
				       "locate", true));
	bool stopped = !GET(result, "resources");

	json_object_foreach(json_object_get(result, "resources"), key, state)
		stopped = stopped || !rg_same_text(json_string_value(state), "active");
	json_decref(result);
	return stopped;
}

static bool loses_data(void *ctx, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	const struct change *c = ctx;
	struct writer w;

	if (!folder || each_beside(c->new_rm, c->new, mounts_on, (void *)folder))
		return false;
	w = find_writer(c, json_pack("{s:s, s:b, s:o, s:o}", "folder", folder, "mounted", true, "unless", mountpoints_beside(c),
				   "except", cgroups_of_other_programs(c)));
	if (!w.known)
		return refuse_unseen(c, "lose the disk", folder);
	if (!w.pid && w.examined && c->frozen && is_stopped_in_part(c)) {
		clu_buf_printf(c->why,
			"%s would lose the disk in %s, and not all of the service is seen to run on %s. A stopped server may have its "
			"data there: keep that mount. Is the disk no longer needed? Unmount it by hand, and repeat the update",
			c->old->name, folder, node_name(c));
		return true;
	}
	if (!w.pid)
		return false;
	clu_buf_printf(c->why,
		"%s would lose the disk in %s, where process %d keeps data on %s, and go on with the node's own files there: keep "
		"that mount in the service, or in one that with= ties it to. Is the data to leave the disk? ",
		c->old->name, folder, w.pid, node_name(c));
	advise_stop(c);
	clu_buf_printf(c->why, ", move the data, %sand repeat the update", c->frozen ? "unmount the disk, " : "");
	return true;
}

/* ---- the services ---- */

static void note_new_name(void *ctx, const struct rg_policy *old, const struct rg_policy *now)
{
	json_object_set_new(ctx, old->name, json_string(now->name));
}

static bool loses_data_on(struct change *c, uint32_t nodeid)
{
	c->node = nodeid;
	return rg_each_resource(c->new, is_program, NULL) && each_beside(c->old_rm, c->old, loses_data, c);
}

/* For a service whose owner is not known. That alone has the disk mounted. info: NULL if corosync does not answer. */
static bool loses_data_anywhere(struct change *c, const struct cman_info *info)
{
	for (unsigned i = 0; info && i < info->n_members; i++) {
		const struct cman_member *m = &info->members[i];

		if (m->member && !rg_domain_forbids(c->old_rm, c->old, m->nodeid) && loses_data_on(c, m->nodeid))
			return true;
	}
	return false;
}

/* false: one of the two files lacks the service. */
static bool select_service(struct change *c, const json_t *new_names, const char *name)
{
	c->old = rg_rm_policy(c->old_rm, name);
	c->new = rg_rm_policy(c->new_rm, json_string_value(json_object_get(new_names, name)) ?: name);
	return c->old && c->new;
}

/* An operator may have moved a frozen service. */
static bool swaps_data(struct change *c, const Hawser__RgServiceInfo *s, const struct cman_info *info)
{
	c->frozen = s->flags & RG_FLAG_FROZEN;
	c->node = s->owner;
	return rg_each_resource(c->new, hides_data, c) || loses_data_on(c, s->owner) ||
	       (c->frozen && review_expects_answers() && loses_data_anywhere(c, info));
}

static bool any_swaps_data(struct change *c, const Hawser__RgStatus *status)
{
	json_t *new_names = json_object();
	const struct cman_info *info;
	bool swaps = false;

	if (cman_info_get(&info) < 0)
		info = NULL;
	c->self = info ? info->own_id : 0;
	c->until_ms = clu_clock_ms(CLOCK_MONOTONIC) + ASK_S * 1000;
	(void)rg_renames(c->old_rm, c->new_rm, true, note_new_name, new_names);
	for (size_t i = 0; status && i < status->n_services && !swaps; i++) {
		const Hawser__RgServiceInfo *s = status->services[i];

		swaps = s->state == RG_STARTED && select_service(c, new_names, *s->instance_of ? s->instance_of : s->name) &&
			swaps_data(c, s, info);
	}
	for (unsigned i = 0; !status && i < c->old_rm->n_policies && !swaps; i++)
		swaps = select_service(c, new_names, c->old_rm->policies[i].name) && loses_data_anywhere(c, info);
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
