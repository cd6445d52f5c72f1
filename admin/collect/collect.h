/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one collector of "state" (conf/hawser.schema.json). A command reads all parts at once; the console reads each in a job. */
#ifndef COLLECT_H
#define COLLECT_H

#include <jansson.h>

#include "clu_buf.h"

struct clustat_reading;
struct cman_info;

enum collect_effort {
	COLLECT_QUICK, /* only what the daemons know already */
	COLLECT_WHOLE, /* also asks absent nodes, and has the findings of the preflight check confirmed */
	COLLECT_RECHECK, /* after a new preflight check of all members */
};

/* The state with "problems" and "survival"; a new reference. NULL: out of memory, or the user lacks rights and was told so. */
json_t *collect_state(enum collect_effort effort);
/* The same from a reading that the caller has taken, with clustat_read_check(). reading NULL: corosync does not answer. */
json_t *collect_state_from(const struct clustat_reading *reading, enum collect_effort effort);

/* One part, for root. info: the caller's look at corosync. NULL, with the reason in why: it cannot be read. */
json_t *collect_part(const char *name, const struct cman_info *info, struct clu_buf *why);

#endif
