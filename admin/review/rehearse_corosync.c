/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What needs a restart of corosync. cmand's own code makes corosync.conf of both versions, and compares them. */
#include "config.h"

#include <errno.h>
#include <string.h>

#include "ccs_rehearsal.h"
#include "cman_change.h"
#include "cman_conf.h"
#include "cman_name.h"
#include "rehearse.h"

/* A node that both versions have, since each node makes its own file. */
static const char *some_node(const struct rehearse *x)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(x->old, nodes, CLU_MAX_NODES);

	for (unsigned i = 0; i < n; i++)
		if (clu_conf_node_id(x->new, nodes[i].name))
			return nodes[i].name;
	return NULL;
}

/* Names are resolved only on a member: two files may be those of another site. */
static bool make_text(const struct rehearse *x, const struct clu_conf *conf, const char *node, struct clu_buf *ret,
	struct clu_buf *errs)
{
	const struct cman_plan_in in = { conf, node, CMAN_NO_OVERRIDES, "/corosync.key", "/corosync.log", NULL,
		x->members.n ? cman_name_resolve : NULL, NULL };
	struct clu_buf warns = CLU_BUF_INIT;
	static struct cman_plan plan;
	bool made = !cman_plan_make(&in, &plan, errs, &warns) && !cman_conf_write(&plan, ret, errs, &warns);

	clu_buf_free(&warns);
	return made;
}

/* An enum cman_effect; negative: corosync could not run with this difference alone. */
static int effect_alone(const struct rehearse *x, const struct ccs_change *c, const char *node, const char *before)
{
	struct clu_buf xml = CLU_BUF_INIT, text = CLU_BUF_INIT, unused = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	int effect = -EINVAL;

	ccs_diff_apply_one(x->old, x->new, c, &xml);
	if (clu_conf_parse(clu_buf_text(&xml), xml.len, "cluster.conf", &conf, &unused) == 0 &&
		make_text(x, conf, node, &text, &unused))
		effect = cman_change_explain(before, clu_buf_text(&text), CMAN_LIVE, &unused);
	clu_conf_unref(conf);
	clu_buf_free(&xml);
	clu_buf_free(&text);
	clu_buf_free(&unused);
	return effect;
}

static void mark(struct ccs_change *c, int effect)
{
	if (effect == CMAN_CLUSTER_RESTART)
		c->effect = CCS_CLUSTER;
	else if (effect == CMAN_NODE_RESTART && c->effect == CCS_LIVE)
		c->effect = CCS_DAEMON;
}

/* Finds the differences that cause a restart. If none does alone, all of them are marked. whole: the effect of all together. */
static void mark_causes(struct rehearse *x, const char *node, const char *before, int whole)
{
	int found = CMAN_LIVE;

	for (struct ccs_change *c = x->diff.list; c < x->diff.list + x->diff.n; c++) {
		int effect = ccs_change_is_for_corosync(c) ? effect_alone(x, c, node, before) : CMAN_LIVE;

		effect = whole >= 0 && effect > whole ? whole : effect;
		found = effect > found ? effect : found;
		mark(c, effect);
	}
	for (struct ccs_change *c = x->diff.list; c < x->diff.list + x->diff.n && found < whole; c++)
		if (ccs_change_is_for_corosync(c))
			mark(c, whole);
}

static void add_lines(struct rehearse *x, const char *level, const char *lead, const char *text)
{
	while (*text) {
		size_t len = strcspn(text, "\n");

		ccs_model_outcome(x->result, "corosync", level, "%s%.*s.", lead, (int)len, text);
		text += len + (text[len] == '\n');
	}
}

/* A restart of one node after the other is harmless only if quorum does without each. */
static void add_cost_of_restarts(struct rehearse *x)
{
	struct clu_buf names = CLU_BUF_INIT;
	struct ccs_rehearsal r;

	ccs_rehearse(x->old, x->new, x->members, &r);
	for (unsigned i = 0; i < r.after.n_vital; i++)
		clu_buf_printf(&names, "%s%s", i ? " or " : "", r.after.vital[i]);
	if (names.len && r.after.n_members > 1)
		ccs_model_outcome(x->result, "corosync", "danger",
			"While %s restarts, the others have no quorum, and every service stops.", clu_buf_text(&names));
	clu_buf_free(&names);
}

static bool concerns_corosync(const struct ccs_diff *d)
{
	for (unsigned i = 0; i < d->n; i++)
		if (ccs_change_is_for_corosync(&d->list[i]))
			return true;
	return false;
}

/* The validator's messages name no descriptor. */
static const char *without_file(const char *finding)
{
	const char *place_end = strstr(finding, ": ");

	return *finding == '/' && place_end ? place_end + 2 : finding;
}

int rehearse_corosync(struct rehearse *x, struct clu_buf *why)
{
	struct clu_buf before = CLU_BUF_INIT, after = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct clu_buf node_lines = CLU_BUF_INIT, lines = CLU_BUF_INIT;
	const char *node = some_node(x), *fault;
	bool has_before, has_after;
	int whole = -EINVAL;

	if (!concerns_corosync(&x->diff))
		return 0;
	has_before = node && make_text(x, x->old, node, &before, &errs);
	has_after = has_before && make_text(x, x->new, node, &after, &errs);
	fault = node ? without_file(clu_buf_text(&errs)) : "the versions have no node in common";
	if (has_after) {
		(void)cman_change_explain(before.data, after.data, CMAN_NODE_RESTART, &node_lines);
		whole = cman_change_explain(before.data, after.data, CMAN_CLUSTER_RESTART, &lines);
	} else {
		ccs_model_outcome(x->result, "corosync", has_before ? "danger" : "warning", "%s: %.*s.",
			has_before ? "corosync cannot run with the new version" : "The settings of corosync cannot be compared",
			(int)strcspn(fault, "\n"), fault);
	}
	add_lines(x, "warning", "Restart corosync for ", clu_buf_text(&node_lines));
	if (node_lines.len && !lines.len)
		add_cost_of_restarts(x);
	add_lines(x, "danger", "Restart the cluster for ", clu_buf_text(&lines));
	if (has_before && whole != CMAN_LIVE)
		mark_causes(x, node, before.data, whole);
	clu_buf_free(&before);
	clu_buf_free(&after);
	clu_buf_free(&errs);
	clu_buf_free(&node_lines);
	clu_buf_free(&lines);
	return whole == -ENOMEM ? whole : 0;
}
