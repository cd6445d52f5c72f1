/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The inputs as trees, and the verdicts on their elements. Each element and attribute is marked when the translation takes it.
 * import_sweep() reports all others, so nothing is dropped in silence.
 */
#ifndef IMPORT_LEDGER_H
#define IMPORT_LEDGER_H

#include <string.h>

#include "import.h"
#include "task_draft.h"

/* A growing array of pointers. All zero is empty. */
struct import_list {
	void **at;
	unsigned n;
};

#define IMPORT_EACH(type, item, list)                                                \
	for (type * item, *item##_go = (void *)&(list); item##_go; item##_go = NULL) \
		for (unsigned item##_i = 0; item##_i < (list).n && (item = (list).at[item##_i]); item##_i++)
#define IMPORT_CHILDREN(child, parent, tag) \
	for (xmlNode *child = import_child(parent, tag); child; child = import_next(child, tag))
#define IMPORT_COUNT(array) (sizeof(array) / sizeof((array)[0]))

void *import_new(size_t size) __attribute__((returns_nonnull)); /* zeroed; ends the process if there is no memory */
void import_push(struct import_list *list, void *item);
bool import_has(const struct import_list *list, const void *item);
void import_push_once(struct import_list *list, void *item);

/* words: with blanks between. Letter case does not count. word may be NULL. */
bool import_among(const char *word, const char *words);

/* tag NULL: any element. They accept NULL for an element. */
xmlNode *import_child(const xmlNode *parent, const char *tag);
xmlNode *import_next(const xmlNode *element, const char *tag);
bool import_is(const xmlNode *element, const char *tag);

/* The parsers call this for each element. */
void import_place(xmlNode *element, const char *file, unsigned line);

xmlNode *import_take(xmlNode *element); /* returns it; may be NULL */
const char *import_attr(xmlNode *element, const char *name); /* takes it and its element; NULL: there is none */
/* The element's own verdict also holds for all that it contains. */
void import_cover(xmlNode *element);
void import_differs(xmlNode *element, const char *code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void import_refuse(xmlNode *element, const char *code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/*
 * Appends the verdicts of a tree to the result. What was not taken differs if it is a setting or an attribute. Any other element
 * of a CIB is refused: it may be a resource or a constraint.
 */
void import_sweep(xmlNode *root, struct import_result *ret);
bool import_any_refused(xmlNode *root);

/* ---- import_parse.c. Each returns the root, or NULL with FILE:LINE and the reason in *ret_why. ---- */

xmlNode *import_parse_cib(const struct import_text *text, const char **ret_why);
/* A section becomes an element of its name, and a key an <nvpair>. */
xmlNode *import_parse_corosync(const struct import_text *text, const char **ret_why);
/* Each line NAME=VALUE becomes an <nvpair>. Other lines are skipped, as systemd skips them. */
xmlNode *import_parse_variables(const struct import_text *text, const char **ret_why);

#endif
