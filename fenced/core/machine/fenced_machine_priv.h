/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of the machine share. */
#ifndef FENCED_MACHINE_PRIV_H
#define FENCED_MACHINE_PRIV_H

#include "fenced_machine.h"

/* fenced_nodes.c */
struct fdom_node *fdom_edit(struct fdom *d, uint32_t nodeid); /* NULL when not known */
struct fdom_node *fdom_get(struct fdom *d, uint32_t nodeid); /* made if needed: moves the others; NULL = full */

/* fenced_victims.c */
/* n: no victim yet. */
void fdom_victim_add(struct fdom *d, struct fdom_node *n, enum fdom_reason reason, const char *text);
/* Makes every transition, by the table in fenced_life.c. */
void fdom_victim_apply(struct fdom *d, struct fdom_node *n, enum fdom_life_event what, const char *why);
/* Ends a victim, or (not a victim) only notes the fencing; done.seq is given here. */
void fdom_victim_release(struct fdom *d, struct fdom_node *n, struct fdom_done *done);

/* fenced_join.c */
void fdom_on_leave(struct fdom *d, uint32_t from);

/* fenced_manual.c */
void fdom_on_manual(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
void fdom_manual_left(struct fdom *d, uint32_t fencer); /* that node's daemon is gone */

/* fenced_master.c */
void fdom_master_update(struct fdom *d);

/* fenced_self_report.c */
void fdom_report_merged(struct fdom *d); /* this node has taken the state of another side */

/* fenced_return.c */
void fdom_on_history(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
void fdom_on_report(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
void fdom_return_downgrade(struct fdom *d); /* COMPAT: drops the state that a member below FDOM_PROTO_REPORT lacks */

/* fenced_yield.c */
void fdom_yield_begin(struct fdom *d, struct fdom_node *n); /* it has to say that it runs no agent */
void fdom_yield_end(struct fdom *d, struct fdom_node *n);
void fdom_yield_after_loss(struct fdom *d);
/* A VICTIM message accuses n of silence, but n's answer or the loss of a node has arrived first. */
bool fdom_yield_overtaken(const struct fdom *d, const struct fdom_node *n, const Hawser__FdomMessage *m);

/* fenced_expel.c */
void fdom_expel_aim(struct fdom *d, struct fdom_node *n); /* a fencing is meant for the incarnation that runs now */
void fdom_expel_left(struct fdom *d, struct fdom_node *n, enum clu_left how);
void fdom_expel_doubt(struct fdom *d, struct fdom_node *n); /* a daemon that is no group member yet may be n's */
void fdom_expel(struct fdom *d, struct fdom_node *n, const char *why); /* why: a constant */
void fdom_expel_fenced(struct fdom *d, struct fdom_node *n); /* n->done declares it fenced */
void fdom_expel_heard(struct fdom *d, struct fdom_node *n, uint64_t boot); /* raises the alarm of a wrong outlet */
void fdom_on_alive(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
void fdom_on_expel(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);

/* fenced_pair.c */
void fdom_pair_members(struct fdom *d, uint32_t lowest); /* after each replicated change */
void fdom_on_pair(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);

/* fenced_absent.c */
void fdom_absent_lost(struct fdom *d, uint64_t ring_seq); /* quorum was lost, which this ring had */
void fdom_absent_gained(struct fdom *d); /* ... is there, or there again */
void fdom_on_absent(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
/* Configured nodes that are not up, as startup fencing sees them; room for FDOM_MAX_NODES. */
unsigned fdom_absent_nodes(const struct fdom *d, uint32_t *ret);

/* fenced_services.c */
void fdom_services_at_join(struct fdom *d, Hawser__FdomMessage *join);
void fdom_services_set(struct fdom *d, struct fdom_node *n, uint32_t services, uint64_t left);
void fdom_services_view(struct fdom *d, const struct clu_view *v);

/* fenced_storage.c */
/* For a return and for fence_node: fdom_victim_release(), as soon as every server has cut the node off. */
void fdom_storage_release(struct fdom *d, struct fdom_node *n, struct fdom_done *done);
void fdom_on_cut_off(struct fdom *d, const Hawser__FdomMessage *m);
void fdom_storage_left(struct fdom_node *n, enum clu_left how); /* before anything else of n changes */
void fdom_on_off(struct fdom *d, const Hawser__FdomMessage *m);
void fdom_on_storage(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);

#endif
