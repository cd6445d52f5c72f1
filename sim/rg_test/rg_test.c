/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rg_test: what rgmanager would make of a cluster.conf: agents, trees, order of
 * operations, and what a new version would touch. Runs agents only with `test
 * CONF start|stop|status`.
 */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "clu_args.h"
#include "clu_stdout.h"
#include "rg_agents.h"
#include "rg_delta.h"
#include "rg_simulate.h"
#include "rg_test_agents.h"
#include "rg_test_list.h"
#include "rg_test_run.h"

static struct rg_agents *agents;
static struct rg_registry registry;

/* Says once of each type that a configuration needs where its agent is. */
struct loading {
	const struct rg_meta *rules[512];
	unsigned n;
};

static const struct rg_meta *load_rule(void *ctx, const char *type, const char **why)
{
	const struct rg_meta *m = registry.lookup(registry.ctx, type, why);
	struct loading *l = ctx;
	unsigned i = 0;

	while (m && i < l->n && l->rules[i] != m)
		i++;
	if (m && i == l->n && l->n < sizeof(l->rules) / sizeof(l->rules[0])) {
		l->rules[l->n++] = m;
		printf("Loading resource rule from %s\n", m->path);
	}
	return m;
}

static int usage(FILE *f, int code)
{
	fprintf(f, "Usage: rg_test [AGENTDIR] COMMAND\n"
		"  agents [--json] [TYPE...]        which program serves each type, and whether it can be used\n"
		"  rules [TYPE...]                  what these agents say of themselves, or all\n"
		"  test CONF                        resources, services as trees, failover domains, events\n"
		"  test CONF start|stop|status TYPE NAME   run the agents of that resource and below\n"
		"  test CONF migrate TYPE NAME NODE        run the migration of a virtual machine\n"
		"  noop CONF start|stop|status TYPE NAME   the same without running anything\n"
		"  delta CONF1 CONF2                what a change of configuration would stop and start\n"
		"  simulate CONF [--crash NODE]...  what would happen to the services; see rg_test simulate --help\n"
		"  -V, --version   -h, --help\n\nManual: man 8 rg_test\n");
	return code;
}

static void rule(const struct rg_meta *m)
{
	printf("Resource Rules for \"%s\"\n", m->type);
	if (m->maxinstances)
		printf("Max instances: %u\n", m->maxinstances);
	printf("Agent: %s\n", strrchr(m->path, '/') ? strrchr(m->path, '/') + 1 : m->path);
	printf("Flags: %s%s%s\n", m->init_on_add ? "init_on_add " : "", m->destroy_on_delete ? "destroy_on_delete " : "",
		m->init_on_add || m->destroy_on_delete ? "" : "(none)");
	printf("Attributes:\n%s", m->n_params ? "" : "  - None -\n");
	for (unsigned i = 0; i < m->n_params; i++) {
		const struct rg_meta_param *p = &m->params[i];
		bool any = p->primary || p->unique || p->required || p->reconfig || p->inherit;

		printf("  %s%s%s%s%s%s%s%s", p->name, any ? " [" : "", p->primary ? " primary" : "", p->unique ? " unique" : "",
			p->required ? " required" : "", p->reconfig ? " reconfig" : "", p->inherit ? " inherit" : "", any ? " ]" : "");
		if (p->inherit || p->def)
			printf(" default=\"%s\"", p->inherit ? p->inherit : p->def);
		printf("\n");
	}
	printf("Actions:\n%s", m->n_actions ? "" : "  - None -\n");
	for (unsigned i = 0; i < m->n_actions; i++) {
		const struct rg_meta_action *a = &m->actions[i];

		printf("  %s\n", a->name);
		if (a->timeout_s)
			printf("    Timeout (hint): %u seconds\n", a->timeout_s);
		if (a->depth)
			printf("    OCF Check Depth (status/monitor): %u seconds\n", a->depth);
		if (a->interval_s)
			printf("    Check Interval: %u seconds\n", a->interval_s);
	}
	printf("Explicitly defined child resource types:\n%s", m->n_children ? "" : "  - None -\n");
	for (unsigned i = 0; i < m->n_children; i++) {
		const struct rg_meta_child *c = &m->children[i];

		printf("  %s", c->type);
		if (c->start || c->stop) {
			printf(" [");
			if (c->start)
				printf(" startlevel = %u", c->start);
			if (c->stop)
				printf(" stoplevel = %u", c->stop);
			printf(" ] ");
		}
		printf("%s\n", c->forbid ? " (forbidden)" : "");
	}
	printf("\n");
}

static void rule_of(void *ctx, const char *type)
{
	const char *why = "";
	const struct rg_meta *m = load_rule(ctx, type, &why);

	if (m)
		rule(m);
}

static int rules(int argc, char **argv)
{
	struct loading all = { .n = 0 };
	int code = 0;

	fprintf(stderr, "Running in rules mode.\n");
	if (!argc) {
		rg_agents_types(agents, rule_of, &all);
		fprintf(stderr, "Loaded %u resource rules\n", all.n);
	}

	for (int i = 0; i < argc; i++) {
		const char *why = "";
		const struct rg_meta *m = registry.lookup(registry.ctx, argv[i], &why);

		if (m) {
			rule(m);
		} else {
			fprintf(stderr, "rg_test: this node %s\n", why);
			code = 1;
		}
	}
	return code;
}

static void unload(struct rg_loaded *l)
{
	for (unsigned i = 0; l->rm && l->roots && i < l->rm->n_policies; i++)
		rg_tree_free(l->roots[i]);
	free(l->roots);
	free(l->in_order);
	rg_rm_free(l->rm);
}

static int by_place(const void *a, const void *b, void *rm)
{
	const struct rg_policy *all = ((const struct rg_rm *)rm)->policies;
	unsigned x = all[*(const unsigned *)a].place, y = all[*(const unsigned *)b].place;

	return (x > y) - (x < y);
}

static int load(const char *path, struct rg_loaded *ret)
{
	struct clu_buf findings = CLU_BUF_INIT, plain = CLU_BUF_INIT;
	struct rg_gaps gaps = { .plain = &plain };
	struct loading loading = { .n = 0 };
	struct rg_registry reg = { load_rule, &loading };
	struct clu_conf *conf = NULL;
	int r = clu_conf_load(path, &conf, &findings);

	if (r == 0)
		r = rg_rm_read(conf, &ret->rm, &findings);
	if (r == 0) {
		ret->roots = calloc(ret->rm->n_policies + 1, sizeof(*ret->roots));
		ret->in_order = calloc(ret->rm->n_policies + 1, sizeof(*ret->in_order));
		r = ret->roots && ret->in_order ? 0 : -ENOMEM;
	}
	for (unsigned i = 0; r == 0 && i < ret->rm->n_policies; i++)
		ret->in_order[i] = i;
	if (r == 0)
		qsort_r(ret->in_order, ret->rm->n_policies, sizeof(*ret->in_order), by_place, ret->rm);
	for (unsigned i = 0; r == 0 && i < ret->rm->n_policies; i++) {
		if (rg_tree_build(&ret->rm->policies[i], &reg, &ret->roots[i], &findings, &gaps) == -ENOMEM)
			r = -ENOMEM;
		else if (ret->roots[i])
			rg_tree_set_origin(ret->roots[i], conf, ret->rm->policies[i].name);
	}
	fprintf(stderr, "Loaded %u resource rules\n%s", loading.n, clu_buf_text(&findings));
	fputs(clu_buf_text(&plain), stdout);
	clu_buf_free(&findings);
	clu_buf_free(&plain);
	clu_conf_unref(conf);
	if (r < 0)
		printf("Error parsing %s\n", path);
	return r;
}

static void print_trees(const char *title, const struct rg_loaded *l)
{
	struct clu_buf b = CLU_BUF_INIT;

	for (unsigned i = 0; i < l->rm->n_policies; i++)
		if (l->roots[l->in_order[i]])
			rg_tree_print(l->roots[l->in_order[i]], &b);
	if (b.len)
		printf("=== %s ===\n%s", title, clu_buf_text(&b));
	clu_buf_free(&b);
}

static void print_domains(const struct rg_rm *rm)
{
	if (rm->n_domains)
		printf("=== Failover Domains ===\n");
	for (unsigned i = 0; i < rm->n_domains; i++) {
		const struct rg_domain *d = &rm->domains[i];

		printf("Failover domain: %s\nFlags: %s%s%s%s\n", d->name, d->ordered ? "Ordered " : "",
			d->restricted ? "Restricted " : "", d->nofailback ? "No Failback" : "",
			d->ordered || d->restricted || d->nofailback ? "" : "none");
		for (unsigned k = 0; k < d->n_nodes; k++) {
			const char *name = clu_conf_node_name(rm->conf, d->nodes[k].nodeid);

			printf("  Node %s (id %u, priority %d)\n", name ? name : "unknown", d->nodes[k].nodeid, d->nodes[k].priority);
		}
	}
}

/* Everywhere the resource occurs. target: a node, for "migrate". */
static int operate(struct rg_loaded *l, bool noop, const char *op, const char *type, const char *name, const char *target)
{
	struct clu_buf key = CLU_BUF_INIT;
	bool found = false;
	int code = 0;

	clu_buf_printf(&key, "%s:%s", type, name);
	for (unsigned k = 0; k < l->rm->n_policies; k++)
		for (struct rg_inst *i = l->roots[k]; i; i = rg_inst_walk(l->roots[k], i))
			if (!strcmp(i->key, clu_buf_text(&key))) {
				int r = rg_test_run(i, op, noop, target);

				found = true;
				code = r ? r : code;
			}
	if (!found)
		printf("No resource %s of type %s found\n", name, type);
	clu_buf_free(&key);
	return code;
}

static bool is_operation(int argc, char **argv)
{
	static const char *const plain[] = { "start", "stop", "status" };

	for (unsigned i = 0; i < sizeof(plain) / sizeof(plain[0]); i++)
		if (argc == 4 && !strcmp(argv[1], plain[i]))
			return true;
	return argc == 5 && !strcmp(argv[1], "migrate");
}

static int test(bool noop, int argc, char **argv)
{
	struct rg_loaded l = { 0 };
	int code = 0;

	if (argc != 1 && !is_operation(argc, argv))
		return usage(stderr, 1);
	fprintf(stderr, "Running in test mode.\n");
	if (load(argv[0], &l) == 0) {
		if (argc > 1) {
			code = operate(&l, noop, argv[1], argv[2], argv[3], argc == 5 ? argv[4] : NULL);
		} else {
			rg_test_list(&l, NULL, false, &registry, "Resources List");
			print_trees("Resource Tree", &l);
			print_domains(l.rm);
			rg_test_events(l.rm);
		}
	}
	unload(&l);
	return code;
}

/* The resource for whose sake a step is taken: itself, or what is marked above it. */
static const struct rg_inst *cause(const struct rg_inst *i)
{
	const struct rg_inst *top = i;

	for (; i; i = i->parent)
		if (i->need_stop || i->need_start)
			top = i;
	return top;
}

/* word: NULL, or what stands before the steps of each resource that has changed. */
static void print_plan(const struct rg_plan *p, const char *prefix, const char *word)
{
	const struct rg_inst *last = NULL;

	for (unsigned i = 0; i < p->n; i++) {
		const struct rg_inst *top = cause(p->steps[i].inst);

		if (word && top != last)
			printf("Node %s - %s\n", top->key, word);
		last = top;
		if (p->steps[i].action >= 0)
			printf("%s[%s] %s\n", prefix, rg_step_name(p->steps[i].kind), p->steps[i].inst->key);
	}
}

static int index_of(const struct rg_rm *rm, const char *name)
{
	for (unsigned i = 0; i < rm->n_policies; i++)
		if (!strcmp(rm->policies[i].name, name))
			return (int)i;
	return -1;
}

/* Removed and replaced services are stopped whole; new ones are stopped once everywhere (their start is placement's matter). */
static void compare(struct rg_loaded *old, struct rg_loaded *now, struct rg_plan *down, struct rg_plan *up, struct rg_plan *kill,
	struct rg_plan *init)
{
	for (unsigned i = 0; i < old->rm->n_policies; i++) {
		int k = index_of(now->rm, old->rm->policies[i].name);

		if (!old->roots[i])
			continue;
		if (k < 0 && rg_outlives_conf(old->roots[i]))
			continue;
		if (k < 0 || !now->roots[k]) {
			old->roots[i]->need_stop = true;
			rg_plan_stop(kill, old->roots[i]);
		} else if (rg_delta(old->roots[i], now->roots[k], down, up) == RG_WHOLE) {
			rg_plan_stop(kill, old->roots[i]);
			rg_plan_stop(init, now->roots[k]);
		}
	}
	for (unsigned k = 0; k < now->rm->n_policies; k++)
		if (now->roots[k] && index_of(old->rm, now->rm->policies[k].name) < 0 && !rg_outlives_conf(now->roots[k])) {
			now->roots[k]->need_start = true;
			rg_plan_stop(init, now->roots[k]);
		}
}

/* Guests that only one of two configurations has: they are left as they are. */
static void print_guests(const struct rg_loaded *l, const struct rg_loaded *other, const char *before, const char *behind)
{
	for (unsigned i = 0; i < l->rm->n_policies; i++)
		if (l->roots[i] && rg_outlives_conf(l->roots[i]) && index_of(other->rm, l->rm->policies[i].name) < 0)
			printf("%s %s %s\n", before, l->roots[i]->key, behind);
}

static int delta(int argc, char **argv)
{
	struct rg_loaded old = { 0 }, now = { 0 };
	struct rg_plan down = { 0 }, up = { 0 }, kill = { 0 }, init = { 0 };
	int code = 1;

	if (argc != 2) {
		printf("Operation requires two arguments\n");
		return usage(stderr, 255);
	}
	fprintf(stderr, "Running in resource tree delta test mode.\n");
	if (load(argv[0], &old) == 0 && load(argv[1], &now) == 0) {
		code = 0;
		compare(&old, &now, &down, &up, &kill, &init);
		rg_test_list(&old, &now, false, &registry, "Old Resource List");
		rg_test_list(&now, &old, true, &registry, "New Resource List");
		print_trees("Old Resource Tree", &old);
		print_trees("New Resource Tree", &now);
		printf("=== Operations (down-phase) ===\n");
		print_plan(&down, "", "CONDSTOP");
		print_guests(&old, &now, "[kill] [no-op]", "was removed from the config, but I am not stopping it.");
		print_plan(&kill, "[kill] ", NULL);
		printf("=== Operations (up-phase) ===\n");
		print_plan(&up, "", "CONDSTART");
		print_plan(&init, "[init] ", NULL);
		print_guests(&now, &old, "[init] [noop]", "was added, but I am not initializing it");
	}
	rg_plan_free(&down);
	rg_plan_free(&up);
	rg_plan_free(&kill);
	rg_plan_free(&init);
	unload(&old);
	unload(&now);
	return code;
}

static int command(int argc, char **argv)
{
	if (argc < 1)
		return usage(stderr, 1);
	if (!strcmp(argv[0], "agents"))
		return rg_test_agents(agents, argc - 1, argv + 1);
	if (!strcmp(argv[0], "rules"))
		return rules(argc - 1, argv + 1);
	if (!strcmp(argv[0], "test"))
		return test(false, argc - 1, argv + 1);
	if (!strcmp(argv[0], "noop"))
		return test(true, argc - 1, argv + 1);
	if (!strcmp(argv[0], "simulate"))
		return rg_simulate(argc, argv, &registry);
	if (!strcmp(argv[0], "delta"))
		return delta(argc - 1, argv + 1);
	return usage(stderr, 1);
}

/* A folder may be called "agents" too. The word is that folder if a command follows. */
static bool is_agents_command(char **words)
{
	static const char *const commands[] = { "agents", "rules", "test", "noop", "simulate", "delta" };

	if (strcmp(words[0], "agents") != 0)
		return false;
	for (unsigned i = 0; words[1] && i < sizeof(commands) / sizeof(commands[0]); i++)
		if (!strcmp(words[1], commands[i]))
			return false;
	return true;
}

int main(int argc, char **argv)
{
	static const struct option longs[] = {
		{ "version", no_argument, NULL, 'V' }, { "help", no_argument, NULL, 'h' }, { NULL, 0, NULL, 0 },
	};
	const char *dir = NULL;
	struct stat st;
	int c, code;

	clu_stdout_watch("rg_test");
	while ((c = getopt_long(argc, argv, "+Vh", longs, NULL)) != -1) {
		if (c == 'V') {
			printf("rg_test %s\n", PACKAGE_VERSION);
			return 0;
		}
		return c == 'h' ? usage(stdout, 0) : usage(stderr, 1);
	}
	while (optind < argc && !is_agents_command(argv + optind) && stat(argv[optind], &st) == 0 && S_ISDIR(st.st_mode)) {
		if (dir)
			clu_args_end(argc, argv, optind);
		dir = argv[optind++];
	}
	agents = rg_agents_new(dir);
	if (!agents) {
		fprintf(stderr, "rg_test: out of memory\n");
		return 1;
	}
	if (dir && strcmp(optind < argc ? argv[optind] : "simulate", "simulate") != 0)
		fprintf(stderr, "Using %s as resource agent path\n", dir);
	registry = rg_agents_registry(agents);
	code = command(argc - optind, argv + optind);
	rg_agents_free(agents);
	return code;
}
