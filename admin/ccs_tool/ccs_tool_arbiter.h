/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool arbiter: a quorum device with its certificates. Each function prints what is wrong. */
#ifndef CCS_TOOL_ARBITER_H
#define CCS_TOOL_ARBITER_H

#include "ccs_tool_doc.h"

/* Makes the document name this arbiter in place of two_node. Its <qdevice>; NULL: host is no name or address. */
xmlNode *ccs_arbiter_set(struct ccs_doc *d, const char *host);

/* Starts the document's arbiter, and gives each node the certificate; an absent one may fail. 0 or a negative errno. */
int ccs_arbiter_install(const struct ccs_doc *d);

/* The part of ccs_arbiter_install() that touches machines: the arbiter, and the node `only` or with NULL all nodes. */
int ccs_arbiter_certify(const xmlNode *root, const char *only);

#endif
