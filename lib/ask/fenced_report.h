/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The report of the last fence_check, for fence_check, fence_tool and clustat. */
#ifndef FENCED_REPORT_H
#define FENCED_REPORT_H

#include <jansson.h>

#include "clu_buf.h"
#include "fenced.pb-c.h"

/* Appends an empty line and a line for each method that would fail; nothing if there is none. check may be NULL. */
void fenced_report_failures(const Hawser__FencedCheck *check, struct clu_buf *ret);

/* The whole report; JSON's null for NULL. */
json_t *fenced_report_json(const Hawser__FencedCheck *check);

#endif
