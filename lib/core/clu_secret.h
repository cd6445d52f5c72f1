/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Which attributes of cluster.conf hold secrets. Whatever prints, logs or exports an attribute asks here. */
#ifndef CLU_SECRET_H
#define CLU_SECRET_H

#include <stdbool.h>
#include <stddef.h>

#define CLU_SECRET_MASK "***"

/*
 * The name alone decides, in any case and with "-" for "_", so that a site's own agents are covered. The name of a file or
 * script that yields a secret is no secret. element: the name of the element; NULL for a parameter of a fence agent.
 */
bool clu_secret_attr(const char *element, const char *attr);

/* Command lines, lists of options and URLs carry passwords under any name. A reader sees no such value. */
bool clu_secret_free_form(const char *value);

/* The value; CLU_SECRET_MASK for a secret, and for a list of options, a command line or a URL that holds one. */
const char *clu_secret_shown(const char *element, const char *attr, const char *value);

/*
 * For the output of an agent, which may repeat its parameters: the length of the longest secret of one parameter that begins at
 * text[at]; 0: none. `text` has `len` bytes.
 */
size_t clu_secret_at(const char *attr, const char *value, const char *text, size_t len, size_t at);
/* The same for a value that is hidden as a whole. */
size_t clu_secret_value_at(const char *value, const char *text, size_t len, size_t at);

#endif
