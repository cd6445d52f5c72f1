/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Requests of dlm_tool: listings and the search for deadlocks. */
#ifndef DLM_QUERY_H
#define DLM_QUERY_H

#include "dlm_lock.h"

/* ---- dlm_admin.c ---- */
void dlm_on_request(struct dlm *d, const struct clu_request *r);
void dlm_admin_gone(struct dlm *d, uint64_t client);
void dlm_admin_message(struct dlm *d, uint32_t from, Hawser__DlmMessage *m); /* takes the report out of it */
void dlm_admin_view(struct dlm *d); /* who has gone, or is silent, is not waited for */
void dlm_admin_reset(struct dlm *d); /* what was asked will not come back */
void dlm_admin_free(struct dlm *d);

/* ---- dlm_show.c ---- */
enum dlm_show {
	DLM_SHOW_ALL, /* all locks that this node knows of */
	DLM_SHOW_MASTER, /* those that it is master of, and its own that no master has heard of */
};
/* A resource as data; free it with dlm_report_free(). NULL: no memory. budget: how many locks may still be told. */
Hawser__DlmReport *dlm_report_new(void);
void dlm_report_add(struct dlm *d, const struct dlm_space *sp, Hawser__DlmReport *to, const struct dlm_res *r,
	enum dlm_show what, unsigned *budget);
void dlm_report_free(Hawser__DlmReport *r);
void dlm_show_info(struct dlm *d, Hawser__DlmAnswer *a);
void dlm_show_free(Hawser__DlmAnswer *a);
void dlm_dump(const void *core, struct clu_buf *ret);

/* ---- dlm_deadlock.c ---- */
struct dlm_victim {
	uint32_t node, id;
};
/*
 * Which requests must be cancelled so that nobody waits in a circle. The locks of one transaction (xid) belong together,
 * without one those of a process. Returns how many; at most max are written.
 */
unsigned dlm_deadlock_find(Hawser__DlmReport *const *reports, unsigned n_reports, struct dlm_victim *ret, unsigned max);

#endif
