/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the files of the machine. */
#ifndef RG_MACHINE_PRIV_H
#define RG_MACHINE_PRIV_H

#include "rg_machine.h"
#include "rg_route.h"

#define RG_WHY_NO_AUTOSTART "autostart is off"
#define RG_WHY_CLAIMED "a resource of it may still be active as a part of another service; clusvcadm --why names it"
#define RG_WHY_MAINTENANCE "the cluster is in maintenance mode; clustat tells how that ends"

/* rg_answers.c */
void rg_plan_answers(struct rg *rg, struct rg_svc *s); /* its next start is a planned one */
void rg_hand_back(struct rg *rg, struct rg_svc *s); /* the same, after a time in which an operator may have worked on it */
bool rg_answers_are_fresh(struct rg *rg, struct rg_svc *s); /* false: a round is open, and its end brings an evaluation */
void rg_answers_renew(struct rg *rg, const struct rg_rm *next); /* before `next` comes into force */
void rg_bars_renew(struct rg *rg); /* after that: those of nodes that have left go to the services that have the resource now */
bool rg_readers_review(struct rg *rg); /* rg_readers.c; true: each placement needs another review */
void rg_set_hides_data(struct rg_cluster *c, struct rg_svc *s, uint32_t nodeid);
void rg_answers_void(struct rg *rg, struct rg_node *n, bool all); /* all: also what it has found active */
void rg_answers_waive(const struct rg_cluster *c, struct rg_svc *s); /* those of nodes that have left in order */
void rg_answer_by_failure(struct rg *rg, struct rg_svc *s, const char *why); /* its start has failed on its owner */
const struct rg_obstacle *rg_bar_left_by(const struct rg_svc *s, const struct rg_node *n); /* NULL also while the node answers */
int rg_obstacles_load(struct rg *rg, const ProtobufCBinaryData *bytes, uint32_t from, bool of_file); /* from 0: as packed */

/* rg_in_place.c */
bool rg_stop_keeps_node(const struct rg_cluster *c, const struct rg_svc *s, const Hawser__RgMessage *m); /* m reports the stop */
bool rg_restarts_in_place(const struct rg_cluster *c, const struct rg_svc *s);

/* rg_claims.c */
void rg_claims_renew(struct rg *rg, const struct rg_rm *next, uint64_t version); /* before `next` comes into force */
void rg_apply_claims(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m);
void rg_claims_restore(struct rg *rg, uint32_t from, const Hawser__RgMessage *m); /* from the disk of a member */
void rg_claims_forget(struct rg *rg); /* this node reports its own again */
void rg_claims_load(struct rg *rg, const Hawser__RgSnapshot *snap);

/* rg_command.c */
void rg_apply_op(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);

/* rg_conf.c */
void rg_apply_conf(struct rg *rg, uint64_t version, const void *data, size_t len);
void rg_definitions_advance(struct rg *rg); /* reads them for a later protocol version when that is due */

/* rg_decision.c */
void rg_decide(struct rg *rg, struct rg_svc *s, struct rg_decided *what, bool on, const Hawser__RgMessage *m);
void rg_decision_derive(struct rg *rg, struct rg_svc *s);
void rg_decision_inherit(struct rg *rg, struct rg_svc *s); /* a new service is disabled if all its forerunners are */
bool rg_decision_holds(struct rg *rg, struct rg_svc *s); /* true: it is, or was just made, disabled or frozen */
int rg_decisions_merge(struct rg *rg, const ProtobufCBinaryData *bytes, bool from_snapshot);

/* rg_drain.c */
bool rg_apply_drain(struct rg *rg, uint32_t nodeid, bool drain); /* false: cluster.conf has no such node */
void rg_drain_told(struct rg *rg, const Hawser__RgMessage *m); /* what a member's disk says */
bool rg_drain_moves(struct rg *rg, struct rg_svc *s); /* away from its drained node; true when that was begun */

/* rg_election.c */
void rg_elections_review(struct rg *rg); /* before placement */
void rg_elections_advance(struct rg *rg); /* after it */
void rg_election_position(struct rg_svc *s, struct rg_copy *copy, struct rg_position at);
void rg_name_only_copy(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m); /* as the first primary, at an enable */
int rg_accept_loss(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m, char why[RG_WHY_MAX]); /* enum rg_code */
void rg_apply_drop(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);

/* rg_eval.c */
void rg_arm_all(struct rg *rg);
void rg_arm_dependents(struct rg *rg, const struct rg_svc *s); /* it has started */
void rg_failback(struct rg *rg, uint32_t nodeid);
void rg_move_back(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why); /* it returns if the start there fails */
/* Where a migration may have taken it, or a failure has left it, it is stopped next. true when that was begun. */
bool rg_svc_follow(struct rg *rg, struct rg_svc *s);
/* Next step of a service whose stop (or failed start) has ended well. */
void rg_svc_next(struct rg *rg, struct rg_svc *s);

/* rg_lack.c */
void rg_lack_set(struct rg *rg, struct rg_svc *s, const Hawser__RgLack *lack, uint32_t nodeid);
void rg_start_failure_set(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why); /* "": it did not */
void rg_apply_lacks(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m);

/* rg_leaving.c */
void rg_apply_leaving(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);

/* rg_maintenance.c */
void rg_maintenance_advance(struct rg *rg);
void rg_survey_again(struct rg *rg); /* what the members have reported may be outdated */

/* rg_migrate.c */
bool rg_migrates_unasked(const struct rg_svc *s);
bool rg_migrate(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why); /* false: it must be stopped for that */
bool rg_migrate_failed(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m); /* false: an operator had asked for it */

/* rg_noted.c */
bool rg_noted_at(const struct rg *rg, uint32_t nodeid); /* may state files be all that knows what is active there? */
void rg_apply_left(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
/* Nothing is left at the node, but for what it inherits itself (m, may be NULL). */
void rg_left_over(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);

/* rg_pause.c */
void rg_pause_begin(struct rg_svc *s); /* it has become RG_RECOVERING after its stop */
void rg_apply_elapsed(struct rg *rg, const Hawser__RgMessage *m);

/* rg_quorum.c */
void rg_apply_quorum(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
/* The cluster has quorum when a member says so; it is lost when none does, and none is still to say. */
void rg_count_quorum(struct rg *rg);

/* rg_renamed.c */
void rg_rename_services(struct rg *rg, const struct rg_rm *next); /* before `next` comes into force */

/* rg_sighting.c */
bool rg_unchecked_before_start(struct rg *rg, struct rg_svc *s, uint32_t nodeid); /* true: the start waits for the members */
bool rg_unchecked_after_stop(struct rg *rg, struct rg_svc *s); /* true: the end of the stop does */
void rg_sightings_advance(struct rg *rg, struct rg_svc *s); /* before the service is evaluated */
void rg_sightings_renew(const struct rg_cluster *c, struct rg_svc *s); /* after all were */
void rg_apply_looked(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m);

/* rg_stop_failure.c */
void rg_stop_failure_begin(struct rg *rg, struct rg_svc *s, uint32_t nodeid, bool stuck); /* it has just failed there */
void rg_check_failure_begin(struct rg *rg, struct rg_svc *s); /* it is recoverable, and __on_failure asks for fencing */
void rg_stop_failure_review(struct rg *rg, struct rg_svc *s); /* of one with fence_due */
void rg_stop_failures_end(struct rg *rg, uint32_t nodeid, bool recover); /* recover: nothing is active on that node */

/* rg_svc.c */
/* Moves a service forward to an index of the list. false: the service is not at or behind that index. */
bool rg_svc_reorder(struct rg *rg, const char *name, unsigned to);
void rg_svc_rename(struct rg *rg, struct rg_svc *s, const char *name); /* a service of that name gets the old one */
void rg_svc_reset(struct rg_svc *s); /* all that is replicated, as of a new one; what is local stays */
/*
 * The one writer of a service's state. A node in `owner` stays owner in active states; in others
 * the old owner becomes last_owner.
 */
void rg_svc_apply(struct rg *rg, struct rg_svc *s, enum rg_life_event event, uint32_t owner, const char *fmt, ...)
	__attribute__((format(printf, 5, 6)));
void rg_svc_stop(struct rg *rg, struct rg_svc *s, enum rg_want want, const char *why);
void rg_svc_fresh(struct rg *rg, struct rg_svc *s, const char *why);
void rg_svc_unstopped(struct rg_svc *s, uint32_t nodeid); /* it may be active there, or where a migration has taken it */
void rg_svc_attend(struct rg_svc *s, uint32_t nodeid); /* it waits for the node no longer; a forced disable releases it there */
void rg_svc_unfreeze(struct rg_svc *s);
/* The result of a request that has run its course, by the state of the service. Writes why it is no success, or "". */
int rg_svc_outcome(const struct rg *rg, const struct rg_svc *s, enum rg_verb verb, char why[RG_WHY_MAX]);
/* Ends the request that waits on the service, if there is one. */
void rg_svc_answer(struct rg *rg, struct rg_svc *s, int code, const char *why); /* rg_svc_outcome() checks a success */
/* Of a request that was accepted and cannot go on. cause: "it was frozen"; remedy: "clusvcadm -U". */
void rg_svc_answer_held_up(struct rg *rg, struct rg_svc *s, int code, const char *cause, const char *remedy);
void rg_svc_answer_frozen(struct rg *rg, struct rg_svc *s); /* held up by a freeze, or by maintenance mode */
/* What is active on each node is counted again: services or their policies were exchanged. */
void rg_recount(struct rg *rg);
/* Every service gets its policy from the document in force. */
void rg_policies_renew(struct rg *rg);
struct rg_node *rg_node_get(struct rg *rg, uint32_t nodeid); /* made if new; NULL when the table is full */

/* rg_sync_commit.c */
void rg_syncs_renew(struct rg *rg); /* the services have new policies */
void rg_syncs_view(struct rg *rg, const struct clu_view *v);
void rg_apply_sync(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);
bool rg_sync_all_told(const struct rg_cluster *c, const struct rg_sync *y);
bool rg_sync_advance(struct rg *rg, struct rg_sync *y); /* true: the next record may be proposed */
void rg_sync_propose(struct rg *rg, struct rg_svc *s, struct rg_ids set, const char *why); /* why: NULL logs nothing */

/* rg_trigger.c */
void rg_apply_answers(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
void rg_apply_failback(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);
void rg_retry(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why); /* if no node could start it; accepts NULL */
void rg_probes_renew(struct rg *rg, const struct rg_rm *next); /* before `next` comes into force */
void rg_apply_probe(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);

/* rg_view.c */
/* A node has said that everything is stopped there: the loss of its services is settled, fenced or not. */
void rg_came_back_stopped(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
void rg_apply_fenced(struct rg *rg, const Hawser__RgMessage *m);

#endif
