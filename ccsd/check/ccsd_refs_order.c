/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The start order of a service (clu_resource_order.h): where its rules change the order, and where they cannot. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "ccsd_refs_priv.h"
#include "clu_resource_order.h"

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

struct tree {
	struct ccsd_refs *r;
	struct clu_res_place *places, **order;
	unsigned n;
};

static unsigned count_elements(const struct clu_node *n)
{
	unsigned count = 1;

	for (const struct clu_node *c = clu_node_child(n, NULL); c; c = clu_node_next(c, NULL))
		count += count_elements(c);
	return count;
}

/* The next type with a start level in h:children, which lists them in their order. false at the end. */
static bool next_levelled(const char **list, char ret[64])
{
	char level;
	int used;

	while (*list && sscanf(*list, " %63[^:]:%c%n", ret, &level, &used) == 2) {
		*list = strchr(*list + used, ' ');
		if (level >= '1' && level <= '9')
			return true;
	}
	return false;
}

static bool has_level(const char *list, const struct clu_node *n)
{
	char type[64];

	while (next_levelled(&list, type))
		if (!strcmp(type, clu_node_name(n)))
			return true;
	return false;
}

static void add(struct tree *t, const struct clu_node *n, struct clu_res_place *parent, bool levelled)
{
	const struct ccsd_elem *e = ccsd_resource_grammar(t->r, n);
	const char *levels = e && clu_node_child(n, NULL) ? ccsd_elem_levels(e) : NULL;
	struct clu_res_place *p = &t->places[t->n];
	char type[64];

	*p = (struct clu_res_place){ ccsd_resource(t->r, n), n, parent, .has_level = levelled };
	t->order[t->n++] = p;
	for (const char *rest = levels; next_levelled(&rest, type);)
		for (const struct clu_node *c = clu_node_child(n, type); c && !has_level(rest, c); c = clu_node_next(c, type))
			add(t, c, p, true);
	for (const struct clu_node *c = clu_node_child(n, NULL); c; c = clu_node_next(c, NULL))
		if (ccsd_is_resource(t->r, c) && !has_level(levels, c))
			add(t, c, p, false);
}

/* PostgreSQL leaves out a named address that is not up yet. */
static bool listens_on_wildcard(const char *options)
{
	static const char *const wildcards[] = { "*", "0.0.0.0", "::" };
	static const char separators[] = "=,'\"\\ \t";
	const char *word = strstr(options, "listen_addresses");

	while (word && *word && *word != '-') {
		size_t len = strcspn(word, separators);

		for (unsigned i = 0; i < COUNT(wildcards); i++)
			if (len == strlen(wildcards[i]) && !strncmp(word, wildcards[i], len))
				return true;
		word += len + strspn(word + len, separators);
	}
	return false;
}

/* For a database that may not listen on a later address: the setting that decides it. NULL for anything else. */
static const char *missing_setting(const struct clu_res *res)
{
	const char *options = clu_res_value(res, CLU_RES_LISTEN_OPTIONS);

	if (res->type->attrs[CLU_RES_LISTEN_OPTIONS])
		return options && listens_on_wildcard(options) ? NULL : "listen_addresses in postmaster_options";
	return clu_res_value(res, CLU_RES_LISTEN) ? NULL : res->type->attrs[CLU_RES_LISTEN];
}

/* Its agent cannot bind it there, and its default is localhost. A replicated database listens on all addresses. */
static void find_late_addresses(const struct tree *t)
{
	const struct clu_res_place *database = NULL;

	for (unsigned i = 1; i < t->n; i++) {
		const struct clu_res_place *p = t->order[i];

		if (database && clu_res_is(&p->res, CLU_RES_ADDRESS)) {
			ccsd_found(t->r->f, CCSD_WARNING, "start-order", database->node, NULL,
				"<%s> starts before the <%s> in line %d, so clients may not reach it there; put the <%s> before it "
				"in the same parent, or set %s to a wildcard",
				clu_node_name(database->node), clu_node_name(p->node), clu_node_line(p->node),
				clu_node_name(p->node), missing_setting(&database->res));
			database = NULL;
		}
		if (!database && !clu_node_attr(p->parent->node, "replication") && missing_setting(&p->res))
			database = p;
	}
}

static void check(struct tree *t, const struct clu_node *service)
{
	add(t, service, NULL, false);
	if (clu_res_order(t->order, t->n) < 0)
		ccsd_found(t->r->f, CCSD_WARNING, "start-order", service, NULL,
			"service \"%.80s\" has too many resources to sort, so a program may start before its storage; nest each "
			"program in its storage, or split the service",
			ccsd_text(service, "name"));
	for (const struct clu_res_place *p = t->places; p < t->places + t->n; p++)
		if (p->overtakes)
			ccsd_found(t->r->f, CCSD_NOTE, CCSD_CHANGED, p->node, NULL,
				"<%.60s> in service \"%.80s\" starts before the <%.60s> in line %d, and stops after it. Up to Hawser 1.0 "
				"it started later",
				clu_node_name(p->node), ccsd_text(service, "name"), clu_node_name(p->overtakes->node),
				clu_node_line(p->overtakes->node));
	find_late_addresses(t);
}

void ccsd_refs_order(struct ccsd_refs *r, const struct clu_node *service)
{
	unsigned most = count_elements(service);
	struct tree t = { r, calloc(most, sizeof(*t.places)), calloc(most, sizeof(*t.order)), 0 };

	if (t.places && t.order)
		check(&t, service);
	else
		r->f->error = -ENOMEM;
	free(t.places);
	free(t.order);
}
