/* SPDX-License-Identifier: GPL-2.0-or-later */
/* depend=, with= and apart=: the names exist, and the rules let the service start. */
#include <stdio.h>

#include "ccsd_refs_priv.h"
#include "clu_core.h"
#include "clu_instances.h"
#include "clu_related.h"

#define MAX_REACHED 64 /* services that one service needs, directly or through others, and that are looked at */

struct services {
	const struct clu_node *list[MAX_REACHED];
	unsigned n;
};

/* The name is "TYPE:NAME", or NAME of a service. */
static const struct clu_node *find_service(const struct ccsd_refs *r, const char *name)
{
	const char *colon = strchr(name, ':');

	return ccsd_names_find(r, strncmp(name, "vm:", 3) ? "top service" : "top vm", colon ? colon + 1 : name);
}

static bool is_list(const struct ccsd_refs *r, const char *value)
{
	return clu_related_count(value) && !find_service(r, value);
}

struct names {
	const char *rest;
	bool is_list;
	char name[256];
};

static struct names names_of(const struct ccsd_refs *r, const struct clu_node *n, const char *attr)
{
	return (struct names){ .rest = ccsd_text(n, attr), .is_list = is_list(r, ccsd_text(n, attr)) };
}

static bool next_name(struct names *it)
{
	size_t len = it->is_list ? clu_related_next(&it->rest) : strlen(it->rest);

	snprintf(it->name, sizeof(it->name), "%.*s", (int)len, it->rest);
	it->rest += len;
	return len != 0;
}

static bool has(const struct services *set, const struct clu_node *n)
{
	for (unsigned i = 0; i < set->n; i++)
		if (set->list[i] == n)
			return true;
	return false;
}

/* mode: the attribute that can make the rule soft, which leaves it out; NULL: it counts in any case. */
static void add_named(const struct ccsd_refs *r, const struct clu_node *n, const char *attr, const char *mode,
	struct services *set)
{
	if (mode && !strcmp(ccsd_text(n, mode), "soft"))
		return;
	for (struct names it = names_of(r, n, attr); set->n < MAX_REACHED && next_name(&it);) {
		const struct clu_node *other = find_service(r, it.name);

		if (other && !has(set, other))
			set->list[set->n++] = other;
	}
}

static void add_reached(const struct ccsd_refs *r, const char *attr, const char *mode, struct services *set)
{
	for (unsigned i = 0; i < set->n; i++)
		add_named(r, set->list[i], attr, mode, set);
}

bool ccsd_service_needs(const struct ccsd_refs *r, const struct clu_node *n, const struct clu_node *other)
{
	struct services needed = { .list = { n }, .n = 1 };

	for (unsigned i = 0; i < needed.n; i++) {
		add_named(r, needed.list[i], "with", NULL, &needed);
		add_named(r, needed.list[i], "depend", NULL, &needed);
	}
	return has(&needed, other);
}

static const char *nearest_service(const struct ccsd_refs *r, const char *name)
{
	struct ccsd_near near = CCSD_NEAR_INIT;
	const char *colon = strchr(name, ':');
	unsigned looked = 0;

	for (const struct clu_node *c = clu_node_child(r->rm, NULL); c && looked++ < CLU_MAX_SERVICES; c = clu_node_next(c, NULL))
		if (clu_res_element_has(clu_node_name(c), CLU_RES_TOP))
			ccsd_near(&near, colon ? colon + 1 : name, ccsd_text(c, "name"));
	return near.best;
}

static void tell_unknown(struct ccsd_refs *r, const struct clu_node *n, const char *attr, const struct names *it)
{
	bool depend = !strcmp(attr, "depend");
	const char *near = depend || it->is_list ? nearest_service(r, it->name) : NULL;
	char which[96] = "of this name", remedy[128] = "write it as service:NAME or vm:NAME, or remove the attribute";

	if (it->is_list)
		snprintf(which, sizeof(which), "\"%.80s\"", it->name);
	if (near)
		snprintf(remedy, sizeof(remedy), "did you mean \"%.80s\"?", near);
	ccsd_found(r->f, CCSD_ERROR, depend ? "dangling" : "colocation", n, attr, "%s=\"%.80s\" in <%s>: there is no service %s; %s",
		attr, ccsd_text(n, attr), clu_node_name(n), which, remedy);
}

static void check_names(struct ccsd_refs *r, const struct clu_node *n, const char *attr)
{
	struct names it = names_of(r, n, attr);

	if (it.is_list && clu_related_count(it.rest) > CLU_MAX_RELATED) {
		ccsd_found(r->f, CCSD_ERROR, "range", n, attr, "%s in <%s>: it names %u services, and rgmanager reads at most %d; shorten the list",
			attr, clu_node_name(n), clu_related_count(it.rest), CLU_MAX_RELATED);
		return;
	}
	while (next_name(&it))
		if (!find_service(r, it.name))
			tell_unknown(r, n, attr, &it);
}

static void check_depend_loop(struct ccsd_refs *r, const struct clu_node *n)
{
	struct services needed = { .n = 0 };
	bool itself;

	add_named(r, n, "depend", NULL, &needed);
	itself = has(&needed, n);
	add_reached(r, "depend", NULL, &needed);
	if (has(&needed, n))
		ccsd_found(r->f, CCSD_ERROR, "depend-loop", n, "depend",
			"depend=\"%.80s\" in <%s>: %s, so that it could never start; remove one of the attributes", ccsd_text(n, "depend"),
			clu_node_name(n), itself ? "it waits for itself" : "the services wait for each other");
}

/* Why two services cannot share a node; NULL: they can. */
static const char *why_not_together(const struct ccsd_refs *r, const struct clu_node *a, const struct clu_node *b)
{
	struct services of_a = { .n = 0 }, of_b = { .n = 0 };

	add_named(r, a, "apart", "apart_mode", &of_a);
	add_named(r, b, "apart", "apart_mode", &of_b);
	if (has(&of_a, b) || has(&of_b, a))
		return "apart= forbids the same node";
	if ((ccsd_is_on(a, "exclusive") || ccsd_is_on(b, "exclusive")) && !clu_instances_wanted(a) && !clu_instances_wanted(b))
		return "an exclusive service shares no node";
	return NULL;
}

static void check_with(struct ccsd_refs *r, const struct clu_node *n)
{
	struct services leaders = { .n = 0 };
	const char *why = NULL;
	unsigned n_direct;

	add_named(r, n, "with", "with_mode", &leaders);
	n_direct = leaders.n;
	add_reached(r, "with", "with_mode", &leaders);
	for (unsigned i = 0; i < leaders.n && !why; i++)
		why = leaders.list[i] == n ? "the services wait for each other" : why_not_together(r, n, leaders.list[i]);
	for (unsigned i = 0; i < n_direct; i++)
		for (unsigned k = 0; k < i && !why; k++)
			why = why_not_together(r, leaders.list[i], leaders.list[k]);
	if (why)
		ccsd_found(r->f, CCSD_ERROR, "colocation", n, "with",
			"with=\"%.80s\" in <%s>: %s, so it could never start; remove one of the attributes", ccsd_text(n, "with"),
			clu_node_name(n), why);
}

void ccsd_refs_related(struct ccsd_refs *r, const struct clu_node *n)
{
	check_names(r, n, "depend");
	check_depend_loop(r, n);
	check_names(r, n, "with");
	check_names(r, n, "apart");
	check_with(r, n);
}
