/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What differs between two configurations, and which daemon reads each difference. Pure. Whether a service or corosync has to
 * restart for one is for their own code to say: hawser-rehearse raises `effect` by it (ccs_outcome.h).
 *
 * Elements of one kind are told apart by what they are named by (name, ref, address, ...), not by their place.
 */
#ifndef CCS_DIFF_H
#define CCS_DIFF_H

#include "clu_conf.h"

enum ccs_effect {
	CCS_NONE,	/* nobody reads it */
	CCS_LIVE,	/* taken over at once */
	CCS_SERVICE,	/* that service, or parts of it, are stopped and started */
	CCS_DAEMON,	/* when that daemon is started again */
	CCS_CLUSTER,	/* when the whole cluster is started again */
	CCS_NEFFECTS
};

struct ccs_change {
	char kind;		/* '+' new, '-' gone, '~' another value */
	char *path;		/* as for people: /cluster/rm/service[web]/@domain */
	char *where;		/* the same in words: domain of service web */
	char *was, *is;		/* values; passwords as ***; NULL for elements */
	enum ccs_effect effect;
	char *who;		/* daemon; or services "service:web service:db" */
	char *services;		/* that have or use the element, a line each */
	bool is_policy;		/* it is an attribute of a service itself */
	/* These point into the documents: the element of the new one, unless it is gone, and the attribute or NULL. */
	const struct clu_node *node;
	const char *attr;
};

struct ccs_diff {
	struct ccs_change *list;
	unsigned n;
	int error;		/* 0 or -ENOMEM: the list is not complete */
};

void ccs_diff_make(const struct clu_conf *old, const struct clu_conf *new, struct ccs_diff *ret);
void ccs_diff_free(struct ccs_diff *d);

/* Appends the old document with only this difference, which is outside of <rm>, and without <rm>. */
void ccs_diff_apply_one(const struct clu_conf *old, const struct clu_conf *new, const struct ccs_change *c, struct clu_buf *ret);

/*
 * ccs_diff_rules.c: who reads `attr` of an element, and when; NULL: the element itself. elements: its path by names,
 * "cluster/rm/service". *who: the daemon, static.
 */
enum ccs_effect ccs_diff_rule(const char *elements, const char *attr, const char **ret_who);
bool ccs_change_is_for_corosync(const struct ccs_change *c); /* it may change corosync.conf */

/* The attribute that an element is named by, as it stands, or NULL. */
const char *ccs_diff_key(const struct clu_node *n);

#endif
