/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <unistd.h>

#include "clu_import.h"
#include "clu_path.h"
#include "clu_running.h"
#include "cman_name.h"
#include "problems_parts.h"
#include "status_parts.h"

/* gnbd_import --follow replaces one that nobody uses. */
static void mark_outdated(json_t *import, const struct clu_node *n, const char *self)
{
	if (!is_set(import, "declared") || !is_set(import, "open"))
		return;
	for (; n; n = clu_node_next(n, "import")) {
		const char *name = clu_node_attr(n, "name"), *server = clu_node_attr(n, "server");

		if (name && server && text_is(import, "name", name) && text_is(import, "server", server) &&
			(!self || clu_import_is_for(n, self)))
			return;
	}
	json_object_set_new(import, "outdated", json_true());
}

static void add_declared(json_t *all, const struct clu_conf *conf, struct clu_buf *why)
{
	const struct clu_node *n = clu_node_path(clu_conf_root(conf), "gnbd/import");
	const char *self = n ? cman_name_own(conf, NULL, why) : NULL;
	json_t *import;

	EACH(import, all)
		mark_outdated(import, n, self);
	for (; self && n; n = clu_node_next(n, "import")) {
		const char *name = clu_node_attr(n, "name"), *server = clu_node_attr(n, "server");
		bool local = server && !strcmp(server, self);

		if (name && server && (local || clu_import_is_for(n, self)) && !problems_find(all, "name", name))
			json_array_append_new(all,
				json_pack("{s:s, s:s, s:s}", "name", name, "server", server, "state",
					local ? "local" : "missing"));
	}
}

/* A cluster.conf that cannot be read is a problem of its own. */
json_t *status_imports(void)
{
	static const char *const list[] = { "gnbd_import", "--json", NULL };
	json_t *all = access("/dev/gnbd", F_OK) ? json_array() : status_of_tool(list, NULL);
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;

	if (all && clu_running("fenced") && clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &why) >= 0)
		add_declared(all, conf, &why);
	clu_conf_unref(conf);
	clu_buf_free(&why);
	return all;
}
