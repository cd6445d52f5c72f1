/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fills the model of clustat_model.h from corosync, rgmanager and fenced. Every call has a deadline. */
#ifndef CLUSTAT_READ_H
#define CLUSTAT_READ_H

#include "clustat_model.h"
#include "cman_info.h"
#include "fenced.pb-c.h"
#include "rgmanager.pb-c.h"

struct clustat_reading {
	struct clustat_report report; /* points into the other members */
	const struct cman_info *info;
	int rgmanager_error; /* why the report has no services, as of clu_client_connect() */
	Hawser__RgAnswer *status;
	Hawser__FencedNews *fence;
	struct clustat_service *services;
	struct clustat_node nodes[CLUSTAT_MAX_NODES];
};

/* The report has all nodes and services. 0, or the error of rg_members_get(): then nothing needs freeing. */
int clustat_read(struct clustat_reading *ret);
/* The same from a look at corosync that the caller has taken. The report points into it. */
void clustat_read_with(const struct cman_info *info, struct clustat_reading *ret);
/* Asks fenced for the last fence_check. NULL: there is none, or fenced does not answer. */
const Hawser__FencedCheck *clustat_read_check(struct clustat_reading *r);
/* clustat_json(), with that check if it was read. */
json_t *clustat_reading_json(const struct clustat_reading *r);
void clustat_reading_free(struct clustat_reading *r);

#endif
