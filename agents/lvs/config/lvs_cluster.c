/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_cluster.h"

#include <string.h>
#include <unistd.h>

#include "clu_conf.h"
#include "clu_path.h"
#include "lvs_parse.h"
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
