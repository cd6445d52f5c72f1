/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of problems (problems.h) as this node sees it. */
#ifndef CLUSTAT_PROBLEMS_H
#define CLUSTAT_PROBLEMS_H

#include "clu_buf.h"
#include "clustat_read.h"

/* Appends the list for the end of clustat's table. brief: without those that the table and its notes show. */
void clustat_problems_append(const struct clustat_reading *reading, bool brief, struct clu_buf *ret);
/* clustat --problems and --survival. Prints, and returns the exit code. */
int clustat_problems(bool survival, bool json);
/* clustat_alerts.c; the exit code. */
int clustat_test_alerts(void);

#endif
