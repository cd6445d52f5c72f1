/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_common_key.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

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

int cman_common_key_find(const struct cman_plan *plan, const struct cman_peer *peers, char ret[PATH_MAX])
{
	static struct cman_peer again[CMAN_MAX_NODES];
	const int node = newest_with_other_key(plan, peers);
	struct clu_buf theirs = CLU_BUF_INIT;
	bool found;

	if (node < 0)
		return -1;
	if (cman_common_key_differs(plan->keyfile, ret) && cman_peer_ask_with_key(plan, ret, again) == 0 && again[node].key_equal)
		return node;
	found = cman_peer_fetch(plan, (unsigned)node, &peers[node], &theirs) == 0 &&
		cman_conf_value(clu_buf_text(&theirs), "totem", "keyfile", ret, PATH_MAX);
	clu_buf_free(&theirs);
	return found ? node : -1;
}

int cman_common_key_try(const struct cman_plan *plan, unsigned node, const char *keyfile, struct cman_peer *peers)
{
	static struct cman_peer again[CMAN_MAX_NODES];
	struct clu_buf flaw = CLU_BUF_INIT;
	const bool usable = cman_key_check(keyfile, &flaw) == 0;

	clu_buf_free(&flaw);
	if (!usable || cman_peer_ask_with_key(plan, keyfile, again) < 0 || !again[node].key_equal)
		return -ENOKEY;
	if (cman_over_any(&plan->over) || cman_peer_best(plan, again) < 0)
		return -ESTALE;
	memcpy(peers, again, plan->n_nodes * sizeof(*peers));
	return 0;
}

int cman_common_key_may_change(const struct cman_info *live, const struct cman_plan *plan, const char *running,
	struct clu_buf *lines)
{
	static struct cman_peer peers[CMAN_MAX_NODES];
	char old[PATH_MAX];

	if (!cman_conf_value(running, "totem", "keyfile", old, sizeof(old)) || !strcmp(old, plan->keyfile) ||
		all_are_members(live) || cman_peer_ask_with_key(plan, old, peers) < 0)
		return 0;
	for (unsigned i = 0; i < plan->n_nodes; i++) {
		const struct cman_member *m = cman_info_find(live, plan->nodes[i].name);

		if (!peers[i].key_equal || !peers[i].facts.quorate || (m && m->member))
			continue;
		clu_buf_printf(lines, "%s runs with the key %s and is no member: the new key waits until it joins or stops\n",
			plan->nodes[i].name, old);
		return -EAGAIN;
	}
	return 0;
}
