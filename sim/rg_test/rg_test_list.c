/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_test_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/hash.h>

#include "rg_defs.h"

#define MAX_LISTED (64 * 1024)

/* A definition, in <resources> or in a service. */
struct resource {
	const struct clu_node *def;
	const struct rg_meta *meta;
	const struct rg_rm *rm;
	bool is_inline;
};

struct list {
	struct resource *all;
	unsigned n, cap;
};

static const struct clu_node *top(const struct rg_rm *rm)
{
	return clu_node_child(clu_conf_root(rm->conf), "rm");
}

static const struct rg_meta *meta_of(const struct rg_registry *reg, const struct clu_node *x)
{
	char name[CLU_RES_AGENT_MAX];
	const char *why = NULL, *agent = clu_res_agent(x, name);

	return agent ? reg->lookup(reg->ctx, agent, &why) : NULL;
}

/* What the definition itself gives; NULL when nothing does, or a resource around it. */
static const char *value_of(const struct resource *r, unsigned k)
{
	const struct rg_meta_param *p = &r->meta->params[k];
	const char *own = clu_node_attr(r->def, p->name);
	const struct clu_node *defaults = clu_node_child(rg_defs_defaults(r->rm->defs), r->meta->type);
	const char *def = p->primary || p->unique ? NULL : clu_node_attr(defaults, p->name);

	return own ? own : def  ? def
		   : p->inherit ? NULL
				: p->def;
}

static void add(struct list *l, const struct rg_rm *rm, const struct rg_registry *reg, const struct clu_node *x, bool is_inline)
{
	const struct rg_meta *m = clu_node_attr(x, "ref") ? NULL : meta_of(reg, x);
	const struct clu_node *first;

	if (!m || !m->n_params || l->n == MAX_LISTED || rg_collision(rm->defs, m, x, &first) >= 0)
		return;
	if (l->n == l->cap) {
		unsigned cap = l->cap ? l->cap * 2 : 64;
		struct resource *all = realloc(l->all, cap * sizeof(*all));

		if (!all)
			return;
		l->all = all;
		l->cap = cap;
	}
	l->all[l->n++] = (struct resource){ x, m, rm, is_inline };
}

static void add_below(struct list *l, const struct rg_rm *rm, const struct rg_registry *reg, const struct clu_node *x,
	unsigned depth)
{
	add(l, rm, reg, x, true);
	for (const struct clu_node *c = clu_node_child(x, NULL); c && depth < RG_MAX_DEPTH; c = clu_node_next(c, NULL))
		if (strcmp(clu_node_name(c), "action") != 0 && strcmp(clu_node_name(c), "track") != 0)
			add_below(l, rm, reg, c, depth + 1);
}

static int by_type(const void *a, const void *b)
{
	const struct resource *x = a, *y = b;
	int r = strcmp(x->meta->type, y->meta->type);

	return r ? r : clu_node_line(x->def) - clu_node_line(y->def);
}

static struct list collect(const struct rg_loaded *loaded, const struct rg_registry *reg)
{
	const struct rg_rm *rm = loaded->rm;
	struct list l = { 0 };

	for (const struct clu_node *c = clu_node_child(clu_node_child(top(rm), "resources"), NULL); c; c = clu_node_next(c, NULL))
		add(&l, rm, reg, c, false);
	if (l.n)
		qsort(l.all, l.n, sizeof(*l.all), by_type);
	for (unsigned i = 0; i < rm->n_policies; i++)
		add_below(&l, rm, reg, rm->policies[loaded->in_order[i]].xml, 0);
	return l;
}

/* How often each resource stands in the trees, by its key and whether it is inline. Ends the program without memory. */
static xmlHashTable *count_uses(const struct rg_loaded *l)
{
	xmlHashTable *counts = xmlHashCreate(4 * (int)l->rm->n_policies + 64);
	bool ok = counts != NULL;

	for (unsigned k = 0; ok && k < l->rm->n_policies; k++)
		for (struct rg_inst *i = l->roots[k]; ok && i; i = rg_inst_walk(l->roots[k], i)) {
			const xmlChar *key = (const xmlChar *)i->key;
			const xmlChar *kind = (const xmlChar *)(i->is_inline ? "inline" : "shared");
			uintptr_t n = (uintptr_t)xmlHashLookup2(counts, key, kind);

			ok = xmlHashUpdateEntry2(counts, key, kind, (void *)(n + 1), NULL) == 0;
		}
	if (!ok) {
		fputs("rg_test: out of memory\n", stderr);
		exit(1);
	}
	return counts;
}

static unsigned uses(xmlHashTable *counts, const struct resource *r)
{
	const char *name = value_of(r, 0);
	struct clu_buf key = CLU_BUF_INIT;
	uintptr_t n;

	clu_buf_printf(&key, "%s:%s", r->meta->type, name ? name : "");
	n = (uintptr_t)xmlHashLookup2(counts, (const xmlChar *)clu_buf_text(&key),
		(const xmlChar *)(r->is_inline ? "inline" : "shared"));
	clu_buf_free(&key);
	return (unsigned)n;
}

static bool same_text(const char *a, const char *b)
{
	return a == b || (a && b && !strcmp(a, b));
}

/* "" when the other configuration has it just so. */
static const char *change(const struct resource *r, const struct list *other, bool newer)
{
	bool reconfig = false;

	for (unsigned i = 0; i < other->n; i++) {
		const struct resource *o = &other->all[i];

		if (o->meta != r->meta || !same_text(value_of(o, 0), value_of(r, 0)))
			continue;
		for (unsigned k = 1; k < r->meta->n_params; k++) {
			if (same_text(value_of(o, k), value_of(r, k)))
				continue;
			if (!r->meta->params[k].reconfig)
				return newer ? " [NEEDSTART]" : " [NEEDSTOP]";
			reconfig = true;
		}
		return reconfig && newer ? " [COMMON] [RECONFIG]" : "";
	}
	return newer ? " [NEEDSTART]" : " [NEEDSTOP]";
}

static void print_attributes(const struct resource *r)
{
	printf("Attributes:\n");
	for (unsigned k = 0; k < r->meta->n_params; k++) {
		const struct rg_meta_param *p = &r->meta->params[k];
		const char *value = value_of(r, k);
		bool inherits = !value && p->inherit;

		if (!value && !inherits)
			continue;
		printf("  %s%s%s", p->name, value ? " = " : "", value ? value : "");
		if (p->primary || p->unique || p->required || p->reconfig || inherits)
			printf(" [%s%s%s%s", p->primary ? " primary" : "", p->unique ? " unique" : "",
				p->required ? " required" : "",
				p->reconfig ? " reconfig" : "");
		if (inherits)
			printf(" inherit(\"%s\")", p->inherit);
		printf("%s\n", p->primary || p->unique || p->required || p->reconfig || inherits ? " ]" : "");
	}
	printf("\n");
}

void rg_test_list(const struct rg_loaded *l, const struct rg_loaded *other, bool newer, const struct rg_registry *reg,
	const char *title)
{
	struct list mine = collect(l, reg), theirs = { 0 };
	xmlHashTable *counts = count_uses(l);

	if (other)
		theirs = collect(other, reg);
	for (unsigned i = 0; i < mine.n; i++) {
		const struct resource *r = &mine.all[i];
		const char *file = strrchr(r->meta->path, '/');
		unsigned used = uses(counts, r);

		if (r->is_inline && !used)
			continue; /* left out: that has been said */
		if (title)
			printf("=== %s ===\n", title);
		title = NULL;
		printf("Resource type: %s%s%s\n", r->meta->type, r->is_inline ? " [INLINE]" : "",
			other ? change(r, &theirs, newer) : "");
		if (r->meta->maxinstances)
			printf("Instances: %u/%u\n", used, r->meta->maxinstances);
		printf("Agent: %s\n", file ? file + 1 : r->meta->path);
		print_attributes(r);
	}
	xmlHashFree(counts, NULL);
	free(mine.all);
	free(theirs.all);
}

/* ---- events ---- */

static unsigned priority_of(const struct clu_node *e)
{
	const char *v = clu_node_attr(e, "priority");
	unsigned long n = v ? strtoul(v, NULL, 10) : 99;

	return n >= 1 && n <= 99 ? (unsigned)n : 99;
}

/* TITLE, then each attribute that is there behind its word; false when none is. */
static bool print_conditions(const struct clu_node *e, const char *title, const char *const words[][2])
{
	bool any = false;

	for (unsigned i = 0; words[i][0]; i++) {
		const char *v = clu_node_attr(e, words[i][0]);

		if (!v)
			continue;
		printf("%s%s %s", any ? "" : title, words[i][1], v);
		any = true;
	}
	printf("%s", any ? "\n" : "");
	return any;
}

static void print_event(const struct clu_node *e)
{
	static const char *const node[][2] = { { "node", "" }, { "node_id", "" }, { "node_state", " State" }, { NULL, NULL } };
	static const char *const service[][2] = { { "service", "" }, { "service_state", " State" }, { "service_owner", " Owner" },
		{ NULL, NULL } };
	const char *name = clu_node_attr(e, "name"), *file = clu_node_attr(e, "file");
	bool any;

	printf("  Name: %s\n", name ? name : "(none)");
	any = print_conditions(e, "    Node", node);
	any = print_conditions(e, "    RG", service) || any;
	if (!any)
		printf("    (Any event)\n");
	if (file)
		printf("    File: %s\n", file);
	else
		printf("    Inline script.\n");
}

void rg_test_events(const struct rg_rm *rm)
{
	const struct clu_node *list = clu_node_child(top(rm), "events");

	printf("=== Event Triggers ===\n");
	for (unsigned level = 1; level < 100; level++) {
		bool any = false;

		for (const struct clu_node *e = clu_node_child(list, "event"); e; e = clu_node_next(e, "event")) {
			if (priority_of(e) != level)
				continue;
			if (!any)
				printf("Event Priority Level %u:\n", level);
			any = true;
			print_event(e);
		}
	}
	printf("Event Priority Level 100:\n  Name: Default\n    (Any event)\n    rgmanager itself\n");
}
