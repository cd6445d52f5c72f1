/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fencing by watchdog: this node's lease, and the wait for a victim's. */
#ifndef FENCED_LEASE_H
#define FENCED_LEASE_H

#include "fenced_loan.h"

void fdom_lease_config(struct fdom *d);
uint32_t fdom_lease_promise(const struct fdom *d); /* FdomMessage.wait_ms */
const char *fdom_lease_obstacle(const struct fdom *d); /* why this node may run nothing; NULL: it may */
void fdom_lease_left(struct fdom *d); /* this node has left the domain in order */
void fdom_on_armed(struct fdom *d, const struct clu_device *said);
void fdom_on_fed(struct fdom *d, const struct clu_device *said);
void fdom_on_renew(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
uint32_t fdom_lease_wait(const struct fdom *d, const struct fdom_node *n); /* 0: its watchdog does not count */
/* Since when a majority knows the victim; CLU_NEVER: there is no majority. */
uint64_t fdom_lease_start(const struct fdom *d, const struct fdom_node *victim);
void fdom_lease_progress(struct fdom *d);
uint64_t fdom_lease_deadline(const struct fdom *d);

#endif
