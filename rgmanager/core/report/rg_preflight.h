/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The preflight check: each node checks that it has what its services need, and sends the result to all. The findings here
 * are for people. rg_answers_report.c makes the replicated answers from the same check.
 */
#ifndef RG_PREFLIGHT_H
#define RG_PREFLIGHT_H

#include "rg_member.h"

void rg_preflight_view(struct rg *rg, bool send_again); /* the members have changed */
void rg_preflight_act(struct rg *rg); /* at the end of each step */
uint64_t rg_preflight_deadline(const struct rg *rg);
bool rg_preflight_ended(struct rg *rg, const struct clu_child_end *e); /* false: it was another program */
void rg_preflight_received(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);
void rg_preflight_soon(struct rg *rg); /* something has changed on this node */
bool rg_preflight_lags(const struct rg *rg); /* no check has seen the last such change */
void rg_preflight_free(struct rg *rg);

void rg_preflight_ask_all(struct rg *rg); /* every member checks now */
bool rg_preflight_pending(const struct rg *rg); /* a member has not answered that yet */
const Hawser__RgPreflight *rg_preflight_of(const struct rg *rg, uint32_t nodeid); /* of a member; NULL: none */
const char *rg_preflight_fault(const struct rg *rg, const char *svc, uint32_t nodeid); /* the first one; NULL: none */
const char *rg_preflight_dead_link(const struct rg *rg, const char *svc, uint32_t nodeid); /* the same; it fails no start */
const char *rg_preflight_remedy(const struct rg *rg, const struct rg_obstacle *o); /* of what is active there */
uint64_t rg_maintenance_since_us(const struct rg *rg); /* the earliest that a member has seen; 0: it is off */

#endif
