/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fenced_config.h"

#include <string.h>

#include "clu_opt.h"
#include "fenced_exec.h"
#include "fenced_lease.h"

#define MAX_DELAY_S 86400
#define MAX_CHECK_S 2678400

/* What <fence_daemon> says; the command line wins. */
struct daemon_conf {
	int64_t post_join_delay, post_fail_delay;
	uint32_t agent_timeout, check_interval;
	bool clean_start, skip_undefined, early_ring;
	const char *agent_path;
	uint32_t two_node_delay;
	int64_t two_node_boot_wait;
	int two_node_winner;
};

enum { WINNER_IDLE,
	WINNER_BUSY };
static const char *const winners[] = { [WINNER_IDLE] = "idle", [WINNER_BUSY] = "busy", NULL };

static const struct clu_opt daemon_opts[] = {
	{ "post_join_delay", CLU_OPT_INT, -1, MAX_DELAY_S, "6", NULL,
		offsetof(struct daemon_conf, post_join_delay), true,
		"seconds to wait for a missing node after another one has joined; -1 for ever" },
	{ "post_fail_delay", CLU_OPT_INT, -1, MAX_DELAY_S, "0", NULL,
		offsetof(struct daemon_conf, post_fail_delay), true,
		"seconds to wait before a failed node is fenced; -1 for ever" },
	{ "agent_timeout", CLU_OPT_UINT, 1, MAX_DELAY_S, "60", NULL,
		offsetof(struct daemon_conf, agent_timeout), true,
		"seconds after which a fence agent counts as failed" },
	{ "check_interval", CLU_OPT_UINT, 0, MAX_CHECK_S, "3600", NULL,
		offsetof(struct daemon_conf, check_interval), true, "seconds between two runs of fence_check; 0 for never" },
	{ "clean_start", CLU_OPT_BOOL, 0, 0, "0", NULL,
		offsetof(struct daemon_conf, clean_start), true, "no startup fencing" },
	{ "skip_undefined", CLU_OPT_BOOL, 0, 0, "0", NULL,
		offsetof(struct daemon_conf, skip_undefined), true,
		"no startup fencing of nodes without a fence method" },
	{ "early_ring", CLU_OPT_BOOL, 0, 0, "1", NULL,
		offsetof(struct daemon_conf, early_ring), true, "evidence of a node's death ends corosync's wait for it" },
	{ "agent_path", CLU_OPT_STRING, 0, 0, "", NULL,
		offsetof(struct daemon_conf, agent_path), true,
		"directories, separated by colons, that are searched first for fence agents" },
	{ "two_node_delay", CLU_OPT_UINT, 0, MAX_DELAY_S, "20", NULL,
		offsetof(struct daemon_conf, two_node_delay), true,
		"seconds that the second of two nodes waits before it fences the first" },
	{ "two_node_boot_wait", CLU_OPT_INT, -1, MAX_DELAY_S, "600", NULL,
		offsetof(struct daemon_conf, two_node_boot_wait), true,
		"seconds that a node of a pair waits at its start for a peer that may be serving; -1 for ever" },
	{ "two_node_winner", CLU_OPT_ENUM, 0, 0, "idle", winners,
		offsetof(struct daemon_conf, two_node_winner), true,
		"which of two nodes fences first: the one with fewer services (idle) or with more (busy)" },
};

static const struct clu_opt cman_opts[] = {
	{ "two_node", CLU_OPT_BOOL, 0, 0, "0", NULL, 0, false, "each of two nodes is quorate alone" },
};

static bool is_two_node(const struct clu_node *root)
{
	bool two = false;
	struct clu_buf errs = CLU_BUF_INIT;

	/* What is wrong with it is the validator's to say, and cman_tool's. */
	clu_opt_read(clu_node_child(root, "cman"), cman_opts, 1, &two, &errs);
	clu_buf_free(&errs);
	return two;
}

/* wait_for_all="0" asks for a start without the peer. */
static int64_t boot_wait_s(const struct clu_node *root, const struct daemon_conf *v)
{
	const char *wait_for_all = clu_node_attr(clu_node_child(root, "cman"), "wait_for_all");

	if (wait_for_all && !strcmp(wait_for_all, "0") && !clu_node_attr(clu_node_child(root, "fence_daemon"), "two_node_boot_wait"))
		return 0;
	return v->two_node_boot_wait;
}

/* The change may be the repair: what failed is tried again at once, and what waits begins its delay anew. */
static void restart_delays(struct fdom *d)
{
	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		if (n->v.state == FDOM_V_WAITING && fdom_delay_runs(d, n))
			n->local->v.delay.since_ms = d->now_ms;
		else
			n->local->v.delay.kind = FDOM_DELAY_NONE;
	}
}

void fdom_on_config(struct fdom *d, const struct clu_config *c)
{
	struct clu_conf *old = d->conf;
	struct daemon_conf v = { 0 };
	struct clu_buf errs = CLU_BUF_INIT;

	fdom_prepared_dismiss(d, "cluster.conf has changed");
	restart_delays(d);
	d->conf = clu_conf_ref((struct clu_conf *)c->conf);
	if (clu_opt_read(clu_node_child(clu_conf_root(d->conf), "fence_daemon"), daemon_opts,
		    sizeof(daemon_opts) / sizeof(daemon_opts[0]), &v, &errs))
		clu_out_note(d->out, CLU_ERR, "fdom.config", "fence_daemon", "", "", clu_buf_text(&errs), NULL);
	clu_buf_free(&errs);
	d->settings.timing.post_join_s = d->opt.post_join_delay_s == FDOM_UNSET ? v.post_join_delay : d->opt.post_join_delay_s;
	d->settings.timing.post_fail_s = d->opt.post_fail_delay_s == FDOM_UNSET ? v.post_fail_delay : d->opt.post_fail_delay_s;
	d->settings.timing.agent_timeout_s = v.agent_timeout;
	d->settings.timing.boot_wait_s = boot_wait_s(clu_conf_root(d->conf), &v);
	d->settings.clean_start = d->opt.clean_start || v.clean_start;
	d->settings.skip_undefined = d->opt.skip_undefined || v.skip_undefined;
	d->settings.agent_path = *v.agent_path ? v.agent_path : NULL;
	fdom_describe_begin(d);
	fdom_check_config(d, old, v.check_interval);
	clu_conf_unref(old);
	d->settings.disk = clu_node_child(clu_conf_root(d->conf), "quorumd") || clu_node_child(clu_conf_root(d->conf), "qdevice");
	/* qdiskd needs the token's time to elect a new master. */
	d->settings.early_ring = v.early_ring && !clu_node_child(clu_conf_root(d->conf), "quorumd");
	d->local.pair.on = is_two_node(clu_conf_root(d->conf));
	d->local.pair.delay_s = v.two_node_delay;
	d->local.pair.busy_wins = v.two_node_winner == WINNER_BUSY;
	d->local.pair.may_claim = !clu_node_attr(clu_node_child(clu_conf_root(d->conf), "fence_daemon"), "two_node_winner");
	d->local.services.due |= d->local.pair.on;
	fdom_pair_config(d);
	fdom_lease_config(d);
	d->settings.alone = d->settings.disk || d->local.pair.on;
	d->changed = true;
}
