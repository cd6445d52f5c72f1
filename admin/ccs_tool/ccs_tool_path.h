/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An element of cluster.conf, named by words of a command line: "service:web fs:data".
 *
 *   TAG          an element without a name
 *   TAG:NAME     one whose name, ref or address is NAME
 *   +KEY=VALUE   the element before it also has this attribute
 */
#ifndef CCS_TOOL_PATH_H
#define CCS_TOOL_PATH_H

#include <stdbool.h>

#include "ccs_tool_doc.h"

#define CCS_PATH_MAX_STEPS 32

struct ccs_step {
	char tag[64];
	const char *name; /* NULL: none */
	char *const *filters; /* the words +KEY=VALUE */
	int n_filters;
};

struct ccs_path {
	struct ccs_step steps[CCS_PATH_MAX_STEPS];
	int n;
};

/* The functions that return int print what is wrong, and return a negative errno then. */

/* Reads words up to the first one that sets or removes an attribute. Returns how many. */
int ccs_path_read(char *const *words, int n_words, struct ccs_path *ret);
/* Appends the step that names this element of another document. */
int ccs_path_add(struct ccs_path *p, const xmlNode *element);
/* *ret: the element. If it is missing, it is made with all that leads to it, or NULL. */
int ccs_path_find(const struct ccs_path *p, struct ccs_doc *d, bool make, xmlNode **ret);
/* Whether the last step names this element. */
bool ccs_path_names(const struct ccs_path *p, const xmlNode *element);
/* Sets an attribute. It refuses what XML cannot hold. key_len: bytes of `key`. */
int ccs_path_set(xmlNode *element, const char *key, size_t key_len, const char *value);

#endif
