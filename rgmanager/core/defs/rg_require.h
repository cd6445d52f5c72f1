/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a node must have before it can start a resource tree, as questions for hawser-preflight. Pure. */
#ifndef RG_REQUIRE_H
#define RG_REQUIRE_H

#include "clu_preflight.h"
#include "rg_tree.h"

struct rg_requirement {
	enum clu_question question;
	struct clu_buf line; /* for the program, with its newline */
	char svc[RG_NAME_MAX]; /* "": the node itself needs it */
	char resource[80]; /* TYPE:NAME */
	char subject[160]; /* for people: "the file /etc/nginx/nginx.conf" */
	char *res_id; /* of a disk, a volume or an address that must not be active; else NULL */
	bool uncertain; /* a start may succeed without it, so placement ignores the answer */
	const char *package; /* that provides it; NULL: none is known */
	enum clu_answer answer; /* 0: none yet */
	uint32_t digest;
	char detail[CLU_PREFLIGHT_DETAIL_MAX];
	uint64_t txn; /* of the service, when the check began */
};

struct rg_requirements {
	struct rg_requirement *list;
	unsigned n, room;
	struct clu_buf mountpoints; /* lines for the program */
	bool has_volumes; /* a resource of rg_require_storage() may make block devices appear */
	int error; /* 0 or -ENOMEM */
};

/* First for the trees of all services: a file of one service may be on the disk of another. libexec: Hawser's folder. */
void rg_require_storage(struct rg_requirements *r, struct rg_inst *root, const char *libexec);
/* Then for each service that the node may run. */
void rg_require_tree(struct rg_requirements *r, const struct rg_policy *p, struct rg_inst *root, const char *libexec);
/* And for every service. may_run: on this node. */
void rg_require_idle(struct rg_requirements *r, const struct rg_policy *p, bool may_run);
void rg_require_probe(struct rg_requirements *r, const struct clu_conf *conf, const struct rg_policy *p,
	const struct rg_inst *i); /* i has a check */
void rg_require_key(struct rg_requirements *r, const char *path);
void rg_requirements_free(struct rg_requirements *r); /* leaves it empty */

/* false: its answer is no fault, and nothing is appended. */
bool rg_requirement_fault(const struct rg_requirement *q, struct clu_buf *why, struct clu_buf *remedy);

bool rg_is_ocf_element(const struct rg_inst *i);

#endif
