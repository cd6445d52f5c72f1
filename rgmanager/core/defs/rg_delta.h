/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a new configuration changes in a running service: the changed resources, and what runs on top of them. Pure. */
#ifndef RG_DELTA_H
#define RG_DELTA_H

#include "rg_tree.h"

enum rg_delta_kind {
	RG_SAME, /* nothing to do; the new tree takes the old one's run state */
	RG_PARTS, /* steps to take: stops in the old tree, then starts in the new one */
	RG_WHOLE /* the root itself is another: the service must be restarted */
};

/*
 * A virtual machine: it runs on when its <vm> is changed, removed, or comes anew. With old settings, which its next start
 * replaces.
 */
bool rg_outlives_conf(const struct rg_inst *root);

/*
 * Marks both trees and appends the steps of the down phase (old instances) and
 * the up phase (new instances). Instances that stay hand their run state to
 * their new counterparts.
 */
enum rg_delta_kind rg_delta(struct rg_inst *old, struct rg_inst *now, struct rg_plan *ret_down, struct rg_plan *ret_up);
bool rg_delta_exists(struct rg_inst *old, struct rg_inst *now); /* an agent has to act for it; marks nothing */
bool rg_delta_replaces(struct rg_inst *now, const struct rg_inst *old); /* that resource is removed, or has to restart */

/*
 * After the down phase. A resource that runs on keeps the service's name that it was started with: a script may find its process
 * by that. Returns whether any such name is a former one.
 */
bool rg_delta_keep_names(struct rg_inst *now);

/*
 * A tree that may be active takes over the timeouts of `now`, and the settings that concern only stops and checks. They then
 * count for its next stop. Each tree may be NULL. 0 or -ENOMEM.
 */
int rg_delta_take_settings(struct rg_inst *old, struct rg_inst *now);

/*
 * Appends the steps that ask the new and changed resources of `now` whether they accept their definitions. The list ends with
 * the first one that is not active here yet: later ones may need it for their answer.
 */
void rg_plan_validation(struct rg_plan *p, struct rg_inst *old, struct rg_inst *now);

#endif
