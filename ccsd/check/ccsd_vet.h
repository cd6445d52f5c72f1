/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The questions of ccsd's core (ccsd_core.h), answered by the validator: for the
 * daemon, and for a simulation of a user's cluster.
 */
#ifndef CCSD_VET_H
#define CCSD_VET_H

#include "ccsd_core.h"

/* A ccsd_check_fn. ctx: a struct ccsd_schema, or NULL: the document must only be readable. */
int ccsd_vet_document(void *ctx, const void *data, size_t len, struct ccsd_verdict *ret);

/* The same for the file that is there when ccsd starts: what corosync will not do is let pass. */
int ccsd_vet_file(void *ctx, const void *data, size_t len, struct ccsd_verdict *ret);

/* A ccsd_recheck_fn. ctx: a struct ccsd_schema. */
int ccsd_vet_again(void *ctx, const struct ccsd_doc *running, const void *data, size_t len, struct clu_buf *findings);

/* The same for an edited file, as strict as ccs_tool: a typo is refused. */
int ccsd_vet_edit(void *ctx, const struct ccsd_doc *running, const void *data, size_t len, struct clu_buf *findings);

/* ccsd_hide.c: a ccsd_hide_fn. ctx: a struct ccsd_schema. */
int ccsd_vet_hide(void *ctx, const struct ccsd_doc *doc, struct clu_buf *ret);

/* A ccsd_change_fn. ctx is not looked at. */
int ccsd_vet_change(void *ctx, const struct ccsd_doc *old, const struct ccsd_doc *new, struct ccsd_members members,
	struct clu_buf *findings);

#endif
