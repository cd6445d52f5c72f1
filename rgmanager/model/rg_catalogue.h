/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The catalogue: resource types of cluster.conf that a plain OCF agent serves, ours or the distribution's. It stands in the
 * schema, conf/cluster.rng, beside what each type may be written with, so that the validator, rgmanager, rg_test and the
 * manual speak of one table. Attributes of the namespace "hawser" there, on an <element>:
 *
 *   h:agent     "ocf:PROVIDER:TYPE"
 *   h:setup     a program of ours that is called with the agent and its arguments, and makes parameters of what the type's
 *               attributes mean beyond a plain translation
 *   h:children  "TYPE:START:STOP ...": the order of what stands below, "TYPE:-" what must not
 *   h:programs  what the agent starts, as names or patterns with blanks between: read into memory by rg_prefetch.c
 *   h:recover   seconds for the action "recover", which that program then has
 *   h:checks    "DEPTH:SECONDS ...": deeper checks that are made without being asked for, and their intervals
 *   h:outlives  changes of cluster.conf do not stop it: a virtual machine, which may also migrate
 *   h:unique, h:once, h:primary   as for any resource
 *
 * and on an <attribute>: h:as (the agent's name of it), h:default, h:inherit, h:required, h:reconfig (a change needs no
 * restart).
 *
 * Pure: the parsed schema in, an agent's metadata out.
 */
#ifndef RG_CATALOGUE_H
#define RG_CATALOGUE_H

#include "rg_meta.h"

/* The <element> of the type, NULL when it is none of the catalogue. */
const struct clu_node *rg_catalogue_find(const struct clu_conf *schema, const char *type);

/* For a type whose agent speaks for itself: takes over h:unique and h:programs. */
void rg_catalogue_single(const struct clu_conf *schema, struct rg_meta *m);

/*
 * Turns what the OCF agent says of itself into the metadata of the type: its parameters are the type's attributes, its
 * actions stay the agent's. 0 or -ENOMEM.
 */
int rg_catalogue_apply(const struct clu_node *entry, struct rg_meta *m);

#endif
