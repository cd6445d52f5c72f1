/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_diff.h"
#include "clu_secret.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Where in the documents we are. */
struct place {
	const struct place *up;
	const struct clu_node *node; /* of either document */
	unsigned number; /* among those with its name and key, from 1 */
};

struct differ {
	const struct clu_conf *old, *new;
	struct ccs_diff *out;
};

/* ---- words ---- */

static void put_path(const struct place *p, struct clu_buf *people, struct clu_buf *elements)
{
	const char *key;

	if (p->up)
		put_path(p->up, people, elements);
	key = p->up ? ccs_diff_key(p->node) : NULL;
	clu_buf_printf(people, "/%s", clu_node_name(p->node));
	if (key)
		clu_buf_printf(people, "[%s]", key);
	if (p->number > 1)
		clu_buf_printf(people, "[%u]", p->number);
	clu_buf_printf(elements, "%s%s", elements->len ? "/" : "", clu_node_name(p->node));
}

/* NULL: it only holds others. */
static const char *noun_of(const char *element)
{
	static const char *const nouns[][2] = {
		{ "clusternode", "node" },
		{ "fencedevice", "fence device" },
		{ "failoverdomain", "failover domain" },
		{ "failoverdomainnode", "node" },
		{ "method", "fence method" },
		{ "altname", "second link" },
		{ "quorumd", "the quorum disk" },
		{ "qdevice", "the quorum device" },
		{ "cluster", "the cluster" },
		{ "rm", "the service settings" },
		{ "fence_daemon", "the fencing settings" },
		{ "clusternodes", NULL },
		{ "fencedevices", NULL },
		{ "failoverdomains", NULL },
		{ "resources", NULL },
		{ "environment", NULL },
	};

	for (unsigned i = 0; i < sizeof(nouns) / sizeof(nouns[0]); i++)
		if (!strcmp(nouns[i][0], element))
			return nouns[i][1];
	return element;
}

/* "file of script httpd in service web" */
static void put_where(const struct place *at, const char *attr, struct clu_buf *ret)
{
	if (attr)
		clu_buf_printf(ret, "%s of ", attr);
	for (const struct place *p = at; p; p = p->up) {
		const char *name = clu_node_name(p->node), *noun = noun_of(name), *key = p->up ? ccs_diff_key(p->node) : NULL;

		if (p != at && (!noun || !p->up || !strcmp(name, "rm") || !strcmp(name, "fence")))
			continue;
		clu_buf_printf(ret, "%s%s%s%s", p == at ? "" : " in ", noun ? noun : name, key ? " " : "", key ? key : "");
	}
}

/* The element below rm/ID that the place is in or is; NULL: it is elsewhere. */
static const struct clu_node *below_rm(const struct place *p)
{
	for (; p && p->up; p = p->up)
		if (!strcmp(clu_node_name(p->up->node), "rm"))
			return p->node;
	return NULL;
}

static bool is_service(const struct clu_node *n)
{
	const char *name = clu_node_name(n);

	return strcmp(name, "resources") && strcmp(name, "resource-defaults") && strcmp(name, "failoverdomains") &&
	       strcmp(name, "events");
}

static void put_service(const struct clu_node *service, struct clu_buf *ret)
{
	const char *key = ccs_diff_key(service);

	clu_buf_printf(ret, "%s:%s\n", clu_node_name(service), key ? key : "?");
}

static bool refers(const struct clu_node *n, const char *type, const char *name)
{
	const char *ref = clu_node_attr(n, "ref");

	if (ref && !strcmp(ref, name) && !strcmp(clu_node_name(n), type))
		return true;
	for (const struct clu_node *c = clu_node_child(n, NULL); c; c = clu_node_next(c, NULL))
		if (refers(c, type, name))
			return true;
	return false;
}

/* Services of the new document that use a shared resource; all of them use the defaults. */
static void put_users(const struct differ *d, const struct clu_node *resource, struct clu_buf *ret)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(d->new), "rm");
	const char *key = resource ? ccs_diff_key(resource) : NULL;

	for (const struct clu_node *s = clu_node_child(rm, NULL); s; s = clu_node_next(s, NULL))
		if (is_service(s) && (!resource || (key && refers(s, clu_node_name(resource), key))))
			put_service(s, ret);
}

/* false: it is a shared resource that no service uses. */
static bool put_services(const struct differ *d, const struct place *p, struct clu_buf *ret)
{
	const struct clu_node *top = below_rm(p);

	if (top && is_service(top)) {
		put_service(top, ret);
	} else if (top && !strcmp(clu_node_name(top), "resource-defaults")) {
		put_users(d, NULL, ret);
	} else if (top && !strcmp(clu_node_name(top), "resources")) {
		/* The element right below "resources". */
		while (p->up && p->up->node != top)
			p = p->up;
		put_users(d, p->up ? p->node : NULL, ret);
		return ret->len != 0;
	}
	return true;
}

static void add(struct differ *d, char kind, const struct place *p, const char *attr, const char *was, const char *is)
{
	const char *element;
	struct clu_buf people = CLU_BUF_INIT, elements = CLU_BUF_INIT, services = CLU_BUF_INIT, where = CLU_BUF_INIT;
	struct ccs_change *list = realloc(d->out->list, (d->out->n + 1) * sizeof(*list)), *c;
	const char *who;

	if (!list) {
		d->out->error = -ENOMEM;
		return;
	}
	d->out->list = list;
	c = memset(&list[d->out->n], 0, sizeof(*c));
	put_path(p, &people, &elements);
	if (attr)
		clu_buf_printf(&people, "/@%s", attr);
	c->kind = kind;
	c->node = p->node;
	c->attr = attr;
	c->effect = ccs_diff_rule(clu_buf_text(&elements), attr, &who);
	if (!put_services(d, p, &services)) {
		c->effect = CCS_NONE;
		who = NULL;
	}
	c->is_policy = attr && below_rm(p) == p->node;
	put_where(p, attr, &where);
	c->where = where.data;
	c->services = strdup(clu_buf_text(&services));
	c->path = strdup(clu_buf_text(&people));
	element = strrchr(clu_buf_text(&elements), '/');
	element = element ? element + 1 : clu_buf_text(&elements);
	c->who = strdup(who ? who : "");
	c->was = was ? strdup(clu_secret_shown(element, attr, was)) : NULL;
	c->is = is ? strdup(clu_secret_shown(element, attr, is)) : NULL;
	d->out->n++;
	if (people.error || elements.error || services.error || where.error || !c->path || !c->who || !c->services ||
		(was && !c->was) || (is && !c->is))
		d->out->error = -ENOMEM;
	clu_buf_free(&people);
	clu_buf_free(&elements);
	clu_buf_free(&services);
}

/* ---- comparing ---- */

struct child {
	const struct clu_node *node;
	const char *name, *key; /* key: "" if it has none */
	unsigned number; /* as in struct place */
	const struct child *twin; /* its counterpart below the other parent; NULL: none */
};

/* The children of one element, in document order. */
struct children {
	struct child *list, **sorted;
	unsigned n;
};

static int by_kind(const struct child *a, const struct child *b)
{
	int order = strcmp(a->name, b->name);

	return order ? order : strcmp(a->key, b->key);
}

static int by_kind_and_place(const void *x, const void *y)
{
	const struct child *a = *(struct child *const *)x, *b = *(struct child *const *)y;
	int order = by_kind(a, b);

	return order ? order : (a > b) - (a < b);
}

/* parent may be NULL. false: out of memory, and it has no children. */
static bool list_children(const struct clu_node *parent, struct children *ret)
{
	unsigned n = 0;

	for (const struct clu_node *c = clu_node_child(parent, NULL); c; c = clu_node_next(c, NULL))
		n++;
	*ret = (struct children){ calloc(n + 1, sizeof(*ret->list)), calloc(n + 1, sizeof(*ret->sorted)), 0 };
	if (!ret->list || !ret->sorted)
		return false;
	for (const struct clu_node *c = clu_node_child(parent, NULL); c; c = clu_node_next(c, NULL), ret->n++) {
		const char *key = ccs_diff_key(c);

		ret->list[ret->n] = (struct child){ c, clu_node_name(c), key ? key : "", 1, NULL };
		ret->sorted[ret->n] = &ret->list[ret->n];
	}
	qsort(ret->sorted, n, sizeof(*ret->sorted), by_kind_and_place);
	for (unsigned i = 1; i < n; i++)
		if (!by_kind(ret->sorted[i - 1], ret->sorted[i]))
			ret->sorted[i]->number = ret->sorted[i - 1]->number + 1;
	return true;
}

/* Call free_children() for both in any case. false: out of memory. */
static bool pair_children(const struct clu_node *old, const struct clu_node *new, struct children *was, struct children *is)
{
	bool listed = list_children(old, was);

	listed = list_children(new, is) && listed;
	for (unsigned i = 0, k = 0; i < was->n && k < is->n;) {
		int order = by_kind(was->sorted[i], is->sorted[k]);

		if (!order) {
			was->sorted[i]->twin = is->sorted[k];
			is->sorted[k]->twin = was->sorted[i];
		}
		i += order <= 0;
		k += order >= 0;
	}
	return listed;
}

static void free_children(struct children *c)
{
	free(c->list);
	free(c->sorted);
}

static void compare_attrs(struct differ *d, const struct place *p, const struct clu_node *old, const struct clu_node *new)
{
	const char *name, *value, *other;

	for (unsigned i = 0; old && clu_node_attr_at(old, i, &name, &value); i++) {
		other = clu_node_attr(new, name);
		if (!other || strcmp(other, value) != 0)
			add(d, other ? '~' : '-', p, name, value, other);
	}
	for (unsigned i = 0; new &&clu_node_attr_at(new, i, &name, &value); i++)
		if (!clu_node_attr(old, name))
			add(d, '+', p, name, NULL, value);
}

/* The order of fence methods and devices is that of their use; elsewhere places say nothing. */
static bool order_changed(const struct clu_node *parent, const struct children *is)
{
	const struct child *last = NULL;

	if (strcmp(clu_node_name(parent), "fence") && strcmp(clu_node_name(parent), "method"))
		return false;
	for (const struct child *c = is->list; c < is->list + is->n; c++) {
		if (c->twin && last && c->twin < last)
			return true;
		last = c->twin ? c->twin : last;
	}
	return false;
}

/* A section that means the same when it is empty as when it is absent: only its content has an effect. */
static bool is_section(const struct place *p)
{
	static const char *const sections[] = { "cman", "totem", "fence_daemon", "ccsd", "dlm", "logging", "rm" };

	for (unsigned i = 0; i < sizeof(sections) / sizeof(sections[0]); i++)
		if (!p->up->up && !strcmp(clu_node_name(p->node), sections[i]))
			return true;
	return false;
}

/* For a section, old or new may be NULL. */
static void compare(struct differ *d, const struct place *here, const struct clu_node *old, const struct clu_node *new)
{
	struct children was, is;

	if (!pair_children(old, new, &was, &is))
		d->out->error = -ENOMEM;
	compare_attrs(d, here, old, new);
	if (order_changed(here->node, &is))
		add(d, '~', here, NULL, NULL, NULL);
	for (unsigned i = 0; i < was.n; i++) {
		const struct place gone = { here, was.list[i].node, was.list[i].number };

		if (was.list[i].twin)
			continue;
		if (is_section(&gone))
			compare(d, &gone, gone.node, NULL);
		else
			add(d, '-', &gone, NULL, NULL, NULL);
	}
	for (unsigned i = 0; i < is.n; i++) {
		const struct child *twin = is.list[i].twin;
		const struct place fresh = { here, is.list[i].node, is.list[i].number };

		if (twin || is_section(&fresh))
			compare(d, &fresh, twin ? twin->node : NULL, fresh.node);
		else
			add(d, '+', &fresh, NULL, NULL, NULL);
	}
	free_children(&was);
	free_children(&is);
}

void ccs_diff_make(const struct clu_conf *old, const struct clu_conf *new, struct ccs_diff *ret)
{
	const struct place top = { NULL, clu_conf_root(new), 1 };
	struct differ d = { old, new, ret };

	*ret = (struct ccs_diff){ .list = NULL };
	compare(&d, &top, clu_conf_root(old), top.node);
}

/* ---- one difference alone ---- */

static void write_attr(const char *name, const char *value, struct clu_buf *ret)
{
	clu_buf_printf(ret, " %s=\"", name);
	for (; *value; value++)
		if (strchr("<&\"", *value))
			clu_buf_printf(ret, "&#%d;", *value);
		else
			clu_buf_append(ret, value, 1);
	clu_buf_str(ret, "\"");
}

static bool is_within(const struct clu_node *n, const struct clu_node *top)
{
	while (n && n != top)
		n = clu_node_parent(n);
	return n != NULL;
}

/* One of old and new may be NULL. */
static void write_with(const struct clu_node *old, const struct clu_node *new, const struct ccs_change *c, struct clu_buf *ret)
{
	const char *element = clu_node_name(old ? old : new), *name, *value;
	bool is_here = c->node == old || c->node == new;
	struct children was, is;

	if (!strcmp(element, "rm") || (is_here && !c->attr && !new))
		return;
	clu_buf_printf(ret, "<%s", element);
	for (unsigned i = 0; old && clu_node_attr_at(old, i, &name, &value); i++)
		if (!is_here || !c->attr || strcmp(name, c->attr) != 0)
			write_attr(name, value, ret);
	if (is_here && c->attr && clu_node_attr(new, c->attr))
		write_attr(c->attr, clu_node_attr(new, c->attr), ret);
	clu_buf_str(ret, ">");
	if (!pair_children(old, new, &was, &is))
		ret->error = -ENOMEM;
	for (unsigned i = 0; i < was.n; i++)
		write_with(was.list[i].node, was.list[i].twin ? was.list[i].twin->node : NULL, c, ret);
	for (unsigned i = 0; i < is.n; i++)
		if (!is.list[i].twin && is_within(c->node, is.list[i].node))
			write_with(is.list[i].node == c->node && !c->attr ? c->node : NULL, is.list[i].node, c, ret);
	clu_buf_printf(ret, "</%s>", element);
	free_children(&was);
	free_children(&is);
}

void ccs_diff_apply_one(const struct clu_conf *old, const struct clu_conf *new, const struct ccs_change *c, struct clu_buf *ret)
{
	write_with(clu_conf_root(old), clu_conf_root(new), c, ret);
}

void ccs_diff_free(struct ccs_diff *d)
{
	for (unsigned i = 0; i < d->n; i++) {
		free(d->list[i].path);
		free(d->list[i].where);
		free(d->list[i].services);
		free(d->list[i].was);
		free(d->list[i].is);
		free(d->list[i].who);
	}
	free(d->list);
	*d = (struct ccs_diff){ .list = NULL };
}
