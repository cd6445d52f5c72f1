/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fencing by watchdog: this node's lease, and the wait for a victim's. */
#ifndef FENCED_LEASE_H
#define FENCED_LEASE_H

#include "fenced_arbiter.h"
#include "fenced_loan.h"

void fdom_lease_config(struct fdom *d);
void fdom_lease_promise(const struct fdom *d, Hawser__FdomMessage *m); /* sets wait_ms and arbitrated */
const char *fdom_lease_obstacle(const struct fdom *d); /* why this node may run nothing; NULL: it may */
const char *fdom_lease_trouble(const struct fdom *d); /* for people: the obstacle, a coming reset, or an error; "": none */
/* An operator's word about an absent node that is no victim. false: no lease needs it. */
bool fdom_lease_confirm_off(struct fdom *d, const struct fdom_node *n);
void fdom_lease_left(struct fdom *d); /* this node has left the domain in order */
void fdom_on_armed(struct fdom *d, const struct clu_device *said);
void fdom_on_fed(struct fdom *d, const struct clu_device *said);
void fdom_on_renew(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
uint32_t fdom_lease_wait(const struct fdom *d, const struct fdom_node *n); /* 0: its watchdog does not count */
uint32_t fdom_lease_longest_wait(const struct fdom *d, const struct fdom_node *n); /* that of a half, with an arbiter */
/* When the victim counts as reset, if the present nodes stay; CLU_NEVER: they are too few. */
uint64_t fdom_lease_end(const struct fdom *d, const struct fdom_node *victim);
void fdom_lease_progress(struct fdom *d);
uint64_t fdom_lease_deadline(const struct fdom *d);

#endif
