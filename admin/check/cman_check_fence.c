/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether each node could be fenced from here: its devices are asked for the state of its power, which changes nothing. */
#include "config.h"

#include "cman_check.h"

#include <string.h>
#include <unistd.h>

#include <qb/qbloop.h>

#include "clu_child.h"

#define PART "fence"
#define FENCE_NODE HAWSER_SBIN_DIR "/fence_node"
#define AT_ONCE 8
#define STATUS_MS 20000

struct asking {
	const struct cman_plan *plan;
	struct cman_findings *ret;
	struct clu_children *children;
	qb_loop_t *loop;
	unsigned next, open, good;
};

static bool has_method(const struct cman_plan *p, unsigned node)
{
	const struct clu_node *n = clu_node_path(clu_conf_root(p->conf), "clusternodes/clusternode");

	for (; n; n = clu_node_next(n, "clusternode"))
		if (clu_node_attr(n, "name") && !strcmp(clu_node_attr(n, "name"), p->nodes[node].name))
			return clu_node_path(n, "fence/method/device") != NULL;
	return false;
}

static void ask_more(struct asking *a)
{
	for (; a->next < a->plan->n_nodes && a->open < AT_ONCE; a->next++) {
		const char *const argv[] = { FENCE_NODE, "-S", "--brief", a->plan->nodes[a->next].name, NULL };
		const struct clu_run run = { .id = a->next + 1, .argv = argv, .deadline_ms = STATUS_MS };

		if (!has_method(a->plan, a->next))
			continue;
		a->open++;
		clu_children_run(a->children, &run);
	}
	if (!a->open)
		qb_loop_stop(a->loop);
}

/* Warnings may come before it. */
static const char *last_line(const char *text)
{
	for (const char *end; (end = strchr(text, '\n')) && end[1];)
		text = end + 1;
	return text;
}

static void on_end(void *ctx, const struct clu_child_end *e)
{
	struct asking *a = ctx;
	const char *name = a->plan->nodes[e->id - 1].name;

	a->open--;
	if (!e->start_error && !e->exit_code && !e->timed_out) {
		a->good++;
	} else {
		const char *why = e->timed_out ? "its devices do not answer" : last_line(e->tail);

		cman_check_add(a->ret, PART, CMAN_FAULT, NULL, "%s could not be fenced from here: %.*s", name,
			(int)strcspn(why, "\n"), why);
		cman_check_remedy(a->ret, "correct the fault that the agent names, then try it: fence_node -S -v %s", name);
	}
	ask_more(a);
}

void cman_check_fence(const struct cman_plan *p, struct cman_findings *ret)
{
	struct asking a = { .plan = p, .ret = ret };

	if (geteuid()) {
		cman_check_add(ret, PART, CMAN_UNSURE, "run this as root", "the fence devices were not asked");
		return;
	}
	if (access(FENCE_NODE, X_OK))
		return;
	a.loop = qb_loop_create();
	a.children = a.loop ? clu_children_new(a.loop, on_end, &a) : NULL;
	if (a.children) {
		ask_more(&a);
		if (a.open)
			qb_loop_run(a.loop);
	}
	clu_children_free(a.children);
	if (a.loop)
		qb_loop_destroy(a.loop);
	if (a.good)
		cman_check_add(ret, PART, CMAN_FINE, NULL, "the devices of %u node%s answer", a.good, a.good == 1 ? "" : "s");
}
