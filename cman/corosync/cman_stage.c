/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cman_stage.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cman_conf.h"
#include "cman_runtime.h"
#include "cman_times.h"
#include "cman_votes.h"

/* 0: not known, or not planned. */
static bool differ(uint32_t live, uint32_t planned)
{
	return live && planned && live != planned;
}

bool cman_stage_has_drifted(const struct cman_info *live, const struct cman_plan *plan)
{
	const struct clu_node *totem = clu_node_child(clu_conf_root(plan->conf), "totem");

	for (unsigned l = 0; l < plan->n_links; l++) {
		struct cman_pings pings = cman_times_derived_pings(plan, l);

		if (differ(live->ping_interval_ms[l], pings.interval_ms) || differ(live->ping_timeout_ms[l], pings.timeout_ms))
			return true;
	}
	return clu_node_attr(totem, "token") && differ(live->token_ms, cman_times_token(plan));
}

bool cman_stage_changes_arbiter(const struct cman_info *live, const char *file)
{
	char next[CMAN_ARBITER_LEN];

	cman_conf_arbiter(file, next);
	return *live->arbiter && *next && strcmp(live->arbiter, next) != 0;
}

static const struct cman_member *find_live(const struct cman_info *live, uint32_t nodeid)
{
	for (unsigned i = 0; i < live->n_members; i++)
		if (live->members[i].nodeid == nodeid)
			return &live->members[i];
	return NULL;
}

static uint32_t spare_id(const struct cman_info *live, const struct cman_plan *plan)
{
	for (uint32_t id = 1;; id++) {
		bool taken = find_live(live, id) != NULL;

		for (unsigned i = 0; i < plan->n_nodes; i++)
			taken = taken || plan->nodes[i].nodeid == id;
		if (!taken)
			return id;
	}
}

/*
 * corosync refuses another address for a node id that it knows. So an absent node first gets a spare id, with its old addresses:
 * unlike its removal, that changes no votes. The next reload brings its id back, with the new addresses.
 */
static int set_moved_aside(const struct cman_info *live, struct cman_plan *step, struct clu_buf *errs)
{
	for (struct cman_plan_node *n = step->nodes; n < step->nodes + step->n_nodes; n++) {
		const struct cman_member *was = find_live(live, n->nodeid);

		for (unsigned l = 0; was && l < was->n_addrs && l < step->n_links; l++) {
			if (!strcmp(was->addr[l], n->addr[l]))
				continue;
			if (was->member) {
				clu_buf_printf(errs, "the address of %s changes from %s to %s, which cannot happen while it is a member: "
						     "stop hawser.target there, and then start it\n",
					n->name, was->addr[l], n->addr[l]);
				return -EAGAIN;
			}
			memcpy(n->addr, was->addr, was->n_addrs * sizeof(n->addr[0]));
			n->nodeid = spare_id(live, step);
		}
	}
	return 0;
}

/* ccsd has judged the version as if the device voted. */
static int check_quorum(const struct cman_info *live, const struct cman_plan *plan, const char *file, struct clu_buf *errs)
{
	bool restarts = cman_stage_changes_arbiter(live, file);
	uint32_t votes = 0, expected;
	char text[16];

	if (!live->quorate || !live->device_votes || !cman_conf_value(file, "quorum", "expected_votes", text, sizeof(text)))
		return 0;
	expected = (uint32_t)strtoul(text, NULL, 10);
	if (!restarts && (cman_votes_of_device(live, 0) || expected <= live->expected))
		return 0;
	for (const struct cman_plan_node *n = plan->nodes; n < plan->nodes + plan->n_nodes; n++) {
		const struct cman_member *m = find_live(live, n->nodeid);

		if (m && m->member)
			votes += expected == live->expected ? m->votes : n->votes;
	}
	if (votes > expected / 2)
		return 0;
	clu_buf_printf(errs, "the members would lose quorum, since the quorum device %s: they have %u votes and need %u; the change "
			     "follows when more nodes have joined\n",
		restarts ? "must restart" : "does not vote", votes, expected / 2 + 1);
	return -EAGAIN;
}

int cman_stage_file(const struct cman_info *live, const struct cman_plan *plan, const char *running, struct clu_buf *ret,
	struct clu_buf *errs)
{
	struct clu_buf text = CLU_BUF_INIT, kept = CLU_BUF_INIT, warns = CLU_BUF_INIT;
	struct cman_plan *step = malloc(sizeof(*step));
	int r;

	if (!step)
		return -ENOMEM;
	*step = *plan;
	r = set_moved_aside(live, step, errs);
	if (!r)
		r = cman_conf_write(step, &text, errs, &warns) ? -EINVAL : text.error;
	if (!r)
		r = cman_runtime_keep(step, running, clu_buf_text(&text), live->expected, live->own_votes, &kept, errs);
	if (!r)
		r = check_quorum(live, step, clu_buf_text(&kept), errs);
	if (!r)
		cman_times_spell_out(step, clu_buf_text(&kept), ret);
	clu_buf_free(&text);
	clu_buf_free(&kept);
	clu_buf_free(&warns);
	free(step);
	return r ? r : ret->error;
}
