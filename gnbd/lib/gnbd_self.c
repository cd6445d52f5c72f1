/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "gnbd_self.h"

#include <corosync/cmap.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_key.h"
#include "clu_path.h"
#include "cman_name.h"
#include "gnbd_line.h"

static bool name_in_cluster(char *ret, size_t size)
{
	char key[64], *text = NULL;
	cmap_handle_t cmap;
	uint32_t pos;

	if (cmap_initialize(&cmap) != CS_OK)
		return false;
	if (cmap_get_uint32(cmap, "nodelist.local_node_pos", &pos) == CS_OK) {
		snprintf(key, sizeof(key), "nodelist.node.%u.name", pos);
		if (cmap_get_string(cmap, key, &text) == CS_OK)
			snprintf(ret, size, "%s", text);
	}
	(void)cmap_finalize(cmap);
	free(text);
	return *ret;
}

int gnbd_self_key(const char *node, uint8_t ret[GNBD_KEY_BYTES], struct clu_buf *why)
{
	char keyfile[PATH_MAX];
	struct clu_conf *conf = NULL;
	int r = clu_conf_load(clu_path(CLU_PATH_CONF), &conf, why);

	if (r < 0)
		return r;
	clu_key_path(conf, keyfile, sizeof(keyfile));
	clu_conf_unref(conf);
	return gnbd_key_derive(keyfile, node, ret, why);
}

int gnbd_self(struct gnbd_self *ret, struct clu_buf *why)
{
	struct clu_conf *conf = NULL;
	const char *own;
	int r;

	memset(ret, 0, sizeof(*ret));
	r = clu_conf_load(clu_path(CLU_PATH_CONF), &conf, why);
	if (r < 0)
		return r;
	if (!name_in_cluster(ret->name, sizeof(ret->name))) {
		own = cman_name_own(conf, NULL, why);
		r = own ? 0 : -ENOENT;
		snprintf(ret->name, sizeof(ret->name), "%s", own ? own : "");
	}
	clu_conf_unref(conf);
	if (!r)
		r = gnbd_self_key(ret->name, ret->key, why);
	ret->id = (struct gnbd_identity){ ret->name, ret->key, GNBD_KEY_BYTES };
	return r;
}

void gnbd_self_standalone(struct gnbd_self *ret)
{
	memset(ret, 0, sizeof(*ret));
	if (gethostname(ret->name, sizeof(ret->name) - 1) < 0)
		snprintf(ret->name, sizeof(ret->name), "localhost");
}

void gnbd_self_boot(char *ret, size_t size)
{
	(void)gnbd_line("/proc/sys/kernel/random/boot_id", ret, size);
}
