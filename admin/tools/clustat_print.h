/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What clustat shows, in its historical layouts. Pure: a report in, text out. */
#ifndef CLUSTAT_PRINT_H
#define CLUSTAT_PRINT_H

#include "clu_buf.h"
#include "clustat_model.h"

void clustat_text(const struct clustat_report *r, time_t now, int cols, struct clu_buf *ret);
void clustat_xml(const struct clustat_report *r, struct clu_buf *ret);

/* Exit code for a report of this kind (doc/original/rgmanager.md 1). */
int clustat_exit(const struct clustat_report *r, bool xml);

#endif
