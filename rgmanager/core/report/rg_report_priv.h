/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the files of the reports. */
#ifndef RG_REPORT_PRIV_H
#define RG_REPORT_PRIV_H

#include "rg_report.h"
#include "rg_require.h"

/* rg_answers_report.c */
void rg_say_answers(struct rg *rg, bool checks); /* checks: this node makes preflight checks */
bool rg_is_own_work(const struct rg *rg, const struct rg_requirement *q); /* a service here explains the answer */
/* all: of a check for the cluster.conf in force, which began after the round. true: it has found an obstacle. */
bool rg_say_checked(struct rg *rg, const struct rg_requirements *all, uint64_t round);

/* rg_decision_file.c */
void rg_decisions_say(const struct rg *rg, Hawser__RgMessage *m);
void rg_decisions_keep(struct rg *rg); /* brings the copy and the file up to date */

/* rg_fence.c */
/* The news of fenced are from before the present ring or without quorum, or it is still finding out who is missing. */
bool rg_fence_is_behind(const struct rg *rg);
/* The last member leaves: what only it knows is handed on to fenced, which the next rgmanager of the cluster asks. */
void rg_ask_fence_last(struct rg *rg);

/* rg_probe_run.c */
bool rg_probes_pending(const struct rg *rg); /* one of them has no result yet */

/* rg_record.c */
bool rg_record_flushed(struct rg *rg); /* begins the last write; true: the daemon may end */

/* rg_resources.c */
void rg_resources_here(const struct rg *rg, struct clu_buf *ret); /* appends to an RgMessage */
void rg_apply_resources(struct rg *rg, const Hawser__RgMessage *m);

/* rg_slow.c */
void rg_slow_here(const struct rg *rg, struct clu_buf *ret); /* appends to an RgMessage */
void rg_apply_slow(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);

/* rg_state_file.c */
int rg_file_check(const char *head, const ProtobufCMessageDescriptor *type, const void *data, size_t len); /* 0 or -EBADMSG */
void rg_file_init(struct rg *rg, enum rg_file_id id, const char *path, const void *data, size_t len);
void rg_file_set(struct rg *rg, enum rg_file_id id, const char *head, const struct clu_buf *body); /* empty: no new file */

#endif
