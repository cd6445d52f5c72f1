/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_defs.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "clu_hash.h"
#include "clu_search.h"
#include "rg_lvs.h"
#include "rg_meta.h"

#define MAX_DEPTH 32

struct entry {
	const char *type, *attr, *value;
	uint32_t hash; /* of these three */
	unsigned at; /* in the order of reading */
	const struct clu_node *node;
};

/* An element of a service whose resource has an identity. */
struct use {
	uint32_t hash; /* of the identity's stem */
	const struct clu_node *node;
	bool exclusive;
};

struct rg_defs {
	struct use *uses; /* by hash; the exclusive ones first */
	unsigned n_uses, n_elements;
	struct entry *list; /* by hash, type, attribute, value, then in the order of reading */
	unsigned n, cap;
	unsigned n_defined; /* the entries of <resources>, which are read first */
	const struct clu_node *rm, *resources, *defaults;
	bool repeats, nomem;
};

uint32_t rg_hash(uint32_t hash, const char *text)
{
	return clu_fnv32(hash, text, strlen(text));
}

static struct entry entry_of(const char *type, const char *attr, const char *value)
{
	return (struct entry){ type, attr, value, .hash = rg_hash(rg_hash(rg_hash(RG_HASH_START, type), attr), value) };
}

static void add(struct rg_defs *d, const struct clu_node *x, const char *attr, const char *value)
{
	if (d->n == d->cap) {
		unsigned cap = d->cap ? d->cap * 2 : 256;
		struct entry *list = realloc(d->list, cap * sizeof(*list));

		if (!list) {
			d->nomem = true;
			return;
		}
		d->list = list;
		d->cap = cap;
	}
	d->list[d->n] = entry_of(clu_node_name(x), attr, value);
	d->list[d->n].at = d->n;
	d->list[d->n].node = x;
	d->n++;
}

/* An element with `ref` defines nothing, and is noted for that alone; what stands below it may. */
static void collect(struct rg_defs *d, const struct clu_node *x, unsigned depth)
{
	const char *attr, *value, *ref = clu_node_attr(x, "ref");

	d->n_elements++;
	if (ref)
		add(d, x, "ref", ref);
	for (unsigned i = 0; !ref && !d->nomem && clu_node_attr_at(x, i, &attr, &value); i++)
		if (*value && strncmp(attr, "__", 2) != 0)
			add(d, x, attr, value);
	for (const struct clu_node *c = clu_node_child(x, NULL); c && depth < MAX_DEPTH; c = clu_node_next(c, NULL))
		collect(d, c, depth + 1);
}

static int by_key(const void *x, const void *y)
{
	const struct entry *a = x, *b = y;
	int r = (a->hash > b->hash) - (a->hash < b->hash);

	r = r ? r : strcmp(a->type, b->type);
	r = r ? r : strcmp(a->attr, b->attr);
	return r ? r : strcmp(a->value, b->value);
}

static int in_order(const void *x, const void *y)
{
	const struct entry *a = x, *b = y;
	int r = by_key(a, b);

	return r ? r : (a->at > b->at) - (a->at < b->at);
}

const struct clu_node *rg_definition(const struct rg_defs *defs, const struct clu_node *x)
{
	static const char *const attrs[] = { "name", "address", "mountpoint", "device", "resource", "md_dev", "file",
		"InstanceName", "SID", "instance" };
	const char *ref = clu_node_attr(x, "ref");

	for (size_t k = 0; ref && k < sizeof(attrs) / sizeof(attrs[0]); k++) {
		const struct clu_node *def = rg_defs_first(defs, clu_node_name(x), attrs[k], ref);

		if (def && clu_node_parent(def) == rg_defs_resources(defs))
			return def;
	}
	return x;
}

struct clu_res rg_defs_resource(const struct rg_defs *d, const struct clu_node *x)
{
	return clu_res_of(rg_definition(d, x), d->defaults);
}

static bool identity_of(const struct rg_defs *d, const struct clu_node *x, char ret[CLU_RES_IDENTITY_MAX])
{
	const struct clu_res res = rg_defs_resource(d, x);

	return clu_res_identity(&res, ret);
}

static struct use use_of(const char *identity, const struct clu_node *x, bool exclusive)
{
	return (struct use){ clu_res_stem_hash(identity), x, exclusive };
}

static int by_hash(const void *x, const void *y)
{
	const struct use *a = x, *b = y;

	return a->hash == b->hash ? b->exclusive - a->exclusive : (a->hash > b->hash) - (a->hash < b->hash);
}

static void collect_uses(struct rg_defs *d, const struct clu_node *x, unsigned depth)
{
	const struct clu_res res = rg_defs_resource(d, x);
	char identity[CLU_RES_IDENTITY_MAX];

	if (rg_defs_is_repeated(d, x))
		return;
	if (clu_res_identity(&res, identity))
		d->uses[d->n_uses++] = use_of(identity, x, clu_res_is_exclusive(&res));
	for (const struct clu_node *c = clu_node_child(x, NULL); c && depth < MAX_DEPTH; c = clu_node_next(c, NULL))
		if (!rg_lvs_is_part(c))
			collect_uses(d, c, depth + 1);
}

static bool index_uses(struct rg_defs *d, const struct clu_node *rm)
{
	d->uses = calloc(d->n_elements + 1, sizeof(*d->uses));
	if (!d->uses)
		return false;
	for (const struct clu_node *c = clu_node_child(rm, NULL); c; c = clu_node_next(c, NULL))
		if (clu_res_element_has(clu_node_name(c), CLU_RES_TOP))
			collect_uses(d, c, 0);
	qsort(d->uses, d->n_uses, sizeof(*d->uses), by_hash);
	for (unsigned i = 1; i < d->n_uses; i++)
		d->repeats |= d->uses[i - 1].exclusive && d->uses[i - 1].hash == d->uses[i].hash;
	return true;
}

bool rg_defs_has_repeats(const struct rg_defs *d)
{
	return d->repeats;
}

const struct clu_node *rg_defs_next_use(const struct rg_defs *d, const char *identity, unsigned *at)
{
	const struct use want = use_of(identity, NULL, true);
	char other[CLU_RES_IDENTITY_MAX];

	if (!*at)
		*at = clu_lower_bound(&want, d->uses, d->n_uses, sizeof(want), by_hash);
	while (*at < d->n_uses && d->uses[*at].hash == want.hash) {
		const struct clu_node *x = d->uses[(*at)++].node;

		if (identity_of(d, x, other) && clu_res_identities_overlap(identity, other))
			return x;
	}
	return NULL;
}

struct rg_defs *rg_defs_new(const struct clu_node *rm)
{
	struct rg_defs *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->rm = rm;
	d->resources = clu_node_child(rm, "resources");
	d->defaults = clu_node_child(rm, "resource-defaults");
	for (const struct clu_node *c = clu_node_child(d->resources, NULL); c; c = clu_node_next(c, NULL))
		collect(d, c, 0);
	d->n_defined = d->n;
	for (const struct clu_node *c = clu_node_child(rm, NULL); c; c = clu_node_next(c, NULL))
		if (strcmp(clu_node_name(c), "resources") != 0 && strcmp(clu_node_name(c), "resource-defaults") != 0)
			collect(d, c, 0);
	if (d->nomem)
		return rg_defs_free(d);
	if (d->n)
		qsort(d->list, d->n, sizeof(*d->list), in_order);
	return index_uses(d, rm) ? d : rg_defs_free(d);
}

struct rg_defs *rg_defs_free(struct rg_defs *d)
{
	if (!d)
		return NULL;
	free(d->list);
	free(d->uses);
	free(d);
	return NULL;
}

/* Where the entries with this value begin, or would stand. */
static unsigned begin(const struct rg_defs *d, const struct entry *want)
{
	return clu_lower_bound(want, d->list, d->n, sizeof(*want), by_key);
}

const struct clu_node *rg_defs_first(const struct rg_defs *d, const char *type, const char *attr, const char *value)
{
	const struct entry want = entry_of(type, attr, value);
	unsigned at = begin(d, &want);

	return at < d->n && !by_key(&d->list[at], &want) ? d->list[at].node : NULL;
}

static const char *text(const struct clu_node *x, const char *attr, const char *def)
{
	const char *v = clu_node_attr(x, attr);

	return v ? v : def;
}

static bool one_agent(const struct clu_node *a, const struct clu_node *b)
{
	return strcmp(clu_node_name(a), RG_OCF_ELEMENT) != 0 ||
	       (!strcmp(text(a, "type", ""), text(b, "type", "")) &&
		       !strcmp(text(a, "provider", RG_OCF_PROVIDER), text(b, "provider", RG_OCF_PROVIDER)));
}

/* What stands in <resources> and no service refers to runs nowhere. */
static bool is_used(const struct rg_defs *d, const struct clu_node *x)
{
	const char *attr, *value;

	if (strcmp(clu_node_name(clu_node_parent(x)), "resources") != 0)
		return true;
	for (unsigned i = 0; clu_node_attr_at(x, i, &attr, &value); i++)
		if (rg_defs_first(d, clu_node_name(x), "ref", value))
			return true;
	return false;
}

const struct clu_node *rg_defs_same(const struct rg_defs *d, const struct clu_node *def, const char *attr)
{
	const struct entry want = entry_of(clu_node_name(def), attr, text(def, attr, ""));

	for (unsigned i = begin(d, &want); i < d->n && !by_key(&d->list[i], &want); i++)
		if (d->list[i].node == def || (one_agent(d->list[i].node, def) && is_used(d, d->list[i].node)))
			return d->list[i].node;
	return NULL;
}

bool rg_defs_has_other(const struct rg_defs *d, const struct clu_node *def, const char *attr)
{
	const struct entry want = entry_of(clu_node_name(def), attr, text(def, attr, ""));

	for (unsigned i = begin(d, &want); i < d->n && !by_key(&d->list[i], &want); i++)
		if (d->list[i].node != def && one_agent(d->list[i].node, def) && is_used(d, d->list[i].node))
			return true;
	return false;
}

bool rg_defs_elsewhere(const struct rg_defs *d, const struct clu_node *x, const char *type, const char *attr, const char *value)
{
	const struct entry want = entry_of(type, attr, value);

	for (unsigned i = begin(d, &want); i < d->n && !by_key(&d->list[i], &want); i++)
		if (d->list[i].node != x && clu_node_parent(d->list[i].node) != d->resources)
			return true;
	return false;
}

/* Where the service around x begins, in the order of reading. 0: it has no name. */
static unsigned service_position(const struct rg_defs *d, const struct clu_node *x)
{
	const char *attr;
	struct entry want;

	while (clu_node_parent(x) && clu_node_parent(x) != d->rm)
		x = clu_node_parent(x);
	attr = clu_node_attr(x, "ref") ? "ref" : "name";
	want = entry_of(clu_node_name(x), attr, text(x, attr, ""));
	for (unsigned i = begin(d, &want); i < d->n && !by_key(&d->list[i], &want); i++)
		if (d->list[i].node == x)
			return d->list[i].at;
	return 0;
}

unsigned rg_defs_named_before(const struct rg_defs *d, const struct clu_node *x, const char *primary, const char *value,
	unsigned max)
{
	const struct entry wanted[] = { entry_of(clu_node_name(x), "ref", value), entry_of(clu_node_name(x), primary, value) };
	unsigned end = service_position(d, x), n = 0;

	for (const struct entry *w = wanted; w < wanted + 2; w++)
		for (unsigned i = begin(d, w); n < max && i < d->n && d->list[i].at < end && !by_key(&d->list[i], w); i++)
			n += d->list[i].at >= d->n_defined;
	return n;
}

bool rg_defs_is_repeated(const struct rg_defs *d, const struct clu_node *x)
{
	const char *primary, *value;

	if (!clu_res_element_has(clu_node_name(x), CLU_RES_ONCE))
		return false;
	primary = clu_res_element_is(clu_node_name(x), CLU_RES_ADDRESS) ? "address" : "name";
	value = clu_node_attr(rg_definition(d, x), primary);
	return value && rg_defs_named_before(d, x, primary, value, 1);
}

const struct clu_node *rg_defs_resources(const struct rg_defs *d)
{
	return d->resources;
}

const struct clu_node *rg_defs_defaults(const struct rg_defs *d)
{
	return d->defaults;
}
