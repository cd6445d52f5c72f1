/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers check, diff and history. Each runs in a child, so that a large document or a slow disk does not delay ccsd. */
#ifndef CCSD_QUERY_H
#define CCSD_QUERY_H

#include "ccsd.pb-c.h"
#include "ccsd_schema.h"
#include "clu_shell.h"

/* ccsd_query.c: appends a packed CcsdAnswer. Returns the client's result: 0 or a negative errno. */
int ccsd_query_answer(struct ccsd_schema *schema, const Hawser__CcsdQuery *q, struct clu_buf *ret);

/* ccsd_query_run.c. Each query ends with one DEVICE event of the kind CCSD_DEVICE_QUERY. NULL: out of memory. */
struct ccsd_queries *ccsd_queries_new(struct clu_shell *shell, void *loop, struct ccsd_schema *schema);
void ccsd_queries_run(struct ccsd_queries *all, uint64_t client, const void *packed_query, size_t len);
void ccsd_queries_free(struct ccsd_queries *all);

#endif
