/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Edits of cluster.conf, as a script writes them. Edits joined by "and" are one update.
 *
 *     add PARENT TYPE [ATTR=VALUE ...]    as the last child
 *     remove ELEMENT
 *     move ELEMENT PARENT                 to be its last child
 *     set ELEMENT ATTR=VALUE ...          an empty value removes the attribute
 *     rename ELEMENT NAME                 and all references to it
 *
 * An element is TYPE, or TYPE:KEY with its name, address or ref: the first such one in the document. "A>B" is a B below A.
 */
#ifndef SIM_EDIT_H
#define SIM_EDIT_H

#include <libxml/tree.h>

#include "clu_buf.h"
#include "sim_plan.h"

/* sim_edit.c */
xmlDoc *sim_edit_open(const void *conf, size_t len);
/* Appends the document, and frees it. */
void sim_edit_close(xmlDoc *doc, struct clu_buf *ret);
xmlNode *sim_edit_next(xmlNode *x, const xmlNode *top); /* the next element below top, in document order; NULL: none */
const char *sim_edit_attr(const xmlNode *x, const char *name); /* NULL: absent */
const char *sim_edit_key(const xmlNode *x); /* "": it has none */
xmlNode *sim_edit_find(xmlDoc *doc, const char *element); /* NULL: none */
bool sim_edit_is_well_formed(const char *edits);
/* Appends the edited document. false: an element is not there, or cannot go where it is told to. */
bool sim_edit_apply(const void *conf, size_t len, const char *edits, struct clu_buf *ret);

/* sim_edit_vet.c: stands in for the validator, which does not know the simulator's resource types. NULL: accepted. */
const char *sim_edit_refusal(const struct clu_buf *before, const struct clu_buf *after, unsigned n_nodes);

/* sim_edit_draw.c: turns a plan into one with edits, whose machines know resources by identity. */
void sim_edit_draw(struct sim_plan *p, uint64_t seed);
/* The same with many edits that come one at a time, a few commands between them, and no faults or mistakes. */
void sim_edit_draw_quiet(struct sim_plan *p, uint64_t seed);

#endif
