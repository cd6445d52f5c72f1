/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which element of <rm> is the first of its type to give an attribute a certain value: two resources that must differ
 * in it (one mount point, one device) are told apart by that. Made once per document. Pure.
 */
#ifndef RG_DEFS_H
#define RG_DEFS_H

#include "clu_resource.h"

struct rg_defs;

/* rm: the element <rm>, or NULL; it must outlive the result. NULL when out of memory. */
struct rg_defs *rg_defs_new(const struct clu_node *rm);
struct rg_defs *rg_defs_free(struct rg_defs *d); /* accepts NULL, returns NULL */

/*
 * The first definition of the kind of `def` that gives the attribute the same value: `def` itself, when no other one comes
 * before it. Two <ocf> are of one kind when their agent is one. What no service refers to does not count.
 */
const struct clu_node *rg_defs_same(const struct rg_defs *d, const struct clu_node *def, const char *attr);

/* Does another definition of that kind, earlier or later, give the attribute the same value? */
bool rg_defs_has_other(const struct rg_defs *d, const struct clu_node *def, const char *attr);
/* Whether an element other than x has this value of attr, which may be "ref". The entries of <resources> do not count. */
bool rg_defs_elsewhere(const struct rg_defs *d, const struct clu_node *x, const char *type, const char *attr, const char *value);

/* How many elements of earlier services refer to the resource or define it, counted up to max. primary: its attribute. */
unsigned rg_defs_named_before(const struct rg_defs *d, const struct clu_node *x, const char *primary, const char *value,
	unsigned max);
/* x is of a type that only one service may have, and an earlier one names it. x and its children are no part of their service. */
bool rg_defs_is_repeated(const struct rg_defs *d, const struct clu_node *x);

/* The first definition with this value, those in <resources> before all others; NULL when there is none. */
const struct clu_node *rg_defs_first(const struct rg_defs *d, const char *type, const char *attr, const char *value);

/* The entry of <resources> that x refers to; x itself if there is none. */
const struct clu_node *rg_definition(const struct rg_defs *defs, const struct clu_node *x);
struct clu_res rg_defs_resource(const struct rg_defs *d, const struct clu_node *x); /* of that */

/* The next element of a service that overlaps the identity, exclusive ones first; NULL at the end. *at is 0 at first. */
const struct clu_node *rg_defs_next_use(const struct rg_defs *d, const char *identity, unsigned *at);
bool rg_defs_has_repeats(const struct rg_defs *d); /* false: no exclusive resource overlaps another resource */

/* <resources> and <resource-defaults>; NULL when the document has none. */
const struct clu_node *rg_defs_resources(const struct rg_defs *d);
const struct clu_node *rg_defs_defaults(const struct rg_defs *d);

/* FNV-1a: continues `hash` with the text. */
#define RG_HASH_START 0x811c9dc5u
uint32_t rg_hash(uint32_t hash, const char *text);

#endif
