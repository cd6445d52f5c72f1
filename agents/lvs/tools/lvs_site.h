/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The output of lvs_convert, from the file of one router or the keepalived.conf of each. Every result is parsed again. */
#ifndef LVS_SITE_H
#define LVS_SITE_H

#include "lvs_convert.h"

#define LVS_MAX_ROUTERS 32

struct lvs_site {
	struct lvs_convert_opts opts;
	const char *name; /* of the resource */
	struct lvs_router {
		const char *file;
		const char *host; /* NULL: the files must tell its address */
		struct clu_buf text;
	} routers[LVS_MAX_ROUTERS];
	unsigned n;
	struct clu_buf out, errs, warns;
};

/* These fill out and warns. 0, -ENOMEM, or another negative errno with errs. */
int lvs_site_single(struct lvs_site *site, bool xml); /* an <lvs> element or an lvs.cf */
int lvs_site_pair(struct lvs_site *site); /* the lvs.cf of two routers under pulse */
int lvs_site_cluster(struct lvs_site *site); /* an <rm> element: a service and a failover domain for each group of instances */

#endif
