/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_mounts.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "admin_json.h"
#include "clu_clock.h"
#include "clu_conf_name.h"
#include "cman_info.h"
#include "mount_programs.h"
#include "mount_table.h"
#include "review_ask.h"
#include "rg_domain.h"
#include "rg_identity.h"
#include "rg_life.h"
#include "rg_rename.h"

#define ASK_S 5 /* for one question; after so long no further added mount is asked about */

/* The update of one running service. */
struct change {
	struct rg_rm *old_rm, *new_rm;
	json_t *new_names; /* of renamed services */
	json_t *added; /* by new mount point: its "service", and the nodes where it is "vacant" */
	const struct cman_info *cluster; /* NULL: corosync does not answer */
	const struct rg_policy *old, *new;
	uint32_t owner; /* 0: not known */
	uint32_t node; /* the one that is asked */
	bool frozen;
	uint64_t until_ms; /* of the questions about added mounts */
	struct clu_buf *why;
};

static json_t *ask(const struct change *c, const char *query, json_t *arguments)
{
	return review_ask(c->cluster && c->node == c->cluster->own_id ? 0 : c->node, query, arguments, ASK_S);
}

struct writer {
	bool known; /* the node has answered */
	bool examined, writes, files; /* see query_writer() */
	int pid; /* 0: there is none */
};

static struct writer find_writer(const struct change *c, json_t *arguments)
{
	json_t *result = ask(c, "writer", arguments);
	struct writer w = {
		.known = GET(result, "pid") != NULL,
		.examined = is_set(result, "examined"),
		.writes = is_set(result, "writes"),
		.files = is_set(result, "files"),
		.pid = (int)number_of(result, "pid"),
	};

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
	clu_buf_str(c->why, "Upgrade it first. If you know that no process does, add --force");
	if (!c->frozen)
		clu_buf_printf(c->why, ". Are the data to move? Run clusvcadm -d %s, copy them, repeat the update, and enable the service",
			c->old->name);
	return true;
}

static bool note_cgroup(void *list, const char *name)
{
	json_array_append_new(list, json_string(name));
	return false;
}

static bool note_program(void *list, const struct rg_resource *r)
{
	json_t *cgroups;

	if (!mount_is_program(NULL, r))
		return false;
	cgroups = json_array();
	(void)mount_each_cgroup_of_resource(r, note_cgroup, cgroups);
	json_array_append_new(list, cgroups);
	return false;
}

static json_t *programs_of(const struct rg_policy *service)
{
	json_t *list = json_array();

	(void)rg_each_element(service, note_program, list);
	return list;
}

/* ---- an added mount ---- */

static bool refuse_mount(const struct change *c, const struct rg_policy *service, const char *folder, const struct writer *w)
{
	clu_buf_printf(c->why, "a new mount of %s would hide data that is in use: on %s, process %d %s in %s. ", service->name,
		node_name(c), w->pid, w->writes ? "keeps data" : "reads the files", folder);
	if (service != c->old)
		clu_buf_printf(c->why, "It belongs to %s: choose another mount point. Is that service to use the disk? ", c->old->name);
	advise_stop(c);
	clu_buf_str(c->why, ", copy the data to the disk unless that has the right ones, and repeat the update");
	if (service != c->old)
		clu_buf_printf(c->why, " with %s in its with=", service->name);
	if (!c->frozen)
		clu_buf_printf(c->why, "; then run clusvcadm -e %s", c->new->name);
	if (service == c->old && !w->writes)
		clu_buf_str(c->why, ". If the disk has those files already, only add --force");
	else if (service == c->old && !c->frozen)
		clu_buf_str(c->why, ". If the process is no part of the service, only end it");
	return true;
}

/* Where this does not ask, the owner refuses a mount over a writer (rg_change.c), unless a member has release 1.0.0. */
static bool hides_data(void *ctx, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	const struct change *c = ctx;
	struct writer w;

	if (!folder || rg_each_element(c->old, mount_is_on, (void *)folder) || clu_clock_ms(CLOCK_MONOTONIC) >= c->until_ms)
		return false;
	w = find_writer(c, json_pack("{s:s, s:o}", "folder", folder, "programs", programs_of(c->old)));
	if (!w.known && review_expects_answers() && (c->old->followed || rg_each_element(c->old, mount_is_program, NULL)))
		return refuse_unseen(c, "mount a disk", folder);
	return w.pid && refuse_mount(c, c->old, folder, &w);
}

static bool mounts_near(void *folder, const struct rg_resource *r)
{
	const char *own = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);

	return own && (mount_path_below(own, folder) || mount_path_below(folder, own));
}

/* For a node that does not answer. The nodes of a cluster are set up alike, so this machine stands in for it. */
static bool may_have_data_in(const struct change *c, const char *folder)
{
	struct change here = *c;

	here.node = 0;
	return rg_each_element(c->old, mounts_near, (void *)folder) ||
	       find_writer(&here, json_pack("{s:s, s:b}", "folder", folder, "only", true)).files;
}

/* The mount is that of another service. Processes outside of the cluster are left to the probe of that service. */
static bool is_covered(const struct change *c, const char *folder, json_t *mount)
{
	const struct rg_policy *other = rg_rm_policy(c->new_rm, text_of(mount, "service"));
	json_t *vacant = GET(mount, "vacant");
	struct writer w;

	if (other == c->new || rg_domain_forbids(c->new_rm, other, c->node) || is_set(vacant, node_name(c)) ||
		clu_clock_ms(CLOCK_MONOTONIC) >= c->until_ms)
		return false;
	w = find_writer(c, json_pack("{s:s, s:o, s:b}", "folder", folder, "programs", programs_of(c->old), "only", true));
	if (!w.known)
		return review_expects_answers() && may_have_data_in(c, folder) && refuse_unseen(c, "meet a new mount", folder);
	json_object_set_new(vacant, node_name(c), json_boolean(!w.files));
	return w.pid && refuse_mount(c, other, folder, &w);
}

static bool is_covered_by_any(const struct change *c)
{
	const char *folder;
	json_t *mount;

	if (!c->new || !rg_each_element(c->old, mount_is_program, NULL))
		return false;
	json_object_foreach(c->added, folder, mount)
		if (is_covered(c, folder, mount))
			return true;
	return false;
}

static bool note_added(void *change, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	const struct change *c = change;

	if (folder)
		json_object_set_new(c->added, folder, json_pack("{s:s, s:{}}", "service", c->new->name, "vacant"));
	return false;
}

static bool note_existing(void *added, const struct rg_resource *r)
{
	(void)json_object_del(added, clu_res_value(&r->res, CLU_RES_MOUNTPOINT) ?: "");
	return false;
}

static void find_added_mounts(struct change *c)
{
	c->added = json_object();
	for (unsigned i = 0; i < c->new_rm->n_policies; i++) {
		c->new = &c->new_rm->policies[i];
		(void)rg_each_element(c->new, note_added, c);
	}
	for (unsigned i = 0; i < c->old_rm->n_policies; i++)
		(void)rg_each_element(&c->old_rm->policies[i], note_existing, c->added);
}

/* ---- a removed mount: each program that outlasts the update keeps the mounts on which it has data ---- */

static const struct rg_policy *successor(const struct change *c, const struct rg_policy *old)
{
	return rg_rm_policy(c->new_rm, json_string_value(json_object_get(c->new_names, old->name)) ?: old->name);
}

static bool is_program_not_in(void *policy, const struct rg_resource *r)
{
	return mount_is_program(NULL, r) && !rg_names_identity(policy, true, r->identity, NULL);
}

/* The service that runs the program after the update; NULL: none. A new program in its service may be another spelling of it. */
static const struct rg_policy *next_service(const struct change *c, const struct rg_policy *old,
	const struct rg_resource *program)
{
	const struct rg_policy *same = successor(c, old);

	if (!is_program_not_in((void *)same, program))
		return same;
	for (const struct rg_policy *p = c->new_rm->policies; p < c->new_rm->policies + c->new_rm->n_policies; p++)
		if (!is_program_not_in((void *)p, program) &&
			is_program_not_in((void *)rg_rm_policy(c->old_rm, p->name), program))
			return p;
	return rg_each_element(same, is_program_not_in, (void *)old) ? same : NULL;
}

/* As rg_each_element(), also for the services that start before it on its node: its leaders, and the instances that it needs. */
static bool each_base(const struct rg_rm *rm, const struct rg_policy *p, rg_resource_fn *fn, void *ctx)
{
	struct clu_buf leaders = CLU_BUF_INIT;
	bool found = rg_each_element(p, fn, ctx);

	rg_put_leaders(rm, p, &leaders);
	for (char *rest = leaders.data, *name; !found && (name = strsep(&rest, ","));)
		found = strcmp(name, p->service) != 0 && rg_each_element(rg_rm_policy(rm, name), fn, ctx);
	for (const struct rg_ref *ref = p->depend.first; ref && !found; ref = ref->next) {
		const struct rg_policy *needed = rg_rm_related(rm, ref->name);

		found = needed && needed->instances && rg_each_element(needed, fn, ctx);
	}
	clu_buf_free(&leaders);
	return found;
}

/* The programs on a mount. */
struct users {
	const struct change *c;
	const char *folder;
	const struct rg_policy *service;
	json_t *unharmed; /* cgroups of those that keep it, or that the update removes */
	json_t *harmed; /* cgroups of the others */
	struct clu_buf names; /* of the others */
};

static bool note_user(void *ctx, const struct rg_resource *r)
{
	struct users *u = ctx;
	const struct rg_policy *next;
	char key[MOUNT_KEY_MAX];

	if (!mount_is_program(NULL, r))
		return false;
	next = next_service(u->c, u->service, r);
	if (!next || each_base(u->c->new_rm, next, mount_is_on, (void *)u->folder))
		return note_program(u->unharmed, r);
	clu_buf_printf(&u->names, "%s%s of %s", u->names.len ? " and " : "", mount_resource_key(r, key), u->service->name);
	return note_program(u->harmed, r);
}

static struct users users_of(const struct change *c, const char *folder)
{
	struct users u = { c, folder, c->old_rm->policies, json_array(), json_array(), CLU_BUF_INIT };

	for (; u.service < c->old_rm->policies + c->old_rm->n_policies; u.service++)
		if (each_base(c->old_rm, u.service, mount_is_on, (void *)folder))
			(void)rg_each_element(u.service, note_user, &u);
	return u;
}

static bool note_mountpoint(void *list, const struct rg_resource *r)
{
	if (clu_res_value(&r->res, CLU_RES_MOUNTPOINT))
		json_array_append_new(list, json_string(clu_res_value(&r->res, CLU_RES_MOUNTPOINT)));
	return false;
}

static bool note_shared_mountpoint(void *list, const struct rg_resource *r)
{
	return !clu_res_is_exclusive(&r->res) && note_mountpoint(list, r);
}

/* Those that the service has after the update. Only the node can tell whether one is another name of the removed one. */
static json_t *next_mountpoints(const struct change *c, const struct rg_policy *next)
{
	json_t *list = json_array();

	(void)each_base(c->new_rm, next, note_mountpoint, list);
	for (unsigned i = 0; i < c->new_rm->n_policies; i++)
		(void)rg_each_element(&c->new_rm->policies[i], note_shared_mountpoint, list);
	return list;
}

/* Takes the arguments. An operator may have moved a frozen service, so the other members are asked until one has the mount. */
static struct writer find_writer_anywhere(struct change *c, json_t *arguments)
{
	const bool searches = c->cluster && (!c->owner || (c->frozen && review_expects_answers()));
	struct writer w = { .known = true };

	c->node = c->owner;
	if (c->owner)
		w = find_writer(c, json_incref(arguments));
	for (unsigned i = 0; searches && w.known && !w.examined && i < c->cluster->n_members; i++) {
		c->node = c->cluster->members[i].nodeid;
		if (c->cluster->members[i].member && c->node != c->owner && !rg_domain_forbids(c->old_rm, c->old, c->node))
			w = find_writer(c, json_incref(arguments));
	}
	json_decref(arguments);
	return w;
}

static bool is_seen_to_run(const struct change *c, const char *key)
{
	size_t len;
	const char *xml = clu_conf_bytes(c->old_rm->conf, &len);
	json_t *result = ask(c, "probe",
		json_pack("{s:s%, s:s, s:[s], s:b}", "xml", xml, len, "on", node_name(c), "services", c->old->name,
			"locate", true));
	bool runs = text_is(GET(result, "resources"), key, "active");

	json_decref(result);
	return runs;
}

struct program {
	struct change *c;
	const struct rg_policy *next;
	char key[MOUNT_KEY_MAX];
};

/* --force is not advised: it would overrule the refusals for all other processes and disks too. */
static bool refuse_loss(const struct program *p, const struct users *u, int pid)
{
	const struct change *c = p->c;
	const struct writer own = find_writer(c,
		json_pack("{s:s, s:b, s:O, s:b}", "folder", u->folder, "mounted", true, "programs", u->harmed, "only", true));

	clu_buf_printf(c->why,
		"%s would lose the disk in %s, where process %d keeps data on %s, and go on with the node's own files there: keep "
		"that mount in the same service, or name the disk's service in its with=. ",
		clu_buf_text(&u->names), u->folder, own.pid ?: pid, node_name(c));
	if (own.known && !own.pid)
		clu_buf_printf(c->why,
			"\"systemctl status %d\" names that process. If it is no part of a service, only end it. Is it a server that "
			"keeps the disk, or is the data to leave the disk? ",
			pid);
	else
		clu_buf_str(c->why, "Is the data to leave the disk? ");
	advise_stop(c);
	clu_buf_printf(c->why, ", move the data that leaves, %sand repeat the update", c->frozen ? "unmount the disk, " : "");
	if (!c->frozen)
		clu_buf_printf(c->why, "; then run clusvcadm -e %s", (c->new ?: p->next)->name);
	return true;
}

static bool has_data_on(const struct program *p, const struct users *u)
{
	struct change *c = p->c;
	json_t *arguments = json_pack("{s:s, s:b, s:o, s:o, s:O, s:O}", "folder", u->folder, "mounted", true, "programs",
		programs_of(c->old), "unless", next_mountpoints(c, p->next), "except", u->unharmed, "others", u->harmed);
	const struct writer w = find_writer_anywhere(c, arguments);

	if (!w.known)
		return refuse_unseen(c, "lose the disk", u->folder);
	/* A server that was stopped by hand has no file open, and starts again before or at the unfreeze. */
	if (!w.pid && w.examined && c->frozen && !is_seen_to_run(c, p->key)) {
		clu_buf_printf(c->why,
			"%s would lose the disk in %s, and %s is not seen to run on %s. A stopped server may have its data there: "
			"start it, and repeat the update. If you know that it needs nothing on that disk, add --force",
			c->old->name, u->folder, p->key, node_name(c));
		return true;
	}
	return w.pid && refuse_loss(p, u, w.pid);
}

static bool loses_data(void *program, const struct rg_resource *mount)
{
	const char *folder = clu_res_value(&mount->res, CLU_RES_MOUNTPOINT);
	const struct program *p = program;
	struct users u;
	bool loses;

	if (!folder || each_base(p->c->new_rm, p->next, mount_is_on, (void *)folder))
		return false;
	u = users_of(p->c, folder);
	loses = has_data_on(p, &u);
	json_decref(u.unharmed);
	json_decref(u.harmed);
	clu_buf_free(&u.names);
	return loses;
}

static bool program_loses_data(void *change, const struct rg_resource *r)
{
	struct program p = { .c = change };

	p.next = mount_is_program(NULL, r) ? next_service(p.c, p.c->old, r) : NULL;
	(void)mount_resource_key(r, p.key);
	return p.next && each_base(p.c->old_rm, p.c->old, loses_data, &p);
}

/* ---- the services ---- */

static void note_new_name(void *ctx, const struct rg_policy *old, const struct rg_policy *now)
{
	json_object_set_new(ctx, old->name, json_string(now->name));
}

static bool is_mount(void *unused, const struct rg_resource *r)
{
	return clu_res_value(&r->res, CLU_RES_MOUNTPOINT) != NULL;
}

/* A service without mounts and leaders is spared the search for its programs. */
static bool swaps_data(struct change *c, const struct rg_policy *old, uint32_t owner)
{
	c->old = old;
	c->new = successor(c, old);
	c->node = c->owner = owner;
	return (owner && (rg_each_element(c->new, hides_data, c) || is_covered_by_any(c))) ||
	       ((old->related || rg_each_element(old, is_mount, NULL)) && rg_each_element(old, program_loses_data, c));
}

static bool any_swaps_data(struct change *c, const Hawser__RgStatus *status)
{
	bool swaps = false;

	if (cman_info_get(&c->cluster) < 0)
		c->cluster = NULL;
	c->until_ms = clu_clock_ms(CLOCK_MONOTONIC) + ASK_S * 1000;
	find_added_mounts(c);
	c->new_names = json_object();
	(void)rg_renames(c->old_rm, c->new_rm, true, note_new_name, c->new_names);
	for (size_t i = 0; status && i < status->n_services && !swaps; i++) {
		const Hawser__RgServiceInfo *s = status->services[i];
		const struct rg_policy *old = rg_rm_policy(c->old_rm, *s->instance_of ? s->instance_of : s->name);

		c->frozen = s->flags & RG_FLAG_FROZEN;
		swaps = old && (s->state == RG_STARTED || s->state == RG_STARTING) && swaps_data(c, old, s->owner);
	}
	for (unsigned i = 0; !status && i < c->old_rm->n_policies && !swaps; i++)
		swaps = swaps_data(c, &c->old_rm->policies[i], 0);
	json_decref(c->new_names);
	json_decref(c->added);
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
