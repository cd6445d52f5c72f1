/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes that are no members here, and whose cmand answers all the same (cman_peer.h). */
#include "config.h"

#include "clu_table.h"
#include "cman_doc.h"
#include "cman_info.h"
#include "cman_peer.h"
#include "status_parts.h"

#define WAIT_MS 240

static bool is_absent(const struct cman_info *info, uint32_t nodeid)
{
	for (unsigned i = 0; i < info->n_members; i++)
		if (!info->members[i].member && (!nodeid || info->members[i].nodeid == nodeid))
			return true;
	return false;
}

static void ask(const struct cman_info *info, const struct cman_plan *plan, json_t *all)
{
	static struct cman_peer peers[CMAN_MAX_NODES];

	if (plan->transport != CMAN_KNET || cman_peer_ask(plan, WAIT_MS, peers) < 0)
		return;
	for (unsigned i = 0; i < plan->n_nodes; i++) {
		const struct cman_peer *p = &peers[i];
		bool other_key = p->facts.crypto != plan->crypto || (plan->crypto && !p->key_equal);

		if (p->answered && is_absent(info, plan->nodes[i].nodeid))
			json_array_append_new(all,
				json_pack("{s:o, s:b}", "name", clu_json_text(plan->nodes[i].name), "other_key", other_key));
	}
}

json_t *status_outsiders(const struct cman_info *info)
{
	struct clu_buf text = CLU_BUF_INIT, unused = CLU_BUF_INIT;
	static struct cman_plan plan;
	struct clu_conf *conf = NULL;
	json_t *all = json_array();

	/* cman_tool check reports a file that gives no plan. */
	if (is_absent(info, 0) && cman_doc_get(&conf, CMAN_VALIDATE_NONE, &unused) == 0 &&
		cman_doc_plan_running(info, conf, &plan, &text, &unused, &unused) == 0)
		ask(info, &plan, all);
	clu_conf_unref(conf);
	clu_buf_free(&text);
	clu_buf_free(&unused);
	return all;
}
