/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_conf.h"
#include "clu_path.h"
#include "clu_preflight.h"
#include "lvs_parse.h"
#include "rg_identity.h"
#include "rg_lvs.h"

/* In document order, without recursion. */
static const struct clu_node *following(const struct clu_node *n)
{
	const struct clu_node *next = clu_node_child(n, NULL);

	for (; !next && n; n = clu_node_parent(n))
		next = clu_node_next(n, NULL);
	return next;
}

static bool is_router(const struct clu_node *n, const char *name)
{
	return !strcmp(clu_node_name(n), "lvs") && clu_node_attr(n, "name") && !strcmp(clu_node_attr(n, "name"), name);
}

static int load_resource(const struct clu_node *n, const char *default_file, struct lvs_conf **ret, struct clu_buf *errs,
	struct clu_buf *warns)
{
	const char *file = clu_node_attr(n, "file"), *attribute = clu_node_attr(n, "config");
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	rg_lvs_config(n, &text);
	if (!text.len && attribute)
		clu_buf_str(&text, attribute);
	if (text.error)
		r = text.error;
	else if (text.len)
		r = lvs_conf_parse(clu_node_file(n), text.data, text.len, true, ret, errs, warns);
	else
		r = lvs_conf_load(file && *file ? file : default_file, false, ret, errs, warns);
	clu_buf_free(&text);
	return r < 0 ? r : 1;
}

int lvs_cluster_load(const char *name, const char *default_file, struct lvs_conf **ret, struct clu_buf *errs,
	struct clu_buf *warns)
{
	const struct clu_node *n;
	struct clu_conf *cluster;
	int r;

	if (access(clu_path(CLU_PATH_CONF), F_OK) < 0)
		return 0;
	r = clu_conf_load(clu_path(CLU_PATH_CONF), &cluster, errs);
	if (r < 0)
		return r;
	n = clu_conf_root(cluster);
	while (n && !is_router(n, name))
		n = following(n);
	r = n ? load_resource(n, default_file, ret, errs, warns) : 0;
	clu_conf_unref(cluster);
	return r;
}

static bool is_address(void *wanted, const struct rg_resource *r)
{
	const char *written = clu_res_address(&r->res);
	char text[LVS_ADDR_TEXT];
	struct lvs_addr address;

	if (!written)
		return false;
	snprintf(text, sizeof(text), "%.*s", (int)strcspn(written, "/"), written);
	return lvs_addr_parse(text, &address) == 0 && !lvs_addr_cmp(&address, wanted);
}

static bool is_named_router(void *name, const struct rg_resource *r)
{
	return is_router(r->res.def, name);
}

static const struct rg_policy *service_with(const struct rg_rm *rm, rg_resource_fn *is_wanted, const void *wanted)
{
	for (unsigned i = 0; i < rm->n_policies; i++)
		if (rg_each_resource(&rm->policies[i], is_wanted, (void *)wanted))
			return &rm->policies[i];
	return NULL;
}

static int other_owner(const struct rg_rm *rm, const char *name, const struct lvs_addr *address, struct clu_buf *ret)
{
	const struct rg_policy *own = service_with(rm, is_named_router, name), *other = service_with(rm, is_address, address);
	struct clu_buf of_own = CLU_BUF_INIT, of_other = CLU_BUF_INIT;
	int r;

	if (!own || !other)
		return 0;
	rg_put_leaders(rm, own, &of_own);
	rg_put_leaders(rm, other, &of_other);
	r = of_own.error || of_other.error ? -ENOMEM : !clu_preflight_share_name(of_own.data, of_other.data);
	if (r > 0)
		clu_buf_str(ret, other->service);
	clu_buf_free(&of_own);
	clu_buf_free(&of_other);
	return r;
}

int lvs_cluster_other_owner(const char *name, const struct lvs_addr *address, struct clu_buf *ret, struct clu_buf *errs)
{
	struct clu_buf findings = CLU_BUF_INIT; /* rgmanager reports them */
	struct clu_conf *cluster;
	struct rg_rm *rm = NULL;
	int r = clu_conf_load(clu_path(CLU_PATH_CONF), &cluster, errs);

	if (r < 0)
		return r;
	r = rg_rm_read(cluster, &rm, &findings);
	if (r == 0)
		r = other_owner(rm, name, address, ret);
	rg_rm_free(rm);
	clu_buf_free(&findings);
	clu_conf_unref(cluster);
	return r;
}
