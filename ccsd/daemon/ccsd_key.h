/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The key file that a new version names, as this node has it. */
#ifndef CCSD_KEY_H
#define CCSD_KEY_H

#include "ccsd_doc.h"

/* A ccsd_key_fn. */
int ccsd_key_look(const struct ccsd_doc *old, const struct ccsd_doc *new, uint64_t *ret_mark, struct clu_buf *findings);

#endif
