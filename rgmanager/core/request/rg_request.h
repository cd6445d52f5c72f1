/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests of clients: a question is answered from the state, and a command is sent to the group. */
#ifndef RG_REQUEST_H
#define RG_REQUEST_H

#include "rg_report.h"

#define RG_OP_BOUND_MS 600000u /* a request that takes longer is answered "try again" */
#define RG_WAIT_MS 1000u /* a `wait` is answered within this time */

/* rg_applied.c */
void rg_on_applied(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);

/* rg_dry.c */
struct rg *rg_dry_lose(const struct rg *rg, uint32_t nodeid); /* a copy in which the node is lost and fenced; or NULL */
bool rg_dry_all_end_well(const struct rg *rg, struct rg *c); /* the copy's starts and stops succeed; false: it has none */
struct rg *rg_dry_free(struct rg *c); /* returns NULL */

/* rg_dump.c */
void rg_dump(const void *core, struct clu_buf *ret);

/* rg_loss.c */
void rg_losses_free(struct rg *rg);

/* rg_request.c */
void rg_on_request(struct rg *rg, const struct clu_request *q);
void rg_on_client_gone(struct rg *rg, uint64_t client);
void rg_tickets_due(struct rg *rg);
uint64_t rg_tickets_deadline(const struct rg *rg);

/* rg_wait.c */
/* What a service waits for, and the command that ends it; false when for nothing. */
bool rg_svc_waits(struct rg *rg, const struct rg_svc *s, struct clu_buf *wait, struct clu_remedy *remedy);

#endif
