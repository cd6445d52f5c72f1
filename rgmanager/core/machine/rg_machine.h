/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The replicated machine: views and delivered messages change the state, alike on every member. It runs no program and writes
 * no file. What this node has to do follows from the new state, or is left as a mark or a queued event in struct rg.
 */
#ifndef RG_MACHINE_H
#define RG_MACHINE_H

#include "rg_member.h"
#include "rg_place.h"
#include "rg_proto.h"

/* rg_answers.c */
/* file_room 0: all, for a snapshot. Otherwise those that no node would repeat, up to about so many bytes. */
int rg_obstacles_save(const struct rg_cluster *c, size_t file_room, struct clu_buf *ret);
void rg_obstacle_pack(const struct rg_svc *s, const struct rg_obstacle *o, struct clu_buf *ret); /* appends to RgObstacles */

/* rg_apply.c */
bool rg_apply(struct rg *rg, uint32_t from, const Hawser__RgMessage *m); /* false: the sender is no member */

/* rg_claims.c */
void rg_entry_pack(const struct rg_entry *e, const ProtobufCFieldDescriptor *field, struct clu_buf *ret);

/* rg_decision.c */
bool rg_decision_text(const struct rg_svc *s, struct clu_buf *ret); /* true: an operator gave a reason */
int rg_decisions_pack(const struct rg *rg, struct clu_buf *ret);
int rg_decisions_pack_pools(const struct rg *rg, struct clu_buf *ret); /* behind those, in a member's copy */

/* rg_eval.c */
void rg_evaluate(struct rg *rg);

/* rg_lack.c */
void rg_lack_pack(const struct rg_svc *s, const struct rg_lack *e, const ProtobufCFieldDescriptor *field, struct clu_buf *ret);

/* rg_msg.c */
int rg_snapshot(const void *core, struct clu_buf *ret);
int rg_load(struct rg *rg, const void *data, size_t len);

/* rg_noted.c */
bool rg_left_by(const struct rg *rg, uint32_t nodeid); /* would others have to write down something of this node? */
uint64_t rg_left_digest(const struct rg *rg, uint32_t nodeid); /* of those services, in any order; 0: none */
bool rg_all_told(const struct rg *rg);
bool rg_is_left_at(const struct rg *rg, const struct rg_svc *s, uint32_t nodeid);
/* It is left there, or it was removed from cluster.conf after its stop had failed there. */
bool rg_is_in_left_digest(const struct rg *rg, const struct rg_svc *s, uint32_t nodeid);

/* rg_pause.c */
#define RG_STABLE_MS 60000u /* a run of this length ends a series of failures */
uint32_t rg_pause_after_ms(uint32_t failures); /* in a row */
uint32_t rg_pause_ms(const struct rg_svc *s); /* before its next restart */

/* rg_svc.c */
struct rg_svc *rg_svc_add(struct rg *rg, const char *name);
void rg_svc_drop(struct rg *rg, struct rg_svc *s);
void rg_svcs_free(struct rg *rg);

/* rg_trigger.c */
void rg_probes_resend(struct rg *rg); /* verdicts on their way may be lost: those that still differ are sent again */
bool rg_may_fail_back(const struct rg_cluster *c, const struct rg_svc *s, uint32_t owner);
bool rg_failed_everywhere(const struct rg_svc *s);

/* rg_election.c. For a dry run: the copy of this started replica service joins the set. false: it cannot, or has reported. */
bool rg_assume_caught_up(struct rg *rg, const struct rg_svc *replica);

/* rg_view.c */
void rg_on_view(struct rg *rg, const struct clu_view *v);
bool rg_fenced_will_deal(const struct rg *rg, uint32_t nodeid);
bool rg_fence_request_may_wait(const struct rg *rg, uint32_t nodeid);
bool rg_may_run_services(const struct rg *rg, const struct rg_node *n); /* of a node that is no member */

#endif
