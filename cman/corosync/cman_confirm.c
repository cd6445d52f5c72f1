/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_confirm.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>

#include "clu_running.h"
#include "cman_call.h"
#include "cman_doc.h"
#include "cman_info.h"
#include "cman_peer.h"

#define PATIENCE_MS 1000u
#define STRICT_MS 5000u
#define ASK_MS 90u
#define PAUSE_MS 10

/* By bit. ccsd, cmand and rgmanager confirm in their own groups. */
static const char *const daemons[] = { "fenced", "dlmd", "qdiskd", "gnbd_serv", "cmannotifyd" };

#define N_DAEMONS (sizeof(daemons) / sizeof(daemons[0]))

uint8_t cman_daemons_behind(uint64_t version)
{
	unsigned behind = 0;

	for (unsigned i = 0; i < N_DAEMONS; i++) {
		uint64_t has = clu_running_version(daemons[i]);

		behind |= (unsigned)(has && has < version) << i;
	}
	return (uint8_t)behind;
}

static bool is_member(const struct cman_info *info, uint32_t nodeid)
{
	for (unsigned i = 0; i < info->n_members; i++)
		if (info->members[i].nodeid == nodeid)
			return info->members[i].member;
	return false;
}

/* Only knet leaves the port for such questions free. */
static void keep_those_to_ask(const struct cman_info *info, struct cman_plan *plan)
{
	unsigned n = 0, own = plan->own;

	for (unsigned i = 0; i < plan->n_nodes; i++) {
		if (i == own)
			plan->own = n;
		if (i == own || (plan->transport == CMAN_KNET && is_member(info, plan->nodes[i].nodeid)))
			memmove(&plan->nodes[n++], &plan->nodes[i], sizeof(plan->nodes[0]));
	}
	plan->n_nodes = n;
}

static void name_daemons(const char *node, uint8_t behind, uint64_t version, struct clu_buf *lines)
{
	for (unsigned i = 0; i < N_DAEMONS; i++)
		if (behind >> i & 1)
			clu_buf_printf(lines, "%s on %s has not taken version %" PRIu64 " over: it hangs, or has lost ccsd; see its log\n",
				daemons[i], node, version);
}

/* true: asking again may change the result. */
static bool ask_once(const struct cman_plan *plan, bool strictly, struct clu_buf *lines)
{
	static struct cman_peer peers[CMAN_MAX_NODES];
	uint64_t version = plan->config_version;
	bool open = false;

	(void)cman_peer_ask_daemons(plan, ASK_MS, peers);
	peers[plan->own] = (struct cman_peer){ .answered = true, .facts = { .version = version, .tells_daemons = true } };
	peers[plan->own].facts.daemons_behind = cman_daemons_behind(version);
	for (unsigned i = 0; i < plan->n_nodes; i++) {
		const struct cman_peer_facts *f = &peers[i].facts;
		const char *node = plan->nodes[i].name;
		bool silent = !peers[i].answered || f->version < version;

		if (silent)
			clu_buf_printf(lines, "the daemons of %s are not confirmed: its cmand does not answer on UDP port %u; "
					      "see \"cman_tool check\"\n",
				node, plan->links[0].port - 1);
		else if (f->tells_daemons)
			name_daemons(node, f->daemons_behind, version, lines);
		else if (strictly)
			clu_buf_printf(lines, "the daemons of %s are not confirmed: it runs an earlier release\n", node);
		open = open || silent || f->daemons_behind;
	}
	return open;
}

bool cman_confirm(const struct clu_conf *conf, bool strictly, struct clu_buf *lines)
{
	uint64_t until_ms = cman_now_ms() + (strictly ? STRICT_MS : PATIENCE_MS);
	struct clu_buf text = CLU_BUF_INIT, warns = CLU_BUF_INIT;
	static struct cman_plan plan;
	const struct cman_info *info;
	int r = cman_info_get(&info);

	if (r < 0)
		cman_call_explain(r, lines);
	else
		r = cman_doc_plan_running(info, conf, &plan, &text, &warns, lines);
	if (r == 0)
		keep_those_to_ask(info, &plan);
	while (r == 0 && ask_once(&plan, strictly, lines) && cman_now_ms() < until_ms) {
		clu_buf_free(lines);
		(void)poll(NULL, 0, PAUSE_MS);
	}
	clu_buf_free(&text);
	clu_buf_free(&warns);
	return r == 0 && !lines->len;
}
