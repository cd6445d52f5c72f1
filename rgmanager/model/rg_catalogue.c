/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_catalogue.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAX_PARAMS 64
#define MAX_CHILDREN 32
#define DEEP_CHECK_S 30

/* The <element> of this name that has the attribute. */
static const struct clu_node *find(const struct clu_conf *schema, const char *type, const char *attr)
{
	for (const struct clu_node *d = clu_node_child(clu_conf_root(schema), "define"); d; d = clu_node_next(d, "define")) {
		const struct clu_node *e = clu_node_child(d, "element");

		if (e && clu_node_attr(e, attr) && clu_node_attr(e, "name") && !strcmp(clu_node_attr(e, "name"), type))
			return e;
	}
	return NULL;
}

const struct clu_node *rg_catalogue_find(const struct clu_conf *schema, const char *type)
{
	return find(schema, type, "agent");
}

void rg_catalogue_single(const struct clu_conf *schema, struct rg_meta *m)
{
	rg_meta_single(m, clu_node_attr(find(schema, m->type, "unique"), "unique"));
	m->programs = clu_node_attr(find(schema, m->type, "programs"), "programs");
}

static int copy(char **ret, const char *s)
{
	if (!s)
		return 0;
	*ret = strdup(s);
	return *ret ? 0 : -ENOMEM;
}

static int read_param(const struct clu_node *entry, const struct clu_node *a, struct rg_meta_param *p)
{
	const char *name = clu_node_attr(a, "name");

	p->primary = clu_node_attr(entry, "primary") && !strcmp(clu_node_attr(entry, "primary"), name);
	p->required = clu_node_attr(a, "required") != NULL;
	p->reconfig = clu_node_attr(a, "reconfig") != NULL;
	if (copy(&p->name, name) < 0 || copy(&p->as, clu_node_attr(a, "as")) < 0 ||
		copy(&p->def, clu_node_attr(a, "default")) < 0 || copy(&p->inherit, clu_node_attr(a, "inherit")) < 0)
		return -ENOMEM;
	return 0;
}

/* The primary one comes first. What no agent can honour has no part in it; the validator names it. */
static int read_params(const struct clu_node *entry, struct rg_meta *m)
{
	m->params = calloc(MAX_PARAMS, sizeof(*m->params));
	if (!m->params)
		return -ENOMEM;
	for (int primary = 1; primary >= 0; primary--)
		for (const struct clu_node *o = clu_node_child(entry, "optional"); o && m->n_params < MAX_PARAMS;
			o = clu_node_next(o, "optional")) {
			const struct clu_node *a = clu_node_child(o, "attribute");
			const char *name = clu_node_attr(a, "name"), *first = clu_node_attr(entry, "primary");

			if (!name || clu_node_attr(a, "unused") || (first && !strcmp(first, name)) != primary)
				continue;
			if (read_param(entry, a, &m->params[m->n_params++]) < 0)
				return -ENOMEM;
		}
	rg_meta_single(m, clu_node_attr(entry, "unique"));
	for (unsigned i = 0; i < m->n_params; i++) {
		m->params[i].unique = m->params[i].single;
		/* Agents of the distribution call their files by the resource's name: two of one name would be one. */
		m->params[i].single = m->params[i].single || m->params[i].primary;
	}
	return 0;
}

/* "TYPE:START:STOP" or "TYPE:-" */
static int read_child(const char *word, size_t len, struct rg_meta_child *c)
{
	size_t name = strcspn(word, ":");
	const char *levels = word + name + 1;

	if (name >= len)
		return -EBADMSG;
	c->type = strndup(word, name);
	if (!c->type)
		return -ENOMEM;
	c->forbid = *levels == '-';
	if (!c->forbid) {
		char *end;

		c->start = (unsigned)strtoul(levels, &end, 10);
		c->stop = *end == ':' ? (unsigned)strtoul(end + 1, NULL, 10) : 0;
	}
	return 0;
}

static int read_children(const char *list, struct rg_meta *m)
{
	m->children = calloc(MAX_CHILDREN, sizeof(*m->children));
	if (!m->children)
		return -ENOMEM;
	while (list && *list && m->n_children < MAX_CHILDREN) {
		size_t len = strcspn(list, " ");
		int r = len ? read_child(list, len, &m->children[m->n_children]) : 0;

		if (r < 0)
			return r;
		m->n_children += len != 0;
		list += len + (list[len] == ' ');
	}
	return 0;
}

static int add_action(struct rg_meta *m, const char *name, struct rg_meta_action action)
{
	struct rg_meta_action *a = realloc(m->actions, (m->n_actions + 1) * sizeof(*a));

	if (!a)
		return -ENOMEM;
	m->actions = a;
	if (copy(&action.name, name) < 0)
		return -ENOMEM;
	a[m->n_actions++] = action;
	return 0;
}

/* An OCF agent has no way to mend a resource in its place; the type's own program may. */
static int add_recover(const char *seconds, struct rg_meta *m)
{
	return seconds ? add_action(m, "recover", (struct rg_meta_action){ .timeout_s = rg_meta_seconds(seconds) }) : 0;
}

static int add_checks(const char *list, struct rg_meta *m)
{
	struct rg_meta_action a = { .timeout_s = DEEP_CHECK_S };
	int r = 0, used;

	for (; r == 0 && list && sscanf(list, "%u:%u%n", &a.depth, &a.interval_s, &used) == 2; list += used)
		r = add_action(m, "monitor", a);
	return r;
}

/* An attribute is described as the agent's parameter that it becomes. A setup program may give it another default. */
static void take_descriptions(const struct clu_node *entry, struct rg_meta *type, struct rg_meta *agent)
{
	for (struct rg_meta_param *p = type->params; p < type->params + type->n_params; p++) {
		const struct rg_meta_param *same = rg_meta_param(agent, p->as ? p->as : p->name);

		if (!same)
			continue;
		p->about = same->about;
		agent->params[same - agent->params].about = (struct rg_meta_about){ .help = NULL };
		if (clu_node_attr(entry, "setup")) {
			free(p->about.def);
			p->about.def = NULL;
		}
	}
}

int rg_catalogue_apply(const struct clu_node *entry, struct rg_meta *m)
{
	struct rg_meta *n = calloc(1, sizeof(*n));
	int r = n ? 0 : -ENOMEM;

	if (r == 0)
		r = copy(&n->type, clu_node_attr(entry, "name"));
	if (r == 0)
		r = read_params(entry, n);
	if (r == 0)
		r = read_children(clu_node_attr(entry, "children"), n);
	if (r == 0)
		r = add_recover(clu_node_attr(entry, "recover"), m);
	if (r == 0) {
		/* Only the actions and the program are the agent's: the rest is exchanged, and the agent's freed. */
		struct rg_meta old = *m;

		take_descriptions(entry, n, m);
		*m = *n;
		m->path = old.path;
		m->programs = clu_node_attr(entry, "programs");
		m->actions = old.actions;
		m->n_actions = old.n_actions;
		rg_meta_is_ocf(m);
		m->init_on_add = m->destroy_on_delete = clu_node_attr(entry, "outlives") == NULL;
		m->maxinstances = clu_node_attr(entry, "once") != NULL;
		*n = old;
		n->path = NULL;
		n->actions = NULL;
		n->n_actions = 0;
		r = add_checks(clu_node_attr(entry, "checks"), m);
	}
	rg_meta_free(n);
	return r;
}
