/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_common_key.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "cman_conf.h"
#include "cman_key.h"
#include "cman_over.h"

static void record_path(char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/cmand.common_key", clu_path(CLU_PATH_STATE));
}

static bool read_record(char ret[PATH_MAX])
{
	struct clu_buf text = CLU_BUF_INIT;
	char path[PATH_MAX];
	bool valid;

	record_path(path);
	valid = clu_store_read(path, PATH_MAX - 1, &text) == 0 && *clu_buf_text(&text) == '/';
	if (valid)
		snprintf(ret, PATH_MAX, "%.*s", (int)strcspn(text.data, "\n"), text.data);
	clu_buf_free(&text);
	return valid;
}

bool cman_common_key_differs(const char *keyfile, char ret[PATH_MAX])
{
	return read_record(ret) && strcmp(ret, keyfile) != 0;
}

static bool all_are_members(const struct cman_info *info)
{
	for (unsigned i = 0; i < info->n_members; i++)
		if (!info->members[i].member)
			return false;
	return true;
}

void cman_common_key_record(const char *keyfile, struct clu_buf *lines)
{
	char common[PATH_MAX], path[PATH_MAX];
	struct clu_buf text = CLU_BUF_INIT;
	const struct cman_info *info;
	int r;

	if (read_record(common) && (!strcmp(common, keyfile) || cman_info_get(&info) < 0 || !all_are_members(info)))
		return;
	record_path(path);
	clu_buf_printf(&text, "%s\n", keyfile);
	r = text.error ? text.error : clu_store_write(path, text.data, text.len, 0640);
	if (r < 0)
		clu_buf_printf(lines, "%s cannot be written: %s; fix the file system, then run \"cman_tool reload\"\n", path,
			strerror(-r));
	clu_buf_free(&text);
}

/* Only one is asked further: a peer that shares no key costs a second. */
static int newest_with_other_key(const struct cman_plan *plan, const struct cman_peer *peers)
{
	int best = -1;

	for (unsigned i = 0; plan->crypto && i < plan->n_nodes; i++) {
		const struct cman_peer_facts *f = &peers[i].facts;

		if (!peers[i].answered || !f->crypto || peers[i].key_equal)
			continue;
		if (best < 0 || f->quorate > peers[best].facts.quorate ||
			(f->quorate == peers[best].facts.quorate && f->version > peers[best].facts.version))
			best = (int)i;
	}
	return best;
}

bool cman_common_key_find(const struct cman_plan *plan, const struct cman_peer *peers, struct cman_other_key *ret)
{
	static struct cman_peer again[CMAN_MAX_NODES];
	const int node = newest_with_other_key(plan, peers);
	struct clu_buf theirs = CLU_BUF_INIT;
	uint64_t version;
	bool found;

	if (node < 0)
		return false;
	version = peers[node].facts.version;
	ret->node = (unsigned)node;
	ret->is_former = cman_common_key_differs(plan->keyfile, ret->path) &&
			 cman_peer_ask_with_key(plan, ret->path, again) == 0 && again[node].key_equal;
	ret->would_undo = ret->is_former ? version > plan->config_version : version < plan->config_version;
	if (ret->is_former)
		return true;
	found = cman_peer_fetch(plan, ret->node, &peers[node], &theirs) == 0 &&
		cman_conf_value(clu_buf_text(&theirs), "totem", "keyfile", ret->path, sizeof(ret->path));
	clu_buf_free(&theirs);
	return found;
}

int cman_common_key_try(const struct cman_plan *plan, const struct cman_other_key *key, struct cman_peer *peers)
{
	static struct cman_peer again[CMAN_MAX_NODES];
	struct clu_buf flaw = CLU_BUF_INIT;
	const bool usable = cman_key_check(key->path, &flaw) == 0;

	clu_buf_free(&flaw);
	if (key->would_undo || cman_over_any(&plan->over))
		return -ESTALE;
	if (!usable || cman_peer_ask_with_key(plan, key->path, again) < 0 || !again[key->node].key_equal)
		return -ENOKEY;
	if (cman_peer_best(plan, again) < 0)
		return -ESTALE;
	memcpy(peers, again, plan->n_nodes * sizeof(*peers));
	return 0;
}

int cman_common_key_may_change(const struct cman_info *live, const struct cman_plan *plan, const char *running,
	struct clu_buf *lines)
{
	static struct cman_peer peers[CMAN_MAX_NODES];
	char old[PATH_MAX];

	if (!cman_conf_value(running, "totem", "keyfile", old, sizeof(old)) || !strcmp(old, plan->keyfile))
		return 0;
	if (access(plan->keyfile, F_OK) < 0 && errno == ENOENT) {
		clu_buf_printf(lines, "the key %s is missing: copy it there with \"scp -p\", then run \"cman_tool reload\"\n",
			plan->keyfile);
		return -ENOENT;
	}
	if (!live->quorate || all_are_members(live) || cman_peer_ask_with_key(plan, old, peers) < 0)
		return 0;
	for (unsigned i = 0; i < plan->n_nodes; i++) {
		const struct cman_member *m = cman_info_find(live, plan->nodes[i].name);

		if (!peers[i].key_equal || !peers[i].facts.quorate || (m && m->member))
			continue;
		clu_buf_printf(lines, "%s runs with the key %s and is no member yet: this node keeps that key meanwhile\n",
			plan->nodes[i].name, old);
		return -EAGAIN;
	}
	return 0;
}
