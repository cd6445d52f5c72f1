/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of the executor share. */
#ifndef FENCED_EXEC_PRIV_H
#define FENCED_EXEC_PRIV_H

#include "fenced_exec.h"

#define FDOM_STATUS_OFF 2 /* exit code of an agent's "status" */
#define FDOM_CHECK_SOON_MS 300000u /* after a start, a new cluster.conf, a failure or an interruption */

/* fenced_agent.c */
int fdom_plan(const struct fdom *d, uint32_t nodeid, enum fence_plan_kind kind, struct fence_plan **ret);
void fdom_run_free(struct fdom_run *r);
const struct fdom_node *fdom_run_victim(const struct fdom *d, const struct fdom_run *r); /* NULL: it is none any more */
const struct fence_step *fdom_run_step(const struct fdom_run *r);
uint64_t fdom_run_agent(struct fdom *d, const struct fence_step *s, const char *path); /* the program's id */
uint64_t fdom_status_agent(struct fdom *d, const struct fence_step *s, const char *path); /* the program's id */
bool fdom_cuts_with(const struct fence_method *m, const struct fence_step *status); /* the device that `status` asks */

/* fenced_session.c */
bool fdom_device_in_use(const struct fdom *d, const struct fence_step *s); /* an agent of a run is logged in to it */
bool fdom_device_awaited(struct fdom *d, const struct fence_step *s); /* by the first attempt at a victim */

/* fenced_restore.c */
void fdom_restore_begin(struct fdom *d, struct fdom_run *r, bool leave_off); /* r->method has fenced the victim */
void fdom_restore_progress(struct fdom *d);
bool fdom_restore_ended(struct fdom *d, const struct clu_child_end *c, bool ok); /* false: none of ours */

/* fenced_prepare.c */
void fdom_prepare(struct fdom *d, uint32_t nodeid); /* this node will be the master if that one is lost */
uint64_t fdom_prepared_open(struct fdom *d, const struct fdom_run *r); /* the id of the agent that now acts; 0: none waits */
bool fdom_prepared_ended(struct fdom *d, const struct clu_child_end *c); /* false: none of ours */

/* fenced_probe.c */
bool fdom_probe_ended(struct fdom *d, const struct clu_child_end *c); /* false: none of ours */
bool fdom_probe_uses(const struct fdom *d, const struct fence_step *s); /* the device of s, at this moment */

/* fenced_check.c */
bool fdom_check_ended(struct fdom *d, const struct clu_child_end *c); /* false: none of ours */
bool fdom_check_uses(const struct fdom *d, const struct fence_step *s); /* the device of s, at this moment */
void fdom_check_progress(struct fdom *d);

/* fenced_proof.c */
bool fdom_proof_is_due(struct fdom *d);
bool fdom_proof_is_missing(const struct fdom *d, uint32_t nodeid, const struct fence_method *m);
bool fdom_proof_is_our_turn(const struct fdom *d, uint32_t nodeid);
void fdom_proof_again_later(struct fdom *d);
/* The run's method has found everything off. Why that proves nothing; NULL: it counts. */
const char *fdom_proof_doubt(const struct fdom *d, const struct fdom_run *r);

/* fenced_reports.c */
void fdom_reports_take(struct fdom *d, uint32_t from, const Hawser__FencedCheck *report);
/* The next summary begins anew. Until then, a method that differs from the version `old` (NULL: none) is unchecked. */
void fdom_reports_outdate(struct fdom *d, struct clu_conf *old);
void fdom_reports_free(struct fdom *d);

/* fenced_describe.c */
bool fdom_describe_ended(struct fdom *d, const struct clu_child_end *c); /* false: none of ours */
bool fdom_describe_awaited(const struct fdom *d, const struct fence_plan *p); /* metadata on their way may change it */

/* fenced_learn.c */
enum fdom_said fdom_evidence_of(const struct fdom *d, uint32_t nodeid, const struct fence_method *m);
void fdom_evidence_learn(struct fdom *d, const Hawser__FdomMessage *m);

#endif
