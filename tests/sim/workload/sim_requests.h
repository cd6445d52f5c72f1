/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Administrators' commands as kinds of faults: drawn when a plan is made, sent to a node's daemon when it is run. */
#ifndef SIM_REQUESTS_H
#define SIM_REQUESTS_H

#include "sim_faults.h"
#include "sim_tools.h"

/* ---- sim_requests.c: rgmanager ---- */

void sim_draw_clusvcadm(struct sim_draw *d, struct sim_fault *f);
/* What was locked is unlocked. */
void sim_calm_clusvcadm(struct sim_world *w);
/* SIGUSR1, which writes a daemon's state as text; num[0]: which daemon. */
void sim_draw_dump(struct sim_draw *d, struct sim_fault *f);
bool sim_run_dump(struct sim_world *w, const struct sim_fault *f);
bool sim_run_clustat(struct sim_world *w, const struct sim_fault *f);

/* ---- sim_requests_ccs.c: ccsd ---- */

/*
 * num[0]: the new version; num[1]: what makes this document another one (0: nothing but the version); text: "", or what
 * is wrong with it, or "race": another node gets another document under this number at once, or "crash": this node loses
 * its power while the others are asked. "maintenance" and "resume" change only that mode in the node's present document;
 * with an odd num[1] every rgmanager is restarted in the mode. Version 0 is the one after that document's.
 */
void sim_draw_update(struct sim_draw *d, struct sim_fault *f);
bool sim_run_update(struct sim_world *w, const struct sim_fault *f);
/* The node's present document, with the edits of sim_edit.h and the next version. */
bool sim_run_edit(struct sim_world *w, const struct sim_fault *f);
/* Maintenance mode is ended. */
void sim_calm_update(struct sim_world *w);
extern const char *const sim_ccs_verbs[];
void sim_draw_ccs(struct sim_draw *d, struct sim_fault *f);
bool sim_run_ccs(struct sim_world *w, const struct sim_fault *f);

/* ---- sim_requests_fence.c: fenced ---- */

extern const char *const sim_fence_tool_verbs[];
void sim_draw_fence_tool(struct sim_draw *d, struct sim_fault *f);
bool sim_run_fence_tool(struct sim_world *w, const struct sim_fault *f);
/* An administrator who left the domain joins it again, and says that a machine that does not exist is off. */
void sim_calm_fence_tool(struct sim_world *w);
/* node2: about whom. */
void sim_draw_about_node(struct sim_draw *d, struct sim_fault *f);
/* fence_node: switches node2 off itself, then tells fenced. */
bool sim_run_fence_node(struct sim_world *w, const struct sim_fault *f);
/* fence_ack_manual: by somebody who has looked whether the node is off; num[1]: who has not (only in scripts). */
bool sim_run_wrong_outlet(struct sim_world *w, const struct sim_fault *f);
bool sim_run_fence_ack(struct sim_world *w, const struct sim_fault *f);
/* What another daemon or an operator may ask for at any time: to fence the node. */
bool sim_run_fence_ask(struct sim_world *w, const struct sim_fault *f);

/* ---- sim_requests_bad.c: clients that are wrong ---- */

/* num[0]: which daemon; num[1]: seed of what it gets. */
void sim_draw_bad(struct sim_draw *d, struct sim_fault *f);
bool sim_run_bad(struct sim_world *w, const struct sim_fault *f);

#endif
