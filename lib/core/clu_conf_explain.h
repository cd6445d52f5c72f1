/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What is wrong with a text that is no XML, in the words of who wrote it. Pure. */
#ifndef CLU_CONF_EXPLAIN_H
#define CLU_CONF_EXPLAIN_H

#include <stdbool.h>
#include <stddef.h>

#include "clu_buf.h"

/* One line when the text is another program's file, begins with no element, or has a zero byte inside: then true. */
bool clu_conf_is_other(const void *data, size_t len, const char *name, struct clu_buf *errs);

/*
 * The cause and the remedy for an error of libxml2's parser (its code and text), or NULL: its text says enough. Codes whose
 * text quotes the document are all here: a password may stand there.
 */
const char *clu_conf_remedy(int code, const char *text);

#endif
