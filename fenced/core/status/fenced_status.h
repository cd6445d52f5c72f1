/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What clients get: news of the domain, and answers. */
#ifndef FENCED_STATUS_H
#define FENCED_STATUS_H

#include "fenced_lease.h"

/* fenced_news.c */
void fdom_news_notify(struct fdom *d);
void fdom_news_reply(struct fdom *d, uint64_t client, int error, const char *why);
void fdom_news_reply_check(struct fdom *d, uint64_t client, Hawser__FencedCheck *report);

/* fenced_wait_text.c */
void fdom_wait_text(const struct fdom *d, const struct fdom_node *n, struct clu_buf *ret);

/* fenced_pending.c */
uint64_t fdom_pending_add(struct fdom *d, uint64_t client); /* the token for its message; 0: there is no room */
void fdom_pending_gone(struct fdom *d, uint64_t client);
void fdom_answer(struct fdom *d, uint64_t token, int error, const char *why); /* 0 = nobody asked */
void fdom_answer_all(struct fdom *d, int error, const char *why); /* what was sent will not come back */

#endif
