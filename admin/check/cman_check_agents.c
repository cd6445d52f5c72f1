/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether rgmanager accepts the site's own agents that cluster.conf uses. rg_test has its rules, and is asked for each type. */
#include "config.h"

#include "cman_check.h"

#include <limits.h>
#include <string.h>

#include <qb/qbloop.h>

#include "clu_child.h"
#include "clu_path.h"

#define PART "agents"
#define RG_TEST HAWSER_SBIN_DIR "/rg_test"
#define MAX_TYPES 32
#define MAX_DEPTH 32
#define ANSWER_MS 20000

struct asking {
	struct cman_findings *ret;
	qb_loop_t *loop;
	const char *types[MAX_TYPES];
	unsigned n, open;
};

static bool has_site_agent(const char *type)
{
	const char *ours = clu_path(CLU_PATH_LIBEXEC);
	char path[PATH_MAX];

	return clu_path_agent("resource", type, NULL, path, sizeof(path)) == 0 && strncmp(path, ours, strlen(ours)) != 0;
}

static void collect_types(struct asking *a, const struct clu_node *parent, unsigned depth)
{
	for (const struct clu_node *n = clu_node_child(parent, NULL); n && depth < MAX_DEPTH; n = clu_node_next(n, NULL)) {
		unsigned i = 0;

		while (i < a->n && strcmp(a->types[i], clu_node_name(n)) != 0)
			i++;
		if (i == a->n && a->n < MAX_TYPES && has_site_agent(clu_node_name(n)))
			a->types[a->n++] = clu_node_name(n);
		collect_types(a, n, depth + 1);
	}
}

static void on_end(void *ctx, const struct clu_child_end *e)
{
	struct asking *a = ctx;
	const char *type = a->types[e->id - 1];

	if (e->start_error || e->timed_out || e->exit_code) {
		bool is_refused = !e->start_error && !e->timed_out && e->exit_code == 1;

		cman_check_add(a->ret, PART, is_refused ? CMAN_FAULT : CMAN_UNSURE, NULL,
			is_refused ? "rgmanager refuses the agent of <%s>, so it cannot start or stop such a resource here" : "the agent of <%s> could not be tested",
			type);
		cman_check_remedy(a->ret, "this names the reason and the command that fixes it: rg_test agents %s", type);
	}
	if (!--a->open)
		qb_loop_stop(a->loop);
}

void cman_check_agents(const struct clu_conf *conf, struct cman_findings *ret)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");
	struct asking a = { .ret = ret };
	struct clu_children *children;

	if (rm)
		collect_types(&a, rm, 0);
	if (!a.n)
		return;
	a.loop = qb_loop_create();
	children = a.loop ? clu_children_new(a.loop, on_end, &a) : NULL;
	a.open = a.n;
	for (unsigned i = 0; children && i < a.n; i++) {
		const char *const argv[] = { RG_TEST, "agents", a.types[i], NULL };

		clu_children_run(children, &(struct clu_run){ .id = i + 1, .argv = argv, .deadline_ms = ANSWER_MS });
	}
	if (children)
		qb_loop_run(a.loop);
	else
		cman_check_add(ret, PART, CMAN_UNSURE, "rg_test agents", "the site's agents could not be tested: out of memory");
	clu_children_free(children);
	if (a.loop)
		qb_loop_destroy(a.loop);
}
