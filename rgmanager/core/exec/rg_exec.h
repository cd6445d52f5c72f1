/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The local executor: it runs this node's agents and programs as the state asks, and sends their results to the group. */
#ifndef RG_EXEC_H
#define RG_EXEC_H

#include "rg_device.h"
#include "rg_machine.h"

/* rg_change.c */
bool rg_gains_mountpoint(const struct rg_local *l); /* by the update that it has yet to apply */
bool rg_change_awaits_answers(const struct rg *rg, const struct rg_svc *s); /* the checks of what it gains are under way */
const struct rg_obstacle *rg_change_obstacle(const struct rg *rg, const struct rg_svc *s); /* what they have found; or NULL */

/* rg_check.c */
uint64_t rg_first_check_due(struct rg_inst *tree); /* from the tree itself; rg_local.next_check_ms caches it */

/* rg_copy_run.c */
void rg_copies_act(struct rg *rg);
uint64_t rg_copies_deadline(const struct rg *rg);
const struct rg_position *rg_copy_position(const struct rg *rg, const struct rg_svc *s); /* of this node; NULL: not known */

/* rg_definition.c */
void rg_definition_record(struct rg *rg, struct rg_svc *s); /* before any of its programs runs */
void rg_definition_mark_active(const struct clu_buf *header, struct rg_inst *tree); /* sets left_active */

/* rg_disk.c */
bool rg_disks_are_free(const struct rg *rg, const struct rg_svc *s); /* no other node holds one, by any name */

/* rg_event_run.c */
void rg_events_act(struct rg *rg);

/* rg_handback.c */
void rg_handback_act(struct rg *rg);
/* Quorum or corosync is lost. In maintenance mode an operator may have started any service here, so all are stopped. */
void rg_stop_all_unmanaged(struct rg *rg);
bool rg_handback_holds_ready(const struct rg *rg); /* a second copy of a service may run here */
void rg_handback_text(const struct rg *rg, struct clu_buf *ret); /* appends what else the end waits for */
void rg_handback_settle(struct rg *rg); /* after a takeover: each service is kept as it runs, or stopped here once */

/* rg_local.c */
bool rg_first_stop_is_due(const struct rg_svc *s);
void rg_local_act(struct rg *rg); /* brings this node's operations in line with the state */
uint64_t rg_local_deadline(const struct rg *rg);

/* rg_op.c */
void rg_op_begin(struct rg *rg, struct rg_svc *s, enum rg_op_kind kind, uint64_t txn);
void rg_op_run(struct rg *rg, struct rg_svc *s);
void rg_mark_started(const struct rg *rg, struct rg_inst *i); /* its checks count from now */
void rg_on_child(struct rg *rg, const struct clu_child_end *e);

/* rg_order.c */
/* The dependent whose stop the service's stop on this node waits for; NULL: none. */
const struct rg_svc *rg_stop_waits_for(const struct rg *rg, const struct rg_svc *s);

/* rg_prefetch.c */
void rg_prefetch(struct rg *rg, const Hawser__FencedNews *news); /* before the news become rg->fence */

/* rg_renew.c */
void rg_look_again(struct rg *rg);
void rg_look_soon(struct rg *rg); /* a mount, an address or a link has changed on this node */
uint64_t rg_look_deadline(const struct rg *rg);
bool rg_may_start_incomplete(const struct rg *rg, const struct rg_svc *s); /* here, where an agent is missing */
void rg_say_lacks(struct rg *rg);
void rg_trees_renew(struct rg *rg); /* if another cluster.conf has come into force */

/* rg_resume.c */
void rg_resume(struct rg *rg); /* at the START event */
bool rg_was_left_running(const struct rg *rg, const struct rg_local *l); /* perhaps, by an earlier daemon of this boot */

/* rg_share.c */
bool rg_cluster_holds(const struct rg *rg, const char *res_id); /* may a service have this disk or address active here? */
bool rg_has_left(const struct rg *rg, const struct rg_svc *s, const char *identity); /* the service's definition in force */
/* For a dry run: in its state `c`, does a service on the owner of `s` have a mount in the way of one of `s`? */
bool rg_mounts_would_fail(const struct rg *rg, const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);
unsigned rg_other_users(const struct rg *rg, const struct rg_inst *i); /* other instances of the resource that are up here */

/* rg_slots.c */
void rg_slots_fill(struct rg *rg); /* runs what waits for its turn, as far as there is room */

/* rg_watch.c */
void rg_on_device(struct rg *rg, const struct clu_device *d);

#endif
