/* SPDX-License-Identifier: GPL-2.0-or-later */
/* <environment>: variables for all resource agents and fence agents. Their values count as secrets. */
#ifndef CLU_ENVIRONMENT_H
#define CLU_ENVIRONMENT_H

#include "clu_conf.h"

#define CLU_MAX_VARIABLES 32

struct clu_environment {
	char *list[CLU_MAX_VARIABLES + 1]; /* "NAME=value", ends with NULL */
};

/* Why agents do not get this <variable>, as "why; what to do". NULL: they get it. */
const char *clu_variable_fault(const struct clu_node *variable);

/* any: an element of the document, or NULL. 0 or -ENOMEM; *ret is to be freed in both cases. */
int clu_environment_read(const struct clu_node *any, struct clu_environment *ret);
void clu_environment_free(struct clu_environment *e);

/* For an agent's output: the length of a variable's password or key that stands at `at` in the text; 0: none. */
size_t clu_environment_secret_at(const struct clu_node *any, const char *text, size_t len, size_t at);

#endif
