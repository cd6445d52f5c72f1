/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-alertd sends each problem to each recipient of <alerts>, once for the cluster. Pure.
 *
 * Each member collects its own list of problems, and reports a changed list to the group. The replicated state has these
 * reports, and what each recipient has been told. One member sends the difference. It tells the group only after the delivery
 * has succeeded, so a crash in between repeats an alert, and none is lost. After a failure it is the next member's turn.
 *
 * Findings are JSON (clu_finding.h), and so are messages and requests:
 *
 *     {"verb": "report", "complete": BOOL, "problems": [...]}    request of the collector, and message
 *     {"verb": "delivered", "to": NAME, "new": [...], "cleared": [...]}    message
 *     {"verb": "failed", "to": NAME, "error": TEXT}    message
 *     {"verb": "status"}    request; the answer has the last error of each recipient that fails
 */
#ifndef ALERTD_CORE_H
#define ALERTD_CORE_H

#include "clu_core.h"

#define ALERTD_NAME "alertd"
#define ALERTD_MAX_REPORT (1u << 20)
#define ALERTD_MAX_PROBLEMS 200 /* of one member; the worst come first */

extern const struct clu_core_ops alertd_core_ops;

/* collector: the command that sends "report". It must outlive the core. NULL: out of memory. */
void *alertd_core_new(const char *const *collector);
void alertd_core_free(void *core);

#endif
