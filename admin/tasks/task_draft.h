/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A cluster.conf under edit. Its comments and its layout stay. Paths are XPath, and never hold a user's text. */
#ifndef TASK_DRAFT_H
#define TASK_DRAFT_H

#include <libxml/tree.h>

#include "task_base.h"

/* The root element; or NULL, and FILE:LINE with the reason in *ret_why. */
xmlNode *task_parse(const void *data, size_t len, const char *file, const char **ret_why);
xmlNode *task_copy(const xmlNode *root);
const char *task_document(const xmlNode *root); /* in UTF-8 */
/* Tags, attributes and order are the same; comments and layout may differ. Each may be NULL. */
bool task_same(const xmlNode *a, const xmlNode *b);
bool task_same_children(const xmlNode *a, const xmlNode *b);

/* These accept NULL for an element. */
xmlNode **task_all(const xmlNode *from, const char *path); /* ends with NULL */
xmlNode *task_first(const xmlNode *from, const char *path);
xmlNode *task_named(const xmlNode *from, const char *path, const char *name);
json_t *task_values(const xmlNode *from, const char *path); /* of attributes */
const char *task_attr(const xmlNode *element, const char *name); /* "": it has none */

/* An empty or NULL value sets nothing. */
void task_set_attr(xmlNode *element, const char *name, const char *value);
/* Adds a child on a line of its own, behind the last one of its kind. Then come names and values of attributes. */
#define task_add(parent, ...) task_add_element(parent, TASK_ARGV(__VA_ARGS__))
xmlNode *task_add_element(xmlNode *parent, const char *const *words);
xmlNode *task_section(xmlNode *parent, const char *tag); /* adds it if it is missing */

/* The stem, with a number if that is taken. */
const char *task_unique(const char *stem, const json_t *taken);

#define TASK_NODES "clusternodes/clusternode"

#endif
