/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a node must have before it can start a resource, as questions for hawser-preflight. Pure. */
#ifndef CLU_RESOURCE_NEEDS_H
#define CLU_RESOURCE_NEEDS_H

#include "clu_preflight.h"
#include "clu_resource.h"

#define CLU_RES_INIT_SCRIPTS "/etc/init.d/"

enum clu_need_origin {
	CLU_NEED_MAY_BE_PROVIDED, /* by a resource that starts earlier */
	CLU_NEED_OF_NODE, /* no resource installs a package or a user, frees a port, or moves a server's data */
	CLU_NEED_OPTIONAL, /* a start may succeed without it */
};

/* Valid during the call. */
struct clu_need {
	enum clu_question question;
	const char *arguments; /* with tabs between */
	const char *subject; /* for people; NULL: the first argument names it */
	const char *package; /* that provides it; NULL: none is known */
	enum clu_need_origin origin;
};

/* A resource with Hawser's agent, the catalogue's or an <ocf>. A site's agent may read the same attributes otherwise. */
struct clu_needs {
	const struct clu_res_type *type;
	bool is_ocf;
	bool has_ipv4, has_ipv6; /* of its service */
	const char *(*attr)(const void *ctx, const char *name); /* NULL: not set */
	void (*take)(const void *ctx, const struct clu_need *need);
	const void *ctx;
	int error; /* 0 or -ENOMEM */
};

void clu_res_needs(struct clu_needs *of);

#endif
