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
#include "rg_identity.h"
#include "rg_life.h"

#define ASK_S 5 /* for one owner; after so long no further one is asked */

/* ---- a removed mount ---- */

struct database {
	const struct clu_res *res;
	const char *mountpoint;
};

static bool holds_data(void *ctx, const struct rg_resource *r)
{
	struct database *db = ctx;

	db->mountpoint = clu_res_keeps_data_on(db->res, &r->res, true) ? clu_res_value(&r->res, CLU_RES_MOUNTPOINT) : NULL;
	return db->mountpoint;
}

/* NULL: no service mounts anything there. */
static const char *mount_of_data(const struct rg_rm *rm, const struct clu_res *res)
{
	struct database db = { res, NULL };

	for (unsigned i = 0; res->type->data && i < rm->n_policies && !db.mountpoint; i++)
		(void)rg_each_resource(&rm->policies[i], holds_data, &db);
	return db.mountpoint;
}

struct change {
	const struct rg_rm *old, *new;
	const char *service;
	uint32_t owner;
	struct clu_buf *why;
};

static bool loses_disk(void *ctx, const struct rg_resource *r)
{
	const struct change *c = ctx;
	const char *folder = mount_of_data(c->old, &r->res);

	if (!folder || mount_of_data(c->new, &r->res))
		return false;
	clu_buf_printf(c->why,
		"the <%s> of %s would lose the disk in %s, and restart on the node's own files there: keep that mount. To move "
		"the data off the disk, first run clusvcadm -d %s",
		clu_node_name(r->res.def), c->service, folder, c->service);
	return true;
}

/* ---- an added mount ---- */

struct added {
	const struct rg_policy *before;
	json_t *folders;
};

static bool mounts_on(void *folder, const struct rg_resource *r)
{
	const char *own = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);

	return own && !strcmp(own, folder);
}

static bool note_added(void *ctx, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	struct added *added = ctx;

	if (folder && !rg_each_resource(added->before, mounts_on, (void *)folder))
		json_array_append_new(added->folders, json_string(folder));
	return false;
}

/* The result of the query "vacant" (query.h), or NULL. nodeid 0: this machine. */
static json_t *ask_node(uint32_t nodeid, json_t *folders)
{
	json_t *query =
		json_pack("{s:I, s:s, s:{s:O}}", "to", (json_int_t)nodeid, "name", "vacant", "arguments", "folders", folders);
	char program[PATH_MAX], *text = json_dumps(query, JSON_COMPACT);
	const struct clu_capture_input in[2] = { { text, text ? strlen(text) : 0 } };
	struct clu_buf out = CLU_BUF_INIT;
	json_t *result = NULL;

	snprintf(program, sizeof(program), "%s/hawser-tasks", clu_path(CLU_PATH_LIBEXEC));
	if (clu_capture_with_input((const char *[]){ program, "--ask", NULL }, in, ASK_S, &out, NULL) == 0)
		result = json_loadb(clu_buf_text(&out), out.len, 0, NULL);
	clu_buf_free(&out);
	free(text);
	json_decref(query);
	return result;
}

static bool hides_data(const struct change *c, uint32_t self)
{
	struct added added = { rg_rm_policy(c->old, c->service), json_array() };
	json_t *result = NULL;
	const char *cause;

	(void)rg_each_resource(rg_rm_policy(c->new, c->service), note_added, &added);
	if (json_array_size(added.folders))
		result = ask_node(c->owner == self ? 0 : c->owner, added.folders);
	cause = json_string_value(json_object_get(json_array_get(json_object_get(result, "findings"), 0), "cause"));
	if (cause)
		clu_buf_printf(c->why,
			"a new mount of %s would hide data that is in use: on %s, %s. Run clusvcadm -d %s, copy the data to the disk "
			"unless that has the right ones, repeat the update, and run clusvcadm -e %s. If the process is no part of "
			"the service, only end it",
			c->service, clu_conf_name_or_id(c->old->conf, c->owner), cause, c->service, c->service);
	json_decref(result);
	json_decref(added.folders);
	return cause;
}

bool ccs_mounts_swap_data(const struct clu_conf *in_force, const struct clu_conf *new, const Hawser__RgStatus *status,
	struct clu_buf *why)
{
	struct clu_buf of_validator = CLU_BUF_INIT;
	struct rg_rm *before = NULL, *after = NULL;
	const bool is_read = rg_rm_read((struct clu_conf *)in_force, &before, &of_validator) == 0 &&
			     rg_rm_read((struct clu_conf *)new, &after, &of_validator) == 0;
	const uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + ASK_S * 1000;
	bool swaps = false;

	for (size_t i = 0; is_read && i < status->n_services && !swaps; i++) {
		const Hawser__RgServiceInfo *s = status->services[i];
		struct change c = { before, after, s->name, s->owner, why };

		/* A frozen service takes no update, and its operator may move the data before the unfreeze. */
		if (s->state != RG_STARTED || s->flags & RG_FLAG_FROZEN)
			continue;
		swaps = rg_each_resource(rg_rm_policy(after, s->name), loses_disk, &c) ||
			(clu_clock_ms(CLOCK_MONOTONIC) < until_ms && hides_data(&c, status->nodeid));
	}
	rg_rm_free(before);
	rg_rm_free(after);
	clu_buf_free(&of_validator);
	return swaps;
}
