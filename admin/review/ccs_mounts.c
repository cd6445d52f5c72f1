/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_mounts.h"

#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_capture.h"
#include "clu_clock.h"
#include "clu_conf_name.h"
#include "clu_path.h"
#include "mount_table.h"
#include "rg_identity.h"
#include "rg_life.h"
#include "rg_rename.h"

#define ASK_S 5 /* for one question; after so long no further one is asked */

/* The update of one running service. */
struct change {
	struct rg_rm *old_rm, *new_rm;
	const struct rg_policy *old, *new;
	uint32_t self, owner;
	uint64_t until_ms;
	struct clu_buf *why;
};

/* A process that keeps data in the folder on the service's owner; 0: none, or the owner has not answered. */
static int ask_owner(const struct change *c, const char *folder, bool mounted)
{
	json_t *query = json_pack("{s:I, s:s, s:{s:s, s:b}}", "to", (json_int_t)(c->owner == c->self ? 0 : c->owner), "name",
		"writer", "arguments", "folder", folder, "mounted", mounted);
	char program[PATH_MAX], *text = json_dumps(query, JSON_COMPACT);
	const struct clu_capture_input in[2] = { { text, text ? strlen(text) : 0 } };
	struct clu_buf out = CLU_BUF_INIT;
	json_t *result = NULL;
	int pid;

	snprintf(program, sizeof(program), "%s/hawser-tasks", clu_path(CLU_PATH_LIBEXEC));
	if (clu_clock_ms(CLOCK_MONOTONIC) < c->until_ms &&
		clu_capture_with_input((const char *[]){ program, "--ask", NULL }, in, ASK_S, &out, NULL) == 0)
		result = json_loadb(clu_buf_text(&out), out.len, 0, NULL);
	pid = (int)json_integer_value(json_object_get(result, "pid"));
	json_decref(result);
	clu_buf_free(&out);
	free(text);
	json_decref(query);
	return pid;
}

static bool mounts_on(void *folder, const struct rg_resource *r)
{
	const char *own = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	char one[PATH_MAX], other[PATH_MAX];

	if (!own)
		return false;
	snprintf(one, sizeof(one), "%s", own);
	snprintf(other, sizeof(other), "%s", (const char *)folder);
	mount_path_tidy(one);
	mount_path_tidy(other);
	return !strcmp(one, other);
}

/* ---- an added mount ---- */

static bool hides_data(void *ctx, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	const struct change *c = ctx;
	const int pid = folder && !rg_each_resource(c->old, mounts_on, (void *)folder) ? ask_owner(c, folder, false) : 0;

	if (pid)
		clu_buf_printf(c->why,
			"a new mount of %s would hide data that is in use: on %s, process %d keeps data in %s. Run clusvcadm -d %s, "
			"copy the data to the disk unless that has the right ones, repeat the update, and run clusvcadm -e %s. If "
			"the process is no part of the service, only end it",
			c->old->name, clu_conf_name_or_id(c->old_rm->conf, c->owner), pid, folder, c->old->name, c->new->name);
	return pid;
}

/* ---- a removed mount ---- */

static bool is_program(void *unused, const struct rg_resource *r)
{
	return clu_res_is(&r->res, CLU_RES_SERVER) || clu_res_is(&r->res, CLU_RES_SCRIPT) || clu_res_is(&r->res, CLU_RES_UNIT);
}

static bool is_removed_program(void *ctx, const struct rg_resource *r)
{
	const struct change *c = ctx;

	return is_program(NULL, r) && !rg_names_identity(c->new, true, r->identity, NULL);
}

static bool is_mounted_by_any(const struct rg_rm *rm, const char *folder)
{
	for (unsigned i = 0; i < rm->n_policies; i++)
		if (rg_each_resource(&rm->policies[i], mounts_on, (void *)folder))
			return true;
	return false;
}

static bool loses_data(void *ctx, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	const struct change *c = ctx;
	const bool removed = folder && !rg_each_resource(c->new, mounts_on, (void *)folder) &&
			     !is_mounted_by_any(c->new_rm, folder);
	const int pid = removed ? ask_owner(c, folder, true) : 0;

	if (pid)
		clu_buf_printf(c->why,
			"%s would lose the disk in %s, where process %d keeps data on %s, and go on with the node's own files there: "
			"keep that mount. To move the data off the disk, first disable the service",
			c->old->name, folder, pid, clu_conf_name_or_id(c->old_rm->conf, c->owner));
	return pid;
}

/* A program that goes with the mount may be the one that has the data. */
static bool keeps_its_programs(struct change *c)
{
	return rg_each_resource(c->old, is_program, NULL) && !rg_each_resource(c->old, is_removed_program, c);
}

/* ---- the services ---- */

static void note_new_name(void *ctx, const struct rg_policy *old, const struct rg_policy *now)
{
	json_object_set_new(ctx, old->name, json_string(now->name));
}

static bool any_swaps_data(struct change *c, const Hawser__RgStatus *status)
{
	json_t *new_names = json_object();
	bool swaps = false;

	(void)rg_renames(c->old_rm, c->new_rm, true, note_new_name, new_names);
	for (size_t i = 0; i < status->n_services && !swaps; i++) {
		const Hawser__RgServiceInfo *s = status->services[i];
		const char *new_name = json_string_value(json_object_get(new_names, s->name));

		c->old = rg_rm_policy(c->old_rm, s->name);
		c->new = rg_rm_policy(c->new_rm, new_name ? new_name : s->name);
		c->owner = s->owner;
		if (s->state == RG_STARTED && c->old && c->new)
			swaps = rg_each_resource(c->new, hides_data, c) ||
				(keeps_its_programs(c) && rg_each_resource(c->old, loses_data, c));
	}
	json_decref(new_names);
	return swaps;
}

bool ccs_mounts_swap_data(const struct clu_conf *in_force, const struct clu_conf *new, const Hawser__RgStatus *status,
	struct clu_buf *why)
{
	struct change c = { .self = status->nodeid, .until_ms = clu_clock_ms(CLOCK_MONOTONIC) + ASK_S * 1000, .why = why };
	struct clu_buf of_validator = CLU_BUF_INIT;
	const bool swaps = rg_rm_read((struct clu_conf *)in_force, &c.old_rm, &of_validator) == 0 &&
			   rg_rm_read((struct clu_conf *)new, &c.new_rm, &of_validator) == 0 && any_swaps_data(&c, status);

	rg_rm_free(c.old_rm);
	rg_rm_free(c.new_rm);
	clu_buf_free(&of_validator);
	return swaps;
}
