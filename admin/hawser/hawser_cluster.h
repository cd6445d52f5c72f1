/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The running cluster, as the verbs that change it need it. Each function prints why it fails. */
#ifndef HAWSER_CLUSTER_H
#define HAWSER_CLUSTER_H

#include "clu_conf.h"
#include "hawser_verb.h"
#include "task_draft.h"

#define HAWSER_CHECK                                                                          \
	{                                                                                     \
		"check", .help = "only show what would change; exit with 3 if anything would" \
	}

struct hawser_cluster {
	struct clu_conf *conf; /* in force */
	const xmlNode *root; /* the same */
	const char *self;
	json_t *members; /* names, this node first */
	json_t *absent;
};

/* It needs quorum. */
bool hawser_cluster_open(struct hawser_cluster *ret);
const char *hawser_why_no_cluster(void);
/* A service as clustat lists it now, or NULL. */
json_t *hawser_service(const char *name);

/* A query (query.h) of a member. xml may be NULL. A failure begins with the node's name. */
json_t *hawser_query(const struct hawser_cluster *c, const char *node, const char *name, const json_t *arguments,
	const char *xml);
/* Prints the result of a query. False: it has failed, or has found a fault. */
bool hawser_accept(const json_t *result);

/* The draft as the next version. NULL: it cannot be read. */
struct clu_conf *hawser_next_version(const struct hawser_cluster *c, const char *xml);
/* For a draft that no person has written: whether it adds no error, and is not vetoed. */
bool hawser_is_valid(const struct hawser_cluster *c, const struct clu_conf *next);
/* It fails if another version has come meanwhile. note: for the history. how: enum ccs_how. */
enum hawser_exit hawser_save(const struct hawser_cluster *c, const struct clu_conf *next, const char *note, unsigned how);
/* Whether every member and service has followed the version in force. */
enum hawser_exit hawser_confirm_in_force(void);
/* Until these nodes are members with quorum and rgmanager. */
enum hawser_exit hawser_await_members(const json_t *names);

#endif
