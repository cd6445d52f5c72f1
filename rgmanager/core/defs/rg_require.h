/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a node must have before it can start a resource tree, as questions for hawser-preflight. Pure. */
#ifndef RG_REQUIRE_H
#define RG_REQUIRE_H

#include "rg_questions.h"
#include "rg_tree.h"

/* First for the trees of all services: a file of one service may be on the disk of another. libexec: Hawser's folder. */
void rg_require_storage(struct rg_requirements *r, const struct rg_policy *p, struct rg_inst *root, const char *libexec);
/* And for each service whose routers may start here. */
void rg_require_routers(struct rg_requirements *r, const struct rg_rm *rm, const struct rg_policy *p, struct rg_inst *root);
/* Then for each service that the node may run. */
void rg_require_tree(struct rg_requirements *r, const struct rg_policy *p, struct rg_inst *root, const char *libexec);
/* Then if it runs here. is_needed: another service must stop before it. */
void rg_require_running(struct rg_requirements *r, const struct rg_policy *p, struct rg_inst *root, const char *libexec,
	bool is_needed);
/* And for every service. may_run: on this node. came_first: a router that has one of its addresses gives way. */
void rg_require_idle(struct rg_requirements *r, const struct rg_policy *p, bool may_run, bool came_first);
/* Appends the packages' units that run the same server as the resource, each with a slash behind it. */
void rg_package_units(const struct rg_inst *i, const char *libexec, struct clu_buf *ret);
void rg_require_probe(struct rg_requirements *r, const struct clu_conf *conf, const struct rg_policy *p,
	const struct rg_inst *i); /* i has a check */
void rg_require_key(struct rg_requirements *r, const char *path);
void rg_require_former(struct rg_requirements *r, uint64_t version); /* 0: a former service may still be active */

bool rg_is_ocf_element(const struct rg_inst *i);

#endif
