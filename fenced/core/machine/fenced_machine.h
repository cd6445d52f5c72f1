/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The replicated machine: the only writer of struct fdom_domain, and the messages that this node sends to it. */
#ifndef FENCED_MACHINE_H
#define FENCED_MACHINE_H

#include "fenced_status.h"

/* fenced_view.c */
void fdom_on_view(struct fdom *d, const struct clu_view *v);
/* A domain whose daemons are all of victims, and alive: one has the others started anew. */
void fdom_victims_only(struct fdom *d);

/* fenced_apply.c */
/* true: m was this node's own START, and the domain has accepted it. */
bool fdom_apply(struct fdom *d, const struct clu_message *msg, const Hawser__FdomMessage *m);

/* fenced_snapshot.c */
int fdom_snapshot(const void *core, struct clu_buf *ret);
void fdom_on_state(struct fdom *d, const struct clu_message *m);

/* fenced_quorum.c */
void fdom_on_quorum(struct fdom *d, const struct clu_quorum *q);
void fdom_gone_progress(struct fdom *d);

/* fenced_self_report.c */
void fdom_report_progress(struct fdom *d);

/* fenced_join.c */
void fdom_send_join(struct fdom *d, uint64_t token); /* when it is known who is up: now or later */
void fdom_join_progress(struct fdom *d);
void fdom_join_drop(struct fdom *d);
void fdom_leave_progress(struct fdom *d, bool agents_run);

/* fenced_manual.c */
bool fdom_manual_add(struct fdom *d, uint64_t client, uint32_t nodeid); /* false: there are too many */
void fdom_manual_gone(struct fdom *d, uint64_t client);
void fdom_manual_progress(struct fdom *d);

/* fenced_yield.c */
void fdom_yield_progress(struct fdom *d, bool agents_run);
uint64_t fdom_yield_due(const struct fdom *d, const struct fdom_node *n); /* when the master gives n up */

/* fenced_expel.c */
void fdom_expel_progress(struct fdom *d);
uint64_t fdom_expel_deadline(const struct fdom *d);

/* fenced_pair.c */
void fdom_pair_progress(struct fdom *d);

/* fenced_absent.c */
void fdom_absent_progress(struct fdom *d);

/* fenced_services.c */
void fdom_services_report(struct fdom *d, uint64_t client, const Hawser__FencedRequest *q);
void fdom_services_progress(struct fdom *d);

/* fenced_storage.c */
void fdom_storage_report(struct fdom *d, uint64_t client, const Hawser__FencedRequest *q);
void fdom_storage_gone(struct fdom *d, uint64_t client);
void fdom_storage_look(struct fdom *d);
void fdom_storage_view(struct fdom *d);
void fdom_storage_progress(struct fdom *d);

#endif
